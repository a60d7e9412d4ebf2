package sim

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// settleLimit is how long the cluster may take to be whole after the last repair.
	settleLimit = 90 * time.Second
	// alignTime is how long a hot standby follows the switch before it can fill a gap.
	alignTime = 8 * time.Second
	// termsPerCut bounds the elections that one cut and its repair may cause.
	termsPerCut = 6
	step        = 100 * time.Millisecond
)

// episode injects the faults, repairs them, and checks the outcome.
func (w *world) episode(e Episode) {
	first := max(0, slices.Index(w.machines, w.leader()))
	target := func(node int) *machine { return w.machines[(first+node)%len(w.machines)] }
	harmed := e.harmed(len(w.machines))
	quorum := len(harmed) <= len(w.machines)/2
	if f := e[0]; f.Kind == Cut {
		quorum = target(f.Node).servable(f.Variant)
	}
	var faults sync.WaitGroup
	for _, f := range e {
		faults.Go(func() { w.inject(f, target(f.Node)) })
	}
	w.disturbClients(e, quorum, target, &faults)
	faults.Wait()
	var destroyed []*machine
	for _, f := range e {
		if kinds[f.Kind].destroys {
			destroyed = append(destroyed, target(f.Node))
		}
	}
	w.settle(&expectation{episode: e, quorum: quorum, destroyed: destroyed})
}

func (w *world) inject(f Fault, m *machine) {
	time.Sleep(time.Duration(f.At) * time.Millisecond)
	busy := len(w.connections()) > 0
	w.count(func(r *Result) {
		r.Injected[f.Kind]++
		if busy {
			r.InTraffic[f.Kind]++
		}
	})
	w.note("FAULT %s on %s", f.Kind, m.id)
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(f.For)*time.Millisecond)
	defer cancel()
	kinds[f.Kind].inject(ctx, m, f.Variant)
	w.note("END %s on %s", f.Kind, m.id)
}

// missed takes a fault out of the counts that found nothing to strike. It is assumed to have
// counted as during traffic, so that figure is a lower bound.
func (w *world) missed(k Kind) {
	w.count(func(r *Result) { r.Injected[k], r.InTraffic[k] = r.Injected[k]-1, max(0, r.InTraffic[k]-1) })
}

// expectation is what an episode allows.
type expectation struct {
	episode   Episode
	quorum    bool       // a quorum was unharmed throughout
	destroyed []*machine // these may have set their data aside
}

// settle waits until the cluster has been whole for alignTime and the switch is between two
// events, so that nothing is on its way, and then checks. want is nil after the start.
func (w *world) settle(want *expectation) {
	began := time.Now()
	whole, quiet, seq, lacks := began, began, uint64(0), ""
	for ; time.Since(began) < settleLimit && !w.failed(); time.Sleep(step) {
		if now := w.switchSeq(); now != seq {
			seq, quiet = now, time.Now()
		}
		if why := w.incomplete(); why != "" {
			whole, lacks = time.Now(), why
		}
		if time.Since(whole) < alignTime || time.Since(quiet) < 2*step {
			continue
		}
		if lacks = cmp.Or(w.disagreement(), w.clientDisagreement()); lacks == "" {
			w.check(want)
			w.checkClients(want)
			return
		}
	}
	if !w.failed() {
		w.fail("not settled %s after the last repair: %s", settleLimit, lacks)
	}
}

// incomplete says what the cluster still lacks; empty: nothing.
func (w *world) incomplete() string {
	leader := w.leader()
	if leader == nil {
		return "there is no leader"
	}
	for _, m := range w.machines {
		n := m.running()
		switch {
		case n == nil || !n.Role().Live() || n.Role().Leader() != leader.id:
			return m.id + " does not follow the leader"
		case !slices.ContainsFunc(n.Configuration().Servers, func(s raft.Server) bool { return string(s.ID) == m.id && s.Suffrage == raft.Voter }):
			return m.id + " has no vote"
		case n.Drained(m.id) && (m != w.witness() || m == leader):
			return m.id + " is drained"
		}
	}
	return ""
}
