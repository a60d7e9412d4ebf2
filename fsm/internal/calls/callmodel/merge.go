package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A merger is a transfer or conference: two calls become one, or one call changes its parties. The
// event lists every old and new connection. The result is the call whose ID the switch keeps, or a
// new call if the ID is new; the others are retired into it.

// merger is a Transferred or Conferenced event while it is applied.
type merger struct {
	*Source
	e             *fsmpb.CallEvent
	controller    string      // transferring or conferencing device
	primary       *fsmpb.Call // live, or nil
	secondary     *fsmpb.Call // live, or nil
	third         *fsmpb.Call // the live call that has the result's ID, if it is neither
	d             *draft      // the result
	before        []*fsmpb.Connection
	list          []*fsmpb.NewConnection
	stays         map[string]bool // devices in the result; looked up, never ranged over
	omitsParty    bool            // see lacksOldCall
	reconstructed bool            // the switch sent no event for it
}

// applyMerger classifies and applies one copy of a Transferred or Conferenced.
func (src *Source) applyMerger(e *fsmpb.CallEvent) Verdict {
	j := &merger{Source: src, e: e, controller: e.Device.GetId()}
	if !state.IsDevice(e.Device) {
		j.controller = src.deviceOf(nil, e.Subject.Device, nil)
	}
	if !state.ValidName(j.controller) {
		src.Counters.Illegal++
		src.RequestSnapshots(e.Via)
		return Verdict{Class: Unmatched, Deferred: true}
	}
	oldIDs := []string{e.Subject.Call, e.GetSecondaryOld().GetCall()}
	defer func() {
		for _, id := range oldIDs {
			leaves := id != ResultCallID(e) || e.Type == fsmpb.EventType_TRANSFERRED && e.Via == j.controller
			if leaves || !src.TracksGaps() {
				src.confirmExitOfEnded(src.Tombstones.At(src.CallFor(src.Link.Name, id)), e.Via)
			}
		}
	}()
	var v Verdict
	if c, i := j.findCopied(); c != nil {
		v = Verdict{Class: Copy, CopyOf: src.absorbCopy(c, i, e, j.controller)}
		src.applyRenaming(e.RenamedFrom, ResultCallID(e), e.Linkage)
		if !j.hasUnmergedCall(c, oldIDs) {
			return v
		}
	}
	if !src.RanksCalls {
		j.identifyOldCall(oldIDs[0])
		j.identifyOldCall(oldIDs[1])
	}
	j.primary, j.secondary = j.oldCall(oldIDs[0]), j.oldCall(oldIDs[1])
	switch {
	case j.primary == nil && j.secondary == nil:
		v.Class, v.Deferred = j.withoutLiveCall()
	case j.primary != nil && j.secondary != nil && j.primary.Id == j.secondary.Id: // already merged
		src.Counters.LateFacts++
		v.Class = Late
	case j.overtookController():
		for _, device := range append(j.listed(), j.controller, e.Via) { // in case the controller sends no copy
			src.devices.Recheck(state.DeviceKey(src.Switch, device))
		}
		src.holdOvertaking(e)
		v.Class = Overtaken
	default:
		v.Class, v.Deferred = Merger, j.apply()
		for _, x := range j.before {
			if held := src.overtaking(x.Device); len(held) > 0 && held[0].GetCall().Subject.Call == e.Subject.Call {
				src.releaseOvertaking(x.Device)
			}
		}
	}
	return v
}

// overtookController reports whether a copy has overtaken the start of the consultation on the
// controller's monitor. That monitor's own copy will merge the calls.
func (j *merger) overtookController() bool {
	if !j.TracksGaps() || j.Relayed(j.Switch) || j.e.Via == j.controller || !j.HasNoGap(j.controller) {
		return false
	}
	id := j.e.GetSecondaryOld().GetCall()
	ended := j.Tombstones.At(j.CallFor(j.Link.Name, id)) // the switch may have reused its ID
	unknown := id != "" && j.secondary == nil && !(j.endedAs(ended, id) && j.calls.LeftRecently(state.ConnIn(ended.GetGone(), j.controller)))
	return unknown && state.ConnOf(j.primary, j.controller) != nil && len(j.unidentifiedCalls(j.controller)) == 0
}

// findCopied returns the call and the index of its transition that the event copies, or nil.
func (j *merger) findCopied() (*fsmpb.Call, int) {
	for _, id := range []string{j.e.Subject.Call, j.e.GetSecondaryOld().GetCall(), ResultCallID(j.e)} {
		if c, ok := j.Calls.Get(j.calls.Resolve(j.Link.Name, id)); ok {
			if i := j.findTransition(c, j.e.Type, j.controller, j.e.Via); i >= 0 && !j.joinsAfter(c, c.Recent[i]) {
				return c, i
			}
		}
	}
	return nil, 0
}

// joinsAfter reports whether the event is a single-step conference that adds its own monitor's device to c,
// and that device had no part in an earlier conference. Its monitor cannot send a copy of that one.
func (j *merger) joinsAfter(c *fsmpb.Call, earlier *fsmpb.Transition) bool {
	if j.Level < state.LevelRepeatedConferences || j.e.Type != fsmpb.EventType_CONFERENCED {
		return false
	}
	singleStep := j.e.GetSecondaryOld().GetCall() == "" && j.CallFor(j.Link.Name, j.e.Subject.Call) == c.Id
	joins := state.IsParty(j.e.Other, j.e.Via) && state.ConnOf(c, j.e.Via) == nil
	gone := state.ConnIn(c.Gone, j.e.Via)
	tookPart := gone != nil && gone.SinceMs >= earlier.TimeMs
	return singleStep && joins && !tookPart
}

// withoutLiveCall counts a merger of calls that have ended or are unknown. Unless it can be a late
// copy, it requests snapshots.
func (j *merger) withoutLiveCall() (class Class, deferred bool) {
	if j.CallFor(j.Link.Name, j.e.Subject.Call) != 0 {
		j.Counters.LateFacts++
		class = Late
	} else {
		j.Counters.Illegal++
		class = Unmatched
	}
	if b, ok := j.Tombstones.Get(j.calls.Resolve(j.Link.Name, j.e.Subject.Call)); ok && j.endedRecently(b) {
		return class, false
	}
	j.RequestSnapshots(append(j.listed(), j.controller, j.e.Via)...)
	return class, true
}

// hasUnmergedCall reports whether a copy names a call that the first copy did not, in which the
// controller still is. A switch may report to the other parties only the call that they were in.
func (j *merger) hasUnmergedCall(c *fsmpb.Call, names []string) bool {
	return j.Level >= state.LevelPartialMergers && slices.ContainsFunc(names, func(n string) bool {
		o := j.oldCall(n)
		return o != nil && o.Id != c.Id && state.ConnOf(o, j.controller) != nil
	})
}

// ResultCallID is the switch's ID of the call that results from a transfer or conference.
func ResultCallID(e *fsmpb.CallEvent) string {
	for _, i := range e.Connections {
		if n := i.GetNewConnection().GetCall(); state.ValidName(n) {
			return n
		}
	}
	return e.Subject.GetCall()
}

// oldCall finds a live call that the event merges. A retired ID leads to its successor only if the
// controller is in it: when two transfers cross, the second still names what the first retired.
func (j *merger) oldCall(name string) *fsmpb.Call {
	id := j.CallFor(j.Link.Name, name)
	if id == 0 || name == "" {
		return j.calls.ByLinkage(j.Switch, name)
	}
	if c, ok := j.Calls.Get(id); ok {
		n, linked := findCallID(c.Names, j.Link.Name, name), j.Level >= state.LevelMergerByLinkage && matchLinkage(c, name) > 0
		doubtful := state.ConnOf(c, j.controller) == nil || j.InGap(j.e.Via) || j.InGap(j.controller) // and identifyOldCall has not confirmed it
		if n != nil && n.Epoch != j.NameEpoch() && doubtful && !linked {
			return nil
		}
		return c
	}
	if c, ok := j.Calls.Get(j.calls.Successor(id)); ok && state.ConnOf(c, j.controller) != nil {
		return c
	}
	return j.calls.ByLinkage(j.Switch, name) // some switches use linkage IDs as call IDs
}

// Listed returns the devices in a merger's connection list.
func (src *Source) Listed(e *fsmpb.CallEvent) []string { return (&merger{Source: src, e: e}).listed() }

// PartiesFrom returns the devices that a merger lists as coming from the old call with an ID.
func (src *Source) PartiesFrom(e *fsmpb.CallEvent, name string) (devices []string) {
	j := &merger{Source: src, e: e}
	for _, i := range e.Connections {
		if id := j.cameFrom(i, name); id != "" {
			devices = append(devices, id)
		}
	}
	return devices
}

// cameFrom is the device of an item's connection in the old call with an ID, or "". An item without
// an old connection kept its ID, or is the new party.
func (j *merger) cameFrom(i *fsmpb.ListItem, name string) string {
	o := i.GetOldConnection()
	if o.GetCall() == "" && o.GetDevice() == "" {
		o = i.GetNewConnection()
		if j.e.GetSecondaryOld().GetCall() == "" && state.IsDevice(j.e.Other) && state.IsParty(i.GetEndpoint(), j.e.Other.Id) {
			return ""
		}
	}
	if o.GetCall() != name {
		return ""
	}
	return j.deviceOf(nil, o.GetDevice(), i.GetEndpoint())
}

// CallIDCurrent reports whether a live or ended call has a switch's call ID that is valid in this
// epoch.
func (src *Source) CallIDCurrent(id uint64, name string) bool {
	if c, ok := src.Calls.Get(id); ok {
		if n := findCallID(c.Names, src.Link.Name, name); n != nil {
			return n.Epoch == src.NameEpoch()
		}
	}
	return src.endedAs(src.Tombstones.At(id), name)
}

// listed returns the devices in the event's connection list.
func (j *merger) listed() []string {
	var ids []string
	for _, i := range j.e.Connections {
		if id := j.deviceOf(nil, i.GetNewConnection().GetDevice(), i.GetEndpoint()); id != "" && len(ids) < state.MaxParties {
			ids = append(ids, id)
		}
	}
	return ids
}

// old returns the calls that merge, the primary one first.
func (j *merger) old() []*fsmpb.Call {
	return slices.DeleteFunc([]*fsmpb.Call{j.primary, j.secondary, j.third}, func(c *fsmpb.Call) bool { return c == nil })
}

// apply merges the calls, and reports whether it requested snapshots.
func (j *merger) apply() bool {
	j.resolveExternalParties()
	j.clearUnlisted()
	j.beginResult()
	j.before = nil
	for _, c := range j.old() {
		for _, x := range c.Connections {
			if !state.HasDevice(j.before, x.Device) {
				j.before = append(j.before, x)
			}
		}
	}
	if j.primary != nil && state.ConnOf(j.primary, j.controller) == nil {
		j.Counters.Illegal++
	}
	j.parties()
	j.completeList()
	j.mergeAttributes()
	j.mergeRecordings()
	return j.store()
}

// beginResult finds or creates the resulting call.
func (j *merger) beginResult() {
	name := ResultCallID(j.e)
	id := j.CallFor(j.Link.Name, name)
	for _, c := range j.old() {
		// After crossing transfers, the result may have a retired ID.
		if c.Id == id || c.Id == j.calls.Successor(id) {
			j.d = j.edit(c)
			j.d.setCallID(name)
			return
		}
	}
	if c, ok := j.Calls.Get(id); ok {
		if n := findCallID(c.Names, j.Link.Name, name); n == nil || n.Epoch == j.NameEpoch() {
			j.third = c
			j.d = j.edit(c)
			return
		}
	}
	if j.outlivesPrimary(id) {
		j.d = j.edit(j.secondary)
		j.d.setCallID(name)
		return
	}
	base := j.old()[0]
	j.d = j.newCall(name)
	j.d.c.BeganMs, j.d.c.BeganOffsetMs = base.BeganMs, base.BeganOffsetMs
	j.d.c.Epoch = base.Epoch
}

// outlivesPrimary reports whether the result has the ID of a primary call that other users' events
// have already ended. The switch made no new call, so the secondary one continues.
func (j *merger) outlivesPrimary(result uint64) bool {
	ended := j.primary == nil && result != 0 && result == j.CallFor(j.Link.Name, j.e.Subject.Call)
	return j.Level >= state.LevelLaggingMerger && j.Sequenced && ended
}

// mergeAttributes merges the calls' data, parties and linkage IDs. The primary call's take
// precedence.
func (j *merger) mergeAttributes() {
	r := j.d.c
	for _, c := range j.old() {
		r.Answered, r.Epoch = r.Answered || c.Answered, min(r.Epoch, c.Epoch)
	}
	p := j.old()[0]
	r.Calling, r.Called, r.LastRedirection = p.Calling, p.Called, p.LastRedirection
	r.Merged = j.Level >= state.LevelTransferrerAsCaller
	if state.IsParty(r.Calling, j.controller) && !j.stays[j.controller] {
		r.Calling = j.newCaller()
	}
	var data *fsmpb.CallData
	for _, c := range slices.Backward(j.old()) {
		data = MergeData(data, j.dataFor(c, r.Calling.GetId()))
	}
	r.Data = j.d.limitData(MergeData(data, j.e.Data))
	r.Withheld = slices.ContainsFunc(j.old(), func(c *fsmpb.Call) bool { return c.Withheld && c.Calling.GetId() == r.Calling.GetId() })
	for _, c := range j.old() {
		j.edit(c).emitDeferred()
		j.d.addWithheld(c.WithheldParties...)
	}
	r.Deferred = nil
	j.d.addWithheld(j.e.Withheld...)
	calledLeaves := state.IsParty(r.Called, j.controller) && !j.stays[j.controller]
	keeps := j.Level >= state.LevelConferenceKeepsCalled && j.e.Type == fsmpb.EventType_CONFERENCED && state.IsDevice(r.Called) && !calledLeaves
	switch {
	case keeps: // a conference keeps the called party
	case j.secondary != nil && state.IsDevice(j.secondary.Called) && j.stays[j.secondary.Called.Id]:
		r.Called = j.secondary.Called
	case calledLeaves && state.IsDevice(j.e.Other):
		r.Called = j.e.Other
	}
	if j.e.Type == fsmpb.EventType_TRANSFERRED {
		r.LastRedirection = state.DeviceParty(j.controller)
	}
	if r.Linkage == "" {
		r.Linkage = p.Linkage
	}
	for _, c := range j.old() {
		j.d.joinLinkages(c)
		r.NoControl = r.NoControl || c.NoControl
	}
	j.d.setLinkage(j.e.Linkage)
}

// newCaller returns the party that replaces a transferring caller: the primary call's other party,
// or nil.
func (j *merger) newCaller() *fsmpb.Party {
	if j.hidesCall() {
		i := slices.IndexFunc(j.d.c.Connections, func(x *fsmpb.Connection) bool { return state.ConnOf(j.primary, x.Device) == nil })
		if i >= 0 {
			return state.DeviceParty(j.d.c.Connections[i].Device)
		}
	}
	for _, x := range j.primary.GetConnections() {
		if j.stays[x.Device] {
			return state.DeviceParty(x.Device)
		}
	}
	if j.primary == nil {
		for _, i := range j.e.Connections {
			if id := j.cameFrom(i, j.e.Subject.Call); j.stays[id] {
				return state.DeviceParty(id)
			}
		}
	}
	return nil
}

// store stores the result, emits the event and retires the other calls. It reports whether it
// requested snapshots.
func (j *merger) store() (deferred bool) {
	r := j.d.c
	ch := j.recordOf(j.e, j.controller, true)
	ch.Call, ch.Reconstructed = r.Id, j.reconstructed
	j.d.unseen = j.mergesUnseenCall()
	ch.Gap = j.d.lacksEvents()
	if j.primary != nil {
		ch.Call = j.primary.Id
	} else if id := j.CallFor(j.Link.Name, j.e.Subject.Call); id != 0 && j.mayName(id) {
		ch.Call = id
	}
	if j.secondary != nil {
		ch.SecondaryCall, ch.SecondaryDevice = j.secondary.Id, j.controller
	}
	ch.ResultCall, ch.Connections = r.Id, j.list
	ch.State = state.ConnOf(r, j.controller).GetState()
	ch.Heard, ch.Followers = observers(j.before, r.Connections, ch), r.Followers
	if j.Level >= state.LevelCisco {
		ch.Data, ch.Context = withVariables(ch.Data, r.Data), j.contextOf(r)
	}
	for _, c := range j.old() {
		r.Sites = slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.Sites, c.Sites))))
	}
	j.noteSites(r, &ch.CallChange)
	j.repeatAttached(r, &ch.CallChange)
	withhold(r, &ch.CallChange)
	j.d.recordTransition(j.e.Type, j.controller, j.e.Via, true)
	if reportsOwnExit(j.e, j.controller) {
		r.Gone = j.confirmExit(r.Gone, j.controller)
	}
	retired := slices.DeleteFunc(j.old(), func(c *fsmpb.Call) bool { return c.Id == r.Id })
	for _, c := range retired {
		j.calls.table.Delete(c.Id) // frees its IDs for the result
		j.d.addEarlierParties(c)
	}
	j.d.noteDestination(j.e)
	j.d.put()
	j.d.emitCall(ch)
	for _, c := range retired {
		j.edit(c).retire(r.Id)
	}
	unknown := func(x *fsmpb.Connection) bool { return x.State == fsmpb.ConnectionState_STATE_UNKNOWN }
	deferred = j.incomplete() || j.omitsParty || j.Level >= state.LevelPartialMergers && slices.ContainsFunc(r.Connections, unknown)
	if deferred {
		j.RequestSnapshots(append(j.listed(), j.e.Via)...)
	}
	switch {
	case j.calls.HasWatchedParty(r):
	case j.d.entersQueue(j.e):
		j.calls.awaitReturn(r.Id)
	case j.mayReachDevice(r), j.omitsParty:
		// The call waits for the next device's Delivered, or for the snapshot.
		j.calls.ExpireIn(r.Id, j.Settings.TombstoneMs)
	default:
		j.edit(r).end(j.e.Cause)
	}
	return deferred
}

// mayName reports whether the event means a call that is not among its live old calls. That call may
// merely have had the same ID, unless the controller has left it and no gap can hide a later one.
func (j *merger) mayName(call uint64) bool {
	b := j.Tombstones.At(call)
	validID := findCallID(b.GetNames(), j.Link.Name, j.e.Subject.Call).GetEpoch() == j.NameEpoch()
	noGap := j.HasNoGap(j.e.Via) && (j.HasNoGap(j.controller) || validID && !j.Watched(j.Switch, j.controller))
	return !j.TracksGaps() || noGap && state.ConnIn(b.GetGone(), j.controller) != nil
}

// hidesCall reports whether a transfer names only the call of the party that it goes to, as when an
// automated attendant has called that party. The list's other parties come from the controller's
// other call.
func (j *merger) hidesCall() bool {
	oneOldCall := j.e.Type == fsmpb.EventType_TRANSFERRED && j.e.GetSecondaryOld().GetCall() == ""
	return j.Level >= state.LevelHiddenCall && oneOldCall && state.IsDevice(j.e.Other) && state.ConnOf(j.primary, j.e.Other.Id) != nil
}

// inProgress reports whether a connection may still lead to another device.
func inProgress(x *fsmpb.Connection) bool {
	return x.State != fsmpb.ConnectionState_CONNECTED && x.State != fsmpb.ConnectionState_HOLD
}

// mayReachDevice reports whether a call without a watched party can still reach one of the switch's
// devices: the target of a single-step transfer, or one where it alerts or is queued.
func (j *merger) mayReachDevice(r *fsmpb.Call) bool {
	ours := func(device string) bool {
		_, ok := j.DeviceByID(r.Switch, j.DeviceID(r.Switch, device))
		return ok
	}
	if j.e.GetSecondaryOld().GetCall() == "" && state.IsDevice(j.e.Other) && ours(j.e.Other.Id) {
		return true
	}
	return slices.ContainsFunc(r.Connections, func(x *fsmpb.Connection) bool { return inProgress(x) && ours(x.Device) })
}

// incomplete reports whether one of the merged calls was unknown, so that snapshots are needed.
func (j *merger) incomplete() bool {
	if j.primary == nil {
		return true
	}
	id := j.e.GetSecondaryOld().GetCall()
	return j.secondary == nil && id != "" && id != j.e.Subject.Call && j.calls.Resolve(j.Link.Name, id) != j.primary.Id
}
