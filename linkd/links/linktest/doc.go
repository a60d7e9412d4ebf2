// Package linktest runs the links of several nodes against a simulated switch, for the tests of package
// links, its parts and its drivers. A [Rig] lives in a testing/synctest bubble.
//
// It never runs Raft: every node applies an entry at once, so a test sees only what the links do.
package linktest
