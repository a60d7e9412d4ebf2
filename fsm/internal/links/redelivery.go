package links

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A switch that wants each of its events answered delivers it again if no answer
// came: after a failover, on another link. It is answered only once it is
// committed, so that nothing is lost, and the state remembers what it heard, so
// that nothing counts twice.

// MaxSeenEvents bounds the events that are remembered, over all switches: many times
// as many as can be unanswered at once.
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

// Ahead is how far number b of a subscription is ahead of a, which is negative if it
// is behind: the numbers are a circle from 1 to 2147483647.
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
