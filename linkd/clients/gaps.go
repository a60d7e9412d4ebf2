package clients

import (
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Gaps indexes the feed by subject, to find the records that a returning client has missed. A node has one for
// all clients. It is built on demand, and takes 16 bytes for each subject of a record.
type Gaps struct {
	mu         sync.Mutex
	from, upto fsm.Position // records after from and up to upto are in at
	records    int          // how many there are
	at         map[fsm.Subject][]fsm.Position
	forget     *time.Timer
}

// gapsKept is how long the positions are kept after the last use.
const gapsKept = 30 * time.Second

// of gives the records after from and up to to that concern a subject. The slice must not
// be changed.
func (x *Gaps) of(feed *fsm.Feed, subject fsm.Subject, from, to fsm.Position) ([]fsm.Position, error) {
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
		for _, s := range i.Subjects() {
			x.at[s] = append(x.at[s], at)
		}
		return true
	})
}

func (x *Gaps) begin(from fsm.Position) {
	x.from, x.upto, x.records, x.at = from, from, 0, make(map[fsm.Subject][]fsm.Position)
}

func (x *Gaps) drop() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.at = nil
}

// subjectOf returns the subject under which a monitor's records are indexed.
func (c *Conn) subjectOf(m *Monitor) fsm.Subject {
	if m.typ == fsmpb.MonitorType_CALL_TYPE {
		return fsm.FollowerSubject(m.Xref)
	}
	if m.Device == "" {
		return fsm.SwitchSubject(c.l.place.Switch)
	}
	return fsm.DeviceSubject(c.l.place.Switch, m.Device)
}

// merged puts lists of positions into one, in order, each position once.
func merged(lists [][]fsm.Position) []fsm.Position {
	all := slices.Concat(lists...)
	slices.SortFunc(all, fsm.Position.Compare)
	return slices.Compact(all)
}
