// Package driver is the interface between package links and the drivers, one for each kind of switch.
//
// A driver translates. It turns the switch's messages into facts (fsmpb.Fact), which are committed to the
// Raft log, and it turns clients' requests into the switch's. Package links does everything else: it
// chooses the active link, reconnects, fails over, and decides which monitors and snapshots are needed.
//
// # The interface
//
//   - A [Protocol] names the driver, and opens a connection for a [Link].
//   - A [Conn] is that connection. Its optional parts are its [Capabilities].
//   - A [Sink] receives the connection's facts. A connection without one is a standby.
//   - A [State] is the driver's view of the replicated state. A simple driver does not read it.
//
// A driver embeds [Base], which implements the methods of Conn that do not depend on the protocol, and
// usually [Monitors]. The file example_test.go has a minimal driver.
//
// # The life of a connection
//
// Package links calls Protocol.Open, and the connection stands by. A hot standby also gets a sink and
// monitors, and that sink buffers its facts. To make a link active, package links sets a sink, starts a
// monitor on each wanted device, requests a snapshot of each, and then passes on clients' requests. When
// Done is closed, it calls Close and opens a new connection. A driver never reconnects by itself.
//
// # Rules
//
// Facts must reach the sink in the order of the switch's messages. Each connection has an event lock for
// that. The reader handles each message inside [Emitter.HandleMessage], and all other goroutines use
// [Emitter.WithEventLock]. The lock is not reentrant. It also guards the driver's own model of the switch.
//
// Each request of a Conn takes a callback, which must be called exactly once. The driver calls it with the
// event lock held, right after it has emitted the fact of the response. The callback thus marks the
// response's position among the events. Neither the method nor the callback may block on the switch.
//
// A driver must never send a request again if the switch may have carried it out.
//
// A driver sends its own heartbeats, and ends the connection with [ErrSilent] if the switch stops responding.
// If the switch ends a monitor, the driver emits a [MonitorFact] with Ended set.
//
// A driver must not hide a loss. If it may have missed events, it emits a [GapFact] or ends the connection.
//
// A driver reports the switch's own call IDs. The state machine matches calls across links and epochs.
//
// All nodes must derive the same facts from the same events, also during a rolling upgrade. A change to the
// facts of a released driver therefore needs a new feature level: see [State.Level].
package driver
