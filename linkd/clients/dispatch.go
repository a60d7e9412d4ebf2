package clients

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// If each connection read the whole feed, a thousand agent desktops would each wake for every log
// entry. A listener's dispatcher reads it once, and notes the last record that concerns each device
// and session. A connection with few monitors skips to the dispatcher's position if nothing
// concerns it, and parks there until something does.

const (
	// maxParkedMonitors bounds the monitors of a connection that parks.
	maxParkedMonitors = 16
	// maxParked is how long a connection stays parked while the feed moves. It then records its
	// position, which must stay within the feed for a replay.
	maxParked = time.Second
	// maxSubjects bounds what the dispatcher remembers; it then starts again.
	maxSubjects = 1 << 18
)

// cursor is a position in the feed, and the number of records up to it.
type cursor struct {
	at  fsm.Position
	seq uint64
}

// terms is the state outside the feed on which an idle connection acts.
type terms struct {
	clients, asked           uint64
	formed                   uint32
	seeding, drained, island bool
}

func (l *Listener) termsOf(v *fsm.State) terms {
	self, _ := v.Node(l.d.Node)
	return terms{v.ClientsChanged(), v.Asked(), v.Formed(), v.Seeding(), self.GetDrained(), v.Island() != nil}
}

// parking is one stay of a connection with the dispatcher.
type parking struct {
	subjects []fsm.Subject
	woken    chan struct{}
	cursor   // where the connection reads on; the dispatcher's lock guards it
}

type dispatcher struct {
	first chan struct{} // one slot: the first connection has parked

	mu sync.Mutex
	cursor
	terms  terms
	last   map[fsm.Subject]fsm.Position // nil: the dispatcher is stopped
	all    fsm.Position                 // the last record that may concern every connection
	woke   time.Time                    // when all were last woken
	used   bool                         // a connection has parked since then
	parked map[*parking]bool
	by     map[fsm.Subject][]*parking
}

func newDispatcher() *dispatcher {
	return &dispatcher{first: make(chan struct{}, 1), parked: make(map[*parking]bool), by: make(map[fsm.Subject][]*parking)}
}

// subjects lists what concerns a connection; nil if it has to read every record.
func (c *Conn) subjects() []fsm.Subject {
	s := &c.Session
	if len(s.monitors.byXref) > maxParkedMonitors {
		return nil
	}
	list := append(make([]fsm.Subject, 0, 3+len(s.monitors.byXref)), fsm.SessionSubject(s.ID), fsm.HolderSubject(s.ID))
	if !s.attachment.IsActive() {
		list = append(list, fsm.ConnectionSubject(s.nonce))
	}
	for _, m := range s.monitors.byXref {
		if m.typ != fsmpb.MonitorType_DEVICE_TYPE || m.Device == "" {
			return nil
		}
		list = append(list, fsm.DeviceSubject(c.l.place.Switch, m.Device))
	}
	return list
}

// skip moves the connection to the dispatcher's position if no record on the way concerns it.
func (c *Conn) skip() bool {
	subjects, d := c.subjects(), c.l.dispatcher
	if subjects == nil {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if !c.feed.at.Before(d.at) || !d.clear(c.feed.at, subjects) {
		return false
	}
	c.feed.cursor = d.cursor
	return true
}

// clear reports whether no record that the dispatcher has read after a position concerns the
// subjects. The caller holds mu.
func (d *dispatcher) clear(after fsm.Position, subjects []fsm.Subject) bool {
	return d.last != nil && !after.Before(d.all) && !slices.ContainsFunc(subjects, func(s fsm.Subject) bool { return after.Before(d.last[s]) })
}

// awaitFeed returns a channel that is closed when the connection has to read the feed again:
// changed, unless it parks. seen are the terms from before its last pass.
func (c *Conn) awaitFeed(changed <-chan struct{}, seen terms) <-chan struct{} {
	subjects := c.subjects()
	if subjects == nil || !c.mayPark() {
		return changed
	}
	p := &parking{subjects: subjects, woken: make(chan struct{}), cursor: c.feed.cursor}
	if !c.l.dispatcher.park(p, seen) {
		return changed
	}
	c.feed.parking = p
	return p.woken
}

// mayPark reports whether the connection waits for nothing but its own next record. That includes the
// reply to a MonitorStart, which all returning desktops await for as long as their node lags.
func (c *Conn) mayPark() bool {
	switch s := &c.Session; {
	case !s.Attached(), c.liveness.Challenged(): // its session is not settled
		return false
	case s.queued(), s.applicant.demand > ownWindow: // its admission depends on every entry
		return false
	case s.requests.work+len(c.feed.atEnd)+len(c.held) > 0: // it owes an urgent response
		return false
	case c.replay != nil, c.feed.secret.waiting, c.paused(): // it has unread records
		return false
	}
	return true
}

// unpark moves a parked connection past the records that did not concern it.
func (f *feedReader) unpark(d *dispatcher) {
	if f.parking == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.wake(f.parking)
	f.cursor, f.parking = f.parking.cursor, nil
}

// park fails if the dispatcher has passed something that the connection must see.
func (d *dispatcher) park(p *parking, seen terms) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.last == nil {
		d.cursor, d.all, d.terms, d.woke, d.last = p.cursor, p.at, seen, time.Now(), make(map[fsm.Subject]fsm.Position)
		signal(d.first)
	}
	if !d.clear(p.at, p.subjects) || seen != d.terms {
		return false
	}
	d.parked[p], d.used = true, true
	for _, s := range p.subjects {
		d.by[s] = append(d.by[s], p)
	}
	return true
}

// wake ends a stay at the dispatcher's cursor. The caller holds mu.
func (d *dispatcher) wake(p *parking) {
	if !d.parked[p] {
		return
	}
	delete(d.parked, p)
	for _, s := range p.subjects {
		d.by[s] = slices.DeleteFunc(d.by[s], func(o *parking) bool { return o == p })
		if len(d.by[s]) == 0 {
			delete(d.by, s)
		}
	}
	if p.at.Before(d.at) {
		p.cursor = d.cursor
	}
	close(p.woken)
}

func (d *dispatcher) wakeAll() {
	for p := range d.parked {
		d.wake(p)
	}
}

// wakeFor notes that the record at a position concerns a subject.
func (d *dispatcher) wakeFor(s fsm.Subject, at fsm.Position) {
	d.last[s] = at
	for len(d.by[s]) > 0 {
		d.wake(d.by[s][0])
	}
}

// dispatch runs the listener's dispatcher until ctx ends.
func (l *Listener) dispatch(ctx context.Context) {
	for {
		changed := l.d.Replica.Changed()
		if !l.dispatcher.pass(l) {
			changed = nil
		}
		select {
		case <-changed:
		case <-l.dispatcher.first:
		case <-ctx.Done():
			return
		}
	}
}

// pass reads the new records, and reports whether the dispatcher is still running.
func (d *dispatcher) pass(l *Listener) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.last == nil {
		return false
	}
	v := l.d.Replica.View()
	stop := l.termsOf(v) != d.terms || len(d.last) > maxSubjects || v.Feed().Scan(d.at, func(i fsm.FeedItem) bool {
		switch {
		case !i.Of(l.place.Switch):
		case i.Broadcast():
			d.all = i.At()
			d.wakeAll()
		default:
			for _, s := range i.Subjects() {
				d.wakeFor(s, i.At())
			}
		}
		d.cursor = cursor{i.At(), d.seq + 1}
		return true
	}) != nil
	if stop || time.Since(d.woke) >= maxParked {
		d.wakeAll()
		if stop || !d.used {
			d.last = nil
		}
		d.woke, d.used = time.Now(), false
	}
	return d.last != nil
}
