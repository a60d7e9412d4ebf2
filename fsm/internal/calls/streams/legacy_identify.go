package streams

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Below LevelCallIdentity, the relay identifies calls itself.
//
// A failover to another link can leave calls whose IDs on that link are unknown. A stream without a gap
// has carried the start of all its device's calls, so an event that continues a call means one of those.
// The stream's view decides which, because the model and snapshots can be ahead of a lagging monitor.

// callTest is a condition on one of a stream's calls, and on the stream's view of it.
type callTest func(*fsmpb.RelayedCall, *fsmpb.RelayedPart) bool

// identify binds the call IDs that are new to d's stream in its next event, where only one call fits.
func (t *Relay) identify(d *fsmpb.Device, e *fsmpb.CallEvent) {
	if !state.ValidName(e.GetSubject().GetCall()) || !t.src.HasCompleteStream(d) || !t.Reported(d) {
		return
	}
	if callmodel.CanStartCall(e.Type) && e.Type != fsmpb.EventType_ORIGINATED && t.src.SubjectOf(e) == d.Id {
		return
	}
	for _, name := range []string{e.Subject.GetCall(), e.SecondaryOld.GetCall()} {
		bound := t.byCallID(name)
		if !state.ValidName(name) || t.current(bound) && state.PartIn(bound, d.Id) != nil {
			continue
		}
		if c := t.continuedCall(d, e, name); c != nil && (!t.current(bound) || mayBeOneCall(c, bound, d.Id)) {
			t.src.AddCallID(c.Model, name)
			t.bindOrAddSecond(c, name)
		}
	}
}

// mayBeOneCall reports whether a call of a device's stream and one of other streams have a party in
// common. A call that only a snapshot has bound has none to compare.
func mayBeOneCall(c, other *fsmpb.RelayedCall, device string) bool {
	shared := func(p *fsmpb.RelayedPart) bool { return hasParty(c, state.PartIn(c, device), p.Device) }
	return len(other.Parts) == 0 || c.Calling != "" && c.Calling == other.Calling || slices.ContainsFunc(other.Parts, shared)
}

// bindOrAddSecond binds the switch's ID that has been found for an unidentified call. Other streams may have
// started that call again in the meantime. They keep their call, and this one gets a second binding.
func (t *Relay) bindOrAddSecond(c *fsmpb.RelayedCall, name string) {
	link := t.src.Link.Name
	if other := t.BindingFor(link, name); !t.src.TracksGaps() || !t.current(other) || !t.observed(other) {
		t.bind(c, name, 0)
		return
	}
	if t.src.RanksCalls { // a decision is never revised
		return
	}
	t.unbind(t.SecondBindingFor(link, name), c)
	t.edit(c, func(c *fsmpb.RelayedCall) {
		c.Name = &fsmpb.CallName{Link: link, Call: name, Epoch: t.src.NameEpoch(), Second: true}
	})
}

// continuedCall returns the unidentified call of d's stream that an event means by an ID, or nil.
func (t *Relay) continuedCall(d *fsmpb.Device, e *fsmpb.CallEvent, name string) *fsmpb.RelayedCall {
	required, preferred := t.changeTests(e)
	if callmodel.IsMerger(e.Type) {
		required, preferred = t.mergerTests(e, name)
	}
	passing := func(list []*fsmpb.RelayedCall, test callTest) []*fsmpb.RelayedCall {
		return slices.DeleteFunc(slices.Clone(list), func(c *fsmpb.RelayedCall) bool { return !test(c, state.PartIn(c, d.Id)) })
	}
	found := passing(slices.DeleteFunc(t.callsOf(d), t.current), required)
	hadID := func(c *fsmpb.RelayedCall, _ *fsmpb.RelayedPart) bool { return c.Name.GetCall() == name }
	for _, test := range append(preferred, hadID) {
		if fewer := passing(found, test); len(fewer) > 0 {
			found = fewer
		}
	}
	if len(found) != 1 {
		return nil
	}
	return found[0]
}

// changeTests returns what the call of an event other than a merger must satisfy, and what decides
// between several such calls, the strongest evidence first.
func (t *Relay) changeTests(e *fsmpb.CallEvent) (required callTest, preferred []callTest) {
	subject := t.src.SubjectOf(e)
	required = func(c *fsmpb.RelayedCall, p *fsmpb.RelayedPart) bool {
		own, starts := subject == p.Device, callmodel.CanStartCall(e.Type)
		switch linked := callmodel.CompareLinkage(c.Linkage, e.Linkage); {
		case linked != 0:
			return linked > 0
		case starts && own:
			return p.State == fsmpb.ConnectionState_INITIATED
		case starts: // the device's own call reaches another party
			return hasParty(c, p, subject) || p.Subject == p.Device && callmodel.Originates(p.Type)
		case own:
			mayBeFirst := e.Type == fsmpb.EventType_ESTABLISHED || e.Type == fsmpb.EventType_DIVERTED // of a pickup, or of a forwarded call
			return callmodel.CanPrecede(p.State, e.Type) && !(mayBeFirst && t.hasOtherCaller(c, e))
		}
		return hasParty(c, p, subject)
	}
	return required, []callTest{
		func(c *fsmpb.RelayedCall, _ *fsmpb.RelayedPart) bool { return !t.hasOtherCaller(c, e) },
		func(_ *fsmpb.RelayedCall, p *fsmpb.RelayedPart) bool {
			return subject != p.Device && p.State == e.Local
		},
	}
}

// mergerTests is changeTests for one of the old calls of a transfer or conference.
func (t *Relay) mergerTests(e *fsmpb.CallEvent, name string) (required callTest, preferred []callTest) {
	controller, parties := t.controllerOf(e, t.src.SubjectOf(e)), t.src.PartiesFrom(e, name)
	required = func(c *fsmpb.RelayedCall, p *fsmpb.RelayedPart) bool {
		if p.Device != controller {
			return slices.Contains(parties, p.Device) && hasParty(c, p, controller)
		}
		return slices.ContainsFunc(parties, func(id string) bool { return id != controller && hasParty(c, p, id) })
	}
	return required, []callTest{func(_ *fsmpb.RelayedCall, p *fsmpb.RelayedPart) bool {
		return p.Device == controller && (p.State == fsmpb.ConnectionState_HOLD) == (name == e.Subject.Call)
	}}
}

// hasParty reports whether a stream has shown another party in a call. A caller has no event of its own.
func hasParty(c *fsmpb.RelayedCall, p *fsmpb.RelayedPart, device string) bool {
	return device != "" && (otherState(p, device) != fsmpb.ConnectionState_NULL || device == c.Calling)
}

// foundAgain reports whether a snapshot has given the model a call that only the streams had before a gap.
func (t *Relay) foundAgain(c *fsmpb.RelayedCall, model *fsmpb.Call) bool {
	if !t.src.TracksGaps() || !state.Ongoing(c) || c.Model != 0 || model == nil {
		return false
	}
	if linked := callmodel.CompareLinkage(c.Linkage, model.Linkage); linked != 0 {
		return linked > 0
	}
	if c.Calling != "" && state.IsDevice(model.Calling) && model.Calling.Id != c.Calling {
		return false
	}
	stays := func(p *fsmpb.RelayedPart) bool {
		x := state.ConnOf(model, p.Device)
		return state.Present(p) && x != nil && !callmodel.LeftAndReturned(p.State, x.State)
	}
	return slices.ContainsFunc(c.Parts, stays) && !t.Switches.At(c.Switch).GetInterrupted()
}

// announcedBeforeGap returns the call that a party's stream already has for a call that is new to the
// model, under another of the switch's IDs, or nil. Its linkage ID or caller must agree.
func (t *Relay) announcedBeforeGap(model *fsmpb.Call) *fsmpb.RelayedCall {
	for _, x := range model.GetConnections() {
		for c := range t.Stream(model.Switch, x.Device) {
			agrees := callmodel.CompareLinkage(c.Linkage, model.Linkage) > 0 || c.Calling != x.Device && state.IsParty(model.Calling, c.Calling)
			if !t.current(c) && agrees && t.foundAgain(c, model) {
				return c
			}
		}
	}
	return nil
}
