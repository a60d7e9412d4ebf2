package xsiviews

import (
	"cmp"
	"math"
	"strings"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"github.com/holdline/holdline/transport/xsi"
)

// A view has only a half's present state, which does not show whether its user is behind another or already ahead.
// The history decides that. It affects only how long an event waits, so it is not replicated.

// maxHistories bounds the halves that have a history.
const maxHistories = 16384

// halfHistory is the history of one half. Its zero value means that none is known.
type halfHistory struct {
	// since is the server's time of the half's first answer. Until then it is that of its arrival.
	since xsi.Timestamp
	// ended is the server's time of its release or redirection.
	ended xsi.Timestamp
	// offer numbers the phones that a queue has rung for one call. The call's entry in the queue has the last number.
	offer int
	// bounces counts an entry's returns from its agents.
	bounces int
	// unechoed counts the user's holds and retrievals that the far end's events have yet to report.
	unechoed int
}

type halfName struct{ device, callID string }

// histories has those of the latest halves.
type histories struct {
	byHalf *simplelru.LRU[halfName, *halfHistory]
}

func makeHistories() histories {
	all, _ := simplelru.NewLRU[halfName, *halfHistory](maxHistories, nil) // fails only for a size below 1
	return histories{all}
}

func (all histories) of(device string, h *half) halfHistory {
	if known, ok := all.byHalf.Peek(halfName{device, h.id}); ok {
		return *known
	}
	return halfHistory{}
}

// edit returns a half's history for a change.
func (all histories) edit(device, callID string) *halfHistory {
	known, ok := all.byHalf.Get(halfName{device, callID})
	if !ok {
		known = new(halfHistory)
		all.byHalf.Add(halfName{device, strings.Clone(callID)}, known)
	}
	return known
}

// noteHistory takes an event before it changes its device's view.
func (vs *Views) noteHistory(device string, data xsi.EventData) {
	switch e := data.(type) {
	case *xsi.QueueEvent:
		vs.history.edit(device, e.Entry.CallID).noteEntry(e.Type, e.Entry.AddTime)
	case *xsi.RoutePointEvent:
		vs.history.edit(device, e.Entry.CallID).noteEntry(e.Type, e.Entry.AddTime)
	case *xsi.CallsRedirected:
		for _, call := range e.Calls {
			vs.history.edit(device, call.CallID).ended = endOf(&call)
		}
	case *xsi.CallEvent:
		switch e.Type {
		case xsi.CallReceived:
			vs.history.edit(device, e.Call.CallID).since = e.Call.StartTime
			if e.Call.ACD != nil {
				vs.countOffer(device, &e.Call)
			}
		case xsi.CallWasDetached, xsi.CallWasReleased:
			vs.history.edit(device, e.Call.CallID).ended = endOf(&e.Call)
		case xsi.CallAnswered:
			vs.history.edit(device, e.Call.CallID).since = e.Call.AnswerTime
		case xsi.CallWasHeld, xsi.CallRetrieved:
			vs.countHold(device, &e.Call)
		}
	}
}

// endOf returns when a user has left a call. An end without a time precedes no other event.
func endOf(call *xsi.Call) xsi.Timestamp {
	return cmp.Or(call.DetachedTime, call.ReleaseTime, math.MaxInt64)
}

// noteEntry takes an event about a call at a queue or route point.
func (h *halfHistory) noteEntry(typ xsi.EventType, added xsi.Timestamp) {
	h.since = added
	if typ == xsi.ACDCallBounced || typ == xsi.RoutePointCallBounced {
		h.bounces++
	}
}

// countHold takes a hold or a retrieval, by the user or by its far end. A far end that holds the call itself
// receives no event.
func (vs *Views) countHold(device string, call *xsi.Call) {
	was, far := vs.peek(device).half(call.CallID), vs.users.DeviceOf(call.RemoteParty)
	if was == nil {
		return
	}
	isEcho := call.State != xsi.CallHeld && was.state != xsi.CallHeld
	for _, other := range vs.peek(far).live() {
		switch {
		case other.far != device || !other.goesBy(call.ExtTrackingID):
		case isEcho:
			history := vs.history.edit(far, other.id)
			history.unechoed = max(history.unechoed-1, 0)
		case other.state != xsi.CallHeld:
			vs.history.edit(device, was.id).unechoed++
		}
	}
}
