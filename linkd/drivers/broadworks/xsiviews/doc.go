// Package xsiviews maps BroadWorks' events to facts.
//
// An Xsi event reports the state of one user's part in a call, which is a half, and not what has changed. So
// Views keeps each device's last reported state, its view, and finds the change by comparison.
//
//	views.go      Map takes an event, and chooses among the files named *facts.go and snapshots.go.
//	causes.go     MissingCause finds the other user's event that must be mapped first.
//	notes.go      The views are replicated as notes, so that the next leader maps events alike.
//	queries.go    Requests and audits read copies of the halves.
//	requests.go   Requests record the few things that no event reports.
//	drift.go      The views are compared with the replicated calls.
//
// Nodes of two releases must derive the same facts and notes, so a change to either needs a feature level.
//
// Besides the events and the views, the facts depend on Options.State and Options.Subscribed. Options.Keep stores
// secrets, such as collected digits, outside the Raft log.
//
// The package itself never does I/O, waits or reads a clock, and it never changes an event.
package xsiviews
