package fsm

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// bury ends a call. Its identifiers stay in a tombstone so that late facts find
// it and change nothing; into is the call that it became, if it did.
func (d *draft) bury(into uint64) {
	d.calls.delete(d.c.Id)
	d.calls.syncParts(d.c.Switch, d.c.Id, d.was, nil, !d.unseen && !d.lingered)
	b := &Tombstone{
		Call: d.c.Id, Switch: d.c.Switch, Names: d.c.Names, Into: into,
		DueMs: d.timeMS + d.settings.TombstoneMs, Gone: d.c.Gone, Epoch: d.epoch, Linkage: d.c.Linkage, Lingered: d.lingered,
	}
	if d.level >= LevelMembers {
		b.Calling = d.c.Calling.GetId()
	}
	if d.lingered {
		b.DueMs = d.timeMS + lingerMemory
	}
	if d.unseen && into == 0 {
		d.alarms.stuckCall(d.c.Switch)
	}
	if into != 0 {
		// Its parties go on in the other call: late facts about them under the
		// retired name are late all the same.
		b.Gone = slices.Clone(b.Gone)
		for _, x := range d.c.Connections {
			b.Gone = append(b.Gone, &Connection{Device: x.Device, Epoch: d.epoch, Ordinal: d.ordinal,
				SinceMs: d.timeMS, SwitchDevice: x.SwitchDevice})
		}
	}
	d.was = nil
	d.calls.entomb(b)
	d.monitors.callOver(d.c, into)
}

// dueIn sets when a live call that nobody watches is looked at again: one
// that is on its way to its next device, or one that an answer announced.
func (t calls) dueIn(id uint64, ms int64) {
	t.setDeadline(fsmpb.DeadlineKind_TOMBSTONE, decimal(id), t.timeMS+ms)
}

// due is what happens at a TOMBSTONE deadline: the tombstone goes, or the
// call that nobody came to watch ends.
func (t calls) due(key string) {
	id, _ := strconv.ParseUint(key, 10, 64)
	t.calls.forget(id)
	switch c, ok := t.calls.get(id); {
	case !ok:
	case !t.observed(c):
		t.nowhere(c.Switch).change(c).end(causeTerminated)
	case t.failed(c):
		t.nowhere(c.Switch).change(c).end("normalClearing")
	}
	t.relay.due(id)
}

// nowhere is the source of what no fact says, in the switch's present epoch.
func (t *txn) nowhere(sw string) *source {
	l := cmp.Or(t.links.at(t.switches.at(sw).GetLink()), new(Link))
	return &source{txn: t, link: l, sw: sw, epoch: t.epochOf(sw), inherited: t.switches.at(sw).GetNameEpoch(), ordinal: l.LastOrdinal}
}

// endUnobserved ends the calls of a device in which nobody is watched any more.
func (t devices) endUnobserved(sw, device string) {
	d, ok := t.devices.find(sw, device)
	if !ok || t.devices.watched(sw, device) {
		return
	}
	t.relay.unwatched(d)
	for _, id := range d.Calls {
		if c, ok := t.calls.get(id); ok && !t.calls.observed(c) {
			t.nowhere(sw).change(c).end(causeTerminated)
		}
	}
}
