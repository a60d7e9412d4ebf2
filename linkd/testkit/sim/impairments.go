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
	return isLoss && e[0].At < e[1].At && e[1].At < e[0].At+e[0].For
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

// askBeforeLoss records what status says about the loss of an impaired episode. Once the cluster has had
// time to notice the impairment, status must promise neither too much nor too little.
func (w *world) askBeforeLoss(ep *episodeRun) {
	impairment, f := ep.episode[0], ep.episode[1]
	lost, p := w.target(ep, f), ep.plans[w.domain]
	promised, warned := w.promises(w.lossesOf(f, lost, lost))
	ep.note(func(c *course) { c.statusPromised, c.statusWarned = promised, warned })
	survivable := p.keepsQuorum() && !p.mayLoseAllLinks()
	age := milliseconds(f.At - impairment.At)
	switch {
	case promised && !survivable && age >= noticedImpairment:
		w.fail("status promises to survive %s on %s, which leaves no quorum or no working link", f.Kind, lost.id)
	case !promised && survivable && age >= settledImpairment && w.o.hot() && w.o.has(Sites):
		w.fail("status does not promise to survive %s on %s, although a quorum and a link would work", f.Kind, lost.id)
	}
}
