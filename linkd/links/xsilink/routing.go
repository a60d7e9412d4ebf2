package xsilink

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// Routing at route points. A dialogue is named by the callId of its queue entry.

// Route implements driver.Conn. The route point's subscription brings its calls.
func (c *Conn) Route(device string, done func(up, answered bool), aborted func()) {
	if !c.o.state().Routes() {
		c.Line.Route(device, done, aborted)
		return
	}
	c.InTurn(func() {
		up := &fsmpb.RouterUp{Device: device, Up: true}
		if device != "" && c.o.kind(device) != routePoint {
			up = &fsmpb.RouterUp{Device: device, Category: "operation", Value: "invalidDeviceID"}
		}
		c.Tell(driver.RouterFact(up))
		done(up.Up, true)
	})
}

// starts are the numbers of the treatments, by the events that start them.
var starts = map[xsi.EventType]string{
	"RoutePointBusyStartedEvent": "0", "RoutePointMOHStartedEvent": "1", "RoutePointRingbackStartedEvent": "2",
	"RoutePointSilenceStartedEvent": "3", xsi.RoutePointTreatmentStarted: "4",
}

// routePointFacts maps an event about one call at a route point.
func (vs *views) routePointFacts(point string, e *xsi.RoutePointEvent) []*fsmpb.Fact {
	w := vs.point(point, &e.Entry)
	report := func(end *fsmpb.RouteEnded) {
		end.SwitchRoute = strings.Clone(e.Entry.CallID)
		w.facts = append(w.facts, &fsmpb.Fact{Body: &fsmpb.Fact_RouteEnded{RouteEnded: end}})
	}
	switch {
	case treatments[e.Type] != "":
		return w.treated(e)
	case !vs.o.state().Routes():
	case starts[e.Type] != "":
		w.tell(fsmpb.EventType_PLAY, point, "normal").Message = starts[e.Type]
		return w.facts
	case e.Type == xsi.RoutePointCallAdded:
		return append(w.happens(change{typ: e.Type}), vs.routeRequests(point, e.Entry)...)
	case e.Type == xsi.RoutePointCallOfferedToAgent:
		if vs.o.state().KeepsOffers() {
			report(&fsmpb.RouteEnded{Offered: true})
		}
	case e.Type == xsi.RoutePointCallAnsweredByAgent:
		report(&fsmpb.RouteEnded{IsUsed: true, Used: named(w.agent)})
	case e.Type == xsi.RoutePointCallTransferred && e.Redirect != nil:
		report(&fsmpb.RouteEnded{IsUsed: true, Used: named(number(e.Redirect.Address))})
	case e.Type == xsi.RoutePointCallBounced && e.Redirect == nil && !w.removed:
		report(&fsmpb.RouteEnded{Reroute: true})
	}
	return w.happens(change{typ: e.Type, to: e.Redirect, treated: e.TreatmentStarted})
}

// routeRequests asks for routes for the incoming calls. A call that already has a dialogue keeps it.
func (vs *views) routeRequests(point string, entries ...xsi.RoutePointEntry) (facts []*fsmpb.Fact) {
	for _, x := range entries {
		if x.AnsweringUser == "" && !x.Outgoing && vs.o.state().Routes() {
			facts = append(facts, &fsmpb.Fact{Body: &fsmpb.Fact_RouteRequested{RouteRequested: &fsmpb.RouteRequested{
				SwitchRoute: strings.Clone(x.CallID), Device: point, Call: &fsmpb.SwitchConn{Call: strings.Clone(x.ExtTrackingID), Device: point},
				Calling: vs.party(x.RemoteParty), Current: named(point), Durable: true,
			}}})
		}
	}
	return facts
}

// atRoutePoint finds the action for a request about a call at a route point. Both are nil for any
// other request.
func (r *request) atRoutePoint() (a act, refusal *fsmpb.Outcome) {
	q, device := r.Request, r.First.GetDevice()
	gone := refuse("operation", "invalidConnectionID")
	var action xsi.Document
	switch q.Service {
	case fsmpb.Service_ROUTE_SELECT, fsmpb.Service_ROUTE_END:
		device, gone = q.Device, refuse("operation", fsm.LeftRoutePoint)
	case fsmpb.Service_DEFLECT_CALL, fsmpb.Service_SINGLE_STEP_TRANSFER:
		if r.o.kind(device) != routePoint {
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
	if r.o.kind(device) != routePoint {
		return nil, gone
	}
	return func(r *request, ctx context.Context) error {
		return r.whileWaiting(ctx, device, action == nil, gone, func(point xsi.RoutePoint, entry xsi.RoutePointEntry, o *offer) error {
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
func (r *request) whileWaiting(ctx context.Context, device string, moves bool, gone *fsmpb.Outcome, do func(xsi.RoutePoint, xsi.RoutePointEntry, *offer) error) error {
	point := r.client.RoutePoint(r.userID(device))
	entry, err := r.queued(ctx, point)
	if err != nil {
		return lookupFailed(err, gone)
	}
	var o *offer
	r.InTurn(func() { o = r.views.of(device).offer(entry.CallID) })
	if moves {
		o.moving <- struct{}{} // its holder is bounded by the request timeout
		defer func() { <-o.moving }()
	}
	if err := r.stillWaits(ctx, entry, o, gone); err != nil {
		return err
	}
	return do(point, entry, o)
}

// stillWaits fails if a call is offered, or the request has expired meanwhile.
func (r *request) stillWaits(ctx context.Context, entry xsi.RoutePointEntry, o *offer, gone *fsmpb.Outcome) error {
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

// queued asks the server for the request's call. A new leader's view may not have it yet.
func (r *request) queued(ctx context.Context, point xsi.RoutePoint) (xsi.RoutePointEntry, error) {
	all, err := point.Queue(ctx)
	if err != nil {
		return xsi.RoutePointEntry{}, err
	}
	i := slices.IndexFunc(all, func(x xsi.RoutePointEntry) bool {
		return x.CallID == r.Request.SwitchRoute || r.First != nil && x.ExtTrackingID == r.First.Call
	})
	if i < 0 {
		return xsi.RoutePointEntry{}, xsi.ErrNotFound
	}
	return all[i], nil
}

// station is the DN that a name means, if that is a station; otherwise it is empty.
func (l *link) station(name string) string {
	if dn := l.dn(name); dn != "" && l.o.kind(dn) == person {
		return dn
	}
	return ""
}

// distribute offers a call to a station, so that it comes back if it is not answered. It transfers
// a call to any other destination, and to a station that is not an agent of the route point.
func (r *request) distribute(ctx context.Context, point xsi.RoutePoint, entry xsi.RoutePointEntry, o *offer, gone *fsmpb.Outcome) error {
	if agent := r.station(r.Request.Destination); agent != "" {
		var before offerState
		r.InTurn(func() { before, o.state, o.agent = o.state, offerUnknown, agent })
		err := point.Act(ctx, entry.CallID, &xsi.RoutePointDistribute{AgentID: r.userID(agent)})
		r.InTurn(func() {
			switch {
			case o.state != offerUnknown: // an event has overtaken the response
			case err == nil:
				o.state, o.bounced = offered, entry.Bounced
			case xsi.NotObeyed(err):
				o.state, o.agent = before, ""
			}
		})
		if !refused(err) {
			return err
		}
		if entry, err = r.queued(ctx, point); err != nil {
			return lookupFailed(err, gone)
		}
		if err := r.stillWaits(ctx, entry, o, gone); err != nil {
			return err
		}
	}
	return point.Act(ctx, entry.CallID, &xsi.RoutePointBlindTransfer{Address: xsi.Address{URI: r.Request.Destination}})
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
