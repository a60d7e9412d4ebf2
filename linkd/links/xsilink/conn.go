package xsilink

import (
	"context"
	"sync/atomic"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/contract"
	"github.com/holdline/holdline/linkd/links/internal/xsiintake"
	"github.com/holdline/holdline/linkd/links/internal/xsp"
	"github.com/holdline/holdline/transport/xsi"
)

var _ contract.Conn = (*Conn)(nil)

// Conn is a link to one XSP. Until Lead it stands by.
type Conn struct {
	*driver.Line
	link     *link
	source   source
	intake   *xsiintake.Intake
	requests *requests
	services *services
	standbys standbys
	// ownSet is nil if the node cannot have its own subscriptions.
	ownSet contract.OwnSet

	// readied is true once the application controller has been set to ready.
	readied atomic.Bool
	closed  driver.Once
}

// Abilities names the optional interfaces of the connection, for package links.
func (c *Conn) Abilities() contract.Abilities {
	return contract.Abilities{Conn: c, Adviser: c, Readier: c, OwnSet: c.ownSet}
}

// Close ends the connection. The server then delivers its unacknowledged events elsewhere.
func (c *Conn) Close() {
	c.closed.Do(func() {
		c.standbys.Withdraw(c.Err())
		c.source.Leave()
	})
	c.link.conn.Close()
	c.standbys.Withdraw(nil) // a changeover may have offered the connection meanwhile
}

// Watch implements driver.Conn.
func (c *Conn) Watch(device string, done func(answered bool)) {
	subs := c.link.subs
	if subs.Await(device, done) {
		return
	}
	c.link.conn.AfterBackOff(driver.Watching, xsp.ForSubscribing, func(ctx context.Context) {
		fact := c.subscribe(ctx, device)
		c.InTurn(func() {
			c.Tell(fact)
			subs.Answered(device, fact != nil)
		})
	}, func(error) { subs.Answered(device, false) })
}

// subscribe is xsisubs.Table.Subscribe, and also finds the settings of a device that was not monitored.
func (c *Conn) subscribe(ctx context.Context, device string) *fsmpb.Fact {
	l := c.link
	wasWatched, hadEvents := c.Watches(device), l.state.Last(device).Subscription != ""
	fact := l.subs.Subscribe(ctx, device)
	if wasWatched {
		return fact
	}
	if fact.GetMonitor().GetIncomplete() && hadEvents {
		c.InTurn(func() { c.intake.NoteLoss(device) })
	}
	// No snapshot shows that the last events of a package with its own subscription were lost.
	if fact.GetMonitor().GetIncomplete() || !l.subs.IsCombined(device) {
		c.InTurn(func() { l.views.ForgetServices(device) })
	}
	if c.Watches(device) {
		// The server then repeats the events of inherited subscriptions (§4.7.8, §4.7.13), whose numbers reveal any loss.
		for p := range c.services.of(device) {
			c.source.RefreshPackage(device, p)
		}
		c.services.query(device)
	}
	return fact
}

// Unwatch implements driver.Conn.
func (c *Conn) Unwatch(device string, done func()) {
	l := c.link
	l.conn.AfterBackOff(driver.Watching, xsp.ForSubscribing, func(ctx context.Context) {
		l.subs.Unsubscribe(ctx, device)
		c.InTurn(func() {
			l.views.Forget(device)
			c.Tell(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device}))
			done()
		})
	}, func(error) { done() })
}

// Watches implements driver.Conn.
func (c *Conn) Watches(device string) bool { return c.link.subs.Watches(device) }

// Snapshot implements driver.Conn. The agent's state follows as an event of its own.
func (c *Conn) Snapshot(device string, _ driver.Ask, done func(ok bool)) {
	c.source.RefreshPackage(device, xsi.PackageCallCenterAgent)
	c.link.subs.Refresh(device, done)
}

// Redelivers implements driver.Conn. With hot standby, the nodes' own subscriptions take the server's part.
func (c *Conn) Redelivers() bool { return true }

// AskStatus implements driver.Conn. BroadWorks has no status, so the source decides when passed is called.
func (c *Conn) AskStatus(passed func()) {
	if passed != nil {
		c.Go(func() { c.source.Probe(passed) })
	}
}

// Info implements driver.Conn.
func (c *Conn) Info() driver.Info {
	n := c.link.conn.Info()
	n.Monitors, n.Lacks, n.Silent = c.link.subs.Count(), c.link.subs.DescribeSecondIDs(), c.source.Silent()
	return n
}

// Advice implements driver.Adviser.
func (c *Conn) Advice() []driver.Advice { return append(c.link.subs.Advice(), c.standbys.Advice()...) }
