// Package diskhealth decides whether a node with a slow or stalled disk exits or waits.
//
// A leader keeps sending heartbeats while its disk hangs, and a leadership transfer needs that
// disk. It can yield only by exiting, which helps only if the other nodes can do better. On shared
// storage they cannot, and an exit would discard the events that the leader has buffered.
//
//   - meter.go classifies the node's own disk from samples of its oldest pending call.
//   - decision.go is the pure function from that state and the peers' reports to a verdict.
//   - monitor.go takes the samples, requests the reports and carries out the verdict.
//
// Reports travel outside Raft, and each is the result of a new sync: followers of a stalled leader
// have nothing to write, so they would otherwise look healthy.
//
// The package never fails or interrupts a disk operation, and never affects Raft's safety.
package diskhealth
