package broadworks

import (
	"context"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// SetSink implements driver.Conn. The first sink makes the connection the active link.
func (c *Conn) SetSink(sink driver.Sink) {
	c.link.conn.SetActive(sink != nil)
	c.WithEventLock(func() {
		c.Sink = sink
		switch {
		case sink == nil:
		case c.intake.ClaimedAt().IsZero():
			c.claim()
		default:
			c.source.Reclaim()
		}
	})
}

// claim continues from what earlier leaders have committed. The caller must hold the event lock.
func (c *Conn) claim() {
	c.link.inheritGuests()
	c.intake.Claim(c.link.state.StoredValues())
	c.source.Claim()
	c.Go(c.takeOver)
}

// takeOver has the events sent here, learns which subscriptions continue, and starts the active link's periodic work.
func (c *Conn) takeOver() {
	l := c.link
	if !c.source.TakeOver() || !l.subs.Learn() {
		return
	}
	l.subs.Maintain(l.o.Audit)
	c.Go(l.watchDrift)
	c.Go(l.watchMergers)
	c.Go(newCallAudit(l).run)
	c.Go(c.requests.guardTaps)
	c.standbys.Lead()
}

// Ready implements driver.Capabilities.NotifyReady. It sets the application controller to ready, if there is one, so that the route
// points leave their failure policy. The server refuses that while the channel set is empty.
func (c *Conn) Ready(done func(error)) {
	conn := c.link.conn
	controller := conn.Options().Controller
	if controller == "" {
		done(nil)
		return
	}
	conn.Later(driver.PriorityUrgent, func(ctx context.Context) {
		err := conn.Observe(time.Now(), conn.Client.SetApplicationController(ctx, controller, xsi.ControllerReady))
		c.readied.Store(err == nil)
		c.WithEventLock(func() { done(err) })
	}, done)
}

// readyAgain repeats Ready, whose effect may have been lost with a channel.
func (c *Conn) readyAgain() {
	if !c.readied.Load() || c.link.state.OnTrial() {
		return
	}
	c.Ready(func(err error) {
		if err != nil {
			c.link.conn.Log.Warn("the application controller could not be set to ready again", "error", err)
		}
	})
}
