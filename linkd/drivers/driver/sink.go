package driver

import (
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Sink receives a connection's facts. The driver must hold the event lock when it calls any method.
// It normally does so through an [Emitter].
type Sink interface {
	// Submit takes one fact, which the caller must not use again. It blocks while the Raft log is behind.
	Submit(f *fsmpb.Fact)
	// SubmitRaw offers an unparsed event, to save a standby the cost of parsing. If it returns false, the
	// caller must parse the event and Submit its fact.
	SubmitRaw(e RawEvent) bool
	// LastOrdinal returns the number of the last fact that the sink has taken.
	LastOrdinal() uint64
	// AfterApplied calls f once: with true when all facts taken so far are applied, or with false when
	// some of them never will be. A driver acknowledges events to its switch from f, which must not block.
	AfterApplied(f func(applied bool))
}

// RawEvent is an event as the switch sent it.
type RawEvent struct {
	// At is the time of its arrival.
	At time.Time
	// Device is the device whose monitor has reported it.
	Device string
	// Sum is a checksum of Text. It must be the same on all connections to the switch.
	Sum uint32
	// Text is valid only until SubmitRaw returns.
	Text []byte
	// Parser parses a copy of Text if the sink needs the fact later.
	Parser Parser
}

// Parser turns the text of a [RawEvent] into a fact.
type Parser interface {
	// Parse returns nil if the event has no fact. It is called on any goroutine, but never concurrently.
	Parse(device string, text []byte) *fsmpb.Fact
}
