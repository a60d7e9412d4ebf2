package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// A switch sends one copy of an event for each monitored device of the call. The
// first copy changes the call; the others are its twins. Each device hears the
// events of its call in their order, so a copy is the twin of the oldest
// transition of its kind that its device hasn't heard yet, and everything older
// than that won't come any more.

// maxRecent bounds the transitions that a call remembers.
const maxRecent = 24

// note remembers a transition. It came for the device via, if seen.
func (d *draft) note(typ fsmpb.EventType, device, via string, seen bool) {
	recent := make([]*fsmpb.Transition, 0, len(d.c.Recent)+1)
	for _, tr := range d.c.Recent {
		if d.recalls(tr) {
			if seen {
				tr = sawBy(tr, via)
			}
			recent = append(recent, tr)
		}
	}
	if len(recent) >= maxRecent {
		recent = recent[len(recent)-maxRecent+1:]
	}
	tr := new(seenOnce)
	tr.Type, tr.Device, tr.TimeMs, tr.Epoch = typ, device, d.timeMS, d.epoch
	tr.Relayed = d.level >= levelRelay && d.relay.on(d.sw)
	if seen {
		tr.by[0] = via
		tr.Seen = tr.by[:]
	}
	d.c.Recent = append(recent, &tr.Transition)
}

// seenOnce is a transition with who saw it first, made at once.
type seenOnce struct {
	fsmpb.Transition
	by [1]string
}

// recalls tells whether copies of a transition may still come. After a leader's death a hot standby brings those
// that weren't in the log yet; of what a snapshot let us assume before it, none come.
func (src *source) recalls(tr *fsmpb.Transition) bool {
	joined := src.level >= LevelSites && (tr.Type == fsmpb.EventType_TRANSFERRED || tr.Type == fsmpb.EventType_CONFERENCED)
	return tr.TimeMs >= src.timeMS-src.settings.TwinMs && (tr.Epoch == src.epoch || joined || src.level >= levelAgain && !src.once && len(tr.Seen) > 0)
}

// missed notes that a device that joins now hears nothing of what was before.
func (d *draft) missed(device string) {
	recent := slices.Clone(d.c.Recent)
	for i, tr := range recent {
		recent[i] = sawBy(tr, device)
	}
	d.c.Recent = recent
}

func sawBy(tr *fsmpb.Transition, device string) *fsmpb.Transition {
	if slices.Contains(tr.Seen, device) || len(tr.Seen) > maxParties {
		return tr
	}
	seen := append(make([]string, 0, len(tr.Seen)+1), tr.Seen...)
	return &fsmpb.Transition{Type: tr.Type, Device: tr.Device, Seen: append(seen, device), TimeMs: tr.TimeMs, Epoch: tr.Epoch, Relayed: tr.Relayed}
}

// isTwin recognises a copy of an event that is applied already, and takes from
// it what the first copy lacked.
func (src *source) isTwin(c *Call, e *fsmpb.CallEvent, dev string) bool {
	i := src.twinOf(c, e.Type, dev, e.Via)
	if i < 0 {
		return false
	}
	src.counters.Twins++
	src.twin = c.Recent[i]
	d := src.change(c)
	d.c.Recent = slices.Clone(d.c.Recent)
	for j := 0; j <= i; j++ {
		d.c.Recent[j] = sawBy(d.c.Recent[j], e.Via)
	}
	left := func(tr *fsmpb.Transition) bool { // it has left again since, and has yet to hear so
		return tr.Device == dev && takesAway(tr.Type) && !slices.Contains(tr.Seen, dev)
	}
	if leaves(e, dev) && !slices.ContainsFunc(d.c.Recent, left) {
		d.c.Gone = src.endHeard(d.c.Gone, dev)
	}
	d.fillIn(e)
	d.put()
	return true
}

// leaves tells whether an event was told by the monitor of the device that it takes out of the call.
func leaves(e *fsmpb.CallEvent, dev string) bool { return dev == e.Via && takesAway(e.Type) }

// takesAway tells whether the device that an event is about has no part in the call after it.
func takesAway(typ fsmpb.EventType) bool { return clears(typ) || typ == fsmpb.EventType_TRANSFERRED }

// endHeard notes of a call's former party that its own monitor told so. Each device hears the events of its call
// in order: what that monitor tells under the call's name from then on is news, however soon it comes.
func (src *source) endHeard(gone []*Connection, device string) []*Connection {
	i := slices.IndexFunc(gone, func(x *Connection) bool { return x.Device == device })
	if src.level < levelAgain || i < 0 || gone[i].EndHeard {
		return gone
	}
	gone = slices.Clone(gone)
	gone[i] = proto.CloneOf(gone[i])
	gone[i].EndHeard = true
	return gone
}

// doneWith notes it of a call that is over.
func (src *source) doneWith(b *Tombstone, device string) {
	if gone := src.endHeard(b.GetGone(), device); !slices.Equal(gone, b.GetGone()) {
		src.tombstones.edit(b, func(b *Tombstone) { b.Gone = gone })
	}
}

func (src *source) twinOf(c *Call, typ fsmpb.EventType, dev, via string) int {
	// A party outside is connected as soon as the network is reached, and may ring
	// after that: no copy of a ringing that a snapshot let us assume before.
	rings := typ == fsmpb.EventType_DELIVERED && !src.devices.watched(c.Switch, dev) && connOf(c, dev).GetState() == fsmpb.ConnectionState_CONNECTED
	// Hold and retrieve take turns. If a snapshot let us assume one, and it isn't so any more, this is the next one.
	next := src.level >= levelKept && (typ == fsmpb.EventType_HELD && connOf(c, dev).GetState() == fsmpb.ConnectionState_CONNECTED ||
		typ == fsmpb.EventType_RETRIEVED && connOf(c, dev).GetState() == fsmpb.ConnectionState_HOLD)
	return slices.IndexFunc(c.Recent, func(tr *fsmpb.Transition) bool {
		return !((rings || next) && len(tr.Seen) == 0) && tr.Type == typ && tr.Device == dev && src.recalls(tr) && !slices.Contains(tr.Seen, via)
	})
}

// toldSince tells whether an event of this kind told of the device since the
// call last became another: what Transferred or Conferenced lists comes again
// as an event of its own, unless the device's own Delivered overtook it.
func (t *txn) toldSince(c *Call, typ fsmpb.EventType, dev string) bool {
	for i := len(c.Recent) - 1; i >= 0; i-- {
		switch tr := c.Recent[i]; {
		case tr.Device == dev && tr.Type == typ:
			return true
		case tr.Type == fsmpb.EventType_TRANSFERRED || tr.Type == fsmpb.EventType_CONFERENCED:
			return t.level >= levelOvertaken && typ == fsmpb.EventType_DELIVERED && slices.ContainsFunc(c.Recent[:i], func(o *fsmpb.Transition) bool {
				return o.Type == typ && o.Device == dev && slices.Index(o.Seen, dev) == 0
			})
		}
	}
	return true
}
