package xsilink

import (
	"context"
	"errors"
	"iter"
	"maps"
	"time"

	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/contract"
	"github.com/holdline/holdline/linkd/links/internal/ownset"
	"github.com/holdline/holdline/transport/xsi"
)

// This file has what a connection does for its node's standby before any claim.

const (
	// settingPoll is how often a connection of the shared set looks for the setting hot_standby.
	settingPoll = time.Second
	// coverWait is how long an active link stays on the shared set while its node's own cover does not grow.
	coverWait = 30 * time.Second
)

// openOwn opens a connection that reads the node's own subscriptions. It has no channel.
func openOwn(ctx context.Context, o Options) (*Conn, error) {
	c := newConn(o.ofNode(o.state().Node()))
	c.shared, c.readsOwnSet = &o, true
	err := c.connect(func() error {
		_, err := c.client.ChannelSet(xsi.Unthrottled(ctx), c.o.SetID)
		switch {
		case isServerError(err):
			return refusal(err)
		case refused(err), errors.Is(err, xsi.ErrChannelSetGone), errors.Is(err, xsi.ErrOverload):
			return nil // the first channel makes the set
		}
		return c.openError(err)
	})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.Context(), cancel)()
	if _, err := c.joinStandby().awaitChannel(ctx); err != nil {
		c.End(err)
		c.Close()
		return nil, c.Err()
	}
	c.Go(c.watchSilence)
	c.Go(func() {
		for range c.Every(c.o.Heartbeat) {
			c.service.doubt()
		}
	})
	return c, nil
}

// failChannel takes the error of a channel that could not be opened on the connection's path.
func (c *Conn) failChannel(err error) {
	if c.readsOwnSet {
		c.End(err)
		return
	}
	c.log.Warn("cannot open the hot standby's event channel: keeping the shared channel set", "error", err)
	c.Pause(c.o.Heartbeat)
}

// ownChannelHere returns the node's own channel if it takes this connection's path, and otherwise nil.
func (c *Conn) ownChannelHere() *ownChannel {
	s := c.standby.Load()
	if s == nil {
		return nil
	}
	if ch, _ := s.currentChannel(); ch != nil && ch.path == c {
		return ch
	}
	return nil
}

// leaveStandby withdraws the connection's path. A stalled Raft log is no fault of that.
func (c *Conn) leaveStandby(failure error) {
	if errors.Is(failure, driver.ErrStalled) {
		failure = nil
	}
	if s := c.standby.Swap(nil); s != nil {
		s.leave(c, failure)
	}
}

// followSetting has a connection of the shared set prepare its node's own subscriptions, while they are wanted.
// It stays in use until those cover its devices and the node's controller is ready, so turning the setting on
// loses no event and fails no route point.
func (c *Conn) followSetting() {
	var best int
	var grewAt time.Time
	for range c.Every(settingPoll) {
		s := c.standby.Load()
		switch wanted := c.o.state().Host().Wanted(); {
		case !wanted:
			c.leaveStandby(nil)
			c.replaceable.Store(false)
		case s == nil:
			c.joinStandby()
			best, grewAt = 0, time.Now()
		default:
			cover := s.set.Cover(maps.Keys(c.subs.All()))
			if cover.Covered > best {
				best, grewAt = cover.Covered, time.Now()
			}
			c.replaceable.Store(s.canServe() && (cover.Gaps == 0 || time.Since(grewAt) >= coverWait))
		}
	}
}

// canServe reports whether the node's channel receives its set's events, and can keep route points in service.
func (s *standby) canServe() bool {
	ch, _ := s.currentChannel()
	return ch != nil && !ch.awaitsController() && !s.set.Status().IntactSince.IsZero()
}

// probePath is AskStatus for a connection that reads the node's own subscriptions.
func (c *Conn) probePath(passed func()) {
	limit := time.Now().Add(c.o.RequestTimeout)
	var err error
	if ch := c.ownChannelHere(); ch != nil {
		err = ch.probe(c.Context())
	} else {
		_, err = c.client.Versions(c.Context())
	}
	if _, responded := errors.AsType[*xsi.StatusError](err); err != nil && !responded {
		c.Pause(time.Until(limit)) // an earlier call would count as a response
	}
	c.InTurn(passed)
}

// standbyAdvice lists a pending change to the node's standby, and what the server refuses that.
func (c *Conn) standbyAdvice() (all []driver.Advice) {
	if c.standby.Load() == nil {
		return nil
	}
	node := c.o.state().Node()
	if !c.readsOwnSet && c.leads.Load() {
		all = append(all, driver.Advice{
			Name:   finding.MoveWaiting.Name,
			Text:   "keeps the shared channel set until the hot standby on " + node + " can take over",
			Remedy: "wait, and restart no link: that would cause a gap",
		})
	}
	ch := c.ownChannelHere()
	if ch == nil {
		return all
	}
	if ch.owner.set.Status().Limited {
		all = append(all, driver.Advice{
			Name:   finding.SubscriptionRefused.Name,
			Text:   "refuses subscriptions of the hot standby on " + node + ", which the leader has",
			Remedy: "have the server's limit on subscriptions raised to one per node, user and package, or shorten the packages setting",
		})
	}
	if reason := ch.unready.Load(); reason != nil {
		all = append(all, driver.Advice{
			Name:   finding.ControllerRefused.Name,
			Text:   "does not set the application controller " + ch.o.Controller + " to ready (" + *reason + "), so " + node + " cannot keep route points in service",
			Remedy: "have that controller provisioned for the channel set " + ch.o.SetID,
		})
	}
	return all
}

// ownSetOf implements contract.OwnSet.
type ownSetOf struct{ c *Conn }

func (o ownSetOf) InUse() bool { return o.c.readsOwnSet }

func (o ownSetOf) ModeChanged() bool {
	switch wanted := o.c.o.state().Host().Wanted(); {
	case o.c.readsOwnSet:
		return !wanted
	case o.c.leads.Load():
		return wanted && o.c.replaceable.Load()
	default:
		return wanted
	}
}

func (o ownSetOf) ServeRound(number uint64, devices []string) {
	o.c.Go(func() {
		select {
		case <-o.c.subs.learnt:
			o.c.subs.source.serveRound(number, devices)
		case <-o.c.Done():
		}
	})
}

func (o ownSetOf) Receipt() contract.Receipt {
	var status ownset.Status
	if s := o.c.standby.Load(); s != nil {
		status = s.set.Status()
	}
	return contract.Receipt{
		Here: o.c.ownChannelHere() != nil, Since: status.IntactSince, LastEvent: status.LastEvent, Limited: status.Limited,
		DifferedAt: status.Difference.At, DifferedFor: status.Difference.Device,
	}
}

func (o ownSetOf) Cover(devices iter.Seq[string]) (covered, gaps int, oldest time.Time) {
	if s := o.c.standby.Load(); s != nil {
		if ch, _ := s.currentChannel(); ch != nil && !ch.isInDoubt() {
			cover := s.set.Cover(devices)
			return cover.Covered, cover.Gaps, cover.Oldest
		}
	}
	for range devices {
		gaps++
	}
	return 0, gaps, time.Time{}
}
