package links

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// proofNode implements standbyproof.Node for one connection.
type proofNode struct {
	l *link
	c *connection
}

func (n proofNode) View() *fsm.State                     { return n.l.m.o.Group.View() }
func (n proofNode) Go(task func())                       { n.l.m.wg.Go(task) }
func (n proofNode) RequestStatus(f func(responded bool)) { n.c.health.Probes.RequestStatus(f) }

func (n proofNode) Watch(f func(*fsmpb.Fact)) (stop func()) {
	ofSwitch := n.l.switchFilter()
	return n.l.m.o.Group.WatchFacts(func(fact *fsmpb.Fact) { // which holds the replica's lock
		if fact == nil || ofSwitch(fact) {
			f(fact)
		}
	})
}

// switchFilter returns a test for the applied facts of l's switch, to be called by one goroutine. It
// asks the state once per link and epoch, because l's configuration may not list a new link yet.
func (l *link) switchFilter() func(*fsmpb.Fact) bool {
	foreign := make(map[string]uint64) // the epoch in which a link was found to be another switch's
	return func(f *fsmpb.Fact) bool {
		if l.sibling(f.Link) {
			return true
		}
		if foreign[f.Link] != f.Epoch {
			if other, _ := l.m.o.Group.View().Link(f.Link); other.GetSwitch() == l.config.Load().Switch {
				return true
			}
			foreign[f.Link] = f.Epoch
		}
		return false
	}
}

func (n proofNode) ActiveProber() func(context.Context, *anchor.Round) bool {
	m, c, v := n.l.m, n.l.config.Load(), n.View()
	sw, _ := v.Switch(c.Switch)
	active, ok := v.Link(sw.GetLink())
	if !ok || !sw.LinkUp || active.Node != m.o.NodeID && m.o.Peers.Ended(active.Node) {
		return nil
	}
	return func(ctx context.Context, r *anchor.Round) bool {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		stop := n.afterProbeTimeout(c.settings.RequestTimeout, cancel)
		defer stop()
		// A new epoch will not log this round's probe.
		m.wg.Go(func() {
			_, _ = m.o.Group.WaitFor(ctx, func(v *fsm.State) bool {
				now, _ := v.Switch(c.Switch)
				return now.GetEpoch() != sw.Epoch
			})
			cancel()
		})
		if !m.requestProbe(ctx, active.Node, &placement.Round{Switch: c.Switch, Number: r.Number}) {
			return false
		}
		select {
		case <-r.Logged:
			return true
		case <-ctx.Done():
			return false
		}
	}
}

// afterProbeTimeout calls expire once a probe that is requested now must count as lost. The probe is
// applied after all earlier facts, so the timeout counts from the last of those. A node that lags would
// otherwise finish no round, and parsing and keeping the events of unanchored devices adds to its lag.
func (n proofNode) afterProbeTimeout(timeout time.Duration, expire func()) (stop func()) {
	requestedMS, _ := n.l.m.o.Group.SteadyMS()
	requestedMS += n.l.m.o.Group.Late().Milliseconds() // a lagging node's clock follows the entries that it applies
	timer := time.AfterFunc(timeout, expire)
	unwatch := n.Watch(func(f *fsmpb.Fact) {
		if ms := f.GetReceivedMs(); ms != 0 && ms < requestedMS {
			timer.Reset(timeout)
		}
	})
	return func() {
		unwatch()
		timer.Stop()
	}
}

// requestProbe asks the node with the active link for probe L, and reports whether it was asked.
func (m *Manager) requestProbe(ctx context.Context, node string, r *placement.Round) bool {
	return m.requestOfActive(ctx, node, placement.Survey{Round: r})
}

// requestOfActive sends a standby's request to the node with the active link, and reports whether it did.
func (m *Manager) requestOfActive(ctx context.Context, node string, s placement.Survey) bool {
	if node == m.o.NodeID {
		m.serveStandby(s)
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, time.Duration(m.patience())*placement.SurveyLimit)
	defer cancel()
	_, err := m.placer.Request(ctx, node, s)
	return err == nil
}

// serveStandby carries out the parts of a survey that come from a standby.
func (m *Manager) serveStandby(s placement.Survey) {
	if s.Round != nil {
		m.logProbe(s.Round)
	}
	if s.Finding != nil {
		m.applyFinding(s.Finding)
	}
}

// logProbe sends probe L on the switch's active link, if this node reads it. A former leader does
// so until its successor's claim.
func (m *Manager) logProbe(r *placement.Round) {
	for _, c := range m.connections() {
		t := c.claimedTenure()
		if t == nil || c.config.Switch != r.Switch {
			continue
		}
		if set := c.conn.Capabilities().OwnSubscriptions; set != nil {
			set.ServeRound(r.Number, r.Devices)
			continue
		}
		c.health.Probes.RequestStatus(func(responded bool) {
			lacksEvents := c.health.Examiner.HasDelayedFacts() || work.IsClosed(t.reselected) // from before the probe
			if responded && !lacksEvents {
				t.sink.FactIfOpen(&fsmpb.Fact{Body: &fsmpb.Fact_Probe{Probe: &fsmpb.Probe{Round: r.Number}}})
			}
		})
	}
}
