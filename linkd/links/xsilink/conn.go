package xsilink

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/contract"
	"github.com/holdline/holdline/transport/xsi"
)

var _ contract.Conn = (*Conn)(nil)

// Conn is a link to one XSP. Until Lead it stands by. It either has channels in the cluster's shared set, or
// reads its node's own subscriptions (standby.go).
type Conn struct {
	*link
	*requests
	subs     *subscriptions
	views    *views
	inbox    *inbox
	channels *channels
	silence  silence
	created  time.Time
	readied  atomic.Bool // the application controller was set to ready
	leads    atomic.Bool // Lead has given it a sink
	closed   driver.Once

	// shared is o with the names of the cluster's shared set and application.
	shared *Options
	// replaceable is true once an active link on the shared set need not wait for its node's own any longer.
	replaceable atomic.Bool
}

// Open opens a connection that stands by.
func Open(ctx context.Context, o Options) (*Conn, error) {
	if o.hasHost() && o.state().Host().Wanted() {
		return openOwn(ctx, o)
	}
	c := newConn(o)
	var first *xsi.EventChannel
	err := c.connect(func() (err error) {
		if first, err = c.channels.open(ctx, standbyPriority); err != nil {
			return c.openError(err)
		}
		if err = c.checkService(ctx); err != nil {
			first.Close()
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	c.Go(c.watchActive)
	c.Go(c.channels.check)
	c.channels.keep(standbyPriority, first)
	c.Go(c.watchSilence)
	if o.hasHost() {
		c.Go(c.followSetting)
	}
	return c, nil
}

// connect makes the connection's first requests, and starts the work that every connection has. After an
// error, the connection has ended.
func (c *Conn) connect(firstRequests func() error) (err error) {
	if c.client, err = xsi.NewClient(c.clientOptions(c.o.Self)); err != nil {
		c.End(err)
		c.Wait()
		return fmt.Errorf("link %s: %w", c.o.Link, err)
	}
	if err := firstRequests(); err != nil {
		c.End(err)
		c.Close()
		return err
	}
	c.opened.Store(true)
	c.Go(c.watchPassword)
	c.Go(c.Serve)
	c.Go(c.watchService)
	return nil
}

// openError adds the remedy to the error of a connection's first request, which may be nil.
func (c *Conn) openError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("open a channel on link %s: %w%s", c.o.Link, c.loginError(err), schemeHint(c.o.Servers[c.o.Self], err))
}

// schemeHint is the remedy for an error that suggests HTTPS at an HTTP port, or the reverse.
func schemeHint(server string, err error) string {
	_, notTLS := errors.AsType[tls.RecordHeaderError](err)
	status, answered := errors.AsType[*xsi.StatusError](err)
	closed := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
	switch secure := strings.HasPrefix(server, "https:"); {
	case secure && (notTLS || closed || errors.Is(err, context.DeadlineExceeded)):
		return ": if the port serves HTTP and not HTTPS, set tls = false or use the HTTPS port"
	case !secure && (closed || answered && status.Status == http.StatusBadRequest && status.Info == nil):
		return ": if the port serves HTTPS, set tls = true"
	}
	return ""
}

func newConn(o Options) *Conn {
	if o.Throttle == nil {
		o.Throttle = new(xsi.Throttle)
	}
	o.State = o.state() // adapts it once
	c := &Conn{link: &link{Line: driver.NewLine(o.Limits), o: o, log: o.Logger.With("link", o.Link)}, created: time.Now(), shared: &o}
	c.desks = desks{guests: make(map[string]guest), hosts: make(map[string]string), changing: make(map[string]bool)}
	c.service.doubts = make(chan struct{}, 1)
	c.password = newPassword(o.User, o.Password)
	c.subs = newSubscriptions(c.link)
	c.views = newViews(c.link, c.subs)
	c.inbox = newInbox(c.link, c.subs, c.views)
	c.Gate(c.inbox.acks.gate)
	c.channels = &channels{link: c.link, subs: c.subs, deliver: c.inbox.deliver, regained: c.makeGood, fenced: make(chan struct{}), slots: make(map[int]*slot)}
	c.requests = &requests{link: c.link, views: c.views, fenced: c.channels.fenced}
	c.views.guestSignedOut = c.requests.vacateLater
	return c
}

// Lead implements driver.Conn.
func (c *Conn) Lead(sink driver.Sink) {
	c.leads.Store(sink != nil)
	begins := false
	c.InTurn(func() {
		c.Sink = sink
		if begins = sink != nil && c.inbox.ledAt.IsZero(); begins {
			c.inbox.ledAt = time.Now()
			c.inheritGuests()
			c.inbox.restoreNotes()
			if len(c.views.byDevice) > 0 { // an earlier leader has had subscriptions
				c.inbox.expectBacklog()
			}
			if s := c.standby.Load(); s != nil && c.readsOwnSet {
				c.claimOwnSet(s)
			}
		}
		c.inbox.releaseHeld()
	})
	if begins {
		c.Go(c.takeLead)
	} else if sink != nil && c.readsOwnSet {
		c.endIfSuperseded()
	}
}

// takeLead makes this node's link the one that events come to, and learns which
// subscriptions the server has.
func (c *Conn) takeLead() {
	receives := c.readsOwnSet || c.channels.lead()
	if !receives || !c.subs.learn() {
		return
	}
	close(c.subs.learnt)
	c.Go(c.subs.renew)
	c.Go(c.subs.audit)
	c.Go(c.views.watchDrift)
	c.Go(c.views.watchMergers)
	c.Go(c.views.auditCalls)
	c.Go(c.guardTaps)
	if c.o.hasHost() {
		c.Go(c.publishTargets)
		c.Go(c.purgeApplications)
	}
}

// makeGood makes good what may have vanished together with the channel that events came
// on: events, subscriptions, and the readiness of the application.
func (c *Conn) makeGood(why error) {
	// A deleted channel's events go to the next one. After any other end they may have been dropped.
	if ended, ok := errors.AsType[*xsi.TerminatedError](why); !ok || ended.Reason != xsi.ExplicitDelete {
		c.InTurn(func() { c.Tell(driver.LostFact("", "the event channel was reopened: "+why.Error())) })
	}
	c.subs.auditNow()
	if c.readied.Load() && !c.o.state().OnTrial() {
		c.Ready(func(err error) {
			if err != nil {
				c.log.Warn("the application controller could not be set to ready again", "error", err)
			}
		})
	}
}

// Ready implements driver.Readier: BroadWorks learns that calls at route points can be routed
// again, if it has an application controller for that. It refuses it while the channel set is
// empty.
func (c *Conn) Ready(done func(error)) {
	if c.o.Controller == "" {
		done(nil)
		return
	}
	c.later(driver.Urgent, func(ctx context.Context) {
		err := c.took(time.Now(), c.client.SetApplicationController(ctx, c.o.Controller, xsi.ControllerReady))
		c.readied.Store(err == nil)
		c.InTurn(func() { done(err) })
	}, done)
}

// goodbye bounds what is still said on a connection that is closed.
const goodbye = time.Second

// Abilities names the optional interfaces of the connection, for package links.
func (c *Conn) Abilities() contract.Abilities {
	a := contract.Abilities{Conn: c, Adviser: c, Readier: c}
	if c.o.hasHost() {
		a.OwnSet = ownSetOf{c}
	}
	return a
}

// Close ends the connection. BroadWorks is told that the channels end, so that it
// delivers elsewhere what was not answered here.
func (c *Conn) Close() {
	c.closed.Do(func() {
		c.leaveStandby(c.Err())
		if c.Err() == nil {
			ctx, cancel := context.WithTimeout(context.Background(), goodbye)
			defer cancel()
			c.inbox.acks.flush(ctx)
			c.channels.delete(ctx)
		}
	})
	c.End(driver.ErrClosed)
	c.Wait()
	c.leaveStandby(nil) // followSetting may have joined it meanwhile
	c.client.Close()
}

// Watch implements driver.Conn.
func (c *Conn) Watch(device string, done func(answered bool)) {
	if c.subs.Await(device, done) {
		return
	}
	c.afterBackOff(driver.Watching, forSubscribing, func(ctx context.Context) {
		before := c.Watches(device)
		fact, answered := c.subs.subscribe(ctx, device)
		// No snapshot shows that the last events of an extra subscription were lost.
		if fact.GetMonitor().GetIncomplete() || !before && !c.subs.isCombined(device) {
			c.InTurn(func() { c.views.forgetServices(device) })
		}
		if !before && c.Watches(device) {
			c.subs.refreshServices(device)
			c.views.lookAtServices(device)
		}
		c.InTurn(func() {
			c.Tell(fact)
			c.subs.Answered(device, answered)
		})
	}, func(error) { c.subs.Answered(device, false) })
}

// Unwatch implements driver.Conn.
func (c *Conn) Unwatch(device string, done func()) {
	c.afterBackOff(driver.Watching, forSubscribing, func(ctx context.Context) {
		c.subs.end(ctx, device)
		c.InTurn(func() {
			c.views.forget(device)
			c.Tell(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device}))
			done()
		})
	}, func(error) { done() })
}

// Watches implements driver.Conn.
func (c *Conn) Watches(device string) bool { return c.subs.Watches(device) }

// Snapshot implements driver.Conn. The agent's state and the services come with the
// same refresh, as events of their own, unless they have their own subscriptions.
func (c *Conn) Snapshot(device string, _ driver.Ask, done func(ok bool)) {
	c.subs.refreshPackage(device, xsi.PackageCallCenterAgent)
	c.subs.refresh(device, done)
}

// Redelivers implements driver.Conn. With hot standby, the nodes' own subscriptions take the server's part.
func (c *Conn) Redelivers() bool { return true }

// AskStatus implements driver.Conn: BroadWorks has no status to ask for. passed is
// called once this node leads: then the channel is open, the channels of leaders
// before it are ended and the server's subscriptions are known. With the node's own
// subscriptions, it follows the response to a probe instead.
func (c *Conn) AskStatus(passed func()) {
	if passed == nil {
		return
	}
	if c.readsOwnSet {
		c.Go(func() { c.probePath(passed) })
		return
	}
	c.Go(func() {
		select {
		case <-c.subs.learnt:
			c.InTurn(passed)
		case <-c.Done():
		}
	})
}

// Info implements driver.Conn.
func (c *Conn) Info() driver.Info {
	n := c.Line.Info()
	n.Edition, n.Monitors, n.Unknown = c.o.Version, c.subs.Count(), c.unknown.Load()
	n.Lacks = c.subs.describeSecondIDs()
	n.Silent = c.silence.reported()
	if ch := c.ownChannelHere(); ch != nil && c.readsOwnSet {
		n.Silent = max(n.Silent, ch.silence.reported())
	}
	return n
}
