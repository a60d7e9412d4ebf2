package report

import (
	"context"
	"slices"
	"sort"
	"sync/atomic"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/internal/phone"
)

// checkEvery is the number of calls after which long work checks whether it is cancelled.
const checkEvery = 256

// Index has a summary of each ended call that a switch's journal keeps, so that a report decodes only
// the calls that it returns. It is safe for concurrent use.
type Index struct {
	sw    string
	users int                      // guarded by Indexes.mu
	ready atomic.Pointer[prepared] // for readers that must not wait

	lock   chan struct{} // has an item while the fields below are in use
	origin uint64        // of the journal's cursors
	erased uint64        // Journal.Erased
	last   uint64        // the number of the last call that was looked at
	contents
	queueIDs map[string]int32
	seatIDs  map[seat]int32
	talks    map[uint32][]talk // by phone.Key of the calling and the called party
}

// prepared has the summaries that an index had after its last update.
type prepared struct {
	origin uint64
	calls  []summary
}

// contents are only appended to, so a copy needs no lock.
type contents struct {
	calls  []summary // by number
	visits []visit   // by number; apart from calls, because the figures read nothing else
	queues []string  // by visit.queue
	seats  []seat    // by summary.seats
}

// summary is what a search selects an ended call by.
type summary struct {
	number  uint64
	beganMS int64
	endedMS int64
	keys    []uint32 // phone.Key of each number, queue and switch's ID
	seats   []int32
	ends
	outcome, direction uint8 // CallRecord's, in less memory
	public             bool  // see endsArePublic
}

// seat is a DN with the agent at it.
type seat struct{ device, agent string }

// visit is a fsmpb.Visit without names.
type visit struct {
	number                    uint64 // of its call
	enteredMS, waitMS, talkMS int64
	queue                     int32
	result                    fsmpb.Visit_Result
	talking                   bool
}

func visitOf(x *fsmpb.Visit) visit {
	return visit{enteredMS: x.EnteredMs, waitMS: x.WaitMs, talkMS: x.TalkMs, result: x.Result, talking: x.Talking}
}

// newIndex returns an empty index, which fills itself when it is used.
func newIndex(sw string) *Index { return &Index{sw: sw, lock: make(chan struct{}, 1)} }

// Refresh adds a view's new calls, until ctx ends.
func (x *Index) Refresh(ctx context.Context, v *fsm.State) { _, _ = x.at(ctx, v) }

// at returns the summaries of the calls that a view has. If a later view has come first, the calls
// that it had deleted may be missing. Its only error is that of ctx, and the next call continues its work.
func (x *Index) at(ctx context.Context, v *fsm.State) (contents, error) {
	select {
	case x.lock <- struct{}{}:
		defer func() { <-x.lock }()
	case <-ctx.Done():
		return contents{}, ctx.Err()
	}
	defer func() { x.ready.Store(&prepared{x.origin, x.calls}) }()
	j, _ := v.Journal(x.sw)
	kept := j.GetEnded()
	if origin := appevent.EndedOrigin(v, j); origin != x.origin {
		x.origin, x.erased, x.last, x.contents = origin, j.GetErased(), 0, contents{}
		x.queueIDs, x.seatIDs, x.talks = make(map[string]int32), make(map[seat]int32), make(map[uint32][]talk)
	}
	if j.GetErased() > x.erased {
		x.erased = j.Erased
		x.drop(func(n uint64) bool { return n <= kept.Last && !v.HasEndedCall(x.sw, n) })
	}
	for x.last = max(x.last, kept.GetFloor()); x.last < kept.GetLast(); x.last++ {
		if x.last%checkEvery == 0 && ctx.Err() != nil {
			return contents{}, ctx.Err()
		}
		if c, ok := v.EndedCall(x.sw, x.last+1); ok {
			x.add(x.last+1, c)
		}
	}
	if above(x.calls, kept.GetFloor()) > len(x.calls)/8 {
		x.drop(func(n uint64) bool { return n <= kept.GetFloor() })
	}
	return contents{within(x.calls, kept), within(x.visits, kept), x.queues, x.seats}, nil
}

// drop replaces the contents by a copy without some calls.
func (x *Index) drop(gone func(number uint64) bool) {
	x.calls, x.visits = without(x.calls, gone), without(x.visits, gone)
	for key, talks := range x.talks {
		if x.talks[key] = without(talks, gone); len(x.talks[key]) == 0 {
			delete(x.talks, key)
		}
	}
}

// ofCall is an item of a list in the order of the journal's ended calls.
type ofCall interface{ call() uint64 }

func (s summary) call() uint64 { return s.number }
func (v visit) call() uint64   { return v.number }
func (t talk) call() uint64    { return t.number }

func without[T ofCall](list []T, gone func(number uint64) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(item T) bool { return gone(item.call()) })
}

// above returns the place of the first item with a higher number.
func above[T ofCall](list []T, number uint64) int {
	return sort.Search(len(list), func(i int) bool { return list[i].call() > number })
}

func within[T ofCall](list []T, s *fsmpb.Span) []T {
	return list[above(list, s.GetFloor()):above(list, s.GetLast())]
}

// intern returns a value's place in a list, to which it adds a new one.
func intern[T comparable](ids map[T]int32, list *[]T, value T) int32 {
	id, known := ids[value]
	if !known {
		id = int32(len(*list))
		ids[value], *list = id, append(*list, value)
	}
	return id
}

func (x *Index) add(number uint64, c *fsmpb.CallRecord) {
	s := summary{number: number, beganMS: c.BeganMs, endedMS: c.ChangedMs, ends: ends{c.Calling, c.Called}, public: endsArePublic(c)}
	s.outcome, s.direction = uint8(c.Outcome), uint8(c.Direction)
	note := func(names ...string) {
		for _, name := range names {
			if key := phone.Key(name); name != "" && !slices.Contains(s.keys, key) {
				s.keys = append(s.keys, key)
			}
		}
	}
	if note(c.Calling, c.Called); reached(c) {
		for _, key := range s.keys {
			x.talks[key] = append(x.talks[key], talk{number: number, beganMS: c.BeganMs})
		}
	}
	note(c.Queue)
	note(c.SwitchCallIds...)
	note(c.LinkageIds...)
	for _, p := range c.Parties {
		if note(p.Device); p.Dn {
			s.seats = append(s.seats, intern(x.seatIDs, &x.seats, seat{p.Device, p.Agent}))
		}
	}
	for _, stay := range c.Visits {
		note(stay.Queue)
		v := visitOf(stay)
		v.number, v.queue = number, intern(x.queueIDs, &x.queues, stay.Queue)
		x.visits = append(x.visits, v)
	}
	x.calls = append(x.calls, s)
}

// talksWith returns the ended conversations that may have a number.
func (x *Index) talksWith(key uint32) []talk {
	x.lock <- struct{}{}
	defer func() { <-x.lock }()
	return x.talks[key]
}
