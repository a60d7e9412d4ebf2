package clients

import (
	"cmp"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/auth"
)

// listing is a connection's entry in linkctl client list.
type listing struct {
	// client is nil until the client is recognised. Any goroutine may read it.
	client atomic.Pointer[activity.Client]
	// end is nil unless the connection is listed as open.
	end func()
	// wasRefused is true once a monitor was refused for a lasting reason, and wasServed once the connection has had
	// a monitor or a route registration. Any goroutine may read them.
	wasRefused, wasServed atomic.Bool
}

func (l *listing) isUnmonitored() bool { return l.wasRefused.Load() && !l.wasServed.Load() }

// noteRefusedMonitor takes the error value of a refused MonitorStart.
func (s *Session) noteRefusedMonitor(value string) {
	isLasting := value != errNotServing.Value && value != errBusy.Value && value != fsm.RefusedOnTrial
	if l := &s.c.access.listing; isLasting && !l.wasServed.Load() {
		l.wasServed.Store(len(s.Monitors()) > 0) // a resumed session can have some
		l.wasRefused.Store(true)
	}
}

func (l *listing) close() {
	if l.end != nil {
		l.end()
		l.end = nil
	}
}

func (l *Listener) listedAs(c auth.Client) activity.Client {
	return activity.Client{Kind: l.kind, Name: c.Name, Configured: c.Setup != nil}
}

// list records an admitted connection under its present client, which changes if it introduces itself.
func (c *Conn) list() {
	c.access.listing.close()
	_, viaProxy := socketOf(c.nc)
	from := activity.Origin{Peer: c.slot.addr, Listener: c.l.place.Name, Proxied: viaProxy, Silent: c.seemsGone, Unmonitored: c.access.listing.isUnmonitored}
	c.access.listing.end = c.l.d.Activity.Open(c.l.listedAs(c.client), from, nil)
}

// goneAfter is how long a client may take to respond before status reports it. It ends no connection.
const goneAfter = 5 * time.Second

// seemsGone reports whether the client has sent nothing since a probe or heartbeat that is overdue. Any
// goroutine may call it.
func (c *Conn) seemsGone() bool {
	if c.confirmations.ignored() || c.in.blocked.Load() {
		return false
	}
	return c.confirmations.waitedAfter(cmp.Or(c.in.received(), c.in.opened)) > goneAfter
}

// noteRejection records a rejection for the list of clients. Any goroutine may call it.
func (c *Conn) noteRejection(reason string) {
	c.l.d.Activity.Rejected(c.Recorder().Client, c.slot.addr, reason)
}

// Recorder lets a dialect add to the records of the present client. Any goroutine may call it.
func (c *Conn) Recorder() activity.Recorder {
	who := c.access.listing.client.Load()
	if who == nil { // before the TLS handshake, only its address is known
		from, _ := netip.ParseAddrPort(c.slot.addr)
		peer := auth.Peer{Listener: c.l.place.Name, Address: from.Addr().Unmap()}
		who = new(c.l.listedAs(auth.Recognise(c.l.d.Replica.View(), c.l.known, peer)))
	}
	return activity.Recorder{Register: c.l.d.Activity, Client: *who, Peer: c.slot.addr, Listener: c.l.place.Name, Switch: c.l.place.Switch}
}
