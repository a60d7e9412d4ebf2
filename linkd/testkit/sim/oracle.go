package sim

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/clock"
)

const (
	// maxTimeError is how far log time may be from real time in a settled cluster.
	maxTimeError = 30 * time.Second
	// termsPerCut bounds the elections that one cut and its repair may cause.
	termsPerCut = 6
)

// oracle remembers what has been checked.
type oracle struct {
	term uint64 // at the end of the last episode

	leaders sync.Map // *machine by term

	committed map[uint64]entry // as first seen on any node
	// isVoid is true after a Restore, when indexes name other entries than before.
	isVoid atomic.Bool
}

// forgetHistory prepares for a Restore, after which terms and indexes are used again.
func (o *oracle) forgetHistory() {
	o.isVoid.Store(true)
	o.leaders.Clear()
}

// watch compares committed logs and measures pauses in the event flow, until ctx ends.
func (w *world) watch(ctx context.Context) {
	w.oracle.committed = map[uint64]entry{}
	compared := map[*machine]uint64{}
	served := time.Now()
	for ; ctx.Err() == nil; clock.Sleep(ctx, step) {
		for _, m := range w.members() {
			if n := m.running(); n != nil {
				if island, _ := n.Replica().View().Node("n1"); w.o.Island && (island.GetCutOff() || m.id == "n1" && n.Role().Isolated()) {
					w.islandFormed.Store(true)
				}
				compared[m] = w.compareLog(m, compared[m], n.Raft().CommitIndex())
			}
		}
		for _, d := range w.domains {
			d.measurePause()
		}
		if w.hasActiveLink() {
			served = time.Now()
		}
		w.lastEpisode.Load().note(func(c *course) { c.withoutLink = max(c.withoutLink, time.Since(served)) })
	}
}

func (w *world) hasActiveLink() bool {
	v := w.leadersView()
	if v == nil {
		return false
	}
	sw, _ := v.Switch(firstSwitch)
	return sw.GetLinkUp() && sw.Status == fsm.StatusNormal
}

// elected checks that a term has one leader.
func (w *world) elected(m *machine) {
	won := election{slices.Index(w.machines, m), time.Now()}
	w.lastEpisode.Load().note(func(c *course) { c.elections = append(c.elections, won) })
	if n := m.running(); n != nil {
		term := n.Raft().CurrentTerm()
		if first, _ := w.oracle.leaders.LoadOrStore(term, m); first != m {
			w.fail("%s and %s both lead term %d", first.(*machine).id, m.id, term)
		}
	}
}

// compareLog checks a node's entries after from, up to its commit index.
func (w *world) compareLog(m *machine, from, commit uint64) uint64 {
	for index := min(from, commit) + 1; index <= commit && !w.oracle.isVoid.Load(); index++ {
		own, stored := m.disk.at(index)
		if first, known := w.oracle.committed[index]; stored && known && own != first {
			w.fail("committed logs differ: entry %d is %+v on %s, and was %+v elsewhere", index, own, m.id, first)
			break
		} else if stored {
			w.oracle.committed[index] = own
		}
	}
	return commit
}

// LogEntry is a committed Raft log entry, as fsm/internal/fsmtest/replay reads it from JSON.
type LogEntry struct {
	Index, Term uint64
	Data        []byte // empty unless the entry has commands
}

// log returns the committed entries in order. Call it after watch has returned.
func (o *oracle) log() (all []LogEntry) {
	for _, index := range slices.Sorted(maps.Keys(o.committed)) {
		stored := o.committed[index]
		e := LogEntry{Index: index, Term: stored.term}
		if stored.kind == raft.LogCommand {
			e.Data = []byte(stored.data)
		}
		all = append(all, e)
	}
	return all
}

// sameStates reports whether all nodes have applied the same entries, and checks their states then.
func (w *world) sameStates() bool {
	var views []*fsm.State
	for _, m := range w.members() {
		n := m.running()
		if n == nil {
			return false
		}
		if views = append(views, n.Replica().View()); views[len(views)-1].Index() != views[0].Index() {
			return false
		}
	}
	var first []byte
	for i, v := range views {
		var state bytes.Buffer
		if err := v.WriteSnapshot(&state); err != nil || i > 0 && !bytes.Equal(first, state.Bytes()) {
			w.fail("the states of n1 and %s differ at index %d: %v", w.members()[i].id, v.Index(), err)
		}
		first = state.Bytes()
	}
	return true
}

// checkCluster verifies the nodes' data, time and elections after a settled episode.
func (w *world) checkCluster(ep *episodeRun) {
	leader := w.leader().running()
	elections := leader.Raft().CurrentTerm() - w.oracle.term
	w.oracle.term += elections
	if ep == nil {
		return
	}
	for _, m := range w.machines {
		doomed := m.doomed.Swap(false)
		if m.disk.clearAside() && !doomed {
			w.fail("%s set correct data aside", m.id)
		}
	}
	if off := time.Since(time.UnixMilli(leader.Replica().NowMS())); off.Abs() > maxTimeError {
		w.fail("log time is off by %s", off)
	}
	if ep.episode[0].Kind == Cut && elections > termsPerCut {
		w.fail("leadership went back and forth: %d terms", elections)
	}
	w.count(func(r *Result) { r.Failovers += int(elections) })
}
