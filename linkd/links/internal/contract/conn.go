package contract

import (
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/health/silence"
)

// Conn is all that package links uses of a connection.
type Conn interface {
	driver.Conn
	// End ends the connection at once, without a message to the switch.
	End(error)
	// InTurn runs a function between two of the connection's facts.
	InTurn(func())
	// WatchProgress is driver.Line.WatchProgress.
	WatchProgress(progress func() uint64)
	// Abilities returns the same value throughout the connection's life.
	Abilities() Abilities
}

// Abilities are the parts of a connection that depend on its protocol. A part that it lacks is nil.
type Abilities struct {
	// Conn is the value that the driver's Open returned. It is never nil.
	Conn driver.Conn

	Adviser     driver.Adviser
	Arrivals    Arrivals
	EventTester EventTester
	Keeper      driver.Keeper
	OwnSet      OwnSet
	Querier     driver.Querier
	Readier     driver.Readier
	Server      Server
	Silence     *silence.Watch
	TickReader  TickReader

	// ReportsGaps is true for a Keeper that reports its own gaps, for less than the whole switch.
	ReportsGaps bool
}

// Server is a connection that can lead to one of a switch's separate servers.
type Server interface {
	driver.Conn
	driver.Keeper
	// End ends the connection without waiting for its goroutines.
	End(error)
	WatchProgress(func() uint64)
	// SameServer reports whether another connection leads to the same process. It may wait for both.
	SameServer(driver.Conn) (same, known bool)
	// Registered reports whether a device's phone is registered at the server.
	Registered(device string) bool
}

// Arrivals shows whether a Keeper receives events while it has no sink.
type Arrivals interface {
	// Last returns when it last received one. It never waits.
	Last() time.Time
	// Watch calls f with each fact that it keeps from now on. f must not wait.
	Watch(f func(*fsmpb.Fact))
}

// EventTester is a connection whose heartbeat does not show that it still receives events.
type EventTester interface {
	// TestEvents has the switch send an event, and ends the connection if none arrives. It does not wait.
	TestEvents()
}

// TickReader is a connection that can save CPU time by reading at intervals.
type TickReader interface {
	// ReadOnTicks allows or forbids that. Only events that the sink buffers may be delayed.
	ReadOnTicks(on bool)
}

// Sink is all that a driver uses of the receiver of its facts.
type Sink interface {
	driver.Sink
	driver.UnreadSink
}
