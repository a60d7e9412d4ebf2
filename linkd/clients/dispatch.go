package clients

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Each connection reads the whole feed, so a thousand agent desktops would each wake for every log
// entry. An idle connection with few monitors parks instead. Its listener's dispatcher reads the
// feed once for all of them, and wakes one at the first record that may concern it.

const (
	// maxParkedMonitors bounds the monitors of a connection that parks.
	maxParkedMonitors = 16
	// maxParked is how long a connection stays parked while the feed moves. It then records its
	// position, which must stay within the feed for a replay.
	maxParked = time.Second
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
	subjects []subjectOf
	woken    chan struct{}
	cursor   // where the connection reads on; the dispatcher's lock guards it
}

type dispatcher struct {
	first chan struct{} // one slot: the first connection has parked

	mu sync.Mutex
	cursor
	terms  terms
	since  time.Time // when the first one parked
	parked map[*parking]bool
	by     map[subjectOf][]*parking
}

func newDispatcher() *dispatcher {
	return &dispatcher{first: make(chan struct{}, 1), parked: make(map[*parking]bool), by: make(map[subjectOf][]*parking)}
}

// awaitFeed returns a channel that is closed when the connection has to read the feed again:
// changed, unless it parks. seen are the terms from before its last pass.
func (c *Conn) awaitFeed(changed <-chan struct{}, seen terms) <-chan struct{} {
	s := &c.Session
	if !s.met || s.owes || len(s.queue)+len(s.pending)+len(c.due)+len(c.held) > 0 || c.gap != nil || c.fetching || c.paused() || len(s.monitors.byXref) > maxParkedMonitors {
		return changed
	}
	p := &parking{subjects: []subjectOf{{session: s.ID}}, woken: make(chan struct{}), cursor: cursor{c.at, c.seq}}
	for _, m := range s.monitors.byXref {
		if m.typ != fsmpb.MonitorType_DEVICE_TYPE || m.Device == "" {
			return changed
		}
		p.subjects = append(p.subjects, subjectOf{device: m.Device})
	}
	if !c.l.dispatcher.park(p, seen) {
		return changed
	}
	c.parking = p
	return p.woken
}

// unpark moves a parked connection past the records that did not concern it.
func (c *Conn) unpark() {
	if p, d := c.parking, c.l.dispatcher; p != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.wake(p)
		c.at, c.seq, c.parking = p.at, p.seq, nil
	}
}

// park fails if the dispatcher has passed something that the connection has not seen.
func (d *dispatcher) park(p *parking, seen terms) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.parked) == 0 {
		d.cursor, d.terms, d.since = p.cursor, seen, time.Now()
		signal(d.first)
	}
	if p.at.Before(d.at) || seen != d.terms {
		return false
	}
	d.parked[p] = true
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
		if d.by[s] = slices.DeleteFunc(d.by[s], func(o *parking) bool { return o == p }); len(d.by[s]) == 0 {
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

func (d *dispatcher) wakeFor(s subjectOf) {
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

// pass reads the new records, and reports whether connections are still parked.
func (d *dispatcher) pass(l *Listener) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.parked) == 0 {
		return false
	}
	v := l.d.Replica.View()
	if l.termsOf(v) != d.terms || v.Feed().After(d.at, func(r *fsm.Record) bool {
		if r.Switch == "" || r.Switch == l.place.Switch {
			d.wakeConcerned(r)
		}
		d.cursor = cursor{fsm.PositionOf(r.Position), d.seq + 1}
		return len(d.parked) > 0
	}) != nil || time.Since(d.since) >= maxParked {
		d.wakeAll()
	}
	return len(d.parked) > 0
}

// wakeConcerned wakes the connections for which Conn.record may do something with a record.
func (d *dispatcher) wakeConcerned(r *fsm.Record) {
	switch k := r.Kind.(type) {
	case *fsmpb.Record_Call:
		for _, h := range k.Call.Heard {
			d.wakeFor(subjectOf{device: h.Device})
		}
	case *fsmpb.Record_Agent:
		d.wakeFor(subjectOf{device: k.Agent.Device})
	case *fsmpb.Record_Feature:
		d.wakeFor(subjectOf{device: k.Feature.Device})
	case *fsmpb.Record_Private:
		d.wakeFor(subjectOf{device: k.Private.Via})
	case *fsmpb.Record_Relayed:
		d.wakeFor(subjectOf{device: k.Relayed.Device})
	case *fsmpb.Record_Reply:
		d.wakeFor(subjectOf{session: k.Reply.Session})
	case *fsmpb.Record_MonitorEnded:
		d.wakeFor(subjectOf{session: k.MonitorEnded.Session})
	case *fsmpb.Record_Session:
		d.wakeFor(subjectOf{session: k.Session.Session})
	case *fsmpb.Record_Route:
		d.wakeFor(subjectOf{session: k.Route.Session})
	case *fsmpb.Record_RouteOver:
		d.wakeFor(subjectOf{session: k.RouteOver.Session})
	case *fsmpb.Record_Unsynced, *fsmpb.Record_Renamed:
	default:
		d.wakeAll()
	}
}
