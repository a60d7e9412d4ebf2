package fsm

import (
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A relayed call binds one call ID of the switch to one of the clients'. The model proposes the
// ID when a name first appears on a link, which is what keeps it stable across a failover. From
// then on the binding holds whatever the model concludes, and no second name gets the same ID.

type relayedCall = fsmpb.RelayedCall

// How long a binding outlives the last connection that a stream carried, at least.
const (
	// lagMS is how far one monitor may lag behind another.
	lagMS = 10 * second
	// Calls without a monitored party, which a monitor follows or a response named: while they
	// are up, and after somebody left them.
	followedMS = 4 * hour
	leavingMS  = 10 * minute
	// maxFollowed is the number of bindings from which such calls get no extra time.
	maxFollowed = 200_000
)

func boundKey(link, name string) string { return link + sep + name }

func streamKey(c *relayedCall, device string) string {
	return deviceKey(c.Switch, device) + sep + idKey(c.Id)
}

func (s *data) relayedChanged(old, c *relayedCall) {
	if was, is := old.GetName(), c.GetName(); was != is {
		s.renames++
		if was != nil && s.bound.at(boundKey(was.Link, was.Call)) == old.Id {
			s.bound.delete(boundKey(was.Link, was.Call))
		}
		if is != nil {
			s.bound.put(boundKey(is.Link, is.Call), c.Id)
		}
	}
	for _, p := range old.GetParts() {
		if present(p) && !present(partIn(c, p.Device)) {
			s.streams.delete(streamKey(old, p.Device))
		}
	}
	for _, p := range c.GetParts() {
		if present(p) && !present(partIn(old, p.Device)) {
			s.streams.put(streamKey(c, p.Device), c.Id)
		}
	}
}

// copyRelayed copies a call so that the copy can be changed; its lists are replaced, never changed.
func copyRelayed(c *relayedCall) *relayedCall {
	return &relayedCall{
		Id: c.Id, Switch: c.Switch, Name: c.Name, Model: c.Model, Linkage: c.Linkage, Parts: c.Parts, KeepMs: c.KeepMs, Merger: c.Merger, Sites: c.Sites,
	}
}

// edit stores a changed copy, and makes sure that a call without connections expires: with the
// model's tombstone, or else by a deadline of its own.
func (t relay) edit(c *relayedCall, change func(*relayedCall)) *relayedCall {
	was := ongoing(c)
	c = copyRelayed(c)
	change(c)
	if !ongoing(c) {
		if was {
			c.KeepMs = max(c.KeepMs, t.timeMS+lagMS)
		}
		if t.calls.at(c.Id) == nil && !t.hasDeadline(fsmpb.DeadlineKind_TOMBSTONE, decimal(c.Id)) {
			t.calls.dueIn(c.Id, t.settings.TombstoneMs)
		}
	}
	t.put(c)
	return c
}

// due drops a binding that has outlived the model's call. A stream that still has a connection
// there is compared with the switch.
func (t relay) due(id uint64) {
	c, ok := t.get(id)
	switch {
	case !ok || t.calls.at(id) != nil || t.hasDeadline(fsmpb.DeadlineKind_TOMBSTONE, decimal(id)):
	case ongoing(c):
		for _, p := range c.Parts {
			if d, ok := t.devices.find(c.Switch, p.Device); ok && present(p) && t.calls.at(c.Model) == nil {
				t.devices.edit(d, compareAgain)
			}
		}
	case c.KeepMs > t.timeMS:
		t.calls.dueIn(id, min(c.KeepMs-t.timeMS, leavingMS))
	default:
		t.delete(id)
	}
}

// follow keeps the binding of a call that has no monitored party. The caller owns c.
func (t relay) follow(c *relayedCall) {
	if t.len() < maxFollowed {
		c.KeepMs = t.timeMS + followedMS
	}
}

// byName finds the call that a name was last bound to on the present fact's link.
func (t relay) byName(name string) *relayedCall {
	link := t.src.link.Name
	return t.at(t.lastBound.get(link, name, t.renames, func() uint64 { return t.bound.at(boundKey(link, name)) }))
}

// current reports whether a call is bound in the present fact's epoch.
func (t relay) current(c *relayedCall) bool { return c.GetName().GetEpoch() == t.src.nameEpoch() }

// identified reports whether all calls of an event are bound in its epoch, or named by the model.
func (t relay) identified(f *fsmpb.Fact) bool {
	e := f.GetCall()
	return !slices.ContainsFunc([]string{e.GetSubject().GetCall(), e.GetSecondaryOld().GetCall()}, func(name string) bool {
		return name != "" && !t.current(t.byName(name)) && !t.modelNames(name)
	})
}

// modelNames reports whether the model has confirmed a name in the present fact's epoch.
func (t relay) modelNames(name string) bool {
	return t.src.knownIn(t.named(t.src.link.Name, name), name)
}

// idOf is the clients' ID for a name of the present fact's link.
func (t relay) idOf(name string, unwatched bool) uint64 {
	if !t.on(t.src.sw) { // it was turned off while the message was on its way
		return t.calls.expect(t.src.link, name, "", "")
	}
	c := t.byName(name)
	if !t.current(c) {
		c = t.resolve(name, nil)
	}
	if unwatched && !ongoing(c) {
		t.edit(c, t.follow)
	}
	return c.Id
}

// resolve finds or makes the call that a name means. e is the event whose subject it is, if any.
func (t relay) resolve(name string, e *fsmpb.CallEvent) *relayedCall {
	src := &t.src
	bearer := t.named(src.link.Name, name)
	model := bearer
	if model == 0 {
		model = t.calls.linked(src.sw, e.GetLinkage()).GetId()
	}
	c := t.byName(name)
	switch same := t.at(model); {
	case c != nil && (model == 0 || model == c.Model || t.current(c) && !t.reused(c, model, e)):
		return t.bind(c, name, model)
	case model != 0 && same == nil:
		return t.bind(&relayedCall{Id: model, Switch: src.sw}, name, model)
	case same.GetName() != nil && !t.current(same):
		return t.bind(same, name, model)
	case bearer != 0 && t.calls.at(bearer) == nil && !clears(e.GetType()):
		d := src.newCall(name) // takes the name from the call that is over
		d.put()
		t.calls.dueIn(d.c.Id, t.settings.TombstoneMs)
		return t.bind(&relayedCall{Id: d.c.Id, Switch: src.sw}, name, d.c.Id)
	}
	t.counters.Call++
	return t.bind(&relayedCall{Id: t.counters.Call, Switch: src.sw}, name, model)
}

// takeReserved gives the model the ID under which clients already know a call that is new to it,
// so that operators and all clients see one ID. It returns 0 if there is none.
func (t relay) takeReserved(src *source, name string) uint64 {
	if t.len() == 0 {
		return 0
	}
	c := t.at(t.bound.at(boundKey(src.link.Name, name)))
	if c == nil || c.Model != 0 || c.Name.Epoch != src.nameEpoch() {
		return 0
	}
	t.edit(c, func(c *relayedCall) { c.Model = c.Id })
	return c.Id
}

// reused reports whether an event starts a new call under the name of one that is over, as the
// model believes. A call that comes back, or a monitor that lags, keeps the ID.
func (t relay) reused(c *relayedCall, model uint64, e *fsmpb.CallEvent) bool {
	if e == nil || c.Model == 0 || ongoing(c) || t.calls.at(model) == nil {
		return false
	}
	if linked := agree(c.Linkage, e.Linkage); linked != 0 {
		return linked < 0
	}
	lags := partIn(c, t.src.via) == nil && partOf(t.tombstones.at(c.Model).GetGone(), t.src.via) != nil && t.timeMS < c.KeepMs
	return !lags && (prompts(e.Type) || e.Cause == causeNewCall)
}

// bind gives a call a name in the present fact's epoch, and takes it from any other call.
func (t relay) bind(c *relayedCall, name string, model uint64) *relayedCall {
	src := &t.src
	named := t.current(c) && c.Name.Call == name
	if named && (model == 0 || model == c.Model) {
		return c
	}
	if o := t.byName(name); o != nil && o.Id != c.Id {
		t.edit(o, func(o *relayedCall) { o.Name = nil })
	}
	return t.edit(c, func(c *relayedCall) {
		if !named {
			c.Name = &fsmpb.CallName{Link: src.link.Name, Call: name, Epoch: src.nameEpoch()}
		}
		if model != 0 {
			c.Model = model
		}
	})
}

// keepNames binds the names that a hot standby learnt before its epoch began.
func (t relay) keepNames(known []*fsmpb.KnownCall) {
	for _, k := range known {
		if c, ok := t.get(k.GetCall()); ok && !t.current(c) && goodName(k.Name) {
			t.bind(c, k.Name, 0)
		}
	}
}

// RelayedCall finds a call of a relayed switch by the clients' call ID.
func (s *State) RelayedCall(id uint64) (*fsmpb.RelayedCall, bool) { return s.relayed.get(id) }

// Unmodelled yields a switch's relayed calls that may still get events although the model has
// no live call under their ID.
func (s *State) Unmodelled(sw string) iter.Seq[*fsmpb.RelayedCall] {
	return func(yield func(*relayedCall) bool) {
		for _, c := range s.relayed.all() {
			if c.Switch == sw && c.Name != nil && (ongoing(c) || c.KeepMs > s.timeMS) && s.calls.at(c.Id) == nil && !yield(c) {
				return
			}
		}
	}
}

// SwitchCallID is the switch's ID, in the present epoch, for a call ID of a client. name is empty
// while only a snapshot can tell; known is false if there is no such call.
func (s *State) SwitchCallID(sw string, id uint64) (name string, known bool) {
	now := s.switches.at(sw)
	c, bound := s.relayed.get(id)
	if bound {
		if c.Switch != sw || c.Name == nil {
			return "", false
		}
		if c.Name.Epoch == NameEpoch(now) {
			return c.Name.Call, true
		}
		id = c.Model
	}
	model, live := s.calls.get(id)
	for _, n := range model.GetNames() {
		if model.Switch == sw && n.Link == now.GetLink() && (n.Epoch == NameEpoch(now) || model.Epoch == now.Epoch) {
			return n.Call, true
		}
	}
	if bound && !ongoing(c) && len(model.GetConnections()) == 0 && c.KeepMs > s.timeMS+lagMS && c.Name.Link == now.GetLink() {
		return c.Name.Call, true // no monitored party, so no snapshot will confirm it
	}
	return "", ongoing(c) || live && model.Switch == sw
}
