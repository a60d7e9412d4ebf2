// Package webhook sends a switch's events to the receivers that the node's file names, while the
// node leads. Delivery is at least once, and in order within a lane: a call, an agent's DN, or the
// switch itself.
//
// The events stay in the replicated journal, and a queue has only their numbers. It takes new events
// while its window has room. A lane whose event fails is held: it leaves the window, so that it delays
// no other. The leader commits the window and each held lane's first event, and its successor rebuilds
// the queue from those.
//
// It never follows a redirect, never delays the Raft log or another receiver, and never puts a URL
// or a secret into the state or the node log.
package webhook
