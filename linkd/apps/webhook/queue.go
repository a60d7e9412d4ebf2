package webhook

import (
	"container/list"
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
)

// overflowEvery is the least time between two resets for dropped events.
const overflowEvery = time.Minute

// queue is the leader's index of a webhook's undelivered events.
type queue struct {
	o        *Options
	position uint64 // journal entries up to here are delivered, dropped, or in a lane

	window     map[uint64]*lane
	held       map[uint64]*lane
	size       int // events in the window
	heldEvents uint64

	fresh   timetable // lanes that are not known to fail
	retries timetable
	failing list.List // lanes with a failure, by its start

	dirty   bool              // there is progress to commit
	changes map[uint64]uint64 // uncommitted changes of held lanes: see fsmpb.HeldLane

	dropped      uint64 // events that left the journal undelivered
	lost         uint64 // the newest of them
	announced    uint64 // the floor when the last overflow reset was sent
	nextOverflow time.Time
}

// newQueue continues where the last leader's committed progress ends.
func newQueue(o *Options, v *fsm.State, w *fsmpb.Webhook) *queue {
	q := &queue{o: o, position: w.Position, window: map[uint64]*lane{}, held: map[uint64]*lane{}, changes: map[uint64]uint64{}}
	for _, h := range w.Held {
		l := &lane{id: h.Lane, entries: []uint64{h.From}, held: true}
		q.held[l.id], q.heldEvents = l, q.heldEvents+1
		q.retries.add(l, time.Now())
	}
	if len(w.Held) > 0 {
		q.refillHeld(v, w.HeldFrom)
	}
	for _, n := range w.Pending {
		if x := q.entry(v, n); x != nil {
			q.add(v, x)
		} else {
			q.lose(n, 1)
		}
	}
	return q
}

// refillHeld appends to each held lane its entries between its first one and the queue's position.
func (q *queue) refillHeld(v *fsm.State, after uint64) {
	for x := range v.Queued(q.stored(v), after) {
		if x.Number > q.position {
			break
		}
		e := fsm.EventOf(x)
		if l := q.held[laneOf(e)]; l != nil && x.Number > l.entries[0] && len(q.o.events(v, x, e)) > 0 {
			l.entries, q.heldEvents = append(l.entries, x.Number), q.heldEvents+1
		}
	}
}

// stored is the queue as the cluster has it.
func (q *queue) stored(v *fsm.State) *fsmpb.Webhook {
	w, _ := v.Webhook(q.o.Name)
	return w
}

// floor is the number up to which undelivered entries may have been dropped.
func (q *queue) floor(v *fsm.State) uint64 { return v.QueueFloor(q.stored(v)) }

// entry finds an entry in the journal or the backlog; nil: it has been dropped.
func (q *queue) entry(v *fsm.State, number uint64) *fsmpb.JournalEntry {
	entries := v.JournalAfter(q.o.Switch, number-1) // even if the filter has changed since it was queued
	if j, _ := v.Journal(q.o.Switch); number <= j.Events.Floor {
		entries = v.Queued(q.stored(v), number-1)
	}
	for x := range entries {
		if x.Number == number {
			return x
		}
		break
	}
	return nil
}

func (q *queue) full() bool { return q.size >= fsm.MaxPending }

// fill takes new entries from the journal while the window has room.
func (q *queue) fill(v *fsm.State) {
	j, ok := v.Journal(q.o.Switch)
	if !ok || q.full() {
		return
	}
	if floor := q.floor(v); q.position < floor {
		q.lose(floor, floor-q.position)
		q.position, q.dirty = floor, true
	}
	for x := range v.Queued(q.stored(v), q.position) {
		if q.full() {
			return
		}
		q.add(v, x)
		q.position, q.dirty = x.Number, true
	}
	if q.position < j.Events.Last { // the filter excludes the rest
		q.position, q.dirty = j.Events.Last, true
	}
}

// add queues an entry, if the webhook wants it.
func (q *queue) add(v *fsm.State, x *fsmpb.JournalEntry) {
	if e := fsm.EventOf(x); len(q.o.events(v, x, e)) > 0 {
		q.push(laneOf(e), x.Number, time.Now())
	}
}

// push appends an entry to a lane. A new lane starts at due.
func (q *queue) push(id, number uint64, due time.Time) *lane {
	l := q.lane(id)
	if l == nil {
		l = &lane{id: id, entries: []uint64{number}}
		q.window[id] = l
		q.fresh.add(l, due)
	} else {
		l.entries = append(l.entries, number)
	}
	if l.held {
		q.heldEvents++
	} else {
		q.size++
	}
	return l
}

func (q *queue) lane(id uint64) *lane {
	if l := q.window[id]; l != nil {
		return l
	}
	return q.held[id]
}

// lose counts dropped events up to a number, and queues the reset for them unless one covers them.
// The reset is committed under that number, so that the next leader finds the loss too.
func (q *queue) lose(number, count uint64) {
	q.dropped, q.lost = q.dropped+count, max(q.lost, number)
	if q.lost > q.announced && q.lane(overflowLane) == nil {
		q.hold(q.push(overflowLane, q.lost, latest(time.Now(), q.nextOverflow)))
	}
}

// hold moves a lane out of the window, if the state can list it. The last place is the overflow lane's.
func (q *queue) hold(l *lane) {
	if l.held || len(q.held) >= fsm.MaxHeldLanes-1 && l.id != overflowLane {
		return
	}
	delete(q.window, l.id)
	q.held[l.id], l.held = l, true
	q.size, q.heldEvents = q.size-len(l.entries), q.heldEvents+uint64(len(l.entries))
	q.changed(l)
}

// changed notes a change of a lane's first entry.
func (q *queue) changed(l *lane) {
	switch q.dirty = true; {
	case l.held && len(l.entries) > 0:
		q.changes[l.id] = l.entries[0]
	case l.held:
		q.changes[l.id] = 0
	}
}

// first returns the next event of a lane that was taken from its timetable. It skips the entries
// that the journal has dropped, and returns nil if none is left.
func (q *queue) first(v *fsm.State, l *lane) *appevent.Event {
	for len(l.entries) > 0 {
		var events []*appevent.Event
		number := l.entries[0]
		x := q.entry(v, number)
		if l.id == overflowLane {
			q.announced = max(q.floor(v), q.lost)
			events, q.nextOverflow = q.o.overflow(v, q.announced), time.Now().Add(overflowEvery)
		} else if x != nil {
			events = q.o.events(v, x, fsm.EventOf(x))
		}
		if l.parts = len(events); l.part < l.parts {
			return events[l.part]
		}
		if q.pop(l); x == nil && l.id != overflowLane {
			q.lose(number, 1)
		}
	}
	return nil
}

// finish ends a lane's first message, and schedules its next one.
func (q *queue) finish(v *fsm.State, l *lane) {
	q.clearFailure(l)
	if l.part++; l.part == l.parts {
		q.pop(l)
	}
	if len(l.entries) > 0 {
		q.fresh.add(l, time.Now())
	} else if l.id == overflowLane {
		q.lose(0, 0) // more may have been dropped while it was sent
	}
}

// pop removes a lane's first entry, and the lane with its last one.
func (q *queue) pop(l *lane) {
	q.clearFailure(l)
	l.entries, l.part = l.entries[1:], 0
	if l.held {
		q.heldEvents--
	} else {
		q.size--
	}
	if q.changed(l); len(l.entries) == 0 {
		delete(q.window, l.id)
		delete(q.held, l.id)
	}
}

func (q *queue) clearFailure(l *lane) {
	if l.failure != nil {
		q.failing.Remove(l.failure.place)
		l.failure = nil
	}
}

// precedes reports whether an event that the receiver may accept is older than a lane's reset. The
// receiver replaces its state at a reset, so no older event should follow it.
func (q *queue) precedes(v *fsm.State, reset *lane) bool {
	floor := q.floor(v)
	for _, lanes := range []map[uint64]*lane{q.window, q.held} {
		for _, l := range lanes {
			next := 0
			if !l.sending { // its dropped entries will not be sent
				next, _ = slices.BinarySearch(l.entries, floor+1)
			}
			if !l.rejected() && next < len(l.entries) && l.entries[next] < max(reset.entries[0], floor+1) {
				return true
			}
		}
	}
	return false
}

// takeProgress returns what the next leader needs to continue. The caller must commit it.
func (q *queue) takeProgress() *fsmpb.Webhook {
	w := &fsmpb.Webhook{Name: q.o.Name, Switch: q.o.Switch, Position: q.position, HeldEvents: q.heldEvents}
	for _, l := range q.window {
		w.Pending = append(w.Pending, l.entries...)
	}
	slices.Sort(w.Pending)
	w.Pending = slices.Compact(w.Pending)
	for _, id := range slices.Sorted(maps.Keys(q.changes)) {
		w.Held = append(w.Held, &fsmpb.HeldLane{Lane: id, From: q.changes[id]})
	}
	clear(q.changes)
	q.dirty = false
	return w
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
