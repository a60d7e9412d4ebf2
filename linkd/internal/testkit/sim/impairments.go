package sim

import (
	"context"
	"slices"
	"time"
)

// An impairment is a part that responds but only half works. An impaired episode begins with one, and
// loses a node or site while it lasts. Status is requested just before that loss, and must keep its word.

// The impairments of followers and lines.
const (
	SlowFollower Kind = "slow-follower" // 10 ms to 1 s a sync, on a node that does not lead
	CutLine      Kind = "cut-line"      // between the first two nodes, which both still reach the witness
)

const (
	// failoverSyncs bounds the syncs of a slow follower from the loss of the leader to a returning client's
	// first event: two elections, a transfer, the claim and the client's session.
	failoverSyncs = 30
	// noticedImpairment is how long status may still count on a line or a link that has stopped working.
	noticedImpairment = refusalGap
	// settledImpairment is how long the cluster may take to adapt to an impairment. Status must then promise
	// to survive every loss that leaves a quorum and a working link.
	settledImpairment = 15 * time.Second
)

func followerSync(variant int) time.Duration {
	milliseconds := []time.Duration{10, 20, 40, 100, 300, 500, 700, 1000}
	return milliseconds[variant%len(milliseconds)] * time.Millisecond
}

func slowFollower(ctx context.Context, m *machine, variant int) {
	m.disk.slowDown(ctx, followerSync(variant))
}

func cutLine(ctx context.Context, m *machine, _ int) {
	w := m.w
	defer w.net.cut(both(w.machines[0].ip, w.machines[1].ip)...)()
	<-ctx.Done()
}

// impaired reports whether the episode is a loss during an impairment.
func (e Episode) impaired() bool {
	if len(e) != 2 || !kinds[e[0].Kind].impairs {
		return false
	}
	isLoss := slices.Contains([]Kind{Crash, Isolation, SiteReset, SiteSilent}, e[1].Kind)
	return isLoss && e[0].At < e[1].At
}

// slowestFollower returns the longest sync that a SlowFollower fault causes.
func (e Episode) slowestFollower() (sync time.Duration) {
	for _, f := range e {
		if f.Kind == SlowFollower {
			sync = max(sync, followerSync(f.Variant))
		}
	}
	return sync
}

// leavesNoService reports whether an impaired episode loses the only forwarding node or the only working link.
func (w *world) leavesNoService(e Episode, target func(node int) *machine) bool {
	if !e.impaired() {
		return false
	}
	lost := target(e[1].Node)
	switch e[0].Kind {
	case CutLine:
		return lost == w.witness()
	case LinkRefuses:
		workingLink := 1 - e[0].Variant%2
		return e.has(SiteReset, SiteSilent) && lost == w.machines[workingLink]
	}
	return false
}

// losesOnlyCover reports whether an episode loses the only node that is connected to the working link, before
// the other link's refusal can be known. No standby then has the events, and status cannot warn of that.
func (w *world) losesOnlyCover(e Episode, target func(node int) *machine) bool {
	if !e.impaired() || e[0].Kind != LinkRefuses || time.Duration(e[1].At-e[0].At)*time.Millisecond >= noticedImpairment {
		return false
	}
	workingLink := 1 - e[0].Variant%2
	return !slices.ContainsFunc(w.machines, func(m *machine) bool { return m != target(e[1].Node) && m.connectedTo(workingLink) })
}

// refusesBeforeAnchors reports whether a link is about to refuse work while status warns of its loss, because
// late monitors have kept the standbys from anchoring.
func (w *world) refusesBeforeAnchors(e Episode, target func(node int) *machine) bool {
	return e.impaired() && e[0].Kind == LinkRefuses && w.lag > 0 && !w.promisesToSurvive(e[:1], target)
}

// askBeforeLoss records what status says about the loss of an impaired episode. Once the cluster has had
// time to notice the impairment, status must promise neither too much nor too little.
func (w *world) askBeforeLoss(want *expectation, lost *machine) {
	impairment, f := want.episode[0], want.episode[1]
	want.promised, want.warned = w.promises(w.losses(f, lost, lost))
	age := time.Duration(f.At-impairment.At) * time.Millisecond
	switch {
	case want.promised && !want.quorum && age >= noticedImpairment:
		w.fail("status promises to survive %s on %s, which leaves no quorum or no working link", f.Kind, lost.id)
	case !want.promised && want.quorum && age >= settledImpairment && w.o.hot():
		w.fail("status does not promise to survive %s on %s, although a quorum and a link would work", f.Kind, lost.id)
	}
}
