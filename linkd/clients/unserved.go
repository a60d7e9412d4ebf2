package clients

import (
	"errors"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Serve or disconnect. A T-Server starts its monitors once per connection. If one is refused for a
// temporary reason, such as a lost link or leader, the client would stay connected at normal without
// it. So the connection ends once the node serves again, unless the client has retried by then.

// retryGrace is how long a client has to repeat a refused MonitorStart after service is back.
const retryGrace = 2 * time.Second

// maxUnserved bounds the refused devices that a connection remembers.
const maxUnserved = 1 << 16

var errUnserved = errors.New("monitors were refused during an outage")

// unserved are the devices whose last MonitorStart was refused for a temporary reason.
type unserved struct {
	devices map[string]bool
	due     time.Time // when the connection ends; zero while the node does not serve
}

// noteMonitorStart notes a MonitorStart for a device in its request.
func (s *Session) noteMonitorStart(m *Command) {
	m.device = m.Ask.GetStartMonitor().GetDevice()
	if m.device != "" {
		delete(s.unserved.devices, m.device)
	}
}

// refuse rejects a request that has not reached the Raft log.
func (s *Session) refuse(r Request, why error) {
	if refusal, ok := errors.AsType[*fsm.Refusal](why); ok {
		s.noteOutcome(r, &fsmpb.Reply{Value: refusal.Value})
	} else if !errors.Is(why, ErrHeld) {
		s.noteOutcome(r, &fsmpb.Reply{Value: errNotServing.Value})
	}
	s.c.dialect.Refuse(r, why)
}

// noteOutcome notes the outcome of a request.
func (s *Session) noteOutcome(r Request, k *fsmpb.Reply) {
	if k.GetMonitor() != nil || k.GetRouter() != nil {
		s.c.access.listing.wasServed.Store(true)
	} else if r.device != "" && k.Value != "" {
		s.noteRefusedMonitor(k.Value)
	}
	u := &s.unserved
	if r.device == "" || k.Value != errNotServing.Value && k.Value != errBusy.Value || len(u.devices) >= maxUnserved {
		return
	}
	if u.devices == nil {
		u.devices = make(map[string]bool)
	}
	u.devices[r.device] = true
}

// disconnectUnserved ends the connection once a new one would have been served for retryGrace.
func (c *Conn) disconnectUnserved(p pass) {
	switch u := &c.Session.unserved; {
	case len(u.devices) == 0 || !p.served():
		u.due = time.Time{}
	case u.due.IsZero():
		u.due = p.now.Add(retryGrace)
	case !p.now.Before(u.due):
		c.Log.Warn("disconnecting a client so that it restarts the monitors that were refused", "client", c.client.Name, "devices", len(u.devices))
		c.End(errUnserved)
	}
}

func (c *Conn) unservedDue() time.Time { return c.Session.unserved.due }
