package budget

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Node is a voter or spare whose process may be running.
type Node struct {
	ID string
	// Silent is true if the leader does not reach it. The switch may still count its associations.
	Silent bool
	// CanLead is false for a node that is drained, has no vote or does not reach the switch.
	CanLead bool
}

// Claim is the leader's right to an association while it holds none.
type Claim int

const (
	// Unused takes only a free one. After a failure, a standby has the missing events and must keep them.
	Unused Claim = iota
	// OfStandby also takes that of a node that responds.
	OfStandby
	// OfSilent also takes that of a silent node, if no other is left.
	OfSilent
)

// Cluster is the leader's knowledge of the nodes.
type Cluster struct {
	Nodes []Node
	// Reader is the node of the last active link, which differs from Leader during a switchover.
	Leader, Reader string
	Claim          Claim
	// Spares is the leader's number of further links.
	Spares int
}

// Divide returns the plan for a trial. Each node gets one association before any gets a second.
func (c Cluster) Divide(trial *fsmpb.Trial) *fsmpb.TrialPlan {
	plan := new(fsmpb.TrialPlan)
	var silent []string
	for _, id := range trial.Held {
		switch i := slices.IndexFunc(c.Nodes, func(n Node) bool { return n.ID == id }); {
		case i < 0:
			plan.Lost = append(plan.Lost, id)
		case c.Nodes[i].Silent:
			silent = append(silent, id)
		}
	}
	free := int(trial.Budget) - len(silent)
	if free <= 0 && c.Claim == OfSilent {
		plan.Lost = append(plan.Lost, silent[0])
	}
	if slices.Contains(trial.Held, c.Leader) { // also after the budget has fallen
		free = max(free, 1)
	}
	ranked := c.ranked(trial)
	plan.Allowed = slices.Concat(ranked, slices.Repeat([]string{c.Leader}, c.Spares), slices.Repeat(ranked, int(trial.Budget)))
	plan.Allowed = plan.Allowed[:min(max(free, 0), len(plan.Allowed))]
	slices.Sort(plan.Allowed)
	return plan
}

// ranked lists the nodes that respond, by their right to a first association.
func (c Cluster) ranked(trial *fsmpb.Trial) (ids []string) {
	rank := func(n Node) int {
		switch holds := slices.Contains(trial.Held, n.ID); {
		case n.ID == c.Leader && (holds || c.Claim >= OfStandby):
			return 0
		case n.ID == c.Reader && holds:
			return 1
		case n.CanLead && holds:
			return 2
		case n.ID == c.Leader:
			return 3
		case n.CanLead:
			return 4
		}
		return 5
	}
	for _, n := range slices.SortedStableFunc(slices.Values(c.Nodes), func(a, b Node) int { return cmp.Compare(rank(a), rank(b)) }) {
		if !n.Silent {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// Count returns a node's associations in Trial.Allowed or Trial.Held.
func Count(list []string, node string) (n int) {
	for _, id := range list {
		if id == node {
			n++
		}
	}
	return n
}
