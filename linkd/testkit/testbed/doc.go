// Package testbed supports the tests of whole clusters. Bed is a platform on virtual time, on
// which a drill runs its nodes inside the test's process; Programs builds the real ones.
//
// A Bed never opens a socket or starts a process, and cannot freeze a node.
package testbed
