package clients

import (
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Gaps finds in the recent part of the feed what a client that comes back missed. There
// is one for all clients of a node. It is made when the first one claims a monitor, and
// holds positions only: 16 octets for each switch, device, monitor and session that a
// record concerns, which is less than the record takes in the feed.
type Gaps struct {
	mu         sync.Mutex
	from, upto fsm.Position // records after from and up to upto are in at
	records    int          // how many there are
	at         map[subjectOf][]fsm.Position
	forget     *time.Timer
}

// subjectOf is what a record concerns: a switch, a device of it, a call-type monitor or a session.
type subjectOf struct {
	sw, device    string
	xref, session uint64
	gaps          gapScope // not 0: its gaps instead of its events
}

// gapsKept is how long the positions are kept after the last use.
const gapsKept = 30 * time.Second

// of gives the records after from and up to to that concern a subject. The slice must not
// be changed.
func (x *Gaps) of(feed *fsm.Feed, subject subjectOf, from, to fsm.Position) ([]fsm.Position, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if from.Before(feed.Floor()) {
		return nil, fsm.ErrCursorTooOld // whatever is remembered here, its records are gone
	}
	if err := x.cover(feed, from, to); err != nil {
		return nil, err
	}
	list := x.at[subject]
	after := func(p fsm.Position) int { return sort.Search(len(list), func(i int) bool { return p.Before(list[i]) }) }
	first, end := after(from), after(to)
	return list[first:max(first, end):max(first, end)], nil
}

// cover takes in what is missing. It begins anew for an earlier position, and when most
// of what it has is no longer in the feed.
func (x *Gaps) cover(feed *fsm.Feed, from, to fsm.Position) error {
	switch {
	case x.at == nil, x.upto.Before(feed.Floor()), x.records > 2*feed.Len():
		x.begin(from)
	case from.Before(x.from):
		// As far back again: clients that were away for ever longer begin it anew seldom.
		further := fsm.Position{Index: from.Index - min(from.Index, x.upto.Index-from.Index)}
		if floor := feed.Floor(); further.Before(floor) {
			further = floor
		}
		if from.Before(further) {
			further = from
		}
		x.begin(further)
	}
	if x.forget == nil {
		x.forget = time.AfterFunc(gapsKept, x.drop)
	} else {
		x.forget.Reset(gapsKept)
	}
	if !x.upto.Before(to) {
		return nil
	}
	return feed.Scan(x.upto, func(i fsm.FeedItem) bool {
		at := i.At()
		if to.Before(at) {
			return false
		}
		x.upto = at
		x.records++
		if asker := (subjectOf{session: i.ReplyTo()}); asker.session != 0 {
			x.at[asker] = append(x.at[asker], at)
		} else {
			x.add(i.Record(), at)
		}
		return true
	})
}

func (x *Gaps) begin(from fsm.Position) {
	x.from, x.upto, x.records, x.at = from, from, 0, make(map[subjectOf][]fsm.Position)
}

func (x *Gaps) drop() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.at = nil
}

func (x *Gaps) add(r *fsm.Record, at fsm.Position) {
	put := func(s subjectOf) { x.at[s] = append(x.at[s], at) }
	device := func(id string) {
		if id != "" {
			put(subjectOf{sw: r.Switch, device: id})
		}
	}
	switch r.Kind.(type) {
	case *fsmpb.Record_Call, *fsmpb.Record_Agent, *fsmpb.Record_Feature, *fsmpb.Record_Private:
		put(subjectOf{sw: r.Switch}) // for monitors on everything
	}
	switch k := r.Kind.(type) {
	case *fsmpb.Record_Call:
		for _, h := range k.Call.Heard {
			device(h.Device)
		}
		for _, xref := range k.Call.Followers {
			put(subjectOf{xref: xref})
		}
	case *fsmpb.Record_Agent:
		device(k.Agent.Device)
	case *fsmpb.Record_Feature:
		device(k.Feature.Device)
	case *fsmpb.Record_Private:
		device(k.Private.Via)
	case *fsmpb.Record_Relayed:
		device(k.Relayed.Device)
	case *fsmpb.Record_Status:
		if isLinkGap(r) {
			put(subjectOf{sw: r.Switch, gaps: deviceGaps, device: k.Status.Device})
			put(subjectOf{sw: r.Switch, gaps: allGaps})
		}
	case *fsmpb.Record_MonitorEnded:
		put(subjectOf{session: k.MonitorEnded.Session})
	case *fsmpb.Record_RouteOver:
		put(subjectOf{session: k.RouteOver.Session})
	}
}

// ofMonitor is what of the feed concerns a monitor.
func (c *Conn) ofMonitor(m *Monitor) subjectOf {
	if m.typ == fsmpb.MonitorType_CALL_TYPE {
		return subjectOf{xref: m.Xref}
	}
	return subjectOf{sw: c.l.place.Switch, device: m.Device}
}

// merged puts lists of positions into one, in order, each position once.
func merged(lists [][]fsm.Position) []fsm.Position {
	all := slices.Concat(lists...)
	slices.SortFunc(all, fsm.Position.Compare)
	return slices.Compact(all)
}
