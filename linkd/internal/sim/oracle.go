package sim

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clock"
	streams "github.com/holdline/holdline/linkd/internal/oracle"
)

const (
	requestEvery = 700 * time.Millisecond
	// requestPrefix begins the forwarding destination that makes each request unique.
	requestPrefix = "+1900"
	// maxTimeError is how far log time may be from real time in a settled cluster.
	maxTimeError = 30 * time.Second
)

// oracle remembers what has been checked.
type oracle struct {
	// At the end of the last episode:
	faults int // of the client
	term   uint64

	// islands: in this episode, the island's node was cut off.
	islands atomic.Bool

	leaders sync.Map // *machine by term

	mu        sync.Mutex
	committed map[uint64]entry // as first seen on any node
	longest   time.Duration    // gap in the event flow in this episode
}

// sendRequests has the client send requests that differ from each other, and never twice.
func (w *world) sendRequests(ctx context.Context) {
	for i := 0; ctx.Err() == nil; i++ {
		limit, cancel := context.WithTimeout(ctx, requestEvery)
		_ = w.client.Ask(limit, "SetForwarding", fmt.Sprintf( // any outcome is allowed
			"<device>1900</device><forwardingType>forwardBusy</forwardingType><activateForward>true</activateForward><forwardDN>%s%d</forwardDN>", requestPrefix, i))
		<-limit.Done()
		cancel()
	}
}

// watch compares committed logs and measures gaps in the event flow, until ctx ends.
func (w *world) watch(ctx context.Context) {
	w.oracle.committed = map[uint64]entry{}
	compared := map[*machine]uint64{}
	var sent, received int
	var waiting time.Time // since when the switch has sent an event, and the client got none
	for ; ctx.Err() == nil; clock.Sleep(ctx, step) {
		for _, m := range w.machines {
			if n := m.running(); n != nil {
				if island, _ := n.Replica().View().Node("n1"); w.o.Island && (island.GetCutOff() || m.id == "n1" && n.Role().Isolated()) {
					w.oracle.islands.Store(true)
				}
				compared[m] = w.compareLog(m, compared[m], n.Raft().CommitIndex())
			}
		}
		var paused bool
		w.pbx.Look(func() { paused = w.pbx.Model.Paused() })
		sentNow, receivedNow := w.judge.Counts()
		switch {
		case receivedNow != received || paused:
			waiting = time.Time{}
		case !waiting.IsZero():
			w.oracle.mu.Lock()
			w.oracle.longest = max(w.oracle.longest, time.Since(waiting))
			w.oracle.mu.Unlock()
		case sentNow != sent:
			waiting = time.Now()
		}
		sent, received = sentNow, receivedNow
	}
}

// elected checks that a term has one leader.
func (w *world) elected(m *machine) {
	if n := m.running(); n != nil {
		term := n.Raft().CurrentTerm()
		if first, _ := w.oracle.leaders.LoadOrStore(term, m); first != m {
			w.fail("%s and %s both lead term %d", first.(*machine).id, m.id, term)
		}
	}
}

// compareLog checks a node's entries after from, up to its commit index.
func (w *world) compareLog(m *machine, from, commit uint64) uint64 {
	for index := min(from, commit) + 1; index <= commit; index++ {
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

func (w *world) switchSeq() (seq uint64) {
	w.pbx.Locked(func() { seq = w.pbx.Model.Seq })
	return seq
}

// connections lists the monitored devices' connections at the switch.
func (w *world) connections() (all []string) {
	for _, call := range w.pbx.Truth().Calls {
		for _, c := range call.Connections {
			if slices.Contains(w.devices, c.Device) {
				all = append(all, fmt.Sprint(c.Device, " ", c.State))
			}
		}
	}
	slices.Sort(all)
	return all
}

// disagreement says how the client differs from the switch.
func (w *world) disagreement() string {
	var believed []string
	for _, p := range w.client.Told() {
		if p.Device != queue {
			believed = append(believed, p.Device+" "+p.State)
		}
	}
	slices.Sort(believed)
	if truth := w.connections(); !slices.Equal(truth, believed) {
		return fmt.Sprintf("stuck or missing calls: the switch has %q, the client with its snapshots %q", truth, believed)
	}
	return ""
}

// sameStates reports whether all nodes have applied the same entries, and checks their states then.
func (w *world) sameStates() bool {
	var views []*fsm.State
	for _, m := range w.machines {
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
			w.fail("the states of n1 and n%d differ at index %d: %v", i+1, v.Index(), err)
		}
		first = state.Bytes()
	}
	return true
}

// check verifies a settled episode, and starts the next.
func (w *world) check(want *expectation, v streams.Verdict) {
	o, leader := &w.oracle, w.leader().running()
	report, term := w.client.Report(), leader.Raft().CurrentTerm()
	o.mu.Lock()
	gap := o.longest
	o.longest = 0
	o.mu.Unlock()
	o.islands.Store(false)
	w.count(func(r *Result) {
		switch r.Events += v.Compared; {
		case v.Lost:
			r.Resynced++
		case v.Notices > 0:
			r.Needless++
		}
	})
	if want != nil {
		w.checkRequests()
		for _, m := range w.machines {
			if m.disk.clearAside() && !slices.Contains(want.destroyed, m) {
				w.fail("%s set correct data aside", m.id)
			}
		}
		for _, fault := range report.Faults[o.faults:] {
			// Without a quorum or a link MonitorStart fails. The client must still have its monitors in the end.
			refused := (!want.quorum || want.episode.switchFails()) && strings.Contains(fault, ": MonitorStart ") && strings.Contains(fault, "CSTAErrorCode")
			if !w.crossed(fault) && !refused {
				w.fail("protocol violation: %s", fault)
			}
		}
		if off := time.Since(time.UnixMilli(leader.Replica().NowMS())); off.Abs() > maxTimeError {
			w.fail("log time is off by %s", off)
		}
		if want.episode[0].Kind == Cut && term-o.term > termsPerCut {
			w.fail("leadership went back and forth: %d terms", term-o.term)
		}
		allowed, worst := want.episode.allowedGap()
		if w.o.limited() {
			allowed += contested
		}
		if w.boundsGap(want) && gap > allowed+w.lag {
			w.fail("no event for %s with a healthy quorum; the bound is %s", gap, allowed)
		}
		w.count(func(r *Result) {
			if r.Failovers += int(term - o.term); w.boundsGap(want) {
				r.LongestGap[worst] = max(r.LongestGap[worst], gap)
			}
		})
	}
	o.faults, o.term = len(report.Faults), term
}

func (w *world) checkRequests() {
	seen := map[string]bool{}
	for _, r := range w.pbx.Requests() {
		for _, d := range r.Devices {
			if !strings.HasPrefix(d, requestPrefix) {
				continue
			}
			if seen[d] {
				w.fail("the switch received the request for %s twice", d)
			}
			seen[d] = true
		}
	}
	w.count(func(r *Result) { r.Requests = len(seen) })
}
