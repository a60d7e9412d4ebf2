package xsilink

import (
	"context"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// A call that is offered to an agent stays in its queue, and its entry does not change until the
// answer (§4.7.2.2). Only the events show the offer: OfferedToAgent begins it, and Bounced ends it.
// Where this link has not seen them, the replicated routing dialogue and the agents' own calls decide.

type offerState uint8

const (
	offerUnknown offerState = iota // the call is from a snapshot, or a Distribute has no outcome yet
	notOffered
	offered
)

// offer is what is known of a queued call's offer to an agent.
type offer struct {
	state     offerState
	agent     string        // to whom it is, or may be, offered; empty: unknown
	announced bool          // this link has reported Delivered for the agent, who is not monitored
	bounced   bool          // the call had already bounced when it was offered
	moving    chan struct{} // one slot, held by the request that moves the call
}

// offer returns the offer of a queue entry.
func (v *view) offer(callID string) *offer {
	if v.offers == nil {
		v.offers = make(map[string]*offer)
	}
	if v.offers[callID] == nil {
		v.offers[strings.Clone(callID)] = &offer{moving: make(chan struct{}, 1)}
	}
	return v.offers[callID]
}

// offered maps OfferedToAgent. A monitored agent's own event reports Delivered.
func (w *waiting) offered() {
	o := w.of(w.device).offer(w.call.CallID)
	if o.state, o.bounced = offered, w.bounced; w.agent != "" {
		o.agent = w.agent
	}
	if o.announced = o.agent != "" && !w.subs.tells(o.agent); o.announced {
		w.tell(fsmpb.EventType_DELIVERED, o.agent, "distributed").LastRedirection = named(w.device)
	}
}

// withdrawn ends an offer that was not answered.
func (w *waiting) withdrawn() {
	o := w.of(w.device).offer(w.call.CallID)
	parties := w.o.liveCall(w.call.ExtTrackingID).Parties
	otherQueue := func(p driver.Party) bool { return p.Device != w.device && w.o.kind(p.Device) != person }
	if o.state == offerUnknown && !slices.ContainsFunc(parties, otherQueue) { // an earlier leader may have announced it
		for _, p := range parties {
			if p.State == fsmpb.ConnectionState_ALERTING && !w.subs.tells(p.Device) {
				o.agent, o.announced = p.Device, true
			}
		}
	}
	if o.announced {
		w.note()
		e := w.add(fsmpb.EventType_CONNECTION_CLEARED, o.agent)
		e.Cause, e.HasLocal = "callNotAnswered", false
	}
	o.state, o.agent, o.announced = notOffered, "", false
}

// missedBounces maps the bounces that a route point's snapshot shows and whose events were lost.
func (vs *views) missedBounces(point string, entries []xsi.RoutePointEntry) (facts []*fsmpb.Fact) {
	for _, x := range entries {
		if o := vs.of(point).offers[x.CallID]; o != nil && o.state == offered && x.Bounced && !o.bounced {
			facts = append(facts, vs.routePointFacts(point, &xsi.RoutePointEvent{Type: xsi.RoutePointCallBounced, Entry: x})...)
		}
	}
	return facts
}

// isOffered reports whether a route point's call rings at an agent, or has been answered.
func (r *request) isOffered(ctx context.Context, entry xsi.RoutePointEntry, o *offer) (bool, error) {
	var now offer
	r.InTurn(func() { now = *o })
	if entry.AnsweringUser != "" || now.state != offerUnknown {
		return entry.AnsweringUser != "" || now.state == offered, nil
	}
	if now.agent == "" && r.o.state().Offered(entry.CallID) {
		return true, nil
	}
	agents := []string{now.agent, r.station(r.Request.Destination)} // an earlier leader may have sent this request
	for _, p := range r.o.liveCall(entry.ExtTrackingID).Parties {
		if p.State == fsmpb.ConnectionState_ALERTING {
			agents = append(agents, r.station(p.Device))
		}
	}
	slices.Sort(agents)
	for _, agent := range slices.Compact(agents) {
		if has, err := r.receives(ctx, agent, entry.ExtTrackingID); has || err != nil {
			return has, err
		}
	}
	r.InTurn(func() { now = *o })
	return now.state == offered, nil
}

// receives asks the server whether a station has an incoming call with a tracking ID.
func (r *request) receives(ctx context.Context, station, tracking string) (bool, error) {
	if station == "" {
		return false, nil
	}
	calls, err := r.callsOf(ctx, station)
	if refused(err) {
		return false, nil
	}
	return slices.ContainsFunc(calls, func(c *xsi.Call) bool { return c.ExtTrackingID == tracking && c.Personality == xsi.Terminator }), err
}

// callsOf asks the server for a station's calls.
func (r *request) callsOf(ctx context.Context, station string) (calls []*xsi.Call, err error) {
	user := r.client.User(r.userID(station))
	list, err := user.Calls(ctx)
	if err != nil {
		return nil, err
	}
	for _, one := range list {
		switch call, err := user.Call(ctx, one.CallID, false); {
		case err == nil:
			calls = append(calls, call)
		case !refused(err): // otherwise it has just ended
			return nil, err
		}
	}
	return calls, nil
}
