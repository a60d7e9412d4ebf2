package xsiviews

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// A call that is offered to an agent stays in its queue, and its entry does not change until the
// answer (§4.7.2.2). Only the events show the offer: OfferedToAgent begins it, and Bounced ends it.
// Where this link has not seen them, the replicated routing dialogue and the agents' own calls decide.

// OfferState is what is known of an offer.
type OfferState uint8

// The states of an offer.
const (
	OfferUnknown OfferState = iota // the call is from a snapshot, or a Distribute has no outcome yet
	NotOffered
	Offered
)

// offer is what is known of a queued call's offer to an agent.
type offer struct {
	state     OfferState
	agent     string // to whom it is, or may be, offered; empty: unknown
	announced bool   // this link has reported Delivered for the agent, who is not monitored
	bounced   bool   // the call had already bounced when it was offered
}

// offer returns the offer of a queue entry.
func (v *view) offer(callID string) *offer {
	if v.offers == nil {
		v.offers = make(map[string]*offer)
	}
	if v.offers[callID] == nil {
		v.offers[strings.Clone(callID)] = new(offer)
	}
	return v.offers[callID]
}

// offered maps OfferedToAgent. A monitored agent's own event reports Delivered.
func (w *waiting) offered() {
	o := w.of(w.device).offer(w.call.CallID)
	o.state, o.bounced = Offered, w.bounced
	o.agent = cmp.Or(w.agent, o.agent)
	o.announced = o.agent != "" && !w.o.Subscribed(o.agent)
	if o.announced {
		w.report(fsmpb.EventType_DELIVERED, o.agent, "distributed").LastRedirection = named(w.device)
	}
}

// withdrawn ends an offer that was not answered.
func (w *waiting) withdrawn() {
	o := w.of(w.device).offer(w.call.CallID)
	parties := w.liveCall(w.call.ExtTrackingID).Connections
	otherQueue := func(p driver.Connection) bool { return p.Device != w.device && !w.users.IsPerson(p.Device) }
	if o.state == OfferUnknown && !slices.ContainsFunc(parties, otherQueue) { // an earlier leader may have announced it
		for _, p := range parties {
			if p.State == fsmpb.ConnectionState_ALERTING && !w.o.Subscribed(p.Device) {
				o.agent, o.announced = p.Device, true
			}
		}
	}
	if o.announced {
		w.note()
		e := w.add(fsmpb.EventType_CONNECTION_CLEARED, o.agent)
		e.Cause, e.HasLocal = "callNotAnswered", false
	}
	o.state, o.agent, o.announced = NotOffered, "", false
}

// missedBounces maps the bounces that a route point's snapshot shows and whose events were lost.
func (vs *Views) missedBounces(point string, entries []xsi.RoutePointEntry) (facts []*fsmpb.Fact) {
	for _, x := range entries {
		if o := vs.of(point).offers[x.CallID]; o != nil && o.state == Offered && x.Bounced && !o.bounced {
			facts = append(facts, vs.routePointFacts(point, &xsi.RoutePointEvent{Type: xsi.RoutePointCallBounced, Entry: x})...)
		}
	}
	return facts
}
