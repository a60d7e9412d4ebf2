package hotstandby

import (
	"maps"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/ownset"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/lib/iolock"
	"github.com/holdline/holdline/transport/xsi"
)

const (
	// settingPoll is the period of the check of the setting hot_standby.
	settingPoll = time.Second
	// coverWait is how long an active link stays on the shared set while its node's own cover does not grow.
	coverWait = 30 * time.Second
)

// Changeover is what a connection of the shared set does for hot standbys. While the setting is on, it prepares its
// node's standby. It stays in use until that covers its devices and the node's controller is ready, so turning the
// setting on loses no event and fails no route point.
type Changeover struct {
	*path
	packages func(device string) []xsi.Package
	// replaceable is true once an active link need not wait for its node's standby any longer.
	replaceable atomic.Bool
	// round admits one round at a time, because two refreshes of a device would spoil each other's barriers.
	round iolock.Mutex
}

// NewChangeover returns a Changeover that awaits FollowSetting. packages lists those of a monitored device's
// subscriptions.
func NewChangeover(o Options, packages func(device string) []xsi.Package) *Changeover {
	c := &Changeover{packages: packages}
	c.path = newPath(o, c)
	return c
}

// FollowSetting offers the open connection's path while the setting is on. It returns when the connection has ended.
func (c *Changeover) FollowSetting() {
	var best int
	var grewAt time.Time
	for range c.conn.Every(settingPoll) {
		switch s := c.standby.Load(); {
		case !c.host.Wanted():
			c.Withdraw(nil)
			c.replaceable.Store(false)
		case s == nil:
			c.offer()
			best, grewAt = 0, time.Now()
		default:
			cover := s.set.Cover(maps.Keys(c.o.Subs.All()))
			if cover.Covered > best {
				best, grewAt = cover.Covered, time.Now()
			}
			c.replaceable.Store(s.canServe() && (cover.Gaps == 0 || time.Since(grewAt) >= coverWait))
		}
	}
}

// InUse implements driver.OwnSubscriptions.
func (*Changeover) InUse() bool { return false }

// ModeChanged implements driver.OwnSubscriptions.
func (c *Changeover) ModeChanged() bool {
	return c.host.Wanted() && (!c.conn.IsActive() || c.replaceable.Load())
}

// Advice adds the pending change to that of the path.
func (c *Changeover) Advice() []driver.Advice {
	if !c.hasStandbys() || !c.conn.IsActive() {
		return c.path.Advice()
	}
	waiting := driver.Advice{
		Name:   finding.MoveWaiting.Name,
		Text:   "keeps the shared channel set until the hot standby on " + c.o.State.Node() + " can take over",
		Remedy: "wait, and restart no link: that would cause a gap",
	}
	return append([]driver.Advice{waiting}, c.path.Advice()...)
}

// The rest of this file implements role.

func (c *Changeover) hasStandbys() bool { return c.standby.Load() != nil }

func (c *Changeover) target(device string) ownset.Target {
	return ownset.Target{User: c.o.Users.UserID(device), Packages: c.packages(device)}
}

func (c *Changeover) serveRound(number uint64, devices []string) {
	c.round.Lock()
	defer c.round.Unlock()
	finished := make(chan struct{}, len(devices))
	for _, device := range devices {
		c.o.Subs.Refresh(device, func(arrived bool) {
			if arrived && !c.o.Subs.AwaitsSnapshot(device) { // otherwise the snapshot may be that of an earlier request
				c.conn.Emit(ownset.BarrierFact(number, device))
			}
			finished <- struct{}{}
		})
	}
	for range devices {
		select {
		case <-finished:
		case <-c.conn.Done():
			return
		}
	}
	c.conn.WithEventLock(func() { c.conn.Emit(ownset.BarrierFact(number, "")) })
}

func (c *Changeover) channelFailed(err error) {
	c.conn.Log.Warn("cannot open the hot standby's event channel: keeping the shared channel set", "error", err)
	c.conn.Sleep(c.conn.Options().Heartbeat)
}

// channelLost leaves the connection open, because its own events come from the shared set.
func (*Changeover) channelLost(error) {}
