package clients

import (
	"cmp"
	"net/netip"
	"time"

	"github.com/holdline/holdline/linkd/internal/activity"
)

func (l *Listener) listedAs(c Client) activity.Client {
	return activity.Client{Kind: l.kind, Name: c.Name, Configured: c.Setup != nil}
}

// list records an admitted connection under its present client, which changes if it introduces itself.
func (c *Conn) list() {
	c.unlist()
	_, viaProxy := socketOf(c.nc)
	from := activity.Origin{Peer: c.addr, Listener: c.l.place.Name, Proxied: viaProxy, Silent: c.seemsGone}
	c.closeListing = c.l.d.Activity.Open(c.l.listedAs(c.client), from, nil)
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

func (c *Conn) unlist() {
	if c.closeListing != nil {
		c.closeListing()
		c.closeListing = nil
	}
}

// noteRejection records a rejection for the list of clients. Any goroutine may call it.
func (c *Conn) noteRejection(reason string) {
	who := c.listedAs.Load()
	if who == nil { // before the TLS handshake, only its address is known
		from, _ := netip.ParseAddrPort(c.addr)
		peer := Peer{Listener: c.l.place.Name, Address: from.Addr().Unmap()}
		who = new(c.l.listedAs(Recognise(c.l.d.Replica.View(), c.l.known, peer)))
	}
	c.l.d.Activity.Rejected(*who, c.addr, reason)
}
