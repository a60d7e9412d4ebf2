package callmodel

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A switch's call ID is valid on one link, in one epoch and in those that inherit it. An ID from
// another epoch of the link is a hint, and one from another link means nothing. A call without a
// valid ID is unidentified.

// callIDsPerLink bounds the switch's call IDs that a call keeps per link.
const callIDsPerLink = 2

// Resolve returns the live or recently ended call with a switch's call ID, following mergers, or 0.
func (t *Calls) Resolve(link, switchCall string) uint64 {
	return t.Successor(t.CallFor(link, switchCall))
}

// Successor follows a retired call to the call that it merged into.
func (t *Calls) Successor(id uint64) uint64 {
	for range 16 {
		b, ok := t.Tombstones.Get(id)
		if !ok || b.Into == 0 {
			return id
		}
		id = b.Into
	}
	return id
}

// Expect is Resolve, but creates a call without parties if there is none, because a response may
// precede the call's first event. That call expires unless an event follows.
func (t *Calls) Expect(l *fsmpb.Link, switchCall, caller, called string) uint64 {
	if id := t.Resolve(l.Name, switchCall); id != 0 || !state.ValidName(switchCall) {
		return id
	}
	src := t.Source(l.Switch, l, l.Epoch, l.LastOrdinal)
	return src.announce(switchCall, caller, called)
}

// ExpectRequested is Expect for the call that a request of a time has made. The switch may have given
// it the ID of an earlier call.
func (t *Calls) ExpectRequested(l *fsmpb.Link, switchCall, caller, called string, requestedMS int64) uint64 {
	src, id := t.Source(l.Switch, l, l.Epoch, l.LastOrdinal), t.CallFor(l.Name, switchCall)
	if id == 0 || !src.TracksGaps() {
		return t.Expect(l, switchCall, caller, called)
	}
	same := src.CallIDCurrent(id, switchCall)
	leftSinceRequest := func(gone []*fsmpb.Connection) bool { return state.ConnIn(gone, caller).GetSinceMs() >= requestedMS }
	if c, live := t.Calls.Get(id); live {
		x := state.ConnOf(c, caller)
		same = same && (c.BeganMs >= requestedMS || x != nil || leftSinceRequest(c.Gone)) || x.GetState() == fsmpb.ConnectionState_INITIATED
	} else {
		b := t.Tombstones.At(id)
		same = same && leftSinceRequest(b.GetGone()) && cmp.Or(b.GetCalling(), caller) == caller
	}
	if same {
		return t.Successor(id)
	}
	return src.announce(switchCall, caller, called)
}

func (src *Source) announce(switchCall, caller, called string) uint64 {
	d := src.newCall(switchCall)
	if src.Level >= state.LevelExpectedCall {
		d.c.Calling, d.c.Called = state.DeviceParty(caller), state.DeviceParty(called)
	}
	d.put()
	src.calls.ExpireIn(d.c.Id, src.Settings.TombstoneMs)
	return d.c.Id
}

// findCallID returns the entry of a switch's call ID on a link, or nil.
func findCallID(names []*fsmpb.CallName, link, name string) *fsmpb.CallName {
	for _, n := range names {
		if n.Link == link && n.Call == name {
			return n
		}
	}
	return nil
}

// hasCurrentID reports whether a call has a valid ID on the fact's link.
func hasCurrentID(c *fsmpb.Call, src *Source) bool {
	return slices.ContainsFunc(c.Names, func(n *fsmpb.CallName) bool {
		return n.Link == src.Link.Name && n.Epoch == src.NameEpoch()
	})
}

// setCallID makes name the call's newest ID on the fact's link, takes it from any other call, and
// emits a Renamed record if it is new.
func (d *draft) setCallID(name string) {
	link, epoch, was := d.Link.Name, d.NameEpoch(), d.c.Names
	if len(was) > 0 && was[0].Link == link && was[0].Call == name && was[0].Epoch == epoch {
		return
	}
	d.takeCallID(name)
	d.c.Names = []*fsmpb.CallName{{Link: link, Call: name, Epoch: epoch}}
	from, onLink := "", 1
	for _, n := range was {
		switch {
		case n.Link != link:
			d.c.Names = append(d.c.Names, n)
		case n.Call != name:
			from = cmp.Or(from, n.Call)
			// After a reconnection the switch may give the old ID to another call.
			if n.Epoch == epoch && onLink < callIDsPerLink {
				d.c.Names = append(d.c.Names, n)
				onLink++
			}
		}
	}
	if d.existed && findCallID(was, link, name) == nil {
		if from == "" && len(was) > 0 {
			from = was[0].Call // on another link
		}
		d.Counters.Renamed++
		d.Emit(&fsmpb.Record{Switch: d.Switch, Kind: &fsmpb.Record_Renamed{Renamed: &fsmpb.CallsRenamed{
			Call: d.c.Id, Link: link, From: from, To: name,
		}}})
	}
}

// takeCallID removes a switch's call ID from another live call.
func (d *draft) takeCallID(name string) {
	if c, ok := d.Calls.Get(d.CallFor(d.Link.Name, name)); ok && c.Id != d.c.Id {
		d.removeCallID(c, name)
	}
}

func (src *Source) removeCallID(c *fsmpb.Call, name string) {
	src.calls.Edit(c, func(c *fsmpb.Call) {
		c.Names = slices.DeleteFunc(slices.Clone(c.Names), func(n *fsmpb.CallName) bool { return n.Link == src.Link.Name && n.Call == name })
	})
}

// callIDConfirmed reports whether an event's call ID means call c. A valid ID does. An ID from an
// earlier epoch must be confirmed by the linkage ID, by the caller, or by the device if it has no
// other unidentified call.
func (src *Source) callIDConfirmed(c *fsmpb.Call, e *fsmpb.CallEvent, dev string) bool {
	n, linked := findCallID(c.Names, src.Link.Name, e.Subject.Call), matchLinkage(c, e.Linkage)
	switch {
	case !CanStartCall(e.Type) && src.inGap(e.Via) && src.showsAnotherCall(c, e):
		return false
	case n == nil || n.Epoch == src.NameEpoch():
		return true
	case len(c.Connections) == 0: // it waits for its first event
		return !src.TracksGaps() || linked > 0 || state.IsParty(c.Calling, cmp.Or(e.Calling.GetId(), dev))
	case linked != 0:
		return linked > 0
	case state.BothKnown(c.Calling, e.Calling) && c.Calling.Id == e.Calling.Id:
		mayHaveEnded := src.inGap(e.Via) || src.TracksGaps() && src.calls.HasWatchedParty(c) && !src.observed(c)
		return !mayHaveEnded || c.Merged || !differentDevices(c.Called, e.Called)
	case !wasInCall(c, dev), state.BothKnown(c.Calling, e.Calling) && !c.Merged:
		return false
	case src.awaitsIdentity(c, e), src.inGap(e.Via) && !src.mayReport(c.Connections, c.Gone, e.Via):
		return false
	}
	return !slices.ContainsFunc(src.unidentifiedCalls(dev, e.Via), func(o *fsmpb.Call) bool { return o.Id != c.Id })
}

// mayReport reports whether a device in a gap is in a call, or has left it since its monitor started
// and has yet to report that.
func (src *Source) mayReport(conns, gone []*fsmpb.Connection, device string) bool {
	left := state.ConnIn(gone, device)
	return state.ConnIn(conns, device) != nil || left != nil && left.Epoch == src.Epoch && !left.EndHeard
}

// showsAnotherCall reports whether an event names a new caller under the ID of a call that can have
// ended unseen.
func (src *Source) showsAnotherCall(c *fsmpb.Call, e *fsmpb.CallEvent) bool {
	return src.TracksGaps() && matchLinkage(c, e.Linkage) <= 0 && src.namesNewCaller(c, e) && (!src.observed(c) || !src.CallIDCurrent(c.Id, e.Subject.Call))
}

// refuteCallID takes an event's call ID from the call that had it, if the event shows another call.
// Later events of that one, such as its end, are then not taken for the old call's.
func (src *Source) refuteCallID(e *fsmpb.CallEvent) {
	if c, ok := src.Calls.Get(src.CallFor(src.Link.Name, e.Subject.Call)); ok && src.showsAnotherCall(c, e) {
		src.removeCallID(c, e.Subject.Call)
	}
}

// unidentifiedCalls lists the devices' unidentified calls by ID.
func (src *Source) unidentifiedCalls(devices ...string) []*fsmpb.Call {
	var ids []uint64
	for _, id := range devices {
		if d, ok := src.DeviceByID(src.Switch, id); ok {
			ids = append(ids, d.Calls...)
		}
	}
	return src.unidentified(ids, func(*fsmpb.Call) bool { return true })
}

// unidentified selects the unidentified calls among ids that also satisfy a condition, by ID.
func (src *Source) unidentified(ids []uint64, also func(*fsmpb.Call) bool) (out []*fsmpb.Call) {
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if c, ok := src.Calls.Get(id); ok && isUnidentified(src, c) && also(c) {
			out = append(out, c)
		}
	}
	return out
}

// soleCandidate returns the call that a Held or Retrieved with an unknown call ID must mean: the
// device's only unidentified call, if it is in the state that the event leaves.
func (src *Source) soleCandidate(dev string, e *fsmpb.CallEvent) *fsmpb.Call {
	if src.Level < state.LevelHoldIdentifiesCall || e.Type != fsmpb.EventType_HELD && e.Type != fsmpb.EventType_RETRIEVED {
		return nil
	}
	from := fsmpb.ConnectionState_HOLD
	if e.Type == fsmpb.EventType_HELD {
		from = fsmpb.ConnectionState_CONNECTED
	}
	list := src.unidentifiedCalls(dev)
	if len(list) != 1 || state.ConnOf(list[0], dev).GetState() != from || matchLinkage(list[0], e.Linkage) < 0 {
		return nil
	}
	if e.Linkage == "" && src.awaitsIdentity(list[0], e) {
		return nil
	}
	return list[0]
}

// findContinued returns the unidentified call that a start event with an unknown call ID continues.
// The second result means that there may be one, but only a snapshot can decide.
func (src *Source) findContinued(e *fsmpb.CallEvent, dev string) (*fsmpb.Call, bool) {
	var others []string
	for _, p := range []*fsmpb.Party{e.Calling, e.LastRedirection} {
		if state.IsDevice(p) {
			others = append(others, p.Id)
		}
	}
	var sure, maybe []*fsmpb.Call
	list := src.unidentifiedCalls(append(others, dev, e.Via)...)
	for _, c := range src.callsElsewhere(dev, &fsmpb.Call{Switch: src.Switch, Calling: e.Calling, Linkage: e.Linkage}) {
		if !slices.ContainsFunc(list, func(o *fsmpb.Call) bool { return o.Id == c.Id }) {
			list = append(list, c)
		}
	}
	for _, c := range list {
		switch src.continuesCall(c, e, dev) {
		case 1:
			sure = append(sure, c)
		case 0:
			maybe = append(maybe, c)
		}
	}
	if len(sure) == 1 {
		return sure[0], false
	}
	return nil, len(sure)+len(maybe) > 0
}

// continuesCall decides whether a start event continues a call: 1 yes, -1 no, 0 perhaps.
func (src *Source) continuesCall(c *fsmpb.Call, e *fsmpb.CallEvent, dev string) int {
	if a := matchLinkage(c, e.Linkage); a != 0 {
		return a
	}
	x := state.ConnOf(c, dev)
	if Originates(e.Type) {
		if x.GetState() == fsmpb.ConnectionState_INITIATED && (!src.inGap(dev) || !differentDevices(c.Called, e.Called)) {
			return 1
		}
		return -1
	}
	sameCaller := src.calls.mayBeCalling(c, e.Calling)
	sure := sameCaller && state.IsParty(c.Calling, e.Calling.Id) // a transferring party may call again
	if state.BothKnown(c.Calling, e.Calling) && !sameCaller && state.ConnOf(c, e.Calling.Id) == nil {
		return -1
	}
	passedOn := state.IsDevice(e.LastRedirection) && wasInCall(c, e.LastRedirection.Id)
	beyondNetwork := x.GetState() == fsmpb.ConnectionState_CONNECTED && !c.Answered && e.Type == fsmpb.EventType_DELIVERED
	switch {
	case beyondNetwork && sure && src.TracksGaps() && !src.Watched(src.Switch, dev):
		return 1
	case x != nil && x.State != fsmpb.ConnectionState_ALERTING && x.State != fsmpb.ConnectionState_QUEUED_STATE:
		return -1
	case (x != nil || passedOn) && sure:
		return 1
	case x != nil, passedOn:
		return 0
	case sameCaller && (src.calls.transferredBy(c, e.Calling) || state.ConnOf(c, e.Calling.Id) != nil) && !differentDevices(c.Called, e.Called):
		return 0 // it may have been redirected more than once
	}
	return -1
}

// mayBeCalling reports whether a switch may name a party as a call's caller: it called, or
// transferred the call.
func (t *Calls) mayBeCalling(c *fsmpb.Call, p *fsmpb.Party) bool {
	return state.IsDevice(p) && state.IsParty(c.Calling, p.Id) || t.transferredBy(c, p)
}

// transferredBy reports whether a party made a call's last transfer.
func (t *Calls) transferredBy(c *fsmpb.Call, p *fsmpb.Party) bool {
	return t.Level >= state.LevelTransferrerAsCaller && c.Merged && state.IsDevice(p) && state.IsParty(c.LastRedirection, p.Id)
}

// formatCallIDs formats each link's newest ID of a call, for log record 37205.
func formatCallIDs(c *fsmpb.Call) string {
	var list []string
	seen := ""
	for _, n := range c.Names {
		if n.Link != seen {
			list = append(list, n.Link+":"+strconv.Quote(n.Call))
			seen = n.Link
		}
	}
	return strings.Join(list, " ")
}

// KeepCallIDs validates the call IDs that a hot standby learnt before its epoch began, except those
// of calls that may have ended in a gap.
func (src *Source) KeepCallIDs(known []*fsmpb.KnownCall) {
	for _, k := range known {
		c, ok := src.Calls.Get(src.calls.Successor(k.Call))
		if ok && state.ValidName(k.Name) && (!src.TracksGaps() || src.observed(c) || !src.calls.HasWatchedParty(c)) {
			d := src.edit(c)
			d.setCallID(k.Name)
			d.put()
		}
	}
}

// AddCallID gives an unidentified call, live or ended, the switch's ID that a stream has found for it.
func (src *Source) AddCallID(id uint64, name string) {
	if src.CallIDCurrent(src.CallFor(src.Link.Name, name), name) {
		return
	}
	if c, live := src.Calls.Get(id); live && !hasCurrentID(c, src) {
		d := src.edit(c)
		d.setCallID(name)
		d.put()
	} else if b, ended := src.Tombstones.Get(id); ended && src.CallFor(src.Link.Name, name) == 0 {
		b = proto.CloneOf(b)
		b.Names = append(b.Names, &fsmpb.CallName{Link: src.Link.Name, Call: name, Epoch: src.NameEpoch()})
		src.calls.tombstoneTable.Put(b)
	}
}

// StartEmptyCall creates a call without parties, which takes a switch's call ID from an ended call.
// It expires unless an event follows.
func (src *Source) StartEmptyCall(callID string) uint64 {
	d := src.newCall(callID)
	d.put()
	src.calls.ExpireIn(d.c.Id, src.Settings.TombstoneMs)
	return d.c.Id
}
