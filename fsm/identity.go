package fsm

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Which call is this: a switch's name for a call is good on one link in one
// epoch, and in those that inherit it. What another epoch of the link left is a
// hint, and other links' names say nothing.

// namesPerLink bounds the names that a call keeps on one link.
const namesPerLink = 2

// ours finds the call that a link names so: a live one, or one that ended
// lately; 0 if there is none. A call that became another by transfer or
// conference leads to that one.
func (t calls) ours(link, switchCall string) uint64 {
	return t.became(t.named(link, switchCall))
}

// became follows a retired call to the one that it became.
func (t calls) became(id uint64) uint64 {
	for range 16 {
		b, ok := t.tombstones.get(id)
		if !ok || b.Into == 0 {
			return id
		}
		id = b.Into
	}
	return id
}

// expect finds the call that a link names so, and mints one without parties
// if there is none: a switch may answer a request before the call's first event.
// The call ends by itself if no event follows.
func (t calls) expect(l *Link, switchCall, caller, called string) uint64 {
	if id := t.ours(l.Name, switchCall); id != 0 || !goodName(switchCall) {
		return id
	}
	src := &source{txn: t.txn, link: l, sw: l.Switch, epoch: l.Epoch, inherited: t.switches.at(l.Switch).GetNameEpoch(), ordinal: l.LastOrdinal}
	d := src.newCall(switchCall)
	if t.level >= levelAgain {
		d.c.Calling, d.c.Called = deviceParty(caller), deviceParty(called)
	}
	d.put()
	t.dueIn(d.c.Id, t.settings.TombstoneMs)
	return d.c.Id
}

// nameOn finds the entry of a name on a link; nil if it isn't among the names.
func nameOn(names []*fsmpb.CallName, link, name string) *fsmpb.CallName {
	for _, n := range names {
		if n.Link == link && n.Call == name {
			return n
		}
	}
	return nil
}

// namedIn tells whether a link named a call in this epoch.
func namedIn(c *Call, src *source) bool {
	return slices.ContainsFunc(c.Names, func(n *fsmpb.CallName) bool {
		return n.Link == src.link.Name && n.Epoch == src.nameEpoch()
	})
}

// rename makes name the newest of the call on the fact's link, takes it from
// whatever call had it, and tells of the change.
func (d *draft) rename(name string) {
	link, epoch, was := d.link.Name, d.nameEpoch(), d.c.Names
	if len(was) > 0 && was[0].Link == link && was[0].Call == name && was[0].Epoch == epoch {
		return
	}
	d.stealName(name)
	d.c.Names = []*fsmpb.CallName{{Link: link, Call: name, Epoch: epoch}}
	from, onLink := "", 1
	for _, n := range was {
		switch {
		case n.Link != link:
			d.c.Names = append(d.c.Names, n)
		case n.Call != name:
			from = cmp.Or(from, n.Call)
			// After a reconnect the switch may give the old name to another call.
			if n.Epoch == epoch && onLink < namesPerLink {
				d.c.Names = append(d.c.Names, n)
				onLink++
			}
		}
	}
	if d.old && nameOn(was, link, name) == nil {
		if from == "" && len(was) > 0 {
			from = was[0].Call // on another link
		}
		d.counters.Renamed++
		d.emit(&Record{Switch: d.sw, Kind: &fsmpb.Record_Renamed{Renamed: &fsmpb.CallsRenamed{
			Call: d.c.Id, Link: link, From: from, To: name,
		}}})
	}
}

// stealName takes a name from another live call.
func (d *draft) stealName(name string) {
	if c, ok := d.calls.get(d.named(d.link.Name, name)); ok && c.Id != d.c.Id {
		d.calls.edit(c, func(c *Call) {
			c.Names = slices.DeleteFunc(slices.Clone(c.Names), func(n *fsmpb.CallName) bool { return n.Link == d.link.Name && n.Call == name })
		})
	}
}

// trusted tells whether the name under which an event came means this call. In
// the epoch that gave the name it does. A name from before the link was
// connected again must be borne out by the linkage ID, or by the device if no
// other call of that device could be meant.
func (src *source) trusted(c *Call, e *fsmpb.CallEvent, dev string) bool {
	n, linked := nameOn(c.Names, src.link.Name, e.Subject.Call), linkedAs(c, e.Linkage)
	switch {
	case n == nil || n.Epoch == src.nameEpoch() || len(c.Connections) == 0:
		return true
	case linked != 0:
		return linked > 0
	case bothKnown(c.Calling, e.Calling) && c.Calling.Id == e.Calling.Id:
		return true
	case connOf(c, dev) == nil && partOf(c.Gone, dev) == nil, bothKnown(c.Calling, e.Calling) && !c.Merged:
		return false
	}
	return !slices.ContainsFunc(src.nameless(dev, e.Via), func(o *Call) bool { return o.Id != c.Id })
}

// nameless lists the calls with a part of one of the devices that have no name
// in this epoch yet, so that a name not seen before may mean them; by ID.
func (src *source) nameless(devices ...string) []*Call {
	var ids []uint64
	for _, id := range devices {
		if d, ok := src.devices.find(src.sw, id); ok {
			ids = append(ids, d.Calls...)
		}
	}
	return src.mayMean(ids, func(*Call) bool { return true })
}

// mayMean lists those of some calls that an unknown name may mean, by ID.
func (src *source) mayMean(ids []uint64, also func(*Call) bool) (out []*Call) {
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if c, ok := src.calls.get(id); ok && mayMove(src, c) && also(c) {
			out = append(out, c)
		}
	}
	return out
}

// only finds the call that an event can only mean that goes on with one, under a name not
// seen before: the device has no other call without a name in this epoch, and that one is
// where the event takes it from. A call that was on hold when the link came up is first
// named by what ends that.
func (src *source) only(dev string, e *fsmpb.CallEvent) *Call {
	if src.level < levelMended || e.Type != fsmpb.EventType_HELD && e.Type != fsmpb.EventType_RETRIEVED {
		return nil
	}
	from := fsmpb.ConnectionState_HOLD
	if e.Type == fsmpb.EventType_HELD {
		from = fsmpb.ConnectionState_CONNECTED
	}
	list := src.nameless(dev)
	if len(list) != 1 || connOf(list[0], dev).GetState() != from || linkedAs(list[0], e.Linkage) < 0 {
		return nil
	}
	return list[0]
}

// adopt looks for the unverified call that the beginning of a call under a name
// not seen before goes on with. The second result tells that there may be one,
// but only a snapshot can say which.
func (src *source) adopt(e *fsmpb.CallEvent, dev string) (*Call, bool) {
	var others []string
	for _, p := range []*fsmpb.Party{e.Calling, e.LastRedirection} {
		if isDevice(p) {
			others = append(others, p.Id)
		}
	}
	var sure, maybe []*Call
	list := src.nameless(append(others, dev, e.Via)...)
	for _, c := range src.elsewhere(dev, &Call{Switch: src.sw, Calling: e.Calling, Linkage: e.Linkage}) {
		if !slices.ContainsFunc(list, func(o *Call) bool { return o.Id == c.Id }) {
			list = append(list, c)
		}
	}
	for _, c := range list {
		switch src.fits(c, e, dev) {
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

// fits tells whether a beginning goes on with a call: 1 yes, -1 no, 0 perhaps.
func (t *txn) fits(c *Call, e *fsmpb.CallEvent, dev string) int {
	if a := linkedAs(c, e.Linkage); a != 0 {
		return a
	}
	x := connOf(c, dev)
	if prompts(e.Type) {
		if x.GetState() == fsmpb.ConnectionState_INITIATED {
			return 1
		}
		return -1
	}
	sameCaller := t.calls.namedCaller(c, e.Calling)
	sure := sameCaller && isParty(c.Calling, e.Calling.Id) // who transferred the call may call again
	if bothKnown(c.Calling, e.Calling) && !sameCaller && connOf(c, e.Calling.Id) == nil {
		return -1
	}
	passedOn := isDevice(e.LastRedirection) && (connOf(c, e.LastRedirection.Id) != nil || partOf(c.Gone, e.LastRedirection.Id) != nil)
	switch {
	case x != nil && x.State != fsmpb.ConnectionState_ALERTING && x.State != fsmpb.ConnectionState_QUEUED_STATE:
		return -1
	case (x != nil || passedOn) && sure:
		return 1
	case x != nil, passedOn:
		return 0
	case sameCaller && (t.calls.passedOnBy(c, e.Calling) || connOf(c, e.Calling.Id) != nil) && (!bothKnown(c.Called, e.Called) || c.Called.Id == e.Called.Id):
		return 0 // it may have gone on more than once
	}
	return -1
}

// namedCaller tells whether a party is whom a switch may name as a call's caller: who
// called, or who transferred the call.
func (t calls) namedCaller(c *Call, p *fsmpb.Party) bool {
	return isDevice(p) && isParty(c.Calling, p.Id) || t.passedOnBy(c, p)
}

// passedOnBy tells whether a party transferred a call to where it is.
func (t calls) passedOnBy(c *Call, p *fsmpb.Party) bool {
	return t.level >= levelMended && c.Merged && isDevice(p) && isParty(c.LastRedirection, p.Id)
}

// nameList is how log record 37205 names a call: each link's newest name.
func nameList(c *Call) string {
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
