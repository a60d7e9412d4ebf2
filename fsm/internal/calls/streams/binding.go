package streams

import (
	"cmp"
	"iter"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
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
// has it as its subject. A valid binding holds: tracks and SeparateLives have voided any other.
func (t *Relay) resolve(name string, e *fsmpb.CallEvent) *fsmpb.RelayedCall {
	src := t.src
	if !src.RanksCalls {
		return t.legacyResolve(name, e)
	}
	model, c := t.CallFor(src.Link.Name, name), t.byCallID(name)
	if !src.CallIDCurrent(model, name) {
		model = t.calls.ByLinkage(src.Switch, e.GetLinkage()).GetId()
	}
	live, same := t.Calls.At(model) != nil, t.RelayedCalls.At(model)
	ownEvent := e != nil && src.SubjectOf(e) == t.via // so its call has a monitored party
	switch {
	case t.current(c) && c.Model != 0 && !live:
		return c
	case t.current(c), model == 0 && !ownEvent && t.followed(c), model != 0 && model == c.GetModel():
		return t.bind(c, name, model)
	case model != 0 && same == nil:
		return t.bind(&fsmpb.RelayedCall{Id: model, Switch: src.Switch}, name, model)
	case (same.GetName() != nil || state.Ongoing(same)) && !t.current(same): // it has another ID on this link
		return t.bind(same, name, model)
	}
	t.Counters.Call++
	return t.bind(&fsmpb.RelayedCall{Id: t.Counters.Call, Switch: src.Switch}, name, model)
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
	if c == nil || c.Model != 0 || c.Name.Epoch != src.NameEpoch() || !src.RanksCalls && src.TracksGaps() && t.endedUnmodelled(c) {
		return 0
	}
	if t.Level >= state.LevelReservedIDs && t.Calls.At(c.Id) != nil {
		return 0
	}
	t.edit(c, func(c *fsmpb.RelayedCall) { c.Model = c.Id })
	return c.Id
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
