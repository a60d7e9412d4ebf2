package sim

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	streams "github.com/holdline/holdline/linkd/internal/testkit/oracle"
	"github.com/holdline/holdline/transport/switchsim/model"
)

const (
	// settleLimit is how long the cluster may take to be whole after the last repair.
	settleLimit = 90 * time.Second
	// standbyTime is how long a hot standby needs its monitors before it can fill a gap.
	standbyTime = time.Second
	// repairLimit is how long after that the client may still differ from the switch.
	repairLimit = 3 * time.Second
	// noticeGap is the least time between two messagesLost on a connection.
	noticeGap = time.Second
	// restTime lies between two episodes, unless Options.Hurried.
	restTime = 5 * time.Second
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
		quorum = target(f.Node).servable(f.Variant) && !e.has(StalledDisk)
	}
	quorum = quorum && !w.leavesNoService(e, target)
	promised := w.promisesToSurvive(e, target)
	want := &expectation{episode: e, began: time.Now(), quorum: quorum, promised: promised}
	for _, f := range e {
		if f.Kind != CutLine { // the nodes at its ends keep serving
			want.targets = append(want.targets, target(f.Node).ip)
		}
	}
	want.lostServers = w.lostServers(e, target)
	want.uncovered = w.losesOnlyCover(e, target) || w.refusesBeforeAnchors(e, target)
	want.refusalGrace = w.refusalGrace(e, target(0))
	w.lostLinks.Store(&want.lostServers)
	defer w.watchSparedServers(want)()
	for _, d := range w.domains {
		d.standbys = d.healthyStandbys(e, target)
	}
	w.settled.Store(nil)
	w.repaired.Store(nil)
	var faults sync.WaitGroup
	for i, f := range e {
		if kinds[f.Kind].destroys {
			target(f.Node).doomed.Store(true)
		}
		faults.Go(func() {
			time.Sleep(time.Duration(f.At) * time.Millisecond)
			if e.impaired() && i == 1 {
				w.askBeforeLoss(want, target(f.Node))
			}
			if w.inject(f, target(f.Node)); w.leader() == target(f.Node) || w.leader() == nil {
				want.leaderStayed.Store(true)
			}
		})
	}
	faults.Go(w.playScript)
	w.disturbClients(want, &faults)
	faults.Wait()
	w.repaired.Store(new(time.Now()))
	w.settle(want)
}

func (w *world) inject(f Fault, m *machine) {
	busy := len(w.connections()) > 0
	w.count(func(r *Result) {
		r.Injected[f.Kind]++
		if busy {
			r.InTraffic[f.Kind]++
		}
	})
	w.requests.now <- struct{}{}
	go func() { // and one while the cluster reacts
		time.Sleep(time.Duration(10+f.Variant) * time.Millisecond)
		w.requests.now <- struct{}{}
	}()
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

// settle waits until the cluster has been whole for standbyTime, pauses the traffic until nothing
// is in flight, and checks. want is nil after the start.
func (w *world) settle(want *expectation) {
	for _, d := range w.domains {
		defer d.eachModel((*model.Model).Resume)
	}
	began := time.Now()
	whole, quiet, seq, lacks := began, began, uint64(0), "the switch is never quiet"
	var paused time.Time
	verdicts := map[*domain]streams.Verdict{}
	for ; time.Since(began) < settleLimit && !w.failed(); time.Sleep(step) {
		if now := w.switchSeq(); now != seq {
			seq, quiet = now, time.Now()
		}
		if why := cmp.Or(w.incomplete(), w.stillRedelivers(want, began)); why != "" {
			whole, lacks = time.Now(), why
		}
		if time.Since(whole) < standbyTime {
			continue
		}
		if paused.IsZero() {
			for _, d := range w.domains {
				d.eachModel((*model.Model).Pause)
			}
			paused = time.Now()
		}
		if time.Since(paused) < w.lag+2*step || time.Since(quiet) < 2*step {
			continue
		}
		late := time.Since(whole) > standbyTime+repairLimit+w.lag
		state := w.leader().running().Replica().View()
		differs := w.clientDisagreement()
		for _, d := range w.domains {
			differs = cmp.Or(d.disagreement(), differs, d.identityDisagreement(), d.gapDisagreement(state))
		}
		if differs == "" {
			differs = w.control.disagreement(want)
		}
		if (differs != "" || slices.ContainsFunc(w.domains, (*domain).awaitsNotice)) && !late {
			continue
		}
		if lacks = "the nodes never have the same entries"; differs == "" && !w.sameStates() {
			continue
		}
		var problems []string
		for _, d := range w.domains {
			if want == nil {
				d.judge.Begin(d.devices[:agents])
				continue
			}
			promise := d.promise(want)
			promise.Listed = d.listed(state, want)
			v, earlier := d.judge.Check(promise), verdicts[d]
			if problems = append(problems, v.Problems...); len(v.Problems) == 0 { // the judge has moved on
				verdicts[d] = streams.Verdict{Compared: v.Compared + earlier.Compared, Lost: v.Lost || earlier.Lost, Notices: v.Notices + earlier.Notices}
			}
		}
		if differs != "" {
			problems = append(problems, differs)
		}
		if len(problems) == 0 { // reading the figures takes time, so the control node is compared again
			figures := w.figuresDisagreement(want)
			w.control.awaitSilence(step)
			if d := cmp.Or(figures, w.control.disagreement(want)); d != "" {
				problems = append(problems, d)
			}
		}
		if len(problems) == 0 {
			w.check(want, verdicts)
			w.checkClients(want)
			w.control.check(want)
			w.hotDesk.changeUser()
			return
		}
		if late {
			w.fail("%s\n%s", strings.Join(problems, "\n"), w.describeGaps(state))
		}
	}
	if !w.failed() {
		w.fail("not settled %s after the last repair: %s", settleLimit, lacks)
	}
}

// stillRedelivers says why an episode's gap may not be over. BroadWorks sends the events of a lost path again
// after its timeout, and the snapshots and reports that they cause belong to that episode.
func (w *world) stillRedelivers(want *expectation, repaired time.Time) string {
	if want == nil || !w.lostPathToBroadWorks(want) || time.Since(repaired) >= timedOut+missingEventWait {
		return ""
	}
	for _, m := range w.machines {
		if n := m.running(); n != nil && len(w.newGaps(n.Replica().View())) > 0 {
			return "BroadWorks may still redeliver the events of a gap"
		}
	}
	return ""
}

// incomplete says what the cluster still lacks; empty: nothing.
func (w *world) incomplete() string {
	for _, m := range w.machines {
		if m.disk.finishesSlowWrite() {
			return m.id + " has a slow write in progress"
		}
	}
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
		case m.rejoins.Load():
			return m.id + " is still to rejoin"
		case n.Drained(m.id) && (m != w.witness() || m == leader):
			if m != w.witness() { // a drain whose outcome was unknown can be committed after its undo
				m.setDrained(context.Background(), false)
			}
			return m.id + " is drained"
		}
	}
	now, cancel := context.WithCancel(context.Background())
	cancel()
	for _, c := range w.clients {
		if c.WaitReady(now) != nil {
			return c.Name() + " lacks monitors"
		}
	}
	for _, a := range w.attached {
		if why := a.lacks(); why != "" {
			return why
		}
	}
	if w.control.isRecovering() {
		return "the control node has not resynced"
	}
	for _, d := range w.domains {
		if why := d.unserved(leader); why != "" {
			return d.name + ": " + why
		}
	}
	return ""
}

// unserved says what the switch or the client still lacks; empty: nothing.
func (d *domain) unserved(leader *machine) string {
	n := leader.running()
	if n == nil {
		return "there is no leader"
	}
	sw, _ := n.Replica().View().Switch(d.name)
	active, _ := n.Replica().View().Link(sw.GetLink())
	island, _ := n.Replica().View().Node("n1")
	unreported := func(device string) bool {
		state, _ := n.Replica().View().Device(d.name, d.dn(device))
		return state == nil || !n.Replica().View().Reported(state)
	}
	monitoring := 1
	if d.o.hot() && !d.o.Island {
		if monitoring = d.protocol.hotLinks(len(d.w.machines), d.o.links()); d.o.Witness {
			monitoring--
		}
	}
	now, cancel := context.WithCancel(context.Background())
	cancel()
	switch {
	case d.o.Island && island.GetCutOff():
		return "the island has not healed"
	case !sw.GetLinkUp() || sw.Status != "normal" || active.GetTerm() != n.Raft().CurrentTerm():
		return "the switch has no active link with the status normal"
	case slices.ContainsFunc(d.monitored, unreported):
		return "the active link lacks monitors"
	case d.client.WaitReady(now) != nil:
		return "the client lacks monitors"
	case len(d.protocol.standbys(d)) < monitoring*d.o.servers():
		return "a standby lacks monitors"
	case d.o.has(Servers) && !readsAllServers(sw):
		return "a server is not read, or not resynced"
	case d.recovery.isPending():
		return "calls wait for sofia recover"
	}
	return ""
}
