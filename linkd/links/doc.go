// Package links is the upstream side: the CTI links to the switches. Every node
// keeps standby connections; the leader drives one link of each switch. It
// claims the link, sees that the monitors at the switch are what the state
// wants, takes snapshots of what is unverified, sends what clients ask for, and
// puts what the switch says into the log.
//
// A Manager (links.go) has a link (link.go) for each one that is provisioned: it keeps
// the connection open, and on a follower standing by (follow.go, hotstandby.go). Each connection
// has a proof that it can replace the active link (proof.go, internal/standbyproof).
// While the node leads, each switch has a switchLeader (lead.go). It chooses a link
// (choose.go), takes it over (takeover.go), drives it (drive.go) and changes over to a
// better one (changeover.go).
//
// The link that is driven is an activeLink (active.go). Its parts look at each change of
// the state, in this order: requests.go sends what clients ask for, routers.go and
// monitors.go register and monitor, ready.go says when clients hear normal, snapshots.go
// compares the state with the switch, stuckcalls.go finds calls whose end was lost. What
// the switch says leaves through a factSink (sink.go).
//
// How a protocol maps to facts and requests is in the drivers, cstalink, xsilink, amilink and esllink; what
// a driver is to this package, in package driver. DESIGN.md has the reasons.
//
// It never tells a client anything, changes the state but through the log, sends
// a request of another term, or sends one twice.
package links
