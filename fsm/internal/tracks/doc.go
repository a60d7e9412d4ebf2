// Package tracks gives every call ID in a CSTA switch's facts one meaning, before the call model and the
// streams receive it.
//
//	tracks.go   the entry points, and the call IDs that need no decision
//	pass.go     the facts that wait, and their release
//	sighting.go the evidence in facts
//	orphans.go  the evidence in the state
//
// The package changes the waiting facts, and the switch's IDs of calls through callmodel and streams.
// It collects evidence and never weighs it: package identity decides.
package tracks
