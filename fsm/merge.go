package fsm

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Transfer and conference: two calls become one, or one gets other parties. The
// event lists every old and new connection. The call that goes on is the one
// whose name the switch keeps, or a new one if the name is new; the others are
// retired into it.

// joining is a Transferred or Conferenced event while it is applied.
type joining struct {
	*source
	e          *fsmpb.CallEvent
	controller string // transferring or conferencing device
	primary    *Call  // live, or nil
	secondary  *Call  // live, or nil
	third      *Call  // the live call whose name the result has, if it is neither
	d          *draft // the call that goes on
	before     []*Connection
	list       []*fsmpb.NewConnection
	stays      map[string]bool // devices in the result; looked up, never ranged over
	rebuilt    bool            // the switch sent no event of it
}

func (src *source) joinCalls(e *fsmpb.CallEvent) {
	j := &joining{source: src, e: e, controller: e.Device.GetId()}
	if !isDevice(e.Device) {
		j.controller = src.deviceOf(nil, e.Subject.Device, nil)
	}
	if !goodName(j.controller) {
		src.counters.Illegal++
		src.await(e.Via)
		return
	}
	names := []string{e.Subject.Call, e.GetSecondaryOld().GetCall(), j.resultName()}
	defer func() {
		for _, n := range names[:2] {
			src.doneWith(src.tombstones.at(src.named(src.link.Name, n)), e.Via)
		}
	}()
	for _, n := range names {
		if c, ok := src.calls.get(src.calls.ours(src.link.Name, n)); ok && src.isTwin(c, e, j.controller) {
			src.renameCall(e.RenamedFrom, j.resultName(), e.Linkage)
			if !j.unjoined(c, names[:2]) {
				return
			}
			break
		}
	}
	j.learn(names[0])
	j.learn(names[1])
	j.primary = j.oldCall(names[0])
	j.secondary = j.oldCall(names[1])
	if j.secondary != nil && j.primary != nil && j.secondary.Id == j.primary.Id {
		src.counters.LateFacts++ // they are one already
		return
	}
	if j.primary == nil && j.secondary == nil {
		if src.named(src.link.Name, e.Subject.Call) != 0 {
			src.counters.LateFacts++
		} else {
			src.counters.Illegal++
		}
		if b, ok := src.tombstones.get(src.calls.ours(src.link.Name, e.Subject.Call)); !ok || b.DueMs-src.settings.TombstoneMs <= src.timeMS-src.settings.TwinMs {
			src.await(append(j.listed(), j.controller, e.Via)...)
		}
		return
	}
	j.apply()
}

// unjoined tells whether a copy of an event names a call that the first copy didn't
// know of: the controller still has a part there. A switch may tell the other parties
// only of the call that they were in.
func (j *joining) unjoined(c *Call, names []string) bool {
	return j.level >= levelHeard && slices.ContainsFunc(names, func(n string) bool {
		o := j.oldCall(n)
		return o != nil && o.Id != c.Id && connOf(o, j.controller) != nil
	})
}

func (j *joining) resultName() string {
	for _, i := range j.e.Connections {
		if n := i.GetNewConnection().GetCall(); goodName(n) {
			return n
		}
	}
	return j.e.Subject.Call
}

// oldCall finds a live call that the event says is joined. A retired name leads
// on to the call that it became only if the controller has a part there: two
// transfers may cross, and the second one still names what the first retired.
func (j *joining) oldCall(name string) *Call {
	id := j.named(j.link.Name, name)
	if id == 0 || name == "" {
		return j.calls.linked(j.sw, name)
	}
	if c, ok := j.calls.get(id); ok {
		n, linked := nameOn(c.Names, j.link.Name, name), j.level >= levelAgain && linkedAs(c, name) > 0
		if n != nil && n.Epoch != j.nameEpoch() && connOf(c, j.controller) == nil && !linked {
			return nil
		}
		return c
	}
	if c, ok := j.calls.get(j.calls.became(id)); ok && connOf(c, j.controller) != nil {
		return c
	}
	return j.calls.linked(j.sw, name) // some switches name calls by their linkage IDs
}

// learn finds the call that a name not seen in this epoch means: the one call of
// the controller that has all the parties listed under that name.
func (j *joining) learn(name string) {
	if id := j.named(j.link.Name, name); !goodName(name) || id != 0 && j.knownIn(id, name) {
		return
	}
	var devices []string
	for _, i := range j.e.Connections {
		if id := j.cameFrom(i, name); id != "" && id != j.controller {
			devices = append(devices, id)
		}
	}
	if len(devices) == 0 {
		return
	}
	found := slices.DeleteFunc(j.nameless(j.controller), func(c *Call) bool {
		return slices.ContainsFunc(devices, func(id string) bool { return connOf(c, id) == nil })
	})
	if len(found) == 1 {
		d := j.change(found[0])
		d.rename(name)
		d.put()
	}
}

// cameFrom is the device of an item's connection in the old call of that name;
// empty if it is another call's. An item without an old name kept its name, or is
// the party that comes anew.
func (j *joining) cameFrom(i *fsmpb.ListItem, name string) string {
	o := i.GetOldConnection()
	if o.GetCall() == "" && o.GetDevice() == "" {
		o = i.GetNewConnection()
		if j.e.GetSecondaryOld().GetCall() == "" && isDevice(j.e.Other) && isParty(i.GetEndpoint(), j.e.Other.Id) {
			return ""
		}
	}
	if o.GetCall() != name {
		return ""
	}
	return j.deviceOf(nil, o.GetDevice(), i.GetEndpoint())
}

// knownIn tells whether a name of a call was given in this epoch.
func (src *source) knownIn(id uint64, name string) bool {
	if c, ok := src.calls.get(id); ok {
		if n := nameOn(c.Names, src.link.Name, name); n != nil {
			return n.Epoch == src.nameEpoch()
		}
	}
	return src.endedAs(src.tombstones.at(id), name)
}

// listed are the devices that the event names.
func (j *joining) listed() []string {
	var ids []string
	for _, i := range j.e.Connections {
		if id := j.deviceOf(nil, i.GetNewConnection().GetDevice(), i.GetEndpoint()); id != "" && len(ids) < maxParties {
			ids = append(ids, id)
		}
	}
	return ids
}

// old are the calls that go into the result, the primary one first.
func (j *joining) old() []*Call {
	return slices.DeleteFunc([]*Call{j.primary, j.secondary, j.third}, func(c *Call) bool { return c == nil })
}

func (j *joining) apply() {
	j.nameOutsiders()
	j.unlisted()
	j.beginResult()
	j.before = nil
	for _, c := range j.old() {
		for _, x := range c.Connections {
			if !hasDevice(j.before, x.Device) {
				j.before = append(j.before, x)
			}
		}
	}
	if j.primary != nil && connOf(j.primary, j.controller) == nil {
		j.counters.Illegal++
	}
	j.parties()
	j.facts()
	j.store()
}

// beginResult finds or mints the call that goes on.
func (j *joining) beginResult() {
	name := j.resultName()
	id := j.named(j.link.Name, name)
	for _, c := range j.old() {
		// A retired name that crossed may still be the result's.
		if c.Id == id || c.Id == j.calls.became(id) {
			j.d = j.change(c)
			j.d.rename(name)
			return
		}
	}
	if c, ok := j.calls.get(id); ok {
		if n := nameOn(c.Names, j.link.Name, name); n == nil || n.Epoch == j.nameEpoch() {
			j.third = c
			j.d = j.change(c)
			return
		}
	}
	base := j.old()[0]
	j.d = j.newCall(name)
	j.d.c.BeganMs = base.BeganMs
	j.d.c.Epoch = base.Epoch
}

// parties works out who has which part in the result.
func (j *joining) parties() {
	var told []toldParty
	j.stays = make(map[string]bool)
	stay := func(device, written string, state fsmpb.ConnectionState) {
		if !j.stays[device] {
			j.stays[device] = true
			told = append(told, toldParty{device, written, state})
		}
	}
	renamed := make(map[string]string) // old device → new device; it leaves under this name, unless it stays
	items := 0
	for _, i := range j.e.Connections {
		if len(j.list) >= maxParties {
			break
		}
		oldCall, oldDevice, device := j.ends(i)
		if device == "" {
			continue
		}
		if oldDevice == "" {
			// A switch may leave out the old connection where the name stays.
			oldCall, oldDevice = j.unchangedEnd(i, device)
		}
		if oldDevice != "" {
			renamed[oldDevice] = device
		}
		if becameNothing(i) {
			continue
		}
		items++
		state, ok := j.stateOf(i, device, oldDevice)
		j.list = append(j.list, &fsmpb.NewConnection{
			Call: j.d.c.Id, Device: device, OldCall: oldCall.GetId(), OldDevice: oldDevice, Endpoint: i.GetEndpoint(), State: state})
		if ok {
			stay(device, i.GetNewConnection().GetDevice(), state)
		}
	}
	if j.e.Type == fsmpb.EventType_CONFERENCED && renamed[j.controller] == "" {
		stay(j.controller, "", fsmpb.ConnectionState_CONNECTED)
	}
	// A list of fewer than two says nothing of the others.
	for _, x := range j.before {
		if items < 2 && x.Device != j.controller && renamed[x.Device] == "" {
			stay(x.Device, "", x.State)
		}
	}
	joined := func(p toldParty) uint { // the last are those who come anew, for whom it is -1
		return uint(slices.IndexFunc(j.before, func(x *Connection) bool { return cmp.Or(renamed[x.Device], x.Device) == p.device }))
	}
	slices.SortStableFunc(told, func(a, b toldParty) int { return cmp.Compare(joined(a), joined(b)) })
	was := j.d.c.Connections
	var added []string
	j.d.c.Connections = nil
	for _, p := range told {
		next := &Connection{Device: p.device, State: p.state, Epoch: j.epoch, Ordinal: j.ordinal, SinceMs: j.timeMS,
			SwitchDevice: j.d.writtenAs(p.written, p.device)}
		if o := partOf(j.before, p.device); o != nil {
			if o.State == p.state {
				next.SinceMs = o.SinceMs
			}
			if p.written == "" {
				next.SwitchDevice = o.SwitchDevice
			}
		}
		j.d.c.Connections = append(j.d.c.Connections, next)
		if !hasDevice(was, p.device) {
			added = append(added, p.device)
		}
	}
	for _, x := range j.before {
		if !j.stays[x.Device] {
			j.d.lose(&Connection{Device: x.Device, Epoch: j.epoch, Ordinal: j.ordinal, SinceMs: j.timeMS, SwitchDevice: x.SwitchDevice})
		}
	}
	j.d.c.Gone = slices.DeleteFunc(slices.Clone(j.d.c.Gone), func(x *Connection) bool { return j.stays[x.Device] })
	for _, c := range j.old() {
		j.d.c.Followers = joinFollowers(j.d.c.Followers, c.Followers)
	}
	j.d.c.Followers = j.monitors.followers(j.d.c, added)
	for _, device := range added {
		j.d.missed(device)
	}
}

// becameNothing tells whether an item lists an old connection only.
func becameNothing(i *fsmpb.ListItem) bool {
	return i.GetNewConnection().GetCall() == "" && i.GetNewConnection().GetDevice() == ""
}

// ends finds the connection that an item of the list continues, and whose the new one is.
func (j *joining) ends(i *fsmpb.ListItem) (oldCall *Call, oldDevice, device string) {
	oldCall, oldDevice = j.oldEnd(i)
	beside := i.GetEndpoint()
	if !isDevice(beside) && oldDevice != "" {
		beside = deviceParty(oldDevice)
	}
	return oldCall, oldDevice, j.deviceOf(oldCall, i.GetNewConnection().GetDevice(), beside)
}

// oldEnd finds the connection that an item of the list continues.
func (j *joining) oldEnd(i *fsmpb.ListItem) (*Call, string) {
	o := i.GetOldConnection()
	if o.GetCall() == "" && o.GetDevice() == "" {
		return nil, ""
	}
	find := func(c *Call) string {
		id := j.DeviceID(j.sw, o.GetDevice())
		for _, x := range c.GetConnections() {
			if x.Device == id || x.SwitchDevice != "" && x.SwitchDevice == o.GetDevice() ||
				isDevice(i.GetEndpoint()) && x.Device == i.Endpoint.Id {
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

// unchangedEnd finds the connection of a device that an item lists without its
// old name.
func (j *joining) unchangedEnd(i *fsmpb.ListItem, device string) (*Call, string) {
	if c := j.oldCall(i.GetNewConnection().GetCall()); connOf(c, device) != nil {
		return c, device
	}
	for _, c := range j.old() {
		if connOf(c, device) != nil {
			return c, device
		}
	}
	return nil, ""
}

// stateOf is a party's state in the result; false if it has no part there yet.
func (j *joining) stateOf(i *fsmpb.ListItem, device, oldDevice string) (fsmpb.ConnectionState, bool) {
	if i.GetHasState() && i.State != fsmpb.ConnectionState_STATE_UNKNOWN {
		return i.State, i.State != fsmpb.ConnectionState_NULL
	}
	if device == j.controller {
		return fsmpb.ConnectionState_CONNECTED, j.e.Type == fsmpb.EventType_CONFERENCED
	}
	state := fsmpb.ConnectionState_NULL
	for _, c := range j.old() {
		for _, id := range []string{oldDevice, device} {
			if x := connOf(c, id); x != nil && (state == fsmpb.ConnectionState_NULL || x.State == fsmpb.ConnectionState_CONNECTED) {
				state = x.State
			}
		}
	}
	if state != fsmpb.ConnectionState_NULL {
		return state, true
	}
	if j.e.Type == fsmpb.EventType_TRANSFERRED && j.e.GetSecondaryOld().GetCall() == "" {
		// A single-step transfer's new party: Delivered or Established brings it.
		return fsmpb.ConnectionState_NULL, false
	}
	told := j.level >= levelHeard && i.GetHasState() // that nobody told of it yet
	if (j.incomplete() || told) && j.devices.watched(j.sw, device) {
		// Its call began while nobody listened: it may be alerting still. The
		// snapshot that follows tells, and then clients hear of it.
		return fsmpb.ConnectionState_STATE_UNKNOWN, true
	}
	return fsmpb.ConnectionState_CONNECTED, true
}

// facts carries over what the calls know, the primary call's first.
func (j *joining) facts() {
	r := j.d.c
	var data *fsmpb.CallData
	for _, c := range slices.Backward(j.old()) {
		data = MergeData(data, c.Data)
		r.Answered, r.Epoch = r.Answered || c.Answered, min(r.Epoch, c.Epoch)
	}
	r.Data = j.d.cut(MergeData(data, j.e.Data))
	p := j.old()[0]
	r.Calling, r.Called, r.LastRedirection = p.Calling, p.Called, p.LastRedirection
	r.Merged = j.level >= levelMended
	if isParty(r.Calling, j.controller) && !j.stays[j.controller] {
		r.Calling = j.newCaller()
	}
	r.Withheld = slices.ContainsFunc(j.old(), func(c *Call) bool { return c.Withheld && c.Calling.GetId() == r.Calling.GetId() })
	keeps := j.level >= levelKept && j.e.Type == fsmpb.EventType_CONFERENCED && isDevice(r.Called) && (j.stays[j.controller] || !isParty(r.Called, j.controller))
	switch {
	case keeps: // a conference changes nothing of whom the caller dialled
	case j.secondary != nil && isDevice(j.secondary.Called) && j.stays[j.secondary.Called.Id]:
		r.Called = j.secondary.Called
	case isParty(r.Called, j.controller) && !j.stays[j.controller] && isDevice(j.e.Other):
		r.Called = j.e.Other
	}
	if j.e.Type == fsmpb.EventType_TRANSFERRED {
		r.LastRedirection = deviceParty(j.controller)
	}
	if r.Linkage == "" {
		r.Linkage = p.Linkage
	}
	for _, c := range j.old() {
		j.d.joinLinkages(c)
		r.NoControl = r.NoControl || c.NoControl
	}
	j.d.linkAs(j.e.Linkage)
}

// newCaller is who takes the place of a caller that transferred: the primary
// call's other party. Nil if it isn't known.
func (j *joining) newCaller() *fsmpb.Party {
	for _, x := range j.primary.GetConnections() {
		if j.stays[x.Device] {
			return deviceParty(x.Device)
		}
	}
	if j.primary == nil {
		for _, i := range j.e.Connections {
			if id := j.cameFrom(i, j.e.Subject.Call); j.stays[id] {
				return deviceParty(id)
			}
		}
	}
	return nil
}

// store stores the result, retires the other calls into it and tells.
func (j *joining) store() {
	r := j.d.c
	ch := j.changeOf(j.e, j.controller, true)
	ch.Call, ch.Reconstructed = r.Id, j.rebuilt
	if j.primary != nil {
		ch.Call = j.primary.Id
	} else if id := j.named(j.link.Name, j.e.Subject.Call); id != 0 {
		ch.Call = id
	}
	if j.secondary != nil {
		ch.SecondaryCall, ch.SecondaryDevice = j.secondary.Id, j.controller
	}
	ch.ResultCall, ch.Connections = r.Id, j.list
	ch.State = connOf(r, j.controller).GetState()
	ch.Heard, ch.Followers = hearers(j.before, r.Connections, ch), r.Followers
	if j.level >= LevelCisco {
		ch.Data = withVariables(ch.Data, r.Data)
	}
	for _, c := range j.old() {
		r.Sites = slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.Sites, c.Sites))))
	}
	j.noteSites(r, &ch.CallChange)
	j.repeatAttached(r, &ch.CallChange)
	withhold(r, &ch.CallChange)
	j.d.note(j.e.Type, j.controller, j.e.Via, true)
	if leaves(j.e, j.controller) {
		r.Gone = j.endHeard(r.Gone, j.controller)
	}
	retired := slices.DeleteFunc(j.old(), func(c *Call) bool { return c.Id == r.Id })
	for _, c := range retired {
		j.calls.delete(c.Id) // its names are free for the result
	}
	j.d.put()
	j.emitCall(j.sw, ch)
	for _, c := range retired {
		j.change(c).bury(r.Id)
	}
	unknown := func(x *Connection) bool { return x.State == fsmpb.ConnectionState_STATE_UNKNOWN }
	if j.incomplete() || j.level >= levelHeard && slices.ContainsFunc(r.Connections, unknown) {
		j.await(append(j.listed(), j.e.Via)...)
	}
	switch {
	case j.calls.observed(r):
	case j.goesOn(r):
		// On its way to the next device, of which only Delivered will tell.
		j.calls.dueIn(r.Id, j.settings.TombstoneMs)
	default:
		j.change(r).end(j.e.Cause)
	}
}

// underWay tells whether a connection may still lead to another device.
func underWay(x *Connection) bool {
	return x.State != fsmpb.ConnectionState_CONNECTED && x.State != fsmpb.ConnectionState_HOLD
}

// goesOn tells whether a call that nobody watched has a part in can still come
// to a device of this switch: the one that it was transferred to in one step, or
// one where it rings or waits. Outside parties bring it back to nobody.
func (j *joining) goesOn(r *Call) bool {
	ours := func(device string) bool {
		_, ok := j.devices.find(r.Switch, j.DeviceID(r.Switch, device))
		return ok
	}
	if j.e.GetSecondaryOld().GetCall() == "" && isDevice(j.e.Other) && ours(j.e.Other.Id) {
		return true
	}
	return slices.ContainsFunc(r.Connections, func(x *Connection) bool { return underWay(x) && ours(x.Device) })
}

// incomplete tells whether one of the joined calls was not known, so that
// snapshots must say more of the parties.
func (j *joining) incomplete() bool {
	return j.primary == nil || j.secondary == nil && j.e.GetSecondaryOld().GetCall() != "" &&
		j.e.SecondaryOld.Call != j.e.Subject.Call && j.calls.ours(j.link.Name, j.e.SecondaryOld.Call) != j.primary.Id
}

// unlisted clears the parties of the joined calls that the event doesn't name. The
// event lists every connection of the result (ECMA-269, Transferred and
// Conferenced), so they left while nobody listened; and as the event doesn't say
// so, their clients have to be told before it. A list of fewer than two says
// nothing of the others.
func (j *joining) unlisted() {
	named := map[string]bool{j.controller: true} // looked up, never ranged over
	if isDevice(j.e.Other) {
		named[j.e.Other.Id] = true
	}
	items := 0
	for _, i := range j.e.Connections {
		_, oldDevice, device := j.ends(i)
		named[oldDevice] = true
		if !becameNothing(i) {
			items++
			named[device] = true
		}
	}
	if items < 2 {
		return
	}
	for _, c := range j.old() {
		var gone []string
		for _, x := range c.Connections {
			if !named[x.Device] && j.devices.watched(j.sw, x.Device) {
				gone = append(gone, x.Device)
			}
		}
		if len(gone) == 0 {
			continue
		}
		d := j.change(c)
		for _, device := range gone {
			d.clearStuck(device)
		}
		d.put()
	}
	j.primary, j.secondary = j.calls.at(j.primary.GetId()), j.calls.at(j.secondary.GetId())
}
