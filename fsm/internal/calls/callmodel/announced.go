package callmodel

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A response announces the call that its request has made, often before that call's first event. A link that
// has stopped its events still responds, so a standby's backlog can have earlier calls under the same ID.
// An announced call without a valid ID is an orphan, which package tracks identifies by its caller.

// isAnnounced reports whether a call, which may be nil, has had no party yet.
func isAnnounced(c *fsmpb.Call) bool {
	return c != nil && len(c.Connections)+len(c.Gone) == 0
}

// keepsCallID reports whether a live call keeps its ID against a response, because a monitor will report its end.
func (src *Source) keepsCallID(c *fsmpb.Call, name string) bool {
	return src.ordersResponses() && src.IsCurrentID(c, name) && src.observed(c)
}

func (src *Source) ordersResponses() bool {
	return src.Level >= state.LevelEarlyResponses && src.RanksCalls && src.ReusesCallIDs
}

// announceWithoutID is announce while an earlier call has the switch's ID.
func (src *Source) announceWithoutID(switchCall, caller, called string) uint64 {
	d := src.newUnnamedCall(switchCall)
	d.c.Epoch = 0
	return d.putAnnounced(caller, called)
}

// PredatesBacklog reports whether only a response of an earlier epoch has given a call its ID.
func (src *Source) PredatesBacklog(c *fsmpb.Call) bool {
	return isAnnounced(c) && c.Epoch != 0 && c.Epoch != src.Epoch && state.IsDevice(c.Calling) && src.ordersResponses()
}

// announcedWithoutID returns the call that a response has announced for the caller in an event about dev, if
// it has no ID; otherwise nil.
func (src *Source) announcedWithoutID(e *fsmpb.CallEvent, dev string) *fsmpb.Call {
	if !src.ordersResponses() {
		return nil
	}
	caller := e.Calling
	if Originates(e.Type) {
		caller = state.DeviceParty(dev)
	}
	for _, id := range src.CallsWithTrait(state.PartyTrait(src.Switch, state.AsCaller, caller)) {
		if c := src.Calls.At(id); isAnnounced(c) && len(c.Names) == 0 {
			return c
		}
	}
	return nil
}

// startedCall drafts the call that an event starts. Package tracks decides only an ID that is not valid, so a
// start under that of an earlier call looks for its announced call here.
func (src *Source) startedCall(m callMatch) *draft {
	name := m.event.Subject.Call
	if !src.CallIDCurrent(src.CallFor(src.Link.Name, name), name) {
		return src.newCall(name)
	}
	c := src.announcedWithoutID(m.event, m.device)
	if c == nil {
		return src.newCall(name)
	}
	d := src.edit(c)
	d.c.Epoch = src.Epoch
	d.setCallID(name)
	return d
}
