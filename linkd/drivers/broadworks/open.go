package broadworks

import (
	"context"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby"
	"github.com/holdline/holdline/linkd/drivers/broadworks/sharedset"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsisubs"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// source is where a connection's events come from. It passes them to the connection's xsiintake.Intake.
type source interface {
	xsisubs.Source

	// Open makes the first requests, and starts the connection.
	Open(ctx context.Context) error
	// Claim follows the connection's first sink, and Reclaim each later one. Both are called with the event lock held.
	Claim()
	Reclaim()
	// TakeOver follows Claim, and has the server send the events here. It is false if the connection has ended.
	TakeOver() bool
	// Exclusive is closed once no other node receives a share of those events, or if that takes too long or fails.
	Exclusive() <-chan struct{}
	// Probe is driver.Conn.RequestStatus, but waits.
	Probe(passed func())
	// Silent is driver.Info.Silent.
	Silent() time.Duration
	// Leave precedes the end of the connection.
	Leave()
}

// standbys is what a connection does for the cluster's hot standbys.
type standbys interface {
	// FollowSetting follows Open, and may run until the connection ends.
	FollowSetting()
	// Lead starts the active link's work for them.
	Lead()
	// Checksum returns the Fact.TextSum by which they pair an event.
	Checksum(xsi.EventData) uint32
	Advice() []driver.Advice
	// Withdraw stops the node's standby from using the connection. failure is why that has ended, or nil.
	Withdraw(failure error)
}

// noStandbys is for a connection whose node cannot have its own subscriptions.
type noStandbys struct{}

func (noStandbys) FollowSetting()                {}
func (noStandbys) Lead()                         {}
func (noStandbys) Checksum(xsi.EventData) uint32 { return 0 }
func (noStandbys) Advice() []driver.Advice       { return nil }
func (noStandbys) Withdraw(error)                {}

// Open opens a connection that stands by.
func Open(ctx context.Context, o Options) (*Conn, error) {
	assemble := onSharedSet
	if o.hasHost() && o.state().SubscriptionHost().Wanted() {
		assemble = onOwnSet
	}
	c, err := assemble(o)
	if err != nil {
		return nil, err
	}
	if err := c.source.Open(ctx); err != nil {
		c.End(err)
		c.Close()
		return nil, err
	}
	c.Go(c.standbys.FollowSetting)
	return c, nil
}

// onSharedSet returns a connection whose source is the cluster's shared channel set.
func onSharedSet(o Options) (*Conn, error) {
	c, err := newConn(o, o.sharedNames())
	if err != nil {
		return nil, err
	}
	l := c.link
	set := sharedset.New(sharedset.Options{
		Conn: l.conn, Users: l.users, State: l.state, Subs: l.subs, Intake: c.intake, Hold: o.Hold, Hoteling: o.Hoteling, Reopened: c.readyAgain,
	})
	c.setSource(set)
	if o.hasHost() {
		changeover := hotstandby.NewChangeover(l.standbyOptions(), set.Packages)
		c.standbys, c.ownSet = changeover, changeover
	}
	return c, nil
}

// onOwnSet returns a connection whose source is its node's own subscriptions.
func onOwnSet(o Options) (*Conn, error) {
	c, err := newConn(o, hotstandby.NamesOf(o.sharedNames(), o.state().Node()))
	if err != nil {
		return nil, err
	}
	own := hotstandby.NewSource(c.link.standbyOptions(), c.intake, c.link.views)
	c.setSource(own)
	c.standbys, c.ownSet = own, own
	return c, nil
}

// newConn returns a connection that lacks only its source.
func newConn(o Options, names xsp.Names) (*Conn, error) {
	l, err := newLink(o, names)
	if err != nil {
		return nil, err
	}
	c := &Conn{Base: l.conn.Base, link: l, services: newServices(l), standbys: noStandbys{}}
	c.requests = newRequests(l, c.services)
	c.intake = xsiintake.New(xsiintake.Options{
		Conn: l.conn, Users: l.users, Views: l.views, Subs: l.subs,
		Checksum:      func(data xsi.EventData) uint32 { return c.standbys.Checksum(data) },
		QueryServices: c.services.requery,
		LoggedOff:     c.requests.vacateLater,
	})
	return c, nil
}

func (c *Conn) setSource(s source) {
	c.source = s
	c.link.subs.SetSource(s)
}

func (l *link) standbyOptions() hotstandby.Options {
	return hotstandby.Options{Conn: l.conn, Users: l.users, State: l.state, Subs: l.subs, Shared: l.o.sharedNames(), Node: l.o.node, Audit: l.o.Audit}
}
