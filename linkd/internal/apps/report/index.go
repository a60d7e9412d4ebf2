package report

import (
	"context"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/apps/appevent"
	"github.com/holdline/holdline/linkd/internal/phone"
)

// refreshEvery keeps an index warm, because decoding a full journal takes longer than a request should.
const refreshEvery = 5 * time.Second

// Index has a summary of each ended call that a switch's journal keeps, so that a report decodes only
// the calls that it returns. It is safe for concurrent use.
type Index struct {
	sw string

	mu     sync.Mutex
	origin uint64 // of the journal's cursors
	erased uint64 // Journal.Erased
	last   uint64 // the number of the last call that was looked at
	contents
	queueIDs map[string]int32
	seatIDs  map[seat]int32
	talks    map[uint32][]talk // by phone.Key of the calling and the called party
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
	number    uint64
	beganMS   int64
	outcome   fsmpb.CallRecord_Outcome
	direction fsmpb.CallRecord_Direction
	keys      []uint32 // phone.Key of each number, queue and switch's ID
	seats     []int32
	ends
	public bool // see endsArePublic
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

// NewIndex returns an empty index, which fills itself when it is used.
func NewIndex(sw string) *Index { return &Index{sw: sw} }

// Run follows the journal until ctx ends.
func (x *Index) Run(ctx context.Context, view func() *fsm.State) {
	tick := time.NewTicker(refreshEvery)
	defer tick.Stop()
	for {
		x.at(view())
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// at returns the summaries of the calls that a view has. If a later view has come first, the calls
// that it had deleted may be missing.
func (x *Index) at(v *fsm.State) contents {
	x.mu.Lock()
	defer x.mu.Unlock()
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
		if c, ok := v.EndedCall(x.sw, x.last+1); ok {
			x.add(x.last+1, c)
		}
	}
	if above(x.calls, kept.GetFloor()) > len(x.calls)/8 {
		x.drop(func(n uint64) bool { return n <= kept.GetFloor() })
	}
	return contents{within(x.calls, kept), within(x.visits, kept), x.queues, x.seats}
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
	s := summary{number: number, beganMS: c.BeganMs, outcome: c.Outcome, direction: c.Direction, ends: ends{c.Calling, c.Called}, public: endsArePublic(c)}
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
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.talks[key]
}
