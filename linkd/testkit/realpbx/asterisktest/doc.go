// Package asterisktest is a real Asterisk on loopback with SIP phones, for tests that somebody runs who has one.
//
// It never installs one, and never sends sound.
package asterisktest
