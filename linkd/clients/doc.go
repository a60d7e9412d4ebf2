// Package clients serves CTI clients of any protocol. It accepts their connections, attaches each to its
// session, commits its requests to the Raft log, and delivers events and responses in the order of the
// feed. A Dialect adds one protocol's messages, and package auth decides what a client may do.
//
// Each connection has one loop (loop.go), which carries out the decisions of three pure packages:
//
//   - internal/attachment has the phases of a session on a connection (attach.go).
//   - internal/ledger decides whether the session's position advances (batch.go), and when a loss is
//     reported (loss.go, linkgap.go).
//   - internal/liveness decides on heartbeats, probes and challenges (heartbeat.go).
//
// An event passes through feed.go, batch.go and outbox.go. A request passes through inbox.go and submit.go,
// and its response through replies.go. progress.go commits how far each client has read, and replay.go
// continues from there on the client's next connection, on any node. DESIGN.md explains why nothing is missed.
//
// The package never delivers an uncommitted event, never connects to a switch, and never lets one client
// slow down another or the Raft log.
package clients
