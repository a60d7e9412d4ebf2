package broadworks

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// RegisterRouter implements driver.Conn. The route point's subscription brings its calls.
func (c *Conn) RegisterRouter(device string, done func(up, answered bool), aborted func()) {
	c.WithEventLock(func() {
		up := &fsmpb.RouterUp{Device: device, Up: true}
		if device != "" && !c.link.users.IsRoutePoint(device) {
			up = &fsmpb.RouterUp{Device: device, Category: "operation", Value: "invalidDeviceID"}
		}
		c.Emit(driver.RouterFact(up))
		done(up.Up, true)
	})
}

// atRoutePoint finds the action for a request about a call at a route point. Both are nil for any
// other request.
func (r *request) atRoutePoint() (a act, refusal *fsmpb.Outcome) {
	q, device := r.Params, r.First.GetDevice()
	gone := refuse("operation", "invalidConnectionID")
	var action xsi.Document
	switch q.Service {
	case fsmpb.Service_ROUTE_SELECT, fsmpb.Service_ROUTE_END:
		device, gone = q.Device, refuse("operation", fsm.LeftRoutePoint)
	case fsmpb.Service_DEFLECT_CALL, fsmpb.Service_SINGLE_STEP_TRANSFER:
		if !r.users.IsRoutePoint(device) {
			return nil, nil
		}
	case fsmpb.Service_STOP_PLAYING: // there is no such action, but a treatment replaces the one before
		action = &xsi.RoutePointPlaySilence{Seconds: new(1)}
	case fsmpb.Service_PLAY_MESSAGE:
		t, ok := driver.FindTreatment(q, r.o.Prompts)
		if !ok {
			return nil, refuse("operation", "invalidMsgID")
		}
		action = play(t, int(q.Collect))
	default:
		return nil, nil
	}
	if !r.users.IsRoutePoint(device) {
		return nil, gone
	}
	return func(r *request, ctx context.Context) error {
		return r.whileWaiting(ctx, device, action == nil, gone, func(point xsi.RoutePoint, entry xsi.RoutePointEntry, o xsiviews.Offer) error {
			switch {
			case action != nil:
				return point.Act(ctx, entry.CallID, action)
			case q.Service == fsmpb.Service_ROUTE_END:
				return point.Fail(ctx, entry.CallID)
			}
			return r.distribute(ctx, point, entry, o, gone)
		})
	}, nil
}

// whileWaiting runs an action on the request's call, if that waits at a route point and is not
// offered to an agent. Otherwise the outcome is gone; a selection that is sent again ends here.
// Actions that move the call run one at a time.
func (r *request) whileWaiting(ctx context.Context, device string, moves bool, gone *fsmpb.Outcome, do func(xsi.RoutePoint, xsi.RoutePointEntry, xsiviews.Offer) error) error {
	point := r.conn.Client.RoutePoint(r.users.UserID(device))
	entry, err := r.queued(ctx, point)
	if err != nil {
		return lookupFailed(err, gone)
	}
	var o xsiviews.Offer
	r.conn.WithEventLock(func() { o = r.views.Offer(device, entry.CallID) })
	if moves {
		defer r.moving.Lock(entry.CallID)() // its holder is bounded by the request timeout
		r.resends.leave(r.ticket)           // an earlier request may be waiting for the lock
	}
	if err := r.stillWaits(ctx, entry, o, gone); err != nil {
		return err
	}
	return do(point, entry, o)
}

// stillWaits fails if a call is offered, or the request has expired meanwhile.
func (r *request) stillWaits(ctx context.Context, entry xsi.RoutePointEntry, o xsiviews.Offer, gone *fsmpb.Outcome) error {
	switch is, err := r.isOffered(ctx, entry, o); {
	case err != nil:
		return lookupFailed(err, gone)
	case is:
		return &rejection{outcome: gone}
	}
	if err := r.still(); err != nil {
		return &rejection{err: err}
	}
	return nil
}

// lookupFailed is the rejection of a request whose call could not be looked up.
func lookupFailed(err error, gone *fsmpb.Outcome) error {
	if errors.Is(err, xsi.ErrNotFound) {
		return &rejection{outcome: gone}
	}
	return reject("systemResourceAvailibility", "resourceBusy")
}

// queued queries the request's call. A new leader's view may not have it yet.
func (r *request) queued(ctx context.Context, point xsi.RoutePoint) (xsi.RoutePointEntry, error) {
	all, err := point.Queue(ctx)
	if err != nil {
		return xsi.RoutePointEntry{}, err
	}
	i := slices.IndexFunc(all, func(x xsi.RoutePointEntry) bool {
		return x.CallID == r.Params.SwitchRoute || r.First != nil && x.ExtTrackingID == r.First.Call
	})
	if i < 0 {
		return xsi.RoutePointEntry{}, xsi.ErrNotFound
	}
	return all[i], nil
}

// distribute offers a call to a station, so that it comes back if it is not answered. It transfers
// a call to any other destination, and to a station that is not an agent of the route point.
func (r *request) distribute(ctx context.Context, point xsi.RoutePoint, entry xsi.RoutePointEntry, o xsiviews.Offer, gone *fsmpb.Outcome) error {
	if agent := r.users.Station(r.Params.Destination); agent != "" {
		var finish func(error)
		r.conn.WithEventLock(func() { finish = o.Distribute(agent, entry.Bounced) })
		err := point.Act(ctx, entry.CallID, &xsi.RoutePointDistribute{AgentID: r.users.UserID(agent)})
		r.conn.WithEventLock(func() { finish(err) })
		if !xsp.Refused(err) {
			return err
		}
		if entry, err = r.queued(ctx, point); err != nil {
			return lookupFailed(err, gone)
		}
		if err := r.stillWaits(ctx, entry, o, gone); err != nil {
			return err
		}
	}
	return point.Act(ctx, entry.CallID, &xsi.RoutePointBlindTransfer{Address: xsi.Address{URI: r.Params.Destination}})
}

// play is the action for a treatment that collects some digits.
func play(t driver.Treatment, digits int) xsi.Document {
	sound := xsi.RoutePointPlayMusicOnHold{Seconds: new(int((t.Duration + time.Second - 1) / time.Second)), DigitMap: strings.Repeat("x", digits)}
	switch t.Tone {
	case "busy":
		return &xsi.RoutePointPlayBusy{Seconds: sound.Seconds, Pattern: "Normal"}
	case "music":
		return &sound
	case "ringback":
		return (*xsi.RoutePointPlayRingBack)(&sound)
	case "silence":
		return (*xsi.RoutePointPlaySilence)(&sound)
	}
	return &xsi.RoutePointPlayTreatment{URL: t.Prompt, DigitMap: sound.DigitMap}
}
