package driver

import (
	"time"
)

// Conn is an open connection to a switch. It stands by until it has a sink: it stays alive and follows the
// switch's status, but emits nothing. Its methods are safe for concurrent use.
//
// A driver calls each callback exactly once, with the event lock held, after it has emitted the fact of
// the response. Callbacks must not block. A request that is made after the connection has ended may get
// no callback, so callers also wait for Done.
type Conn interface {
	// Base implements the methods down to UnregisterRouter.

	// SetSink sends the facts of all later messages to sink. A nil sink returns the connection to standby.
	SetSink(sink Sink)
	// WithEventLock calls f while it holds the event lock, so that no fact is emitted concurrently with f.
	WithEventLock(f func())
	// SetProgress passes a number that changes while the Raft log makes progress: see [Base.SetProgress].
	SetProgress(progress func() uint64)
	// Halt drops the requests that have not been sent, and all later ones. Facts continue.
	Halt()
	// Resume permits requests again after Halt.
	Resume()

	// End ends the connection at once, without a message to the switch. The caller must still call Close.
	End(reason error)
	// Done is closed when the connection has ended.
	Done() <-chan struct{}
	// Err returns the reason for which the connection has ended, or nil until then.
	Err() error

	// Status returns the switch's last systemStatus (ECMA-269 13.1.3), such as "normal".
	Status() string
	// Usable reports whether the switch is in service on this connection.
	Usable() bool
	// StatusChanged returns a channel that is closed when the status next changes, or nil if it never does.
	StatusChanged() <-chan struct{}
	// Info returns the figures that operators see.
	Info() Info
	// Redelivers reports whether the switch sends an unacknowledged event again on another connection.
	// If so, no two connections receive copies of one event, and a standby buffers nothing.
	Redelivers() bool
	// Capabilities returns the optional parts of the connection. They must not change during its life.
	Capabilities() Capabilities

	// RegisterRouter registers the link as the router of a route point, or of all if device is empty. It
	// emits a [RouterFact] and calls done. answered is false if the switch has not responded. The driver
	// calls aborted if the switch ends the registration later.
	RegisterRouter(device string, done func(up, answered bool), aborted func())
	// UnregisterRouter cancels a registration, if there is one.
	UnregisterRouter(device string, done func())

	// Each driver implements the remaining methods.

	// Close ends the connection with ErrClosed and waits for its goroutines. It may be called again.
	Close()

	// RequestStatus sends a request that changes nothing, as a heartbeat and a barrier. When the driver
	// calls done, it must have handled every message that the switch sent before it read the request.
	// It also calls done if the response times out. done may be nil.
	RequestStatus(done func())

	// StartMonitor starts a monitor on a device, unless one exists or is being started. It emits a
	// [MonitorFact] with the result and calls done. answered is false if the switch has not responded.
	// An earlier MonitorFact may report that the response is late.
	StartMonitor(device string, done func(answered bool))
	// StopMonitor stops a device's monitor, if there is one. It emits a MonitorFact that is not Up.
	StopMonitor(device string, done func())
	// HasMonitor reports whether a device has a monitor.
	HasMonitor(device string) bool

	// Snapshot queries the state of a device. It emits a [SnapshotFact] and calls done. ok is false if the
	// switch has refused or has not responded in time. The fact's Began must be the sink's LastOrdinal
	// from just before the first query was sent, because later events may be newer than the snapshot.
	Snapshot(device string, options SnapshotOptions, done func(ok bool))

	// Execute carries out a client's request. The driver must call prepare right before it sends the request,
	// because the request may have expired or its call may have changed. If prepare fails, nothing is sent.
	//
	// The response becomes an [OutcomeFact] for the intent, even if it is a refusal or arrives late. done
	// receives nil after that fact, ErrTimeout if the request may have been sent and has no response, and
	// any other error only if the request was certainly not sent: see [WasSent].
	Execute(intent uint64, prepare func() (*Request, error), done func(error))
}

// SnapshotOptions select what a snapshot has besides calls, and how it is scheduled.
type SnapshotOptions struct {
	// Agents requests the state of the device's agents.
	Agents bool
	// Features requests do not disturb and forwarding.
	Features bool
	// Fresh forbids reusing recent responses about the device's calls.
	Fresh bool
	// Continuous is true if the device has been resynced before, and has had no gap since.
	Continuous bool
	// Early forbids waiting until all monitors have started.
	Early bool
}

// Info describes a connection to operators.
type Info struct {
	// Status is the result of Conn.Status.
	Status string
	// Edition is the version of the protocol.
	Edition string
	// Outstanding counts the requests that await a response, and Waiting those that have not been sent.
	Outstanding, Waiting int
	// RTT is the smoothed round-trip time of requests.
	RTT time.Duration
	// Requests and Facts count the requests sent and the facts emitted.
	Requests, Facts uint64
	// Monitors is the number of monitored devices.
	Monitors int
	// Unknown counts unknown messages, and events of monitors that are not this link's.
	Unknown uint64
	// Warning names information that the switch fails to send, and the remedy. It is usually empty.
	Warning string
	// Silent is how long a probed switch has sent nothing. It is 0 while the switch responds.
	Silent time.Duration
}

// DifferentServers begins Info.Warning if another link of the switch leads to a server with other calls.
// Nodes compare this text, so it must not change.
const DifferentServers = "different servers"
