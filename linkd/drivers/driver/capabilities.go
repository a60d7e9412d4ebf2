package driver

import (
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
)

// Capabilities are the optional parts of a connection. A driver sets those that its protocol supports and
// leaves the others nil, so callers must test a field before they use it. A first driver needs none.
type Capabilities struct {
	// Advice returns the settings that the driver has found to be missing or wrong. Status shows them.
	Advice func() []Advice
	// NotifyReady informs the switch that this node has started its monitors and resynced the live calls.
	// It calls done with the result, like any other callback of [Conn].
	NotifyReady func(done func(error))
	// Query is [Conn.Execute] for a relayed request that changes nothing. Other client requests go first.
	Query func(intent uint64, prepare func() (*Request, error), done func(error))
	// TestEvents makes the switch send an event, and ends the connection if none arrives. It does not block.
	// It is for a protocol whose heartbeat can succeed while events are lost, and requires Buffer.
	TestEvents func()
	// ReadOnTicks permits or forbids reading the socket at intervals, which saves CPU time on a standby.
	// The driver may delay only events that the sink buffers.
	ReadOnTicks func(on bool)

	// Silence decides when a connection that does not respond is given up. The driver reports its own probes
	// to it, and the caller reports the other connections of the switch.
	Silence *silence.Watch

	// Buffer is set if the connection buffers events while it stands by.
	Buffer Buffer
	// Arrivals shows the events that enter Buffer.
	Arrivals Arrivals
	// ReportsGaps is true if a connection with a Buffer emits a [GapFact] for each of its own gaps.
	// Otherwise the caller reports a gap for the whole switch unless the buffer overlaps the Raft log.
	ReportsGaps bool

	// OwnSubscriptions is set if each node can have its own subscriptions at the switch.
	OwnSubscriptions OwnSubscriptions
	// Server is set if the connection can lead to one of a switch's separate servers.
	Server Server
}

// Advice describes a setting that is missing or wrong, at the switch or in the configuration.
type Advice struct {
	// Name is the name of a kind in package finding. Status reports any other name as assumption_broken.
	Name string
	// Text completes the sentence "The switch …".
	Text string
	// Remedy is the action that the operator should take.
	Remedy string
}

// Buffer belongs to a connection that receives all events while it stands by. When the connection gets a
// sink, it first emits the buffered events that are missing from the Raft log. No method blocks.
type Buffer interface {
	// Uncommitted returns the arrival time of the oldest buffered event that the Raft log does not have,
	// or zero if there is none.
	Uncommitted() time.Time
	// Overlapped reports whether the state has applied an event that this connection received as a standby.
	// If so, no event can be missing between the Raft log and the buffer.
	Overlapped() bool
}

// Arrivals shows whether a connection with a [Buffer] receives events while it stands by.
type Arrivals interface {
	// Last returns the arrival time of the latest event. It does not block.
	Last() time.Time
	// Observe calls f with each fact that is buffered from now on. f must not block.
	Observe(f func(*fsmpb.Fact))
}

// Server is a connection to one of a switch's separate servers, each of which has its own calls.
type Server interface {
	Conn
	Buffer
	// SameServer reports whether another connection leads to the same process. known is false if that
	// cannot be determined. It may take the event locks of both, so the caller must hold neither.
	SameServer(other Conn) (same, known bool)
	// Registered reports whether a device's phone is registered at this server.
	Registered(device string) bool
}
