package probe

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
	"github.com/holdline/holdline/linkd/internal/clock"
)

const (
	// maxLag is the highest monitor_lag, and so the longest wait for a copy. A lag up to tolerableLag needs no setting.
	maxLag, tolerableLag = 5 * time.Second, 250 * time.Millisecond
	// warmUp, plus the lag, is how long after a monitor's start the other's events may predate it.
	warmUp = time.Second
	// maxEarly bounds the events of one device that may predate the other monitor.
	maxEarly = 32
)

// stream is one monitor's events, and their times of arrival.
type stream struct {
	started time.Time
	events  []*fsmpb.Fact
	times   []time.Time
}

// comparison classifies the first association's events by their copies on another.
type comparison struct {
	record evidence.Record
	// calls counts the call events with a counterpart, and extra the events that only the other association has.
	calls, extra uint64
	// parties has the calling and called parties of those call events.
	parties map[string]bool
	// delays has the time between the two copies of each event.
	delays []time.Duration
}

func newComparison() *comparison { return &comparison{parties: make(map[string]bool)} }

// listen collects events, and compares those of the associations that have monitors with the first one's.
func (r *Report) listen(ctx context.Context, standbys ...*association) {
	clock.Sleep(ctx, r.o.Listen)
	r.listened += r.o.Listen
	end := time.Now()
	for _, a := range standbys {
		if a.wanted == 0 || len(a.watched()) == 0 {
			continue
		}
		a.comparison = r.compare(a, end)
		for a.comparison.awaitsCopies() && time.Since(end) < maxLag && ctx.Err() == nil {
			clock.Sleep(ctx, tolerableLag)
			a.comparison = r.compare(a, end)
		}
		if a.comparison.calls > 0 {
			r.older.fate = max(r.older.fate, kept)
		}
	}
}

func (r *Report) compare(a *association, end time.Time) *comparison {
	c := newComparison()
	margin := warmUp + max(r.o.Switch.MonitorLag, repeated(r.attempts[0].monitorDelays()))
	for _, device := range a.watched() {
		own, _ := a.stream(device)
		if active, ok := r.attempts[0].stream(device); ok {
			from := own.started.Add(margin)
			active, own = commonStart(active.since(own.started), own, from, end)
			c.add(active, own, from, end)
		}
	}
	return c
}

// since omits the events that arrived before a time.
func (s stream) since(t time.Time) stream { return s.skip(s.countBefore(t)) }

func (s stream) countBefore(t time.Time) int {
	n, _ := slices.BinarySearchFunc(s.times, t, time.Time.Compare)
	return n
}

func (s stream) skip(n int) stream { return stream{s.started, s.events[n:], s.times[n:]} }

// commonStart omits those of one stream's events before from that leave the fewest faults. Among equal events,
// one that predates the other monitor would otherwise shift all later pairs.
func commonStart(active, own stream, from, end time.Time) (stream, stream) {
	best := [2]stream{active, own}
	fewest := uint64(math.MaxUint64)
	try := func(active, own stream) {
		c := newComparison()
		c.add(active, own, from, end)
		if faults := c.faults(); faults < fewest {
			best = [2]stream{active, own}
			fewest = faults
		}
	}
	try(active, own)
	for n := 1; n <= maxEarly && fewest > 0; n++ {
		if n <= active.countBefore(from) {
			try(active.skip(n), own)
		}
		if n <= own.countBefore(from) {
			try(active, own.skip(n))
		}
	}
	return best[0], best[1]
}

// add compares one device's events. One without a counterpart counts only if it arrived between from and end.
func (c *comparison) add(active, own stream, from, end time.Time) {
	isDue := func(at time.Time) bool { return at.After(from) && at.Before(end) }
	events, times := active.events, active.times
	paired := make([]bool, len(own.events))
	for i, j := range evidence.Align(events, own.events) {
		if j < 0 {
			if isDue(times[i]) {
				c.record.Mismatch(events[i], nil)
			}
			continue
		}
		paired[j] = true
		c.record.Compare(events[i], own.events[j])
		c.delays = append(c.delays, times[i].Sub(own.times[j]).Abs())
		if e := events[i].GetCall(); e != nil {
			c.calls++
			c.parties[e.Calling.GetId()], c.parties[e.Called.GetId()] = true, true
		}
	}
	for j, at := range own.times {
		if !paired[j] && isDue(at) {
			c.extra++
		}
	}
}

func (c *comparison) faults() uint64 {
	t := c.record.Tally()
	return t.Differed + t.Missing + c.extra
}

func (c *comparison) awaitsCopies() bool { return c.record.Tally().Missing+c.extra > 0 }

// fault describes how the events differ; empty: they do not.
func (c *comparison) fault() string {
	switch t := c.record.Tally(); {
	case t.Missing > 0 && t.Matched+t.Differed == 0:
		return "it accepts monitors, but sends no events"
	case t.Example != "":
		return t.Example
	case c.extra > 0:
		return "it has events that the first association lacks"
	}
	return ""
}

func (c *comparison) String() string {
	t := c.record.Tally()
	text := fmt.Sprintf("%s matched, %d differed, %d never came", count(t.Matched, "event"), t.Differed, t.Missing)
	return text + either(c.extra > 0, fmt.Sprintf(", %d came only here", c.extra), "")
}

// monitorDelays returns the time between the first and the last monitor's copy of each Delivered and
// Established that occurs once in its call.
func (a *association) monitorDelays() (delays []time.Duration) {
	type key struct {
		kind                  fsmpb.EventType
		call, device, calling string
	}
	arrivals, recurs := make(map[key][]time.Time), make(map[key]bool)
	for _, device := range a.watched() {
		s, _ := a.stream(device)
		seen := make(map[key]bool)
		for i, f := range s.events {
			if e := f.GetCall(); e.GetType() == fsmpb.EventType_DELIVERED || e.GetType() == fsmpb.EventType_ESTABLISHED {
				k := key{e.Type, e.Subject.GetCall(), e.Subject.GetDevice(), e.Calling.GetId()}
				recurs[k] = recurs[k] || seen[k]
				seen[k] = true
				arrivals[k] = append(arrivals[k], s.times[i])
			}
		}
	}
	for k, times := range arrivals {
		if !recurs[k] && len(times) > 1 {
			slices.SortFunc(times, time.Time.Compare)
			delays = append(delays, times[len(times)-1].Sub(times[0]))
		}
	}
	return delays
}

// repeated returns the longest delay that has occurred twice. A single one may be a stall of the network.
func repeated(delays []time.Duration) time.Duration {
	if len(delays) < 2 {
		return 0
	}
	return slices.Sorted(slices.Values(delays))[len(delays)-2]
}

// lag returns how far copies of an event were apart, between monitors or between associations that agree.
func (r *Report) lag() time.Duration {
	lag := repeated(r.attempts[0].monitorDelays())
	for _, a := range r.attempts {
		if c := a.comparison; c != nil && c.fault() == "" {
			lag = max(lag, repeated(c.delays))
		}
	}
	return lag
}

// hasExternalParty reports whether a comparison includes a party that is not a DN. Links can differ in those alone.
func (r *Report) hasExternalParty(c *comparison) bool {
	parties := maps.Clone(c.parties)
	delete(parties, "")
	for _, dn := range r.o.Switch.InOrder() {
		delete(parties, dn.Number)
	}
	return len(parties) > 0
}
