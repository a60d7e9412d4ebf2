package clients

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// A T-Server validates its calls with snapshots. If the switch can forget calls without an event, the
// response must therefore confirm no call before the switch has.

const (
	// maxRefreshes bounds a connection's requests that wait for that. They do not count towards maxRequests,
	// because a starting T-Server requests all its devices faster than resync_rate allows.
	maxRefreshes = 16 * maxRequests
	// maxRefreshWait bounds such a request's wait behind other devices.
	maxRefreshWait = 2 * time.Minute
)

var errNoRefresh = &fsm.Refusal{Category: "systemResourceAvailibility", Value: "resourceBusy", Text: "the switch has not confirmed the device's calls in time"}

// refreshSettings are the settings of a switch that decide how long its snapshots take.
type refreshSettings struct {
	RequestTimeout time.Duration `hcl:"request_timeout" range:"100ms..1m" default:"5s"`
}

// hasUnconfirmedCalls reports whether a device with calls that its switch may have forgotten awaits its snapshot.
func (c *Conn) hasUnconfirmedCalls(v *fsm.State, r resyncs) bool {
	sw, _ := v.Switch(r.sw)
	if !sw.GetLinkUp() || !c.l.d.Forgets(sw.Protocol) {
		return false
	}
	return slices.ContainsFunc(r.devices, func(id string) bool {
		d, _ := v.Device(r.sw, id)
		return len(d.GetCalls()) > 0 && v.Wanted(d) && !d.Refused && r.awaits(sw, d)
	})
}

// awaitRefresh continues a request that has waited awaitSnapshot for devices with unconfirmed calls.
func (c *Conn) awaitRefresh(r resyncs, respond func(*fsm.State), refused func(error)) {
	if c.Session.refreshes >= maxRefreshes {
		refused(errTooMany)
		return
	}
	c.Session.refreshes++
	c.Task(maxRefreshWait, func(ctx context.Context) func() {
		confirmed := c.waitForConfirmation(ctx, r)
		return func() {
			c.Session.refreshes--
			if !confirmed && !c.Leaderless() {
				refused(errNoRefresh)
				return
			}
			c.feed.whenAtEnd(respond)
		}
	})
}

// waitForConfirmation gives up after a request_timeout in which the queue of snapshots has not moved. While it
// moves, the delay is the leader's own pacing.
func (c *Conn) waitForConfirmation(ctx context.Context, r resyncs) (confirmed bool) {
	ctx, stop := c.whileLeaderKnown(ctx)
	defer stop()
	queue := func() [2]int {
		census := c.l.d.Replica.View().Census(r.sw)
		return [2]int{census.Monitored, census.Unverified}
	}
	sw, _ := c.l.d.Replica.View().Switch(r.sw)
	timeout := setting.Of[refreshSettings](sw.GetSettings()).RequestTimeout
	for wait := max(timeout-awaitSnapshot, timeout/2); ctx.Err() == nil; wait = timeout {
		before := queue()
		period, cancel := context.WithTimeout(ctx, wait)
		_, err := replica.WaitFor(period, c.l.d.Replica, func(v *fsm.State) bool { return !c.hasUnconfirmedCalls(v, r) })
		cancel()
		if err == nil || queue() == before {
			return err == nil
		}
	}
	return false
}
