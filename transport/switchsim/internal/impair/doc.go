// Package impair keeps the faults "lose" and "slow" for the faces without CSTA. It never sends or delays
// anything itself.
package impair
