// Package links is the upstream side: the CTI links to the switches. Every node keeps standby
// connections, and the leader has one active link to each switch.
//
// To follow a failover, start with the diagram in DESIGN.md and with internal/phase/next.go. Decisions
// are pure functions in internal/phase and internal/selection, and this package carries them out:
//
//   - A Manager (links.go) has a link (link.go) for each configured one. The link opens connections
//     (dial.go, open.go) and keeps them (hold.go).
//   - A connection (connection.go) has a health, whose status says what it may be used for
//     (internal/health), and a proof that it continues the active link (internal/standbyproof).
//   - A follower stands by (follow.go, hotstandby.go) where the leader plans it (internal/placer).
//   - On the leader, each switch has a switchLeader (lead.go). It selects a connection (choose.go), and
//     later a better one (changeover.go).
//   - A tenure (failover.go) takes the selected connection through its phases, with the actions of
//     takeover.go and drive.go. While it is active, internal/active serves the clients on it, and
//     internal/factsink takes its events to the Raft log.
//   - A switch with separate servers has one connection for all of them (servers.go, internal/servers).
//
// The drivers cstalink, xsilink, amilink and esllink map each protocol to facts and requests. Package
// driver is their public interface, and internal/contract the complete one.
//
// This package never sends anything to a client, changes the state except through the Raft log, sends a
// request of another term, or sends one twice.
package links
