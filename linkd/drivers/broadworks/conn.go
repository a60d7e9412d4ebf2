package broadworks

import (
	"context"
	"sync/atomic"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

var _ driver.Conn = (*Conn)(nil)

// Conn is a link to one XSP. Until Lead it stands by.
type Conn struct {
	*driver.Base
	link     *link
	source   source
	intake   *xsiintake.Intake
	requests *requests
	services *services
	standbys standbys
	// ownSet is nil if the node cannot have its own subscriptions.
	ownSet driver.OwnSubscriptions

	// readied is true once the application controller has been set to ready.
	readied atomic.Bool
	closed  driver.Once
}

// Capabilities names the optional interfaces of the connection, for package links.
func (c *Conn) Capabilities() driver.Capabilities {
	return driver.Capabilities{Advice: c.Advice, NotifyReady: c.Ready, OwnSubscriptions: c.ownSet}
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

// StartMonitor implements driver.Conn.
func (c *Conn) StartMonitor(device string, done func(answered bool)) {
	subs := c.link.subs
	if subs.AddWaiter(device, done) {
		return
	}
	c.link.conn.AfterBackOff(driver.PriorityMonitor, xsp.ForSubscribing, func(ctx context.Context) {
		subs.AwaitLearnt(ctx) // without the lock, for which a client's request may wait
		defer c.link.subscribing.Lock(device)()
		fact := c.subscribe(ctx, device)
		c.WithEventLock(func() {
			c.Emit(fact)
			subs.NotifyWaiters(device, fact != nil)
		})
	}, func(error) { subs.NotifyWaiters(device, false) })
}

// subscribe is xsisubs.Table.Subscribe, and also finds the settings of a device that was not monitored.
func (c *Conn) subscribe(ctx context.Context, device string) *fsmpb.Fact {
	l := c.link
	wasWatched, hadEvents := c.HasMonitor(device), l.state.LastEvent(device).Subscription != ""
	fact := l.subs.Subscribe(ctx, device)
	if wasWatched {
		return fact
	}
	if fact.GetMonitor().GetIncomplete() && hadEvents {
		c.WithEventLock(func() { c.intake.NoteLoss(device) })
	}
	// No snapshot shows that the last events of a package with its own subscription were lost.
	if fact.GetMonitor().GetIncomplete() || !l.subs.IsCombined(device) {
		c.WithEventLock(func() { l.views.ForgetServices(device) })
	}
	if c.HasMonitor(device) {
		// The server then repeats the events of inherited subscriptions (§4.7.8, §4.7.13), whose numbers reveal any loss.
		for p := range c.services.of(device) {
			c.source.RefreshPackage(device, p)
		}
		c.services.query(device)
	}
	return fact
}

// StopMonitor implements driver.Conn.
func (c *Conn) StopMonitor(device string, done func()) {
	l := c.link
	l.conn.AfterBackOff(driver.PriorityMonitor, xsp.ForSubscribing, func(ctx context.Context) {
		l.subs.Unsubscribe(ctx, device)
		c.WithEventLock(func() {
			l.views.Forget(device)
			c.Emit(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device}))
			done()
		})
	}, func(error) { done() })
}

// HasMonitor implements driver.Conn.
func (c *Conn) HasMonitor(device string) bool { return c.link.subs.HasMonitor(device) }

// Snapshot implements driver.Conn. The agent's state follows as an event of its own.
func (c *Conn) Snapshot(device string, _ driver.SnapshotOptions, done func(ok bool)) {
	c.source.RefreshPackage(device, xsi.PackageCallCenterAgent)
	c.link.subs.Refresh(device, done)
}

// Redelivers implements driver.Conn. With hot standby, the nodes' own subscriptions take the server's part.
func (c *Conn) Redelivers() bool { return true }

// RequestStatus implements driver.Conn. BroadWorks has no status, so the source decides when passed is called.
func (c *Conn) RequestStatus(passed func()) {
	if passed != nil {
		c.Go(func() { c.source.Probe(passed) })
	}
}

// Info implements driver.Conn.
func (c *Conn) Info() driver.Info {
	n := c.link.conn.Info()
	n.Monitors, n.Warning, n.Silent = c.link.subs.Len(), c.link.subs.DescribeSecondIDs(), c.source.Silent()
	return n
}

// Advice implements driver.Capabilities.Advice.
func (c *Conn) Advice() []driver.Advice { return append(c.link.subs.Advice(), c.standbys.Advice()...) }
