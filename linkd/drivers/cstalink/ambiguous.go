package cstalink

import (
	"bytes"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
)

// An XML message with a vendor's name can be a response or a request of the switch. The two directions
// number their requests independently, so the invoke ID does not decide.

const (
	// maxRequestNames bounds Conn.requests.
	maxRequestNames = 256
	// collisionWait is how long a standard request still waits for its own response after such a message.
	collisionWait = 2 * time.Second
)

// collision is a vendor's message that has the invoke ID of a standard request. It is a request of the
// switch if the standard response follows, and otherwise the negative response.
type collision struct {
	name  string
	frame []byte
	timer driver.Timer
}

// vendorsResponse takes an XML message that has neither a standard name nor that of a response for the
// response to the request with its invoke ID, unless it is an event or a request. It reports whether
// it has dealt with the message.
func (c *Conn) vendorsResponse(invoke uint16, m csta.Message) bool {
	name := m.Name()
	if _, unknown := m.(*csta.UnknownMessage); !unknown || c.ber != nil || invoke == csta.EventInvokeID {
		return false
	}
	r, expired := c.pendingRequest(invoke)
	switch {
	case relay.IsNegative(name):
		c.response(invoke, cstamap.ErrorIn(c.frame))
	case isResponse(name), relay.IsNeverResponse(name), c.requests[name]:
		return false
	case r == nil:
		c.learnRequest(name)
		return false
	case c.namesRegistration():
		return false
	case r.vendors:
		c.response(invoke, m)
	case bytes.Contains(c.frame, []byte("CSTAErrorCode")):
		c.response(invoke, cstamap.ErrorIn(c.frame))
	case expired: // too uncertain for a late outcome, and possibly not for other clients
		c.take(invoke)
		c.strange(name)
	case r.collision != nil:
		return false
	default:
		c.holdCollision(invoke, r, name)
	}
	return true
}

// pendingRequest returns the request with an invoke ID, and whether its time-out has passed.
func (w *wire) pendingRequest(invoke uint16) (r *request, expired bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	r = w.pending[invoke]
	return r, r != nil && r.expired
}

// namesRegistration reports whether the message being dispatched has a client's handle, or is unreadable.
func (c *Conn) namesRegistration() bool {
	m, err := c.cut()
	return err != nil || c.handles.owners(m.Handles) != nil
}

// learnRequest remembers that the switch uses a name for its requests.
func (c *Conn) learnRequest(name string) {
	if c.requests == nil {
		c.requests = make(map[string]bool)
	}
	if len(c.requests) < maxRequestNames && isRequest(name) {
		c.requests[strings.Clone(name)] = true
	}
}

// holdCollision keeps the message being dispatched until r has its response or collisionWait has passed.
func (c *Conn) holdCollision(invoke uint16, r *request, name string) {
	held := &collision{name: strings.Clone(name), frame: bytes.Clone(c.frame)}
	r.collision = held
	held.timer = c.After(min(collisionWait, c.o.RequestTimeout/2), func() {
		c.WithEventLock(func() {
			if pending, _ := c.pendingRequest(invoke); pending == r {
				r.collision, c.frame = nil, held.frame
				c.response(invoke, cstamap.ErrorIn(c.frame))
			}
		})
	})
}

// wasRequest dispatches a held message as a request of the switch.
func (c *Conn) wasRequest(invoke uint16, held *collision) {
	held.timer.Stop()
	c.learnRequest(held.name)
	c.frame = held.frame
	if m := (&csta.UnknownMessage{Root: held.name}); !c.relayOther(invoke, m, 0) {
		c.answer(invoke, m)
	}
}
