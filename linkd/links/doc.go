// Package links is the upstream side: the CTI links to the switches. Every node keeps standby
// connections, and the leader has one active link to each switch.
//
// To follow a failover, start with the diagram in DESIGN.md and with internal/phase/next.go. Decisions
// are pure functions in internal/phase and internal/selection, and this package carries them out:
//
//   - A Manager (links.go) has a link (link.go) for each configured one. The link opens connections
//     (dial.go, open.go) and keeps them (connection.go).
//   - A follower stands by (follow.go, hotstandby.go) where the leader plans it (planner.go). Each
//     connection has a proof that it can replace the active link (proof.go, internal/standbyproof).
//   - On the leader, each switch has a switchLeader (lead.go). It selects a connection (choose.go), and
//     later a better one (changeover.go).
//   - A tenure (failover.go) takes the selected connection through its phases, with the actions of
//     takeover.go and drive.go.
//   - A switch with separate servers has one connection for all of them (servers.go, internal/servers).
//   - The activeLink (active.go) sends requests (requests.go), registers routers and starts monitors
//     (routers.go, monitors.go), reports the switch ready (ready.go), resyncs (snapshots.go) and finds
//     stuck calls (stuckcalls.go). Its events go to the Raft log through a factSink (sink.go).
//
// The drivers cstalink, xsilink, amilink and esllink map each protocol to facts and requests. Package
// driver is their interface.
//
// This package never sends anything to a client, changes the state except through the Raft log, sends a
// request of another term, or sends one twice.
package links
