package links

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Some switches redeliver an event until it is acknowledged, also on another link after a failover.
// Without hot standby, the driver acknowledges an event only once it is committed. The state
// remembers its ID, so that it is neither lost nor applied twice.

// MaxSeenEvents bounds the remembered event IDs of all switches. It far exceeds the number that can
// be unacknowledged at once.
const MaxSeenEvents = 16384

// Obsolete reports whether an accepted fact must be ignored, because the switch has redelivered its
// event or delivered it out of order. Otherwise it records the event's ID and sequence number.
func (t *Links) Obsolete(sw string, f *fsmpb.Fact) bool {
	return t.redelivered(sw, f) || t.outOfOrder(sw, f)
}

func (t *Links) redelivered(sw string, f *fsmpb.Fact) bool {
	if f.Event == "" || len(f.Event) > state.MaxName {
		return false
	}
	seq, ok := t.SeenByID.Get(state.EventKey(sw, f.Event))
	if !ok {
		t.Counters.Heard++
		seq = t.Counters.Heard
	}
	if ok && f.Part <= t.SeenEvents.At(seq).GetParts() {
		t.Counters.RepeatedFacts++
		return true
	}
	t.eventTable.Put(&fsmpb.Heard{Seq: seq, Switch: sw, Event: f.Event, Parts: f.Part, Whole: f.Last && t.Level >= state.LevelWholeEvents})
	for t.SeenEvents.Len() > MaxSeenEvents {
		oldest, _ := t.SeenEvents.First()
		t.eventTable.Delete(oldest.Seq)
	}
	return false
}

// outOfOrder reports whether a later event of the fact's subscription has already been applied.
func (t *Links) outOfOrder(sw string, f *fsmpb.Fact) bool {
	if f.Subscription == "" || f.Sequence == 0 || f.Sequence > MaxSequence || len(f.Subscription) > state.MaxName {
		return false
	}
	d, ok := t.Device(sw, f.Target)
	if !ok || d.Subscription == f.Subscription && d.Sequence == f.Sequence {
		return false
	}
	if d.Subscription == f.Subscription && !f.Restarted && Ahead(d.Sequence, f.Sequence) < 0 {
		t.Counters.LateFacts++
		return true
	}
	t.devices.Edit(d, func(d *fsmpb.Device) { d.Subscription, d.Sequence = f.Subscription, f.Sequence })
	return false
}

// MaxSequence is followed by 1.
const MaxSequence = 1<<31 - 1

// Ahead is how far a subscription's sequence number b is ahead of a, or negative if it is behind.
// The numbers wrap from MaxSequence to 1.
func Ahead(a, b uint32) int {
	d := int(b) - int(a)
	switch {
	case d > MaxSequence/2:
		d -= MaxSequence
	case d < -MaxSequence/2:
		d += MaxSequence
	}
	return d
}
