package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// The connection list of a transfer or conference: reading the switch's, and writing the one that
// clients receive.

// parties determines the result's connections.
func (j *merger) parties() {
	var parties []partyState
	j.stays = make(map[string]bool)
	stay := func(device, written string, st fsmpb.ConnectionState) {
		if j.lacksOldCall(device) {
			j.omitsParty = true
		} else if !j.stays[device] {
			j.stays[device] = true
			parties = append(parties, partyState{device, written, st})
		}
	}
	renamed := make(map[string]string) // old device → new device
	items := 0
	for _, i := range j.e.Connections {
		if len(j.list) >= state.MaxParties {
			break
		}
		oldCall, oldDevice, device := j.ends(i)
		if device == "" {
			continue
		}
		if oldDevice == "" {
			// A switch may omit an old connection whose ID does not change.
			oldCall, oldDevice = j.unchangedEnd(i, device)
		}
		if oldDevice != "" {
			renamed[oldDevice] = device
		}
		if becameNothing(i) {
			continue
		}
		items++
		st, ok := j.stateOf(i, device, oldDevice)
		j.list = append(j.list, &fsmpb.NewConnection{
			Call: j.d.c.Id, Device: device, OldCall: oldCall.GetId(), OldDevice: oldDevice, Endpoint: i.GetEndpoint(), State: st})
		if ok {
			stay(device, i.GetNewConnection().GetDevice(), st)
		}
	}
	if j.e.Type == fsmpb.EventType_CONFERENCED && renamed[j.controller] == "" {
		stay(j.controller, "", fsmpb.ConnectionState_CONNECTED)
	}
	// A list with fewer than two items implies nothing about the other parties.
	for _, x := range j.before {
		target := j.Level >= state.LevelDroppedParties && state.IsParty(j.e.Other, x.Device)      // the event itself says that it stays
		later := j.TracksGaps() && state.ConnOf(j.third, x.Device) != nil && j.HasNoGap(x.Device) // it joined the result before this copy came
		if (items < 2 || target || later) && x.Device != j.controller && renamed[x.Device] == "" {
			stay(x.Device, "", x.State)
		}
	}
	joined := func(p partyState) uint { // new parties get -1, and so sort last
		return uint(slices.IndexFunc(j.before, func(x *fsmpb.Connection) bool { return cmp.Or(renamed[x.Device], x.Device) == p.device }))
	}
	slices.SortStableFunc(parties, func(a, b partyState) int { return cmp.Compare(joined(a), joined(b)) })
	was := j.d.c.Connections
	var added []string
	j.d.c.Connections = nil
	for _, p := range parties {
		next := &fsmpb.Connection{Device: p.device, State: p.state, Epoch: j.Epoch, Ordinal: j.Ordinal, SinceMs: j.TimeMS,
			SwitchDevice: j.d.switchDevice(p.written, p.device)}
		if o := state.ConnIn(j.before, p.device); o != nil {
			if o.State == p.state {
				next.SinceMs = o.SinceMs
			}
			if p.written == "" {
				next.SwitchDevice = o.SwitchDevice
			}
		}
		j.d.c.Connections = append(j.d.c.Connections, next)
		if !state.HasDevice(was, p.device) {
			added = append(added, p.device)
		}
	}
	for _, x := range j.before {
		if !j.stays[x.Device] {
			j.d.recordExit(&fsmpb.Connection{Device: x.Device, Epoch: j.Epoch, Ordinal: j.Ordinal, SinceMs: j.TimeMS, SwitchDevice: x.SwitchDevice})
		}
	}
	j.d.c.Gone = slices.DeleteFunc(slices.Clone(j.d.c.Gone), func(x *fsmpb.Connection) bool { return j.stays[x.Device] })
	for _, c := range j.old() {
		j.d.c.Followers = state.MergeFollowers(j.d.c.Followers, c.Followers)
	}
	j.d.c.Followers = j.Followers(j.d.c, added)
	for _, device := range added {
		j.d.skipEarlierTransitions(device)
	}
}

// lacksOldCall reports whether a party's clients have none of the old calls: a gap has hidden it, or
// the party's monitor is ahead of this one and has ended it. The merger would be illegal for them, so
// only a snapshot adds the party to the result.
func (j *merger) lacksOldCall(device string) bool {
	if !j.TracksGaps() || j.Relayed(j.Switch) || j.reconstructed || !j.Watched(j.Switch, device) {
		return false
	}
	ahead := device != j.e.Via && slices.ContainsFunc(j.old(), func(c *fsmpb.Call) bool { return j.calls.LeftRecently(state.ConnIn(c.Gone, device)) })
	singleStep := state.IsParty(j.e.Other, device) && j.e.GetSecondaryOld().GetCall() == "" // which needs no old call
	return (ahead || !j.HasNoGap(device)) && !state.HasDevice(j.before, device) && !singleStep
}

// becameNothing reports whether an item lists an old connection only.
func becameNothing(i *fsmpb.ListItem) bool {
	return i.GetNewConnection().GetCall() == "" && i.GetNewConnection().GetDevice() == ""
}

// ends returns the connection that a list item continues, and the device of the new one.
func (j *merger) ends(i *fsmpb.ListItem) (oldCall *fsmpb.Call, oldDevice, device string) {
	oldCall, oldDevice = j.oldEnd(i)
	beside := i.GetEndpoint()
	if !state.IsDevice(beside) && oldDevice != "" {
		beside = state.DeviceParty(oldDevice)
	}
	return oldCall, oldDevice, j.deviceOf(oldCall, i.GetNewConnection().GetDevice(), beside)
}

// oldEnd finds the connection that an item of the list continues.
func (j *merger) oldEnd(i *fsmpb.ListItem) (*fsmpb.Call, string) {
	o := i.GetOldConnection()
	if o.GetCall() == "" && o.GetDevice() == "" {
		return nil, ""
	}
	find := func(c *fsmpb.Call) string {
		id := j.DeviceID(j.Switch, o.GetDevice())
		for _, x := range c.GetConnections() {
			if x.Device == id || x.SwitchDevice != "" && x.SwitchDevice == o.GetDevice() || state.IsParty(i.GetEndpoint(), x.Device) {
				return x.Device
			}
		}
		return ""
	}
	if c := j.oldCall(o.GetCall()); c != nil {
		return c, find(c)
	}
	for _, c := range j.old() {
		if dev := find(c); dev != "" {
			return c, dev
		}
	}
	return nil, ""
}

// unchangedEnd finds the old connection of a device whose item omits it.
func (j *merger) unchangedEnd(i *fsmpb.ListItem, device string) (*fsmpb.Call, string) {
	if c := j.oldCall(i.GetNewConnection().GetCall()); state.ConnOf(c, device) != nil {
		return c, device
	}
	for _, c := range j.old() {
		if state.ConnOf(c, device) != nil {
			return c, device
		}
	}
	return nil, ""
}

// stateOf is a party's state in the result, or false if it is not in it yet.
func (j *merger) stateOf(i *fsmpb.ListItem, device, oldDevice string) (fsmpb.ConnectionState, bool) {
	if i.GetHasState() && i.State != fsmpb.ConnectionState_STATE_UNKNOWN {
		return i.State, i.State != fsmpb.ConnectionState_NULL
	}
	if device == j.controller {
		return fsmpb.ConnectionState_CONNECTED, j.e.Type == fsmpb.EventType_CONFERENCED
	}
	st := fsmpb.ConnectionState_NULL
	for _, c := range j.old() {
		for _, id := range []string{oldDevice, device} {
			if x := state.ConnOf(c, id); x != nil && (st == fsmpb.ConnectionState_NULL || x.State == fsmpb.ConnectionState_CONNECTED) {
				st = x.State
			}
		}
	}
	if st != fsmpb.ConnectionState_NULL {
		return st, true
	}
	if j.e.Type == fsmpb.EventType_TRANSFERRED && j.e.GetSecondaryOld().GetCall() == "" && !j.hidesCall() {
		// A single-step transfer's new party: Delivered or Established brings it.
		return fsmpb.ConnectionState_NULL, false
	}
	reportedUnknown := j.Level >= state.LevelPartialMergers && i.GetHasState() // the switch says that the state is unknown
	if (j.incomplete() || reportedUnknown) && j.Watched(j.Switch, device) {
		// Its call began during a gap, so it may still be alerting. The snapshot that follows
		// settles that.
		return fsmpb.ConnectionState_STATE_UNKNOWN, true
	}
	return fsmpb.ConnectionState_CONNECTED, true
}

// clearUnlisted clears the watched parties that the event does not list. The event lists every
// connection of the result (ECMA-269, Transferred and Conferenced), so they left during a gap, and
// their clients need ConnectionCleared first. A list with fewer than two items drops only the
// parties that it lists without a new connection.
func (j *merger) clearUnlisted() {
	named := map[string]bool{j.controller: true} // looked up, never ranged over
	if state.IsDevice(j.e.Other) {
		named[j.e.Other.Id] = true
	}
	items, dropped := 0, make(map[string]bool)
	for _, i := range j.e.Connections {
		_, oldDevice, device := j.ends(i)
		if !becameNothing(i) {
			items++
		}
		if j.Level >= state.LevelDroppedParties && (becameNothing(i) || i.GetHasState() && i.State == fsmpb.ConnectionState_NULL) {
			dropped[cmp.Or(oldDevice, device)] = true
			continue
		}
		if named[oldDevice] = true; !becameNothing(i) {
			named[device] = true
		}
	}
	for _, c := range j.old() {
		var gone []string
		for _, x := range c.Connections {
			if !named[x.Device] && (items >= 2 || dropped[x.Device]) && j.Watched(j.Switch, x.Device) {
				gone = append(gone, x.Device)
			}
		}
		if len(gone) == 0 {
			continue
		}
		d := j.edit(c)
		for _, device := range gone {
			d.clearStuck(device)
			if j.Level >= state.LevelDroppedParties && j.Relayed(j.Switch) { // its stream may get no event
				j.devices.Recheck(state.DeviceKey(j.Switch, device))
			}
		}
		d.put()
	}
	j.primary, j.secondary = j.Calls.At(j.primary.GetId()), j.Calls.At(j.secondary.GetId())
}

// completeList adds the connections that the switch's list omits, if one of them moves from a
// retired call into the result: its client would keep the retired call for ever. The event names the
// controller's old connections outside the list, so one item is enough for the controller. A
// withheld caller is not added, because every party receives the list.
func (j *merger) completeList() {
	if j.Level < state.LevelMoves {
		return
	}
	list, moves := j.list, false
	for _, c := range j.old() {
		for _, x := range c.Connections {
			listed := func(n *fsmpb.NewConnection) bool {
				return n.OldCall == c.Id && n.OldDevice == x.Device || n.Device == x.Device && x.Device == j.controller
			}
			if !j.stays[x.Device] || IsWithheld(c, x.Device) || slices.ContainsFunc(list, listed) {
				continue
			}
			list = append(list, &fsmpb.NewConnection{
				Call: j.d.c.Id, Device: x.Device, OldCall: c.Id, OldDevice: x.Device, Endpoint: state.DeviceParty(x.Device), State: state.ConnOf(j.d.c, x.Device).GetState(),
			})
			moves = moves || c.Id != j.d.c.Id
		}
	}
	if moves {
		j.list = list
	}
}
