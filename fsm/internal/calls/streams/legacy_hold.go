package streams

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Below LevelCallIdentity, the relay holds events itself. After a failover the switch may
// use call IDs that only a snapshot can match with the calls
// that clients know. A device's events wait for it, in order and within these limits.
const (
	holdMS    = 3 * state.Second
	gapHoldMS = state.Second // in a gap
	maxHeld   = 64
)

// hold keeps the present fact's event back.
func (t *Relay) hold(d *fsmpb.Device, f *fsmpb.Fact) {
	d = t.devices.Edit(d, func(d *fsmpb.Device) { d.HeldEvents = append(slices.Clone(d.HeldEvents), proto.CloneOf(f)) })
	if t.resyncWithin(d, holdMS); d.EventsLost {
		t.resyncWithin(d, gapHoldMS)
	}
	if t.release(d, len(d.HeldEvents) >= maxHeld) {
		t.ClearDeadline(fsmpb.DeadlineKind_STREAM, state.DeviceKey(d.Switch, d.Id))
	}
}

// release delivers a device's held events as far as their calls are identified, or all of them.
// It reports whether none is left.
func (t *Relay) release(d *fsmpb.Device, all bool) bool {
	held, outer := d.HeldEvents, t.message
	for ; len(held) > 0; held = held[1:] {
		f := held[0]
		link := cmp.Or(t.Links.At(f.Link), &fsmpb.Link{Name: f.Link})
		src := t.calls.Source(d.Switch, link, f.Epoch, f.Ordinal)
		t.message = message{src: &src, verbatim: f.Verbatim, via: d.Id}
		t.identify(d, f.GetCall())
		if !t.identified(f) || t.awaitsSnapshot(d, f) {
			if !all {
				break
			}
			t.bindEndedCall(d, f.GetCall())
			if d.EventsLost {
				for _, c := range t.endedCallsOf(f.GetCall()) {
					t.edit(c, func(c *fsmpb.RelayedCall) { c.Name = nil })
				}
			}
		}
		if omitted := d.EventsLost && (t.isForeign(f) || t.staysAmbiguous(d, f)); !omitted && t.carry(d, f, t.src.SubjectOf(f.GetCall())) {
			t.deliver(f)
		}
	}
	t.message = outer
	if len(held) < len(d.HeldEvents) {
		t.devices.Edit(t.Devices.At(state.DeviceKey(d.Switch, d.Id)), func(d *fsmpb.Device) { d.HeldEvents = held })
	}
	return len(held) == 0
}

// releaseBeforeReuse delivers the held events whose call IDs may mean other calls once f is applied.
// An ID keeps its meaning only while the device's monitor runs and the device is in the call.
func (t *Relay) releaseBeforeReuse(f *fsmpb.Fact) {
	if !t.src.TracksGaps() {
		return
	}
	var outdates func(*fsmpb.Device) bool
	switch e, s, m := f.GetCall(), f.GetDeviceSnapshot(), f.GetMonitor(); {
	case f.GetLost() != nil:
		outdates = func(*fsmpb.Device) bool { return true }
	case m != nil:
		outdates = func(d *fsmpb.Device) bool { return d.Id == t.DeviceID(d.Switch, m.Device) || !t.Reported(d) }
	case e != nil && (callmodel.CanStartCall(e.Type) || !callmodel.Clears(e.Type) && !t.src.HasNoGap(t.via)):
		outdates = func(d *fsmpb.Device) bool { return t.holdsExit(d, e.Subject.GetCall()) }
	case s != nil && !t.src.HasNoGap(t.DeviceID(t.src.Switch, s.Device)): // a start may have been lost
		outdates = func(d *fsmpb.Device) bool {
			return slices.ContainsFunc(s.Calls, func(c *fsmpb.SnapshotCall) bool { return t.holdsExit(d, c.GetCall()) })
		}
	default:
		return
	}
	for _, d := range slices.Collect(Holding(t.Data, t.src.Switch)) {
		if outdates(d) {
			t.release(d, true)
		}
	}
}

// holdsExit reports whether a device's held events include its exit from the call with a switch's ID.
func (t *Relay) holdsExit(d *fsmpb.Device, name string) bool {
	return slices.ContainsFunc(d.HeldEvents, func(f *fsmpb.Fact) bool {
		e := f.GetCall()
		if callmodel.IsMerger(e.GetType()) {
			leaves := e.Type == fsmpb.EventType_TRANSFERRED && t.src.SubjectOf(e) == d.Id
			return (leaves || name != callmodel.ResultCallID(e)) && (name == e.Subject.GetCall() || name == e.SecondaryOld.GetCall())
		}
		return callmodel.Clears(e.GetType()) && name == e.Subject.GetCall() && t.src.SubjectOf(e) == d.Id
	})
}

// bindEndedCall identifies the call of an event that no snapshot explained, because the call had ended
// by then: it is the device's only call that the model has lost too. After a gap it may as well be
// a call that began unseen, so the ID, the event's subject or the caller of a ringing call must agree.
func (t *Relay) bindEndedCall(d *fsmpb.Device, e *fsmpb.CallEvent) {
	name := e.GetSubject().GetCall()
	if !state.ValidName(name) || t.knows(name) {
		return
	}
	subject := t.src.SubjectOf(e)
	fits := func(c *fsmpb.RelayedCall) bool {
		linked, ended := callmodel.CompareLinkage(c.Linkage, e.Linkage), state.ConnOf(t.Calls.At(c.Model), d.Id) == nil
		if !d.EventsLost || linked != 0 {
			return ended && linked >= 0
		}
		knownParty := otherState(state.PartIn(c, d.Id), subject) != fsmpb.ConnectionState_NULL || subject != d.Id && subject != "" && subject == c.Calling
		sameID := c.Name.GetCall() == name && (subject == d.Id || knownParty) && !t.hasOtherCaller(c, e)
		ringing := state.PartIn(c, d.Id).State == fsmpb.ConnectionState_ALERTING
		answers := ringing && e.Type == fsmpb.EventType_ESTABLISHED && subject == d.Id && c.Calling != "" && state.IsDevice(e.Calling) && !t.hasOtherCaller(c, e)
		return sameID || answers || ended && knownParty
	}
	found := slices.DeleteFunc(t.callsOf(d), func(c *fsmpb.RelayedCall) bool { return t.current(c) || !fits(c) })
	if len(found) == 1 && !callmodel.CanStartCall(e.Type) {
		t.bind(found[0], name, 0)
	}
}

// Holding yields the devices of a switch whose events wait for a snapshot.
func Holding(s *state.Data, sw string) iter.Seq[*fsmpb.Device] {
	return func(yield func(*fsmpb.Device) bool) {
		for _, due := range state.RowsUnder(&s.Deadlines, state.DeadlineKey(fsmpb.DeadlineKind_STREAM, sw+state.Sep)) {
			if d := s.Devices.At(due.Key); len(d.GetHeldEvents()) > 0 && !yield(d) {
				return
			}
		}
	}
}

// awaitsSnapshot reports whether an event follows a gap, and is not about a call that is known to be
// live under its ID.
func (t *Relay) awaitsSnapshot(d *fsmpb.Device, f *fsmpb.Fact) bool {
	return d.EventsLost && f.GetCall() != nil && (!t.identified(f) || len(t.endedCallsOf(f.GetCall())) > 0)
}

// endedCallsOf lists the ended calls under whose IDs an event continues a call. After a gap, those
// are later calls.
func (t *Relay) endedCallsOf(e *fsmpb.CallEvent) (ended []*fsmpb.RelayedCall) {
	for _, id := range []string{e.Subject.GetCall(), e.SecondaryOld.GetCall()} {
		c := t.byCallID(id)
		copied := c.GetMerger() != nil && c.Merger.Type == e.Type && c.KeepMs > t.TimeMS
		live := state.Present(state.PartIn(c, t.via)) || t.observed(c) || t.followed(c) || t.modelHas(id) || t.divertedTo(c, e)
		endsUnseen := callmodel.Clears(e.Type) && state.PartIn(c, t.via) == nil
		if t.current(c) && len(c.Parts) > 0 && !live && !copied && !endsUnseen && !t.src.LeftSince(c.Model, t.via) {
			ended = append(ended, c)
		}
	}
	return ended
}

// divertedTo reports whether an event shows where a call has gone that a stream has lost by a diversion
// in the same epoch.
func (t *Relay) divertedTo(c *fsmpb.RelayedCall, e *fsmpb.CallEvent) bool {
	diverted := func(p *fsmpb.RelayedPart) bool { return p.Type == fsmpb.EventType_DIVERTED && p.Epoch == t.src.Epoch }
	sameCaller := c.GetCalling() != "" && state.IsDevice(e.Calling) && !t.hasOtherCaller(c, e)
	return sameCaller && !callmodel.Originates(e.Type) && slices.ContainsFunc(c.Parts, diverted)
}

// isForeign reports whether an event's call ID is only known from before a gap, for a call of
// other devices. The call may have moved here, or the switch may have reused the ID.
func (t *Relay) isForeign(f *fsmpb.Fact) bool {
	id := f.GetCall().GetSubject().GetCall()
	if id == "" || !t.src.TracksGaps() {
		return false
	}
	c := t.byCallID(id)
	return state.Ongoing(c) && !t.knows(id) && !state.Present(state.PartIn(c, t.via))
}

// staysAmbiguous reports whether a held event may continue one of the stream's calls under an ID that
// no snapshot will show any more, because another claim has followed. Delivering it would start that
// call again, so the repair supplies its effect instead.
func (t *Relay) staysAmbiguous(d *fsmpb.Device, f *fsmpb.Fact) bool {
	superseded := f.Epoch != t.Switches.At(d.Switch).GetEpoch()
	return superseded && t.src.TracksGaps() && !t.identified(f) && !callmodel.CanStartCall(f.GetCall().GetType()) && t.hasUnidentifiedCall(d)
}

// identified reports whether all call IDs of an event are known in its epoch.
func (t *Relay) identified(f *fsmpb.Fact) bool {
	e := f.GetCall()
	return !slices.ContainsFunc([]string{e.GetSubject().GetCall(), e.GetSecondaryOld().GetCall()}, func(name string) bool {
		return name != "" && !t.knows(name)
	})
}

// hasUnidentifiedCall reports whether a device is in a call whose ID in this epoch is not known yet.
func (t *Relay) hasUnidentifiedCall(d *fsmpb.Device) bool {
	return slices.ContainsFunc(t.callsOf(d), func(c *fsmpb.RelayedCall) bool { return !t.current(c) })
}

// mustHold reports whether an event has to wait for its device's snapshot.
func (t *Relay) mustHold(d *fsmpb.Device, f *fsmpb.Fact, v callmodel.Verdict) bool {
	unidentified := v.Deferred && !t.identified(f) && (v.Class == callmodel.Ambiguous || t.hasUnidentifiedCall(d))
	return len(d.HeldEvents) > 0 || unidentified || t.awaitsSnapshot(d, f)
}

// prepareFor releases the held events that a fact outdates, and identifies the call of its event.
func (t *Relay) prepareFor(f *fsmpb.Fact) {
	t.releaseBeforeReuse(f)
	if d, _ := t.DeviceByID(t.src.Switch, t.via); f.GetCall() != nil && len(d.GetHeldEvents()) == 0 {
		t.identify(d, f.GetCall())
	}
}
