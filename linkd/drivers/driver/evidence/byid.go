package evidence

import (
	"cmp"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// generation is the least time for which an event waits for its copy, and maxWaiting bounds the events of one.
const (
	generation = 10 * time.Second
	maxWaiting = 1 << 15
)

// ByID compares events that have the same ID on every connection. It is safe for concurrent use.
type ByID struct {
	Record *Record

	mu sync.Mutex
	// dueFrom is the time of the first pair, or a generation after the first event. Earlier events may predate the standby.
	dueFrom       time.Time
	recent, older map[eventKey]waiting
	rotated       time.Time
	stopped       bool
}

type eventKey struct {
	id   string
	part uint32
}

// waiting is an event that only one side has so far.
type waiting struct {
	active, standby *fsmpb.Fact
	// due is true for an event that was committed after dueFrom.
	due bool
}

// Committed takes an event of the active link.
func (c *ByID) Committed(f *fsmpb.Fact) { c.add(f, waiting{active: f}) }

// Received takes an event of the standby.
func (c *ByID) Received(f *fsmpb.Fact) { c.add(f, waiting{standby: f}) }

func (c *ByID) add(f *fsmpb.Fact, w waiting) {
	if f.Event == "" || Device(f) == "" {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stopped {
		return
	}
	c.expire()
	if c.dueFrom.IsZero() {
		c.dueFrom = time.Now().Add(generation)
	}
	key := eventKey{f.Event, f.Part}
	other := cmp.Or(c.recent[key], c.older[key])
	delete(c.older, key)
	active, standby := cmp.Or(w.active, other.active), cmp.Or(w.standby, other.standby)
	if active == nil || standby == nil {
		w.due = active != nil && !time.Now().Before(c.dueFrom)
		c.recent[key] = w
		return
	}
	delete(c.recent, key)
	c.dueFrom = time.Now()
	c.Record.Compare(active, standby)
}

// Stop ends the comparison, because the standby is becoming the active link.
func (c *ByID) Stop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stopped = true
	c.recent, c.older = nil, nil
}

// Expire counts the copies that are overdue.
func (c *ByID) Expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.expire()
}

func (c *ByID) expire() {
	if time.Since(c.rotated) < generation && len(c.recent) < maxWaiting {
		return
	}
	for _, w := range c.older {
		switch {
		case w.due:
			c.Record.Mismatch(w.active, nil)
		case w.standby != nil: // this node may apply the Raft log too late to compare it
			c.dueFrom = time.Now().Add(2 * generation)
		}
	}
	c.recent, c.older, c.rotated = make(map[eventKey]waiting), c.recent, time.Now()
}
