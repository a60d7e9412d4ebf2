package webhook

import (
	"container/heap"
	"container/list"
	"hash/fnv"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Lane IDs are replicated, so their meaning must not change. A call's lane has the call's ID, and
// the switch's own events have lane 0.
const (
	overflowLane = 1 << 62 // the reset for dropped events
	agentLanes   = 1 << 63 // with a hash of the DN
)

func laneOf(e *fsmpb.JournalEvent) uint64 {
	if e.Agent == nil {
		return e.Call.GetId()
	}
	h := fnv.New64a()
	h.Write([]byte(e.Device))
	return agentLanes | h.Sum64()
}

// lane has the events that must arrive in order. It is either being sent, or in one timetable.
type lane struct {
	id      uint64
	entries []uint64 // journal numbers, ascending; never empty
	part    int      // messages of the first entry that are delivered
	parts   int      // how many it has: two if a call starts for the receiver with that entry
	held    bool     // it is outside the window, until it is empty
	sending bool
	due     time.Time
	index   int      // in its timetable
	failure *failure // of its first message; nil: none
}

// failure is the history of a message that has failed.
type failure struct {
	subject string // such as "call 17"
	since   time.Time
	last    response
	count   int
	place   *list.Element // in queue.failing

	accepted    uint64 // messages that the receiver had accepted at the last regular attempt
	sawAccepted bool   // it has accepted one since the first failure
	early       bool   // the next attempt is ahead of its time, because of that
	singledOut  bool   // a retry has failed although the receiver had accepted another message
	strikes     int    // regular retries that have
	unavailable bool   // it has counted towards an outage
}

// rejected reports whether the receiver has failed the lane while it accepted others.
func (l *lane) rejected() bool { return l.failure != nil && l.failure.singledOut }

// timetable is a heap of lanes: the earliest due first, and then the oldest.
type timetable []*lane

func (t timetable) Len() int { return len(t) }

func (t timetable) Less(i, j int) bool {
	if a, b := t[i].due, t[j].due; !a.Equal(b) {
		return a.Before(b)
	}
	return t[i].entries[0] < t[j].entries[0]
}

func (t timetable) Swap(i, j int) {
	t[i], t[j] = t[j], t[i]
	t[i].index, t[j].index = i, j
}

func (t *timetable) Push(x any) {
	l := x.(*lane)
	l.index, *t = len(*t), append(*t, l)
}

func (t *timetable) Pop() any {
	last := len(*t) - 1
	l := (*t)[last]
	(*t)[last], *t = nil, (*t)[:last]
	return l
}

func (t *timetable) add(l *lane, due time.Time) {
	l.due = due
	heap.Push(t, l)
}

// take removes and returns the first lane if it is due, or else nil.
func (t *timetable) take(now time.Time) *lane {
	if len(*t) == 0 || (*t)[0].due.After(now) {
		return nil
	}
	return heap.Pop(t).(*lane)
}

// advance makes a lane of the timetable due at an earlier time.
func (t *timetable) advance(l *lane, due time.Time) {
	l.due = due
	heap.Fix(t, l.index)
}
