// Package tracks gives every call ID in a CSTA switch's facts one meaning, before the call model and the
// streams receive it.
//
//	tracks.go       the entry points
//	known.go        the call IDs that need no decision
//	pass.go         the facts that wait, and their release
//	order.go        the facts that must keep their order
//	sighting.go     the evidence in facts
//	orphans.go      the evidence in the state
//	consultation.go the primary call of a consultation after a gap
//	away.go         the return of a call from an unmonitored queue
//
// The package changes the waiting facts, and the switch's IDs of calls through callmodel and streams.
// It collects the evidence after a gap and never pairs calls itself: package identity does.
package tracks
