// Package fsm is Holdline's replicated state machine: calls, devices, links, sessions, monitors,
// intents, routing dialogues, deadlines and the feed. Equal logs give byte-equal Raft snapshots on
// every node.
//
// # Reading the state
//
// [Machine.View] returns a [State], an immutable view that any goroutine may read. Its methods find
// one object ([State.Call], [State.Device], [State.Session]) or yield all of a kind ([State.Calls],
// [State.Devices], [State.Sessions]); "go doc fsm.State" lists them. Its [Feed] holds the recent
// changes as records, so a reader takes the full state once and follows the feed from there:
//
//	s := m.View()
//	for c := range s.Calls() { ... }
//	cursor := s.Feed().Last()
//	...
//	err := m.View().Feed().After(cursor, func(r *fsm.Record) bool { ...; return true })
//
// # Changing the state
//
// Only [Machine.Apply], [Machine.ApplyEntry] and [Machine.Restore] change it. The package example
// follows one call through a transfer and a failover. DESIGN.md describes the layers under internal.
//
// The package never opens a socket or file, reads a clock, a random source or the environment,
// starts a goroutine, uses floating point, depends on map order, or panics on input. Time arrives
// in the entry. It knows no wire protocol.
package fsm
