// Package xsiintake takes the ordered items of a BroadWorks source, and turns them into committed facts.
//
// A source (package sharedset or hotstandby) delivers each stream's events once and in order. Between them it
// reports a gap, a new count or the end of a subscription (intake.go). An event then passes three steps:
//
//	causewait.go   It waits for its cause, which is another user's event. visits.go adds a rule for failovers.
//	signs.go       It may show that an Application Server has failed over.
//	commit.go      Package xsiviews maps it, and its facts go to the Raft log with the changed notes.
//
// If a cause arrives after its effect, or is lost in another device's gap, clients receive a report (latecauses.go).
//
// While a source adds a backlog, waits are measured by the events' times of arrival (replay.go).
//
// Every method must be called with the event lock held (driver.Emitter.WithEventLock).
//
// The package never reads a channel, orders events by their numbers, or knows which source it has.
package xsiintake
