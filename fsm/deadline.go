package fsm

import (
	"cmp"
	"iter"
	"strconv"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// atOnce is how much one entry does of what comes due for thousands: so many calls or
// monitors end, or deadlines pass. It takes Apply a few milliseconds; the rest is due at once.
const atOnce = 256

// The classes of deadlines, in the order in which they pass when many are due.
const (
	awaited = "0" // a client or the switch waits for what happens then
	tidying = "1"
)

func classOf(k fsmpb.DeadlineKind) string {
	if k == fsmpb.DeadlineKind_ROUTE || k == fsmpb.DeadlineKind_INTENT {
		return awaited
	}
	return tidying
}

// deadlinesOf yields the deadlines of a class, the earliest first.
func (s *data) deadlinesOf(class string) iter.Seq[*fsmpb.Deadline] {
	return func(yield func(*fsmpb.Deadline) bool) {
		for _, k := range s.due.from(class) {
			if d, ok := s.deadlines.get(k); ok && (classOf(d.Kind) != class || !yield(d)) {
				return
			}
		}
	}
}

// NextDeadline is the earliest deadline.
func NextDeadline(s *State) (next *fsmpb.Deadline, ok bool) {
	for _, class := range []string{awaited, tidying} {
		for d := range s.deadlinesOf(class) {
			if next == nil || d.DueMs < next.DueMs {
				next = d
			}
			break
		}
	}
	return next, next != nil
}

// Due lists deadlines that have passed at a log time, as many as one entry should
// bring: first those that somebody waits for, each class by time.
func Due(s *State, timeMS int64) (list []*fsmpb.Deadline) {
	work := 0
	for _, class := range []string{awaited, tidying} {
		for d := range s.deadlinesOf(class) {
			if d.DueMs > timeMS {
				break
			}
			if work += s.workOf(d); work > atOnce && len(list) > 0 {
				return list
			}
			list = append(list, d)
		}
	}
	return list
}

// workOf is how much happens when a deadline passes, as atOnce counts it.
func (s *data) workOf(d *fsmpb.Deadline) int {
	switch d.Kind {
	case fsmpb.DeadlineKind_SESSION, fsmpb.DeadlineKind_UNCLAIMED_MONITORS:
		id, _ := strconv.ParseUint(d.Key, 10, 64)
		return 1 + int(s.owning.at(id))
	case fsmpb.DeadlineKind_LINGER, fsmpb.DeadlineKind_CLIENT_GONE, fsmpb.DeadlineKind_SITE, fsmpb.DeadlineKind_ISLAND:
		return atOnce
	case fsmpb.DeadlineKind_MONITOR_RELEASE:
		if s.switches.at(d.Key) != nil { // all its devices
			return atOnce
		}
	}
	return 1
}

// expire lets a deadline pass, if it is still there, unchanged, and due by log
// time. A deadline that was moved meanwhile is not this one.
func (t *txn) expire(c *fsmpb.Expire) Result {
	d, ok := t.deadlines.get(deadlineKey(c.Kind, c.Key))
	if !ok || d.DueMs != c.DueMs || t.timeMS < d.DueMs {
		return Result{}
	}
	t.clearDeadline(c.Kind, c.Key)
	id, _ := strconv.ParseUint(c.Key, 10, 64)
	switch c.Kind {
	case fsmpb.DeadlineKind_SESSION:
		t.sessions.end(id, "no sign of life")
	case fsmpb.DeadlineKind_UNCLAIMED_MONITORS:
		t.sessions.endUnclaimed(id)
	case fsmpb.DeadlineKind_INTENT:
		t.intents.due(id)
	case fsmpb.DeadlineKind_ROUTE:
		t.routes.due(id)
	case fsmpb.DeadlineKind_TOMBSTONE:
		t.calls.due(c.Key)
	case fsmpb.DeadlineKind_LINGER:
		t.links.lingerOver(c.Key)
	case fsmpb.DeadlineKind_MONITOR_RELEASE:
		t.devices.release(c.Key)
	case fsmpb.DeadlineKind_SIGN_ON:
		t.signOns.end(c.Key)
	case fsmpb.DeadlineKind_CLIENT_GONE:
		t.signOns.gone(c.Key)
	case fsmpb.DeadlineKind_SITE:
		t.siteFollows(c.Key)
	case fsmpb.DeadlineKind_ISLAND:
		t.takeIn(c.Key)
	case fsmpb.DeadlineKind_STREAM:
		t.relay.streamDue(c.Key)
	case fsmpb.DeadlineKind_COMPARISON:
		if d, ok := t.devices.get(c.Key); ok {
			t.monitors.answerPending(d, true)
		}
	}
	return Result{}
}

// setDeadline sets or moves a deadline.
func (t *txn) setDeadline(kind fsmpb.DeadlineKind, key string, dueMS int64) {
	t.deadlines.put(&fsmpb.Deadline{Kind: kind, Key: key, DueMs: dueMS})
}

func (s *data) hasDeadline(kind fsmpb.DeadlineKind, key string) bool {
	return s.deadlines.at(deadlineKey(kind, key)) != nil
}

func (t *txn) clearDeadline(kind fsmpb.DeadlineKind, key string) {
	t.deadlines.delete(deadlineKey(kind, key))
}

func (s *data) deadlineChanged(old, d *fsmpb.Deadline) {
	any := cmp.Or(d, old)
	k := deadlineKey(any.Kind, any.Key)
	if old != nil {
		s.due.delete(dueKey(old, k))
	}
	if d != nil {
		s.due.put(dueKey(d, k), k)
	}
}

func deadlineKey(kind fsmpb.DeadlineKind, key string) string {
	var b [64]byte
	return string(append(append(padded(b[:0], uint64(kind), 2), sep...), key...))
}

// dueKey sorts a deadline, of which k is the key: by its class, and then by its time.
func dueKey(d *fsmpb.Deadline, k string) string {
	var b [96]byte
	return string(append(append(padded(append(b[:0], classOf(d.Kind)...), uint64(max(d.DueMs, 0)), 20), sep...), k...))
}
