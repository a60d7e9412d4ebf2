package fsm

import (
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
	j.completeList()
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
