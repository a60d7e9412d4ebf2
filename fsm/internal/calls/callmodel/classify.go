package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A switch sends one copy of each event per monitored party. Each monitor's copies arrive in order,
// but one monitor may lag behind another by up to the copy window (the setting twin_ms). This file
// decides what one copy means, and changes nothing; callevent.go acts on the decision.

// Class is the meaning of one copy of a call event. The classes are tested in the order of their
// declaration, except where a comment says otherwise. In the examples, "A: Held x/B" is a Held
// event about B's connection in call x, received by A's monitor.
type Class int

const (
	// Step 0, by the event alone.

	// Invalid: a malformed event, or a type that the feature level does not know. It is counted.
	// Example: an event without a call ID.
	Invalid Class = iota + 1
	// Merger: a Transferred or Conferenced. It names several calls, so merge.go matches them, and
	// reports Copy, Late, Overtaken or Unmatched instead if it merges nothing.
	// Example: "B: Transferred x/B" while B holds x and consults in y.
	Merger
	// DataOnly: call variables from a switch that does not speak CSTA. They are attached to the call.
	// Example: a CallInformation with variables from Asterisk's dialplan.
	DataOnly

	// Step 1, matchCall: which call is the event about?

	// Copy: another monitor's copy has already changed the call. This one only adds missing details.
	// Example: "B: Held x/A" after "A: Held x/A".
	Copy
	// Late: a copy for a call that has ended or merged, or that had this call ID before. In step 2,
	// also an event about a party that has left. It is counted and changes no connection. If it is
	// too old to be a copy, the model may be wrong, and snapshots are requested.
	// Example: "B: Established x/B" after both parties' ConnectionCleared on A's monitor.
	Late
	// ReusedID: the start of another call under a live call's ID. The old call is cleared first.
	// Example: "C: Originated x/C" with a new linkage ID, while A and B are still in x.
	ReusedID
	// InProgress: the switch's first event for a call is not a start. A call is created for it.
	// Example: "A: Established z/A" when A picks up an external call from an unmonitored device.
	InProgress
	// Unmatched: the event continues a call that the model cannot find. Snapshots are requested.
	// Example: "A: Held z/A" for an unknown z.
	Unmatched
	// Ambiguous: below LevelCallIdentity and after a failover, a start under a new call ID may continue an unidentified call.
	// Snapshots are requested.
	// Example: "C: Delivered z/C" without a caller on the new link, while y alerts at C.
	Ambiguous
	// NewCall: the event starts a call.
	// Example: "A: Originated z/A" for an unknown z.
	NewCall

	// Step 2, effectOn: what does the event do to its subject's connection in that call?

	// CallCleared: the call ends for all parties.
	// Example: "A: CallCleared x".
	CallCleared
	// Informational: the event is emitted, and changes no connection.
	// Example: "A: DigitsGenerated x/A".
	Informational
	// Forwarded: a device that never alerted diverts the call. It is emitted.
	// Example: "A: Diverted x/C" when C forwards all calls.
	Forwarded
	// Impossible: the subject is unidentified, leaves a call that it is not in, or would exceed the
	// limit of parties. It is counted.
	// Example: "A: ConnectionCleared x/C" when C was never in x.
	Impossible
	// Redundant: the connection is already in the event's state. It is treated like a Copy.
	// Example: "A: Held x/A" twice.
	Redundant
	// Overtaken: the event would take its connection back to the start of the call, or to before a
	// conference. It is counted.
	// Before step 1, also a copy that waits for a merger (overtaking.go).
	// Example: "A: ServiceInitiated x/A" after B's monitor has reported the answer.
	Overtaken
	// Transition: the connection changes state, and the event is emitted.
	// Example: the first "A: Held x/A".
	Transition
)

// Verdict is the model's conclusion about one copy of a call event.
type Verdict struct {
	Class    Class
	CopyOf   *fsmpb.Transition // the transition that another monitor's copy caused, if any
	Deferred bool              // snapshots were requested to settle the event's effect
}

// callMatch is the result of step 1.
type callMatch struct {
	class      Class            // 0: the event continues call, and step 2 decides
	event      *fsmpb.CallEvent // with its subject corrected
	device     string           // of the subject connection
	call       *fsmpb.Call      // the live call, if any
	ended      *fsmpb.Tombstone // Late: the ended call, if any
	transition int              // Copy: the index in call.Recent
	linkedTo   uint64           // NewCall: the ended call that it continues, if any
}

// matchCall is step 1. It looks for the call by the switch's call ID, then by the linkage ID.
func (src *Source) matchCall(e *fsmpb.CallEvent) callMatch {
	id := src.CallFor(src.Link.Name, e.Subject.Call)
	if c, ok := src.Calls.Get(id); ok {
		return src.matchLive(c, e)
	}
	b, ended := src.Tombstones.Get(id)
	if ended && src.movedWithMerger(b, e) {
		return src.matchEnded(b, e)
	}
	if c := src.calls.ByLinkage(src.Switch, e.Linkage); c != nil {
		return src.matchLive(c, e)
	}
	if ended {
		return src.matchEnded(b, e)
	}
	return src.matchUnknown(e)
}

// ReusesCallID reports whether an event starts another call under the ID of a live one.
func (src *Source) ReusesCallID(e *fsmpb.CallEvent) bool {
	e, ok := src.resolveEvent(e)
	return ok && src.matchCall(e).class == ReusedID
}

// matchLive classifies an event whose call ID or linkage ID leads to a live call.
func (src *Source) matchLive(c *fsmpb.Call, e *fsmpb.CallEvent) callMatch {
	e = src.correctSubject(c, e)
	m := callMatch{event: e, call: c, device: src.resolveExternal(c, e, src.subjectDevice(c, e))}
	switch m.transition = src.findTransition(c, e.Type, m.device, e.Via); {
	case m.transition >= 0 && !src.showsAnotherCall(c, e):
		m.class = Copy
	case src.belongsToPreviousCall(c, e):
		m.class = Late
	case !src.RanksCalls && !src.callIDConfirmed(c, e, m.device):
		return src.matchUnknown(e)
	case CanStartCall(e.Type) && src.reusesCallID(c, e, m.device):
		m.class = ReusedID
	}
	return m
}

// matchEnded classifies an event whose call ID leads to a tombstone: it is Late unless it starts
// another call.
func (src *Source) matchEnded(b *fsmpb.Tombstone, e *fsmpb.CallEvent) callMatch {
	dev := src.subjectDevice(nil, e)
	gone := state.ConnIn(b.Gone, dev)
	justLeft := src.calls.LeftRecently(gone)
	if src.calls.notify.Streams.Lags(e.Subject.Call, true) {
		return callMatch{class: Late, event: e, device: dev, ended: b}
	}
	id := findCallID(b.Names, src.Link.Name, e.Subject.Call)
	outdatedID := id != nil && !src.endedAs(b, id.Call)
	if outdatedID && !(justLeft && src.matchesEndedCall(b, e, dev)) {
		return src.matchUnknown(e) // since the link was claimed, the ID may mean another call
	}
	if src.picksUpDeparted(b, e, dev) {
		return callMatch{class: InProgress, event: e, device: dev}
	}
	another := src.calledByAnother(b, e, dev) || state.ConnIn(b.Gone, e.Via).GetEndHeard() || src.originatesAnother(b, e, dev)
	tooLateForCopy := !justLeft && (gone == nil || Originates(e.Type))
	if !CanStartCall(e.Type) || !state.ValidName(dev) || !another && !tooLateForCopy {
		return callMatch{class: Late, event: e, device: dev, ended: b}
	}
	m := callMatch{class: NewCall, event: e, device: dev}
	if b.Into == 0 && !Originates(e.Type) && !another {
		m.linkedTo = b.Call
	}
	return m
}

// originatesAnother reports whether an origination cannot be a late copy for an ended call: it has
// another linkage ID or, lacking one, another caller, or a snapshot has found its device gone. With the
// relay, a monitor may lag so far that it starts the consultation of a conference that has ended.
func (src *Source) originatesAnother(b *fsmpb.Tombstone, e *fsmpb.CallEvent, dev string) bool {
	if !src.TracksGaps() || b.Into != 0 || !Originates(e.Type) {
		return false
	}
	linked := CompareLinkage(b.Linkage, e.Linkage)
	otherCall := linked < 0 || linked == 0 && !b.Merged && cmp.Or(b.Calling, dev) != dev
	return otherCall && !src.Relayed(src.Switch) || linked <= 0 && state.ConnIn(b.Gone, dev).GetStuck()
}

// matchUnknown classifies an event whose call ID means no known call.
func (src *Source) matchUnknown(e *fsmpb.CallEvent) callMatch {
	if !src.RanksCalls {
		return src.legacyMatchUnknown(e)
	}
	m := callMatch{class: NewCall, event: e, device: src.subjectDevice(nil, e)}
	if src.startsInProgress(e, m.device) {
		m.class = InProgress
	} else if !CanStartCall(e.Type) || !state.ValidName(m.device) {
		m.class = Unmatched
	}
	return m
}

// effectOn is step 2, for an event about dev's connection in c.
func (src *Source) effectOn(c *fsmpb.Call, e *fsmpb.CallEvent, dev string) Class {
	to, moves := TargetState(e, dev)
	x, gone := state.ConnOf(c, dev), state.ConnIn(c.Gone, dev)
	joins := x == nil && state.ValidName(dev)
	forwards := src.Level >= state.LevelImmediateForwarding && e.Type == fsmpb.EventType_DIVERTED
	switch {
	case e.Type == fsmpb.EventType_CALL_CLEARED:
		return CallCleared
	case x == nil && gone != nil && !CanStartCall(e.Type) && !src.rejoins(c, e, gone), x == nil && src.followsOwnExit(c, e, gone):
		return Late
	case !moves, e.Type == fsmpb.EventType_NETWORK_REACHED && !joins:
		return Informational
	case forwards && joins && len(c.Connections) > 0:
		return Forwarded
	case !state.ValidName(dev), x == nil && (to == fsmpb.ConnectionState_NULL || len(c.Connections) >= state.MaxParties):
		return Impossible
	case x != nil && x.State == to && !src.isNewsInSameState(c, e, x):
		return Redundant
	case src.originatesLate(c, e, x, gone), src.lagsBehind(e, x), src.precedesOwnMerger(c, e, dev), src.repeatsEarlierEpoch(c, e, x):
		return Overtaken
	}
	return Transition
}

// LeftRecently reports whether a former connection ended within the copy window.
func (t *Calls) LeftRecently(gone *fsmpb.Connection) bool {
	return gone != nil && t.InCopyWindow(gone.SinceMs)
}

// endedRecently reports whether a call ended within the copy window.
func (src *Source) endedRecently(b *fsmpb.Tombstone) bool {
	return b.DueMs-src.Settings.TombstoneMs > src.ReceiptMS()-src.Settings.TwinMs
}

// startedRecently reports whether a call started within the copy window.
func (src *Source) startedRecently(c *fsmpb.Call) bool {
	return src.InCopyWindow(c.BeganMs)
}

// wasInCall reports whether a device is or was a party of a call.
func wasInCall(c *fsmpb.Call, device string) bool {
	return state.ConnOf(c, device) != nil || state.ConnIn(c.Gone, device) != nil
}

// movedWithMerger reports whether an event names a retired call that its subject has just left
// through the merger. Its linkage ID would lead to the merger's result.
func (src *Source) movedWithMerger(b *fsmpb.Tombstone, e *fsmpb.CallEvent) bool {
	if src.Level < state.LevelLateCopies || src.HasEventID || b.Into == 0 {
		return false
	}
	return src.calls.LeftRecently(state.ConnIn(b.Gone, src.subjectDevice(nil, e)))
}

// belongsToPreviousCall reports whether an event is a copy for the call that had c's ID just before.
func (src *Source) belongsToPreviousCall(c *fsmpb.Call, e *fsmpb.CallEvent) bool {
	if src.Level < state.LevelCallIDReuse || src.HasEventID || CanStartCall(e.Type) {
		return false
	}
	return matchLinkage(c, e.Linkage) < 0 && src.startedRecently(c) && !wasInCall(c, e.Via)
}

// reusesCallID reports whether a start under a live call's ID must be the start of another call. A
// call may proceed to further devices, so a Delivered for one more party alone is not.
func (src *Source) reusesCallID(c *fsmpb.Call, e *fsmpb.CallEvent, dev string) bool {
	x, linked := state.ConnOf(c, dev), matchLinkage(c, e.Linkage)
	otherCaller := !c.Merged && differentDevices(e.Calling, c.Calling)
	announced := otherCaller && linked == 0 && e.Cause == CauseNewCall
	switch {
	case len(c.Connections) == 0 && (!src.RanksCalls || len(c.Gone) == 0): // a response has announced it
		return false
	case linked < 0:
		return true
	case src.Level >= state.LevelCallIDReuse && announced && !src.calls.HasWatchedParty(c):
		return true // no monitor could report the old call's end
	case src.Level >= state.LevelLinkageKeepsCall && linked > 0, src.calls.notify.Streams.Lags(e.Subject.Call, false):
		return false
	case src.TracksGaps() && !src.observed(c) && src.startsAnotherCall(c, e, dev):
		return true
	case Originates(e.Type) && x == nil && src.announcedWithoutID(e, dev) != nil:
		return true
	case src.startedRecently(c):
		return false // a copy with a differently spelt device is more likely
	case Originates(e.Type) && x == nil:
		return !src.calls.LeftRecently(state.ConnIn(c.Gone, dev)) && (e.Type == fsmpb.EventType_SERVICE_INITIATED || !state.IsParty(c.Calling, dev))
	case Originates(e.Type): // a prompted device may have alerted first
		return x.State != fsmpb.ConnectionState_INITIATED && (e.Type == fsmpb.EventType_SERVICE_INITIATED || len(c.Connections) > 1)
	}
	return otherCaller && !wasInCall(c, e.Calling.Id) && (x != nil || e.Cause == CauseNewCall)
}

// startsAnotherCall reports whether a start cannot be the return of a call that no monitor observes.
func (src *Source) startsAnotherCall(c *fsmpb.Call, e *fsmpb.CallEvent, dev string) bool {
	if gone := state.ConnIn(c.Gone, dev); Originates(e.Type) && state.ConnOf(c, dev) == nil {
		return gone.GetEndHeard() || gone.GetStuck() || gone == nil && !state.IsParty(c.Calling, dev) // otherwise its monitor lags
	}
	left := state.ConnIn(c.Gone, e.Calling.GetId()).GetEndHeard() && !src.calls.transferredBy(c, e.Calling)
	return src.namesNewCaller(c, e) || src.RanksCalls && left && !state.IsDevice(e.LastRedirection)
}

// matchesEndedCall reports whether an event has an ended call's linkage ID or, lacking one, its caller.
// An arrival at a device that a snapshot has since found without the call is a redial.
func (src *Source) matchesEndedCall(b *fsmpb.Tombstone, e *fsmpb.CallEvent, dev string) bool {
	linked := CompareLinkage(b.Linkage, e.Linkage)
	sameCaller := state.IsParty(e.Calling, b.Calling) || src.RanksCalls && Originates(e.Type) && dev == b.Calling
	arrives := e.Via == dev && (e.Type == fsmpb.EventType_DELIVERED || e.Type == fsmpb.EventType_QUEUED)
	redial := src.RanksCalls && arrives && state.ConnIn(b.Gone, dev).GetStuck()
	return src.Level >= state.LevelLateCopies && (linked > 0 || linked == 0 && sameCaller && !redial)
}

// calledByAnother reports whether an event's caller was no party of the ended call.
func (src *Source) calledByAnother(b *fsmpb.Tombstone, e *fsmpb.CallEvent, dev string) bool {
	mayBeMerged := b.Into != 0 && (!src.TracksGaps() || state.ConnOf(src.Calls.At(src.calls.Successor(b.Call)), e.Calling.GetId()) != nil)
	if mayBeMerged || b.Calling == "" || !state.IsDevice(e.Calling) {
		return false
	}
	return e.Calling.Id != dev && e.Calling.Id != b.Calling && state.ConnIn(b.Gone, e.Calling.Id) == nil
}

// startsInProgress reports whether an event is the first of a call that is already under way: it
// was forwarded before it alerted, or picked up from another device.
func (src *Source) startsInProgress(e *fsmpb.CallEvent, dev string) bool {
	switch {
	case src.Level < state.LevelStartInProgress,
		e.Type != fsmpb.EventType_DIVERTED && e.Type != fsmpb.EventType_ESTABLISHED,
		e.Via != dev,
		!state.IsDevice(e.Calling) || src.Watched(src.Switch, e.Calling.Id), // its monitor would have reported the start
		src.CallFor(src.Link.Name, e.Subject.Call) != 0,
		src.resyncPending(""):
		return false
	}
	d, ok := src.DeviceByID(src.Switch, dev)
	return ok && !slices.ContainsFunc(d.Calls, func(id uint64) bool { // the event may mean such a call
		s := state.ConnOf(src.Calls.At(id), dev).GetState()
		return s != fsmpb.ConnectionState_CONNECTED && s != fsmpb.ConnectionState_HOLD
	})
}

// rejoins reports whether an Established brings back a party that has left, as after parking.
func (src *Source) rejoins(c *fsmpb.Call, e *fsmpb.CallEvent, gone *fsmpb.Connection) bool {
	if src.Level < state.LevelRejoin || e.Type != fsmpb.EventType_ESTABLISHED {
		return false
	}
	followsExit := e.Via != gone.Device || gone.EndHeard
	return followsExit && src.findTransition(c, e.Type, gone.Device, e.Via) < 0
}

// followsOwnExit reports whether a monitor that has yet to report a device's exit lets the call ring
// there. If the call has really returned, the device's own monitor will report that.
func (src *Source) followsOwnExit(c *fsmpb.Call, e *fsmpb.CallEvent, gone *fsmpb.Connection) bool {
	unreported := func(tr *fsmpb.Transition) bool {
		return tr.Device == gone.Device && removesSubject(tr.Type) && !slices.Contains(tr.Seen, e.Via)
	}
	recent := gone.GetEndHeard() && src.calls.LeftRecently(gone) && slices.ContainsFunc(c.Recent, unreported)
	return recent && e.Type == fsmpb.EventType_DELIVERED && e.Via != gone.Device && src.TracksGaps() && src.HasNoGap(gone.Device)
}

// isNewsInSameState reports whether an event must be emitted although it leaves x in its state.
func (src *Source) isNewsInSameState(c *fsmpb.Call, e *fsmpb.CallEvent, x *fsmpb.Connection) bool {
	movesInQueue := src.Level >= state.LevelQueuePosition && e.Type == fsmpb.EventType_QUEUED && e.Cause == "remainsInQueue"
	followsOffer := x.Offered && reachesCallee(e.Type)
	dials := e.Type == fsmpb.EventType_ORIGINATED && len(c.Connections) <= 1
	return movesInQueue || followsOffer || dials || !src.reportedSinceMerger(c, e.Type, x.Device) && !src.answersLate(c, e, x)
}

// answersLate reports whether a device's own Established follows other users' events that have shown
// it as connected: as the caller, or before a merger. A merger's list alone does not show that.
func (src *Source) answersLate(c *fsmpb.Call, e *fsmpb.CallEvent, x *fsmpb.Connection) bool {
	if src.Level < state.LevelLaggingAnswer || !src.Sequenced || x.Device != e.Via || e.Type != fsmpb.EventType_ESTABLISHED {
		return false
	}
	addedByMerger := slices.ContainsFunc(c.Recent, func(tr *fsmpb.Transition) bool { return IsMerger(tr.Type) && tr.TimeMs == x.SinceMs })
	return state.IsParty(c.Calling, x.Device) || !addedByMerger
}

// originatesLate reports whether an origination arrives after its device has proceeded or left.
func (src *Source) originatesLate(c *fsmpb.Call, e *fsmpb.CallEvent, x, gone *fsmpb.Connection) bool {
	if x == nil {
		return Originates(e.Type) && src.calls.LeftRecently(gone)
	}
	proceeded := len(c.Connections) > 1 || (src.inUserOrder() || src.TracksGaps()) && len(c.Gone) > 0
	return Originates(e.Type) && x.State != fsmpb.ConnectionState_INITIATED && proceeded
}

// inUserOrder reports whether the fact is ordered among its device's own facts, but not among others'.
func (src *Source) inUserOrder() bool { return src.Level >= state.LevelUserOrder && src.Sequenced }

// isOwnSequenced reports whether an event is a user's report about itself. No other event is a copy of it.
func (src *Source) isOwnSequenced(e *fsmpb.CallEvent, dev string) bool {
	return src.inUserOrder() && dev == e.Via
}

// precedesOwnMerger reports whether a controller's event about itself is older than a conference that
// another monitor has reported first.
func (src *Source) precedesOwnMerger(c *fsmpb.Call, e *fsmpb.CallEvent, dev string) bool {
	if dev != e.Via || removesSubject(e.Type) || !c.Merged || !src.TracksGaps() || !src.HasNoGap(dev) {
		return false
	}
	return slices.ContainsFunc(c.Recent, func(tr *fsmpb.Transition) bool {
		awaited := len(tr.Seen) > 0 && !slices.Contains(tr.Seen, dev) && tr.Epoch == src.Epoch && src.expectsCopies(tr)
		return tr.Type == fsmpb.EventType_CONFERENCED && tr.Device == dev && awaited
	})
}

// lagsBehind reports whether a device's own event would take its connection x back to the start of
// a call. Events are ordered only within a subscription, so other users' events may have joined the
// device's consultation to a call that it has yet to report. Delivered on hold is a recall.
func (src *Source) lagsBehind(e *fsmpb.CallEvent, x *fsmpb.Connection) bool {
	if src.Level < state.LevelLagging || !src.Sequenced || x == nil || x.Device != e.Via {
		return false
	}
	return e.Type == fsmpb.EventType_DELIVERED && x.State == fsmpb.ConnectionState_CONNECTED || Originates(e.Type) && x.State == fsmpb.ConnectionState_HOLD
}
