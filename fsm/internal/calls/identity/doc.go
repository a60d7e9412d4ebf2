// Package identity decides which known call a switch's call ID means after a gap or a change of link.
//
// Decide is a pure function of the evidence on both sides of the gap. The package never reads the state
// or a time; package tracks collects the evidence and acts on the verdicts.
package identity
