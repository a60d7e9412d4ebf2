package clients

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/auth"
)

// access is whether a connection's client may use the listener. Only the loop changes it.
type access struct {
	// version is the State.ClientsChanged at which Conn.client was looked up.
	version uint64
	// unknown is true if this node's state does not permit the client here.
	unknown bool
	// rejected is true if unknown is, and that state is current. The listener reads it too.
	rejected atomic.Bool
	// admitted is true once Admit has succeeded.
	admitted bool
	listing  listing
}

// The reasons why a client loses its access.
var (
	ErrStranger = errors.New("unknown client")
	ErrChanged  = errors.New("the client's block was deleted from the configuration, or the connection now matches another client block")
)

// ServesStrangers reports whether a listener serves unknown clients. By default it does so only in clusters
// that were formed before clients had to be configured.
func (o *Options) ServesStrangers(v *fsm.State) bool {
	return o.Strangers == ServeStrangers || o.Strangers == "" && v.Formed() < fsm.LevelOperators
}

// recognise identifies the client again if the configuration has changed, and enforces its access.
func (c *Conn) recognise() {
	v := c.View()
	version := v.ClientsChanged()
	if v.Seeding() {
		version = 0
	}
	if c.client.Identity == "" || version != c.access.version {
		was := c.client
		c.client, c.access.version = auth.Recognise(v, c.l.known, c.Peer), version
		c.Trace.Name(c.client.Name)
		c.access.listing.client.Store(new(c.l.listedAs(c.client)))
		if c.access.admitted {
			c.list()
		}
		if !c.Session.Attached() {
			c.slot.markIdle(c.client.Identity)
		}
		if (c.Session.ID != 0 || c.Session.Attached()) && was.Identity != c.client.Identity {
			c.End(fmt.Errorf("%w: it was %s, and is now %s", ErrChanged, was.Identity, c.client.Identity))
			return
		}
		c.Session.enforceRights()
	}
	c.access.unknown = c.client.Stranger && !c.l.o.ServesStrangers(v) || c.client.MayUse(c.l.place.Switch) != nil
	// A node that has just started may have an old state, and not know its own clients.
	c.access.rejected.Store(c.access.unknown && (c.l.d.Role.Leading() || c.l.d.Role.Live()))
	if c.access.rejected.Load() && c.access.admitted {
		c.reject()
	}
}

// Introduce identifies the client by its application ID and seat. Either may be empty.
func (c *Conn) Introduce(application, seat string) {
	c.Peer.Application, c.Peer.Seat, c.client = application, seat, auth.Client{}
	c.recognise()
}

// Admit returns the reason why the client gets no association, or nil.
func (c *Conn) Admit() error {
	switch {
	case c.access.rejected.Load():
		c.reject()
		return &fsm.Refusal{Category: "operation", Value: "securityViolation", Text: ErrStranger.Error()}
	case c.access.unknown:
		return errNotServing // this node's state may be too old to know the client
	}
	if !c.access.admitted {
		c.list()
	}
	c.access.admitted = true
	return nil
}

// reject ends the connection of an unknown client, or of one that is limited to other switches.
func (c *Conn) reject() {
	c.access.listing.close()
	if refusal := c.client.MayUse(c.l.place.Switch); refusal != nil {
		c.l.refuse(c, "switches", refusal.Text)
		c.End(fmt.Errorf("%w: %s", ErrStranger, refusal.Text))
		return
	}
	c.l.refuse(c, "stranger", "unknown client: "+c.Peer.HowNamed())
	c.l.noteStranger(c.Peer)
	c.End(ErrStranger)
}
