// Package footprint estimates a node's memory once the feed, the journals and the backlogs have
// reached their configured limits. Every node has the whole state, so one estimate applies to voters
// and edges. The tests compare it with the heap of a filled state machine.
//
// It never measures the process, and never enforces a limit.
package footprint
