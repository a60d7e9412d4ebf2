package xsiface

import (
	"slices"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// transferred: two calls become one, or one goes on to somebody else. The one who did it is out of both; the others
// learn who they are with, and those of the call that ends get the tracking ID of the one that lives on.
func (b *book) transferred(ev *model.Event) {
	if ev.Secondary.Call != 0 && b.hit("renumber") {
		call := ev.List[0].New.Call
		b.sessions.tracking[call] = b.sessions.begin(call, 0)
	}
	if u := b.at[ev.Device]; u != nil && ev.Secondary.Call == 0 {
		for _, h := range u.in(ev.Conn.Call) { // each leg of a conference has its own tracking ID
			b.sessions.tracking[h.call] = h.tracking
		}
	}
	if b.hit("farfirst") {
		b.tellJoined(ev)
		b.tellLeft(ev)
	} else {
		b.tellLeft(ev)
		b.tellJoined(ev)
	}
	delete(b.sessions.tracking, ev.Retired)
}

// tellLeft tells the one who transferred.
func (b *book) tellLeft(ev *model.Event) {
	u := b.at[ev.Device]
	if u == nil {
		return
	}
	halves := u.in(ev.Conn.Call)
	if ev.Secondary.Call != 0 {
		halves = append(halves, u.in(ev.Secondary.Call)...)
	}
	u.conference = nil
	for _, h := range halves {
		h.detach(ev.At, ev.To, "transfer")
	}
	b.tellRedirected(u, halves)
}

// tellJoined tells the others.
func (b *book) tellJoined(ev *model.Event) {
	blind := ev.Secondary.Call == 0
	for _, item := range ev.List {
		u, call := b.at[item.New.Device], item.New.Call
		if u == nil {
			continue
		}
		if e := u.entry(item.Before()); e != nil {
			e.call, e.tracking = call, b.sessions.tracking[call]
			continue
		}
		for _, h := range u.in(item.Before()) {
			far := ev.To
			ringing := blind
			if i := slices.IndexFunc(ev.List, func(o model.Merged) bool { return o.New.Device != item.New.Device }); !blind && i >= 0 {
				other := ev.List[i]
				far, ringing = other.New.Device, other.State == model.Alerting || other.State == model.Queued
			}
			h.call, h.tracking, h.far, h.farGone = call, b.sessions.of(call, u.server), far, false
			if item.State == model.Connected && ringing {
				h.state = alerting // and will be answered again
			} else if item.State == model.Connected {
				h.unhold(ev.At)
			}
			b.tellCall(u, "CallTransferredEvent", h)
		}
	}
}

// conferenced: the controller's calls are joined, and keep their IDs and tracking IDs. Only the controller is told.
func (b *book) conferenced(u *user, ev *model.Event) {
	if u.device.Kind != model.Station {
		return
	}
	if to := b.at[ev.To]; to != nil && to.joinsAs != "" {
		b.supervised(u, ev)
		return
	}
	if ev.Cause == "singleStepConference" {
		b.joined(u, ev)
		return
	}
	for _, item := range ev.List {
		other := b.at[item.New.Device]
		if other == nil || other == u {
			continue
		}
		if e := other.entry(item.Before()); e != nil {
			e.call = item.New.Call
		}
		b.moveHalves(other, item.Before(), item.New.Call, remoteHeld, ev)
	}
	keep := ev.List[0].New.Call
	b.moveHalves(u, ev.Conn.Call, keep, held, ev)
	b.moveHalves(u, ev.Secondary.Call, keep, held, ev)
	b.confer(u, keep)
	delete(b.sessions.tracking, ev.Retired)
}

// moveHalves puts a user's halves into another call. Those in one state go on.
func (b *book) moveHalves(u *user, from, to model.CallID, was string, ev *model.Event) {
	for _, h := range u.in(from) {
		h.call = to
		if h.state == was {
			h.unhold(ev.At)
			b.tellCall(u, "CallRetrievedEvent", h)
		}
	}
}

// confer tells the controller of a conference that there is one, or that it has grown.
func (b *book) confer(u *user, c model.CallID) {
	kind := "ConferenceUpdatedEvent"
	if u.conference == nil {
		u.conference, kind = &conference{}, "ConferenceStartedEvent"
	}
	u.conference.call, u.conference.state = c, active
	b.tellConference(u, kind)
}

// joined: somebody is taken into the call at once. For Xsi that is another call of the controller, answered at once.
func (b *book) joined(u *user, ev *model.Event) {
	h := b.begin(u, ev, originator, ev.To)
	h.tracking, h.state = b.sessions.begin(ev.Conn.Call, u.server), alerting
	u.takePhone(h)
	b.tellCall(u, "CallOriginatedEvent", h)
	if other := b.at[ev.To]; other != nil {
		other.notice()
		k := b.begin(other, ev, terminator, ev.Device)
		k.tracking, k.state = h.tracking, alerting
		b.tellCall(other, "CallReceivedEvent", k)
		b.answer(other, k, ev)
	}
	b.answer(u, h, ev)
	b.confer(u, ev.Conn.Call)
}
