// Package webhook sends a switch's events to the receivers that the node's file names, while the
// node leads. Delivery is at least once, and in order within a call.
//
// It never follows a redirect, never delays the Raft log or another receiver, and never puts a URL
// or a secret into the state or the node log.
package webhook
