// Package links is the upstream side: the CTI links to the switches. Every node keeps standby
// connections, and the leader has one active link to each switch.
//
// To follow a failover, start with the diagram in DESIGN.md and with phase/next.go. Decisions
// are pure functions in the packages phase and selection, and this package carries them out:
//
//   - A Manager (links.go) has a link (link.go) for each configured one. The link opens connections
//     (dial.go, open.go) and keeps them (hold.go).
//   - A connection (connection.go) has a health, whose status says what it may be used for
//     (package health), and a proof that it continues the active link (package standbyproof).
//   - A follower stands by (follow.go, hotstandby.go) where the leader plans it (package placer).
//   - On the leader, each switch has a switchLeader (lead.go). It selects a connection (choose.go), and
//     later a better one (changeover.go).
//   - A tenure (failover.go) takes the selected connection through its phases, with the actions of
//     takeover.go and drive.go. While it is active, package active serves the clients on it, and
//     package factsink takes its events to the Raft log.
//   - A switch with separate servers has one connection for all of them (servers.go, package servers).
//
// A Manager reaches the rest of its node through the Group, the Peers and the Credentials of options.go. The
// packages under linkd/drivers map each protocol to facts and requests, and package driver is their interface.
//
// This package never sends anything to a client, changes the state except through the Raft log, sends a
// request of another term, or sends one twice.
package links
