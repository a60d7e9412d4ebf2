package cstalink

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
)

var _ driver.Conn = (*Conn)(nil)

// Conn is an association with a switch. Until Lead, it only keeps the association alive and follows the
// switch's status.
type Conn struct {
	*wire
	*monitors
	*routers
	*snapshots
	*pulse
	late     lateReader
	handles  handles
	records  records
	requests map[string]bool // names of the vendor's messages that were no responses
	session  string          // sessionID of an explicit association
	again    bool            // SystemRegister is due again
	closed   driver.Once

	confirmed  chan csta.Message // responses of ACSE
	understood atomic.Bool       // the switch has sent a frame in the link's encoding
}

// Open associates on a new connection, and returns once the switch has reported its status. It owns nc,
// and closes it after a failure.
func Open(ctx context.Context, nc net.Conn, o Options) (*Conn, error) {
	c := &Conn{wire: newWire(nc, o), confirmed: make(chan csta.Message, 1)}
	c.late = lateReader{c, o.newCutter()}
	c.monitors = newMonitors(c.wire)
	o.Trace.Monitors(c.monitors.ID)
	c.routers = newRouters(c.wire)
	c.snapshots = newSnapshots(c.wire)
	c.pulse = newPulse(c.wire, c.monitors, c.routers, c.snapshots)
	c.SetGate(c.hold)
	c.Go(c.read)
	c.Go(c.ServeQueue)
	ctx, cancel := context.WithTimeoutCause(ctx, o.Associate, errAssociation)
	defer cancel()
	if err := c.associate(ctx); err != nil {
		c.End(err)
		c.Wait()
		return nil, fmt.Errorf("associate on link %s: %w", o.Link, c.associationError(err))
	}
	c.Go(c.watchSilence)
	if o.Keepalive > 0 {
		c.Go(c.keepAlive)
	}
	if c.session != "" && c.o.Session > 0 {
		c.Go(c.keepSession)
	}
	return c, nil
}

// Capabilities names the optional interfaces of the connection, for package links.
func (c *Conn) Capabilities() driver.Capabilities {
	return driver.Capabilities{Advice: c.window.Advice, Query: c.Query, Silence: c.silence, ReadOnTicks: c.ReadOnTicks}
}

// Close ends the connection and waits for its goroutines. An explicit
// association is ended with StopApplicationSession.
func (c *Conn) Close() {
	c.closed.Do(func() {
		if c.session != "" && c.Err() == nil {
			c.farewell()
		} else if c.ber != nil && c.Err() == nil {
			c.release()
		}
	})
	c.End(driver.ErrClosed)
	c.Wait()
}

// farewellTime bounds the wait for the response to StopApplicationSession.
const farewellTime = time.Second

// farewell ends an explicit association. It waits for the response, because the TCP reset that follows
// would discard an unread request.
func (c *Conn) farewell() {
	ctx, cancel := context.WithTimeout(context.Background(), farewellTime)
	defer cancel()
	_, _ = c.call(ctx, &csta.StopApplicationSession{ // the connection is over in any case
		SessionID: c.session, SessionEndReason: &csta.SessionEndReason{DefinedEndReason: "normal"},
	})
}

// Info implements driver.Conn.
func (c *Conn) Info() driver.Info {
	n := c.Base.Info()
	n.Status, n.Edition, n.Monitors, n.Unknown, n.Silent = c.Status(), c.edition.get().String(), c.monitors.Len(), c.unknown.Load(), c.silence.State().Silent
	if c.ber != nil {
		n.Edition = "BER"
	}
	return n
}

// Execute implements driver.Conn.
func (c *Conn) Execute(intent uint64, prepare func() (*driver.Request, error), done func(error)) {
	c.execute(driver.PriorityClient, intent, prepare, done)
}

// Query implements driver.Capabilities.Query.
func (c *Conn) Query(intent uint64, prepare func() (*driver.Request, error), done func(error)) {
	c.execute(driver.PriorityMonitor, intent, prepare, done)
}

func (c *Conn) execute(class driver.Priority, intent uint64, prepare func() (*driver.Request, error), done func(error)) {
	var o *driver.Request
	var began uint64 // the last fact before a relayed request was written
	var slow driver.Timer
	r := &request{class: class, once: true}
	outcome := func(m csta.Message) bool {
		if o.Params.Relay != nil {
			return c.relayResponse(o, began, m)
		}
		result := cstamap.Outcome(intent, m)
		if result != nil {
			c.Emit(driver.OutcomeFact(result))
		}
		return result != nil
	}
	r.build = func() (m csta.Message, err error) {
		if o, err = prepare(); err != nil {
			return nil, err
		}
		if o.Params.Service != fsmpb.Service_RELAYED { // a switch may ignore a service that it does not know
			slow = c.probeIfSlow()
		}
		if o.Params.Relay != nil {
			c.WithEventLock(func() {
				began = c.LastOrdinal()
				m, err = c.relayRequest(o, r)
			})
			return m, err
		}
		if m, err = cstamap.Message(o); err != nil {
			return nil, err
		}
		c.dialogue(m)
		r.oneWay = oneWay(o.Params.Service)
		return m, nil
	}
	r.answered = func(m csta.Message, err error) {
		slow.Stop()
		switch {
		case err != nil:
		case r.oneWay:
			c.Emit(driver.OutcomeFact(&fsmpb.Outcome{Intent: intent, Result: fsmpb.OutcomeResult_DONE}))
		case !outcome(m):
			err = driver.ErrTimeout // the response is of another service
		}
		done(err)
	}
	r.late = func(m csta.Message) { outcome(m) }
	c.ask(r)
}

// oneWay reports whether a service has no response, as those of a routing dialogue (ECMA-285).
func oneWay(s fsmpb.Service) bool {
	switch s {
	case fsmpb.Service_ROUTE_SELECT, fsmpb.Service_ROUTE_REJECT, fsmpb.Service_ROUTE_END:
		return true
	}
	return false
}
