package report

import (
	"cmp"
	"context"
	"slices"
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
	queueIDs map[string]int
}

// contents are only appended to, so a copy needs no lock.
type contents struct {
	calls  []summary // by number
	queues []string  // by visit.queue
}

// summary is what reports select an ended call by.
type summary struct {
	number           uint64
	beganMS, endedMS int64
	outcome          fsmpb.CallRecord_Outcome
	direction        fsmpb.CallRecord_Direction
	customer         uint32   // phone.Key of customerOf
	reached          bool     // see reached
	keys             []uint32 // phone.Key of each number, queue and switch's ID
	dns              []seat
	visits           []visit
}

// seat is a DN with the agent at it.
type seat struct{ device, agent string }

// visit is a fsmpb.Visit without names.
type visit struct {
	enteredMS, waitMS, talkMS int64
	queue                     int
	result                    fsmpb.Visit_Result
	talking                   bool
}

func visitOf(x *fsmpb.Visit) visit {
	return visit{enteredMS: x.EnteredMs, waitMS: x.WaitMs, talkMS: x.TalkMs, result: x.Result, talking: x.Talking}
}

// NewIndex returns an empty index, which fills itself when it is used.
func NewIndex(sw string) *Index { return &Index{sw: sw, queueIDs: make(map[string]int)} }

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
	if origin := appevent.Origin(v, x.sw, j.GetEpoch()); origin != x.origin {
		x.origin, x.erased, x.last, x.contents, x.queueIDs = origin, j.GetErased(), 0, contents{}, make(map[string]int)
	}
	if j.GetErased() > x.erased {
		x.erased, x.calls = j.Erased, slices.DeleteFunc(slices.Clone(x.calls), func(s summary) bool {
			return s.number <= kept.Last && !v.HasEndedCall(x.sw, s.number)
		})
	}
	for x.last = max(x.last, kept.GetFloor()); x.last < kept.GetLast(); x.last++ {
		if c, ok := v.EndedCall(x.sw, x.last+1); ok {
			x.calls = append(x.calls, x.summarise(x.last+1, c))
		}
	}
	first := above(x.calls, kept.GetFloor())
	if first > len(x.calls)/8 {
		x.calls, first = slices.Clone(x.calls[first:]), 0
	}
	return contents{x.calls[first:above(x.calls, kept.GetLast())], x.queues}
}

// above returns the place of the first call with a higher number.
func above(calls []summary, number uint64) int {
	i, _ := slices.BinarySearchFunc(calls, number+1, func(s summary, n uint64) int { return cmp.Compare(s.number, n) })
	return i
}

func (x *Index) summarise(number uint64, c *fsmpb.CallRecord) summary {
	s := summary{
		number: number, beganMS: c.BeganMs, endedMS: c.ChangedMs, outcome: c.Outcome, direction: c.Direction,
		customer: phone.Key(customerOf(c.Direction == fsmpb.CallRecord_OUTBOUND, c.Calling, c.Called)), reached: reached(c),
	}
	note := func(names ...string) {
		for _, name := range names {
			if key := phone.Key(name); name != "" && !slices.Contains(s.keys, key) {
				s.keys = append(s.keys, key)
			}
		}
	}
	note(c.Calling, c.Called, c.Queue)
	note(c.SwitchCallIds...)
	note(c.LinkageIds...)
	for _, p := range c.Parties {
		if note(p.Device); p.Dn {
			s.dns = append(s.dns, seat{p.Device, p.Agent})
		}
	}
	for _, v := range c.Visits {
		id, known := x.queueIDs[v.Queue]
		if !known {
			id = len(x.queues)
			x.queueIDs[v.Queue], x.queues = id, append(x.queues, v.Queue)
		}
		note(v.Queue)
		s.visits = append(s.visits, visitOf(v))
		s.visits[len(s.visits)-1].queue = id
	}
	return s
}
