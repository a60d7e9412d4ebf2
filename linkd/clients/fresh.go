package clients

import (
	"context"
	"errors"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/cluster/replica"
)

// Fresh is Present after a resync of those devices that are unverified. It calls refused instead if the client
// may not monitor the object, the resync is rejected, or the switch does not confirm calls that it may have forgotten.
func (c *Conn) Fresh(about auth.Object, devices []string, respond func(*fsm.State), refused func(error)) {
	if err := c.allow(auth.MayMonitor, about); err != nil {
		refused(err)
		return
	}
	respond = c.afterDeferred(about.Call, devices, respond)
	v := c.View()
	var stale []string
	for _, d := range devices {
		if c.stale(v, d) {
			stale = append(stale, d)
		}
	}
	if len(stale) == 0 || c.Leaderless() {
		c.feed.whenAtEnd(respond)
		return
	}
	c.Session.queries++
	by := "client " + c.client.Name
	r := resyncs{c.l.place.Switch, stale, make(map[string]uint64, len(stale))}
	c.Task(awaitSnapshot, func(ctx context.Context) func() {
		err := c.verify(ctx, r, by)
		return func() {
			c.Session.queries--
			switch {
			case err != nil:
				refused(err)
			case !c.Leaderless() && c.hasUnconfirmedCalls(c.l.d.Replica.View(), r):
				c.awaitRefresh(r, respond, refused)
			default:
				c.feed.whenAtEnd(respond)
			}
		}
	})
}

// afterDeferred postpones a response while a call, or any call of some devices, has changes whose
// events are not in the feed yet. The client's snapshot would otherwise be ahead of its events.
func (c *Conn) afterDeferred(call uint64, devices []string, respond func(*fsm.State)) func(*fsm.State) {
	var try func(*fsm.State)
	try = func(v *fsm.State) {
		deferred := func(id uint64) bool { k, _ := v.Call(id); return len(k.GetDeferred()) > 0 }
		atDevice := func(id string) bool {
			d, _ := v.Device(c.l.place.Switch, id)
			return slices.ContainsFunc(d.GetCalls(), deferred)
		}
		if deferred(call) || slices.ContainsFunc(devices, atDevice) {
			c.feed.whenAtEnd(try)
			return
		}
		respond(v)
	}
	return try
}

// Present calls respond with a state, when the client's output has exactly the events up to that state.
func (c *Conn) Present(respond func(*fsm.State)) { c.feed.whenAtEnd(respond) }

// stale reports whether a device needs a resync, and the link can do one.
func (c *Conn) stale(v *fsm.State, device string) bool {
	sw, ok := v.Switch(c.l.place.Switch)
	if !ok || !sw.LinkUp || sw.Epoch == 0 {
		return false
	}
	if c.l.d.Forgets(sw.Protocol) {
		return true
	}
	d, ok := v.Device(c.l.place.Switch, device)
	return !ok || !v.Reported(d) || d.VerifiedEpoch != sw.Epoch && !v.StillVerified(d)
}

// verify resyncs devices. It waits until that is done, ctx ends or the leader is lost.
func (c *Conn) verify(ctx context.Context, r resyncs, by string) error {
	ctx, stop := c.whileLeaderKnown(ctx)
	defer stop()
	for _, d := range r.devices {
		if known, ok := c.l.d.Replica.View().Device(r.sw, d); ok {
			r.before[d] = known.Resync
		}
		_, err := c.l.d.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_RequestResync{
			RequestResync: &fsmpb.RequestResync{Switch: r.sw, Device: d, By: by, ForClient: true},
		}})
		var refused *fsm.Refusal
		switch {
		case errors.As(err, &refused):
			return err
		case err != nil:
			return nil // the devices stay unverified
		}
	}
	_, _ = replica.WaitFor(ctx, c.l.d.Replica, r.areDone)
	return nil // after a timeout, the devices stay unverified
}

// resyncs are those that one request has asked for.
type resyncs struct {
	sw      string
	devices []string
	before  map[string]uint64 // each device's Resync before the request
}

// areDone also holds without a link, because nothing is then left to wait for.
func (r resyncs) areDone(v *fsm.State) bool {
	sw, _ := v.Switch(r.sw)
	return !sw.GetLinkUp() || !slices.ContainsFunc(r.devices, func(id string) bool {
		d, ok := v.Device(r.sw, id)
		return ok && r.awaits(sw, d)
	})
}

func (r resyncs) awaits(sw *fsm.Switch, d *fsm.Device) bool {
	return d.Resync == r.before[d.Id] || d.VerifiedEpoch != sw.Epoch
}
