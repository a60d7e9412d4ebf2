package links

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/placer/budget"
)

// This file keeps the node's links within the budget of a CSTA switch's trial. See package budget.

const (
	// standbyWait is how long a leader without an association leaves the others theirs. Leadership normally
	// moves to a standby meanwhile, and a partitioned node closes its links.
	standbyWait = 10 * time.Second
	// trialCommitLimit bounds the wait for one command, which the next round repeats.
	trialCommitLimit = 5 * time.Second
)

var errNotReadyOnTrial = errors.New("the switch reports no normal status, and the trial has no association left for another link")

// share returns how many associations this node may keep with a switch.
func (m *Manager) share(sw *fsm.Switch) int {
	switch {
	case !budget.Applies(sw):
		return math.MaxInt
	case m.o.Group.Isolated(): // the others may reuse them
		return 0
	case len(sw.Trial.Allowed)+len(sw.Trial.Held) == 0: // the trial has just begun, and the active link will stay
		return math.MaxInt
	}
	return budget.Count(sw.Trial.Allowed, m.o.NodeID)
}

// ration changes the uses of a switch's links to fit this node's share.
func (m *Manager) ration(sw *fsm.Switch, uses map[*link]use) {
	links, share := m.linksTo(sw.Name), m.share(sw)
	var candidates []budget.Link
	for _, l := range links {
		if candidate := l.asCandidate(); uses[l] != keepClosed || candidate.Condition == budget.InUse {
			candidates = append(candidates, candidate)
		}
	}
	chosen := budget.Choose(candidates, share, time.Now())
	for _, l := range links {
		c := l.current.Load()
		switch isChosen := slices.Contains(chosen, l.name); {
		case !isChosen:
			uses[l] = keepClosed
			if c != nil && !c.health.Role().StandsBy() {
				c.surrender(nil)
			}
		case c != nil && len(candidates) > share && c.staysUnready():
			c.surrender(errNotReadyOnTrial)
		}
	}
	m.budgets.Of(sw.Name).Want(min(len(chosen), share))
	m.rationed.Raise()
}

func (l *link) asCandidate() budget.Link {
	candidate := budget.Link{Name: l.name, Condition: budget.Pending, Priority: l.priority(), Failed: l.dialler.info().Failed}
	candidate.Planned = !l.m.leads() && slices.Contains(l.m.planFor(l.config.Load().Switch).Links, l.name)
	switch s := l.status(health.Brief); {
	case !s.Role.StandsBy():
		candidate.Condition = budget.InUse
	case s.Stage == health.Working:
		candidate.Condition = budget.Working
	case s.Stage == health.Down:
		candidate.Condition = budget.Failing
	}
	return candidate
}

// staysUnready reports whether a standby has had its time to reach a normal status.
func (c *connection) staysUnready() bool {
	s := c.health.Status(health.Brief)
	return s.Role.StandsBy() && s.Stage == health.NotReady && s.Age > c.config.settings.ReconnectMax
}

// surrender is close without the wait.
func (c *connection) surrender(fault error) {
	c.surrendered.Do(func() { c.link.m.wg.Go(func() { c.close(fault) }) })
}

// keepBudgets commits this node's reports, and the leader's plans, after each call of ration.
func (m *Manager) keepBudgets(ctx context.Context) {
	for {
		select {
		case <-m.rationed:
		case <-ctx.Done():
			return
		}
		v := m.o.Group.View()
		for sw := range v.Switches() {
			if budget.Applies(sw) && m.current.Load() != nil {
				m.planBudget(ctx, v, sw)
				m.reportUse(ctx, sw.Name)
			}
		}
	}
}

func (m *Manager) planBudget(ctx context.Context, v *fsm.State, sw *fsm.Switch) {
	m.mu.Lock()
	leader := m.leaders[sw.Name]
	m.mu.Unlock()
	if leader == nil {
		return
	}
	plan := leader.describeNodes(v, sw).Divide(sw.Trial)
	plan.Term = leader.term
	if len(plan.Lost) > 0 || !slices.Equal(plan.Allowed, sw.Trial.Allowed) {
		_, _ = m.changeTrial(ctx, &fsmpb.ChangeTrial{Switch: sw.Name, Step: &fsmpb.ChangeTrial_Plan{Plan: plan}})
	}
}

func (s *switchLeader) describeNodes(v *fsm.State, sw *fsm.Switch) budget.Cluster {
	o, previous := &s.m.o, lastActive(v, s.sw)
	settings := setting.Of[Settings](sw.Settings)
	c := budget.Cluster{Leader: o.NodeID, Reader: previous.GetNode(), Spares: settings.Spares}
	switch {
	case time.Since(s.began) >= standbyWait:
		c.Claim = budget.OfSilent
	case previous.GetReason() == HandingOver, settings.Standby != Hot:
		c.Claim = budget.OfStandby
	}
	for n := range v.CoreNodes() {
		if n.Id == o.NodeID {
			c.Nodes = append(c.Nodes, budget.Node{ID: n.Id, CanLead: true})
		} else if !o.Peers.Ended(n.Id) {
			linked := !sw.LinkUp || s.m.placer.HasLink(n.Id, s.sw) // an outage is no fault of a node
			failing := s.paths.Observe(n.Id, slices.Contains(sw.Trial.Held, n.Id), linked, time.Now())
			c.Nodes = append(c.Nodes, budget.Node{ID: n.Id, Silent: n.CutOff, CanLead: !n.Drained && o.Peers.IsVoter(n.Id) && !failing})
		}
	}
	return c
}

func (m *Manager) reportUse(ctx context.Context, sw string) {
	account := m.budgets.Of(sw)
	report := account.Report()
	if report == nil {
		return
	}
	result, err := m.changeTrial(ctx, &fsmpb.ChangeTrial{Switch: sw, Step: &fsmpb.ChangeTrial_Use{Use: report}})
	if err == nil {
		account.Committed(report, int(result.ID))
	}
}

func (m *Manager) changeTrial(ctx context.Context, c *fsmpb.ChangeTrial) (fsm.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, trialCommitLimit)
	defer cancel()
	return m.propose(ctx, "trial budget", &fsmpb.Command{Kind: &fsmpb.Command_ChangeTrial{ChangeTrial: c}})
}
