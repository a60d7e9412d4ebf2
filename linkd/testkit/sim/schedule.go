package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Fault is one injected fault.
type Fault struct {
	Kind Kind
	// Node is the target: 0 is the leader at the start of the episode, and the others follow
	// it in the order of their IDs.
	Node int
	// At is the start within the episode, and For the duration, in milliseconds.
	At, For int
	// Variant selects among the forms of a kind, such as a log line or a direction.
	Variant int
}

func milliseconds(n int) time.Duration { return time.Duration(n) * time.Millisecond }

// lastStrike is the latest time at which a fault can end a process or a connection.
func (f Fault) lastStrike() int {
	if kinds[f.Kind].sudden {
		return f.At
	}
	return f.At + f.For + int(kinds[f.Kind].maxPause.Milliseconds())
}

// Episode is the faults between two checks.
type Episode []Fault

// String is Go source, to be kept as a regression test.
func (e Episode) String() string {
	var all []string
	for _, f := range e {
		all = append(all, fmt.Sprintf("{%q, %d, %d, %d, %d}", f.Kind, f.Node, f.At, f.For, f.Variant))
	}
	return "{" + strings.Join(all, ", ") + "}"
}

func (e Episode) has(kinds ...Kind) bool {
	return slices.ContainsFunc(e, func(f Fault) bool { return slices.Contains(kinds, f.Kind) })
}

// only reports whether the episode is a single fault of one of the kinds.
func (e Episode) only(kinds ...Kind) bool { return len(e) == 1 && e.has(kinds...) }

func (e Episode) without(kinds ...Kind) Episode {
	return slices.DeleteFunc(slices.Clone(e), func(f Fault) bool { return slices.Contains(kinds, f.Kind) })
}

// length is the time until the last fault ends.
func (e Episode) length() (d time.Duration) {
	for _, f := range e {
		d = max(d, milliseconds(f.At+f.For))
	}
	return d
}

// lengthOf adds up the durations of the faults of some kinds.
func (e Episode) lengthOf(kinds ...Kind) (d time.Duration) {
	for _, f := range e {
		if slices.Contains(kinds, f.Kind) {
			d += milliseconds(f.For)
		}
	}
	return d
}

// slowSyncs adds up the times that the episode's slow disks take for one sync.
func (e Episode) slowSyncs() (d time.Duration) {
	for _, f := range e {
		switch f.Kind {
		case SlowDisk, SlowStorage:
			d += diskDelay(f.Variant)
		case SlowFollower:
			d += followerSync(f.Variant)
		}
	}
	return d
}

// worst returns the kind that may interrupt the events for longest.
func (e Episode) worst() Kind {
	return slices.MaxFunc(e, func(a, b Fault) int { return int(kinds[a.Kind].maxPause - kinds[b.Kind].maxPause) }).Kind
}

// laterPauses is how much longer than the worst fault's own pause the pauses of all faults can last, if each
// starts with its fault.
func (e Episode) laterPauses() time.Duration {
	var longest, from, until time.Duration
	for _, f := range slices.SortedFunc(slices.Values(e), func(a, b Fault) int { return a.At - b.At }) {
		start := milliseconds(f.At)
		if start > until || until == 0 {
			from = start
		}
		until = max(until, start+kinds[f.Kind].maxPause)
		longest = max(longest, until-from)
	}
	return longest - kinds[e.worst()].maxPause
}
