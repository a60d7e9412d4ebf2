package sim

import (
	"fmt"
	"math/rand/v2"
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

// prolong makes one fault in ten last 15 to 60 s, which outlasts the keepalives and linger.
func (f *Fault) prolong(rnd *rand.Rand) {
	if rnd.IntN(10) == 0 {
		f.For = 15000 + rnd.IntN(45001)
	}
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

// harmed lists the nodes that a harmful fault strikes.
func (e Episode) harmed(nodes int) (all []int) {
	for node := range nodes {
		if slices.ContainsFunc(e, func(f Fault) bool { return kinds[f.Kind].shared || f.Node == node && !kinds[f.Kind].harmless }) {
			all = append(all, node)
		}
	}
	return all
}

// allowedGap is the liveness bound while a quorum is unharmed: the sum of what each fault
// may cost. It also returns the most disruptive kind.
func (e Episode) allowedGap() (gap time.Duration, worst Kind) {
	for _, f := range e {
		gap += kinds[f.Kind].gap
		if f.Kind == SlowDisk && e.stallsCommits() { // a reconnect takes several commits, and no transfer succeeds
			gap += time.Duration(f.For) * time.Millisecond
		}
		if f.Kind == LinkStopsEvents {
			gap += min(time.Duration(f.For)*time.Millisecond, stoppedEventsGap)
		}
		if worst == "" || kinds[f.Kind].gap > kinds[worst].gap {
			worst = f.Kind
		}
	}
	return gap, worst
}

// Generate draws episodes of the given kinds. In most of them the harmful faults strike a
// minority of the nodes, so that no event may be lost. In the others they strike any node,
// but destroy no data and step no clock.
func Generate(seed uint64, nodes, episodes int, from []Kind) (all []Episode) {
	rnd := rand.New(rand.NewPCG(seed, 1))
	for len(all) < episodes {
		victims := rnd.Perm(nodes)
		if rnd.IntN(3) > 0 {
			victims = append([]int{0}, slices.DeleteFunc(victims, func(n int) bool { return n == 0 })...)
		}
		minority := rnd.IntN(5) > 0
		if minority {
			victims = victims[:nodes/2]
		}
		var e Episode
		for range []int{1, 3, 6, 9, 12}[rnd.IntN(5)] {
			f := Fault{Kind: from[rnd.IntN(len(from))], Node: victims[rnd.IntN(len(victims))], At: rnd.IntN(1 + 500*len(e)), Variant: rnd.IntN(100)}
			f.For = 100 + rnd.IntN([]int{500, 2000, 5000, 5000, 15000}[rnd.IntN(5)])
			if len(e) == 0 {
				f.prolong(rnd)
			}
			if f.Kind == QuorumLoss {
				f.For += int(longQuorumLoss.Milliseconds())
			}
			kind := kinds[f.Kind]
			if kind.harmless {
				f.Node = rnd.IntN(nodes)
			}
			if minority && !kind.shared || !minority && !kind.minority {
				e = append(e, f)
			}
		}
		if slices.SortFunc(e, func(a, b Fault) int { return a.At - b.At }); len(e) > 0 {
			all = append(all, e)
		}
	}
	return all
}
