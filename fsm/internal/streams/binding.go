package streams

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A relayed call binds one of the switch's call IDs to one of the clients'. The model proposes the
// clients' ID when the switch's first appears on a link, which keeps it stable across a failover.
// From then on the binding holds whatever the model concludes, and no second call gets the same ID.

// How long a binding outlives the last connection that a stream carried, at least.
const (
	// lagMS is how far one monitor may lag behind another.
	lagMS = 10 * state.Second
	// For calls without a monitored party, which a monitor follows or a response named: while they
	// are up, and after a party has left.
	followedMS = 4 * state.Hour
	leavingMS  = 10 * state.Minute
	// maxFollowed is the number of bindings from which such calls get no extra time.
	maxFollowed = 200_000
)

// edit stores a changed copy, and makes sure that a call without connections expires: with the
// model's tombstone, or else by a deadline of its own.
func (t *Relay) edit(c *fsmpb.RelayedCall, change func(*fsmpb.RelayedCall)) *fsmpb.RelayedCall {
	was := state.Ongoing(c)
	c = state.CopyRelayed(c)
	change(c)
	if !state.Ongoing(c) {
		if was {
			c.KeepMs = max(c.KeepMs, t.TimeMS+lagMS)
		}
		if t.Calls.At(c.Id) == nil && !t.HasDeadline(fsmpb.DeadlineKind_TOMBSTONE, state.Decimal(c.Id)) {
			t.calls.ExpireIn(c.Id, t.Settings.TombstoneMs)
		}
	}
	t.table.Put(c)
	return c
}

// Expire drops a binding that has outlived the model's call. A device whose stream still has a
// connection in it is resynced.
func (t *Relay) Expire(id uint64) {
	c, ok := t.RelayedCalls.Get(id)
	for _, p := range c.GetParts() { // an island adopts streams whose clients may never come
		if t.Level >= state.LevelIslandFeatures && state.Present(p) && t.Calls.At(c.Model) == nil && !t.Watched(c.Switch, p.Device) {
			c = t.edit(c, func(c *fsmpb.RelayedCall) { editPart(c, p.Device).State = fsmpb.ConnectionState_NULL })
		}
	}
	switch {
	case !ok || t.Calls.At(id) != nil || t.HasDeadline(fsmpb.DeadlineKind_TOMBSTONE, state.Decimal(id)):
	case state.Ongoing(c):
		for _, p := range c.Parts {
			if d, ok := t.DeviceByID(c.Switch, p.Device); ok && state.Present(p) && t.Calls.At(c.Model) == nil {
				t.devices.Edit(d, callmodel.MarkForResync)
			}
		}
	case c.KeepMs > t.TimeMS:
		t.calls.ExpireIn(id, min(c.KeepMs-t.TimeMS, leavingMS))
	default:
		t.table.Delete(id)
	}
}

// extendBinding keeps the binding of a call that has no monitored party. The caller owns c.
func (t *Relay) extendBinding(c *fsmpb.RelayedCall) {
	if t.RelayedCalls.Len() < maxFollowed {
		c.KeepMs = t.TimeMS + followedMS
	}
}

// byCallID returns the call that a switch's call ID was last bound to on the fact's link, or nil. Of two
// bindings, a stream gets the one whose call it has, and else one that goes on.
func (t *Relay) byCallID(name string) *fsmpb.RelayedCall {
	first, second := t.BindingFor(t.src.Link.Name, name), t.SecondBindingFor(t.src.Link.Name, name)
	if second == nil || !t.current(second) {
		return first
	}
	device := cmp.Or(t.via, t.queried)
	switch p, q := state.PartIn(first, device), state.PartIn(second, device); {
	case state.Present(p):
	case state.Present(q), p == nil && (q != nil || state.Ongoing(second) && !state.Ongoing(first)):
		return second
	}
	return first
}

// current reports whether a call is bound in the present fact's epoch.
func (t *Relay) current(c *fsmpb.RelayedCall) bool {
	return c.GetName().GetEpoch() == t.src.NameEpoch()
}

// knows reports whether a switch's call ID is bound, or known to the model, in the fact's epoch.
func (t *Relay) knows(name string) bool {
	return t.current(t.byCallID(name)) || t.src.CallIDCurrent(t.CallFor(t.src.Link.Name, name), name)
}

// modelHas reports whether a switch's call ID is valid for a live call of the model.
func (t *Relay) modelHas(name string) bool {
	id := t.CallFor(t.src.Link.Name, name)
	return t.Calls.At(id) != nil && t.src.CallIDCurrent(id, name)
}

// idOf is the clients' ID for a switch's call ID on the present fact's link.
func (t *Relay) idOf(name string, unwatched bool) uint64 {
	if !t.Relayed(t.src.Switch) { // it was turned off while the message was on its way
		return t.calls.Expect(t.src.Link, name, "", "")
	}
	c := t.byCallID(name)
	if !t.current(c) {
		c = t.resolve(name, nil)
	}
	if unwatched && !state.Ongoing(c) {
		t.edit(c, t.extendBinding)
	}
	return c.Id
}

// resolve finds or creates the relayed call for a switch's call ID. e, if not nil, is the event that
// has it as its subject.
func (t *Relay) resolve(name string, e *fsmpb.CallEvent) *fsmpb.RelayedCall {
	src := t.src
	bearer, c := t.CallFor(src.Link.Name, name), t.byCallID(name)
	if src.TracksGaps() && !src.CallIDCurrent(bearer, name) { // an ID from before a gap may mean any call
		bearer = 0
	}
	refuted := t.refutes(e, c)
	if refuted && bearer == c.Model || t.refutes(e, t.RelayedCalls.At(bearer)) {
		bearer = 0
	}
	if refuted {
		c = nil
	}
	if src.TracksGaps() && !t.current(c) {
		ownEvent := e != nil && src.SubjectOf(e) == t.via // so its call has a monitored party
		if (bearer == 0 || bearer != c.GetModel()) && (ownEvent || !t.followed(c)) && !t.foundAgain(c, t.Calls.At(bearer)) {
			c = nil
		}
	}
	model := bearer
	if model == 0 {
		model = t.calls.ByLinkage(src.Switch, e.GetLinkage()).GetId()
	}
	if !src.RanksCalls && c == nil && t.RelayedCalls.At(model) == nil {
		c = t.announcedBeforeGap(t.Calls.At(model))
	}
	switch same := t.RelayedCalls.At(model); {
	case c != nil && (model == 0 || model == c.Model || t.foundAgain(c, t.Calls.At(model))), c != nil && t.current(c) && !t.reused(c, model, e):
		if src.TracksGaps() && c.Model != 0 && t.Calls.At(model) == nil {
			model = 0 // held events may still show that the ended call was another
		}
		return t.bind(c, name, model)
	case model != 0 && same == nil:
		return t.bind(&fsmpb.RelayedCall{Id: model, Switch: src.Switch}, name, model)
	case (same.GetName() != nil || src.TracksGaps() && state.Ongoing(same)) && !t.current(same): // another call may have taken its old ID
		return t.bind(same, name, model)
	case bearer != 0 && t.Calls.At(bearer) == nil && !callmodel.Clears(e.GetType()):
		id := src.StartEmptyCall(name)
		return t.bind(&fsmpb.RelayedCall{Id: id, Switch: src.Switch}, name, id)
	}
	t.Counters.Call++
	return t.bind(&fsmpb.RelayedCall{Id: t.Counters.Call, Switch: src.Switch}, name, model)
}

// refutes reports whether an event shows another call than c, which no stream observes, whatever the
// model has concluded. Without a gap, a lagging monitor may still start a consultation that has merged into c.
func (t *Relay) refutes(e *fsmpb.CallEvent, c *fsmpb.RelayedCall) bool {
	if e == nil || c == nil || !t.src.TracksGaps() || t.observed(c) {
		return false
	}
	dials := callmodel.Originates(e.Type) && t.src.SubjectOf(e) == t.via
	switch linked := callmodel.CompareLinkage(c.Linkage, e.Linkage); {
	case linked > 0 || slices.Contains(t.Calls.At(c.Model).GetJoined(), e.Linkage):
		return false
	case dials && hasHungUp(state.PartIn(c, t.via)):
		return true
	case linked == 0:
		return false
	}
	d, _ := t.DeviceByID(c.Switch, t.via)
	return !t.src.HasNoGap(t.via) || dials && len(t.callsOf(d)) == 0
}

// hasHungUp reports whether a stream's last event of a call cleared its own connection.
func hasHungUp(p *fsmpb.RelayedPart) bool {
	return p.GetType() == fsmpb.EventType_CONNECTION_CLEARED && !state.Present(p)
}

// unbindEnded takes a switch's ID from a call in which every monitored party has hung up, before a
// merger names it. The ID has probably been reused at a device without a monitor.
func (t *Relay) unbindEnded(name string) {
	c := t.byCallID(name)
	remains := func(p *fsmpb.RelayedPart) bool { return !hasHungUp(p) }
	ended := len(c.GetParts()) > 0 && !slices.ContainsFunc(c.Parts, remains) && t.Calls.At(c.Model) == nil
	if ended && t.src.TracksGaps() && !t.followed(c) && !t.lagsBehindEnd(c) {
		t.edit(c, func(c *fsmpb.RelayedCall) { c.Name = nil })
	}
}

// followed reports whether a call has no monitored party, and is kept for a monitor or a response
// that named it. No snapshot will confirm its ID.
func (t *Relay) followed(c *fsmpb.RelayedCall) bool {
	return c != nil && !state.Ongoing(c) && c.KeepMs > t.TimeMS+lagMS && !t.Switches.At(c.Switch).GetInterrupted()
}

// ReservedID gives the model the ID under which clients already know a call that is new to it,
// so that operators and all clients see one ID. It returns 0 if there is none.
func (t *Relay) ReservedID(src *callmodel.Source, name string) uint64 {
	if t.RelayedCalls.Len() == 0 {
		return 0
	}
	c := t.BindingFor(src.Link.Name, name)
	if c == nil || c.Model != 0 || c.Name.Epoch != src.NameEpoch() || src.TracksGaps() && t.endedUnmodelled(c) {
		return 0
	}
	t.edit(c, func(c *fsmpb.RelayedCall) { c.Model = c.Id })
	return c.Id
}

// endedUnmodelled reports whether streams have carried a call to its end that the model never had.
func (t *Relay) endedUnmodelled(c *fsmpb.RelayedCall) bool {
	return c.Model == 0 && len(c.Parts) > 0 && !state.Ongoing(c) && !t.precedesMerger(c)
}

// precedesMerger reports whether the present stream has yet to carry the start of a call that a merger
// has retired on another stream. Its device is a party of that merger, so its monitor lags.
func (t *Relay) precedesMerger(c *fsmpb.RelayedCall) bool {
	if c.Merger == nil || t.TimeMS >= c.KeepMs || state.PartIn(c, t.via) != nil || !t.src.HasNoGap(t.via) {
		return false
	}
	result := t.RelayedCalls.At(c.Merger.ResultCall)
	listed := func(p *fsmpb.RelayedPart) bool { return otherState(p, t.via) != fsmpb.ConnectionState_NULL }
	return t.via == c.Merger.Device || state.PartIn(result, t.via) == nil && slices.ContainsFunc(result.GetParts(), listed)
}

// reused reports whether the model takes an event for a new call under an ended call's ID. A call
// that returns, or a monitor that lags, keeps the binding.
func (t *Relay) reused(c *fsmpb.RelayedCall, model uint64, e *fsmpb.CallEvent) bool {
	unobserved := t.src.TracksGaps() && c.Model != 0 && !t.observed(c)
	if state.Ongoing(c) && !unobserved {
		return false
	}
	if t.Calls.At(model) == nil { // the later call can have ended while its events were held
		return t.src.TracksGaps() && callmodel.CanStartCall(e.GetType()) && t.src.LeftSince(model, t.via) && t.hasOtherCaller(c, e)
	}
	if t.src.TracksGaps() && (t.endedUnmodelled(c) || callerHasLeft(c, t.Calls.At(model)) || t.src.IsAnotherCall(t.Calls.At(model), c.Model)) {
		return true
	}
	if e == nil || c.Model == 0 {
		return false
	}
	if linked := callmodel.CompareLinkage(c.Linkage, e.Linkage); linked != 0 {
		return linked < 0
	}
	return !t.lagsBehindEnd(c) && (callmodel.Originates(e.Type) || e.Cause == callmodel.CauseNewCall)
}

// lagsBehindEnd reports whether the present stream has yet to carry the start of an ended call that its
// device was in.
func (t *Relay) lagsBehindEnd(c *fsmpb.RelayedCall) bool {
	return state.PartIn(c, t.via) == nil && state.ConnIn(t.Tombstones.At(c.Model).GetGone(), t.via) != nil && t.TimeMS < c.KeepMs
}

// callerHasLeft reports whether the caller of the model's call has hung up in c, according to its own stream.
func callerHasLeft(c *fsmpb.RelayedCall, model *fsmpb.Call) bool {
	p := state.PartIn(c, model.Calling.GetId())
	return hasHungUp(p) && state.ConnOf(model, p.Device) != nil
}

// hasOtherCaller reports whether an event names another calling party than a call has had.
func (t *Relay) hasOtherCaller(c *fsmpb.RelayedCall, e *fsmpb.CallEvent) bool {
	caller := cmp.Or(c.Calling, t.Calls.At(c.Model).GetCalling().GetId(), t.Tombstones.At(c.Model).GetCalling())
	return caller != "" && state.IsDevice(e.Calling) && t.DeviceID(c.Switch, e.Calling.Id) != caller
}

// bind binds a switch's call ID to a call in the present fact's epoch, and takes an ID that is
// new to the call from any other.
func (t *Relay) bind(c *fsmpb.RelayedCall, name string, model uint64) *fsmpb.RelayedCall {
	src := t.src
	named := t.current(c) && c.Name.Call == name
	if named && (model == 0 || model == c.Model) {
		return c
	}
	if !named {
		t.unbind(t.BindingFor(src.Link.Name, name), c)
		t.unbind(t.SecondBindingFor(src.Link.Name, name), c)
	}
	t.calls.AssignClientID(src.Switch, c.Id, cmp.Or(model, c.Model), name)
	return t.edit(c, func(c *fsmpb.RelayedCall) {
		if !named {
			c.Name = &fsmpb.CallName{Link: src.Link.Name, Call: name, Epoch: src.NameEpoch()}
		}
		if model != 0 {
			c.Model = model
		}
	})
}

// unbind takes the switch's ID from a call, unless that is nil or the one to get it.
func (t *Relay) unbind(from, to *fsmpb.RelayedCall) {
	if from != nil && from.Id != to.Id {
		t.edit(from, func(c *fsmpb.RelayedCall) { c.Name = nil })
	}
}

// KeepCallIDs binds the call IDs that a hot standby learnt before its epoch began, except those of
// calls that may have ended in a gap.
func (t *Relay) KeepCallIDs(known []*fsmpb.KnownCall) {
	for _, k := range known {
		if c, ok := t.RelayedCalls.Get(k.GetCall()); ok && !t.current(c) && state.ValidName(k.Name) && !t.mayHaveEnded(c) {
			t.bindOrAddSecond(c, k.Name)
		}
	}
}

// mayHaveEnded reports whether all streams that have a call have had a gap since.
func (t *Relay) mayHaveEnded(c *fsmpb.RelayedCall) bool {
	return t.src.TracksGaps() && state.Ongoing(c) && !t.observed(c)
}

// Unmodelled yields a switch's relayed calls that may still get events although the model has
// no live call under their ID.
func Unmodelled(s *state.Data, sw string) iter.Seq[*fsmpb.RelayedCall] {
	return func(yield func(*fsmpb.RelayedCall) bool) {
		for _, c := range s.RelayedCalls.All() {
			active := c.Name != nil && (state.Ongoing(c) || c.KeepMs > s.TimeMS)
			if c.Switch == sw && active && s.Calls.At(c.Id) == nil && !yield(c) {
				return
			}
		}
	}
}

// SwitchCallID is the switch's ID, in the present epoch, for a client's call ID. name is empty until
// a snapshot identifies the call; known is false if there is no such call.
func SwitchCallID(s *state.Data, sw string, id uint64) (name string, known bool) {
	now := s.Switches.At(sw)
	c, bound := s.RelayedCalls.Get(id)
	if bound {
		if c.Switch != sw || c.Name == nil && (s.Level < state.LevelContinuity || !state.Ongoing(c)) {
			return "", false
		}
		if c.Name != nil && c.Name.Epoch == state.NameEpoch(now) {
			return c.Name.Call, true
		}
		id = c.Model
	}
	model, live := s.Calls.Get(id)
	for _, n := range model.GetNames() {
		if model.Switch == sw && n.Link == now.GetLink() && (n.Epoch == state.NameEpoch(now) || model.Epoch == now.Epoch) {
			return n.Call, true
		}
	}
	unmonitored := bound && !state.Ongoing(c) && len(model.GetConnections()) == 0
	if unmonitored && c.KeepMs > s.TimeMS+lagMS && c.Name.Link == now.GetLink() && !now.GetInterrupted() {
		return c.Name.Call, true // no monitored party, so no snapshot will confirm it
	}
	return "", state.Ongoing(c) || live && model.Switch == sw
}
