package clients

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/replica"
	"github.com/holdline/holdline/linkd/setting"
)

// A T-Server validates its calls with snapshots. If the switch can forget calls without an event, the
// response must therefore confirm no call before the switch has.

const (
	// maxRefreshes bounds a connection's requests that wait for that. They do not count towards maxRequests,
	// because a starting T-Server requests all its devices faster than resync_rate allows.
	maxRefreshes = 16 * maxRequests
	// maxRefreshQueue bounds the time that such a request is allowed for the other devices' snapshots.
	maxRefreshQueue = 30 * time.Second
)

var errNoRefresh = &fsm.Refusal{Category: "systemResourceAvailibility", Value: "resourceBusy", Text: "the switch has not confirmed the device's calls in time"}

// refreshSettings are the settings of a switch that decide how long its snapshots take.
type refreshSettings struct {
	RequestTimeout time.Duration `hcl:"request_timeout" range:"100ms..1m" default:"5s"`
	ResyncRate     int           `hcl:"resync_rate" range:"1..10000" default:"100"`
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
	c.Task(refreshLimit(c.l.d.Replica.View(), r.sw)-awaitSnapshot, func(ctx context.Context) func() {
		led, stop := c.whileLeaderKnown(ctx)
		defer stop()
		_, err := replica.WaitFor(led, c.l.d.Replica, func(v *fsm.State) bool { return !c.hasUnconfirmedCalls(v, r) })
		timedOut := err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded)
		return func() {
			c.Session.refreshes--
			if timedOut {
				refused(errNoRefresh)
				return
			}
			c.feed.whenAtEnd(respond)
		}
	})
}

// refreshLimit is request_timeout, after the time that resync_rate needs for the other waiting devices.
func refreshLimit(v *fsm.State, name string) time.Duration {
	sw, _ := v.Switch(name)
	s := setting.Of[refreshSettings](sw.GetSettings())
	census := v.Census(name)
	unmonitored := max(0, v.Demand(name).Count-census.Monitored)
	others := max(0, census.Unverified+unmonitored-1)
	return s.RequestTimeout + min(time.Duration(others)*time.Second/time.Duration(s.ResyncRate), maxRefreshQueue)
}
