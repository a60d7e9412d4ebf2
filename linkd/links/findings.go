package links

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/active"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/standbyproof"
	"google.golang.org/protobuf/proto"
)

// This file passes on what standbys find out about the active link and about their own.

// MonitorsLost is the reason of the LinkReport by which a hot standby reports that the active link misses
// its events. Other releases compare it, so it never changes.
const MonitorsLost = active.MonitorsLost

// reportTimeout bounds the wait for the commit of that report.
const reportTimeout = 10 * time.Second

// Context implements standbyproof.Reporter.
func (n proofNode) Context() context.Context { return n.l.m.run }

// CanLead implements standbyproof.Reporter.
func (n proofNode) CanLead(v *fsm.State) bool {
	o := n.l.m.o
	self, _ := v.Node(o.NodeID)
	return !self.GetDrained() && o.Peers.IsVoter(o.NodeID)
}

// Report implements standbyproof.Reporter.
func (n proofNode) Report(ctx context.Context, f placement.Finding) { n.l.m.sendFinding(ctx, f) }

// ReportMissedEvents implements standbyproof.Reporter.
func (n proofNode) ReportMissedEvents(ctx context.Context, epoch uint64) {
	if l := n.l.m.servingLink(n.View(), n.l.config.Load().Switch); l != nil && l.Epoch == epoch {
		n.l.m.reportMissedEvents(ctx, l)
	}
}

// servingLink returns a switch's active link if it is ready and has no report, and this node follows a leader.
func (m *Manager) servingLink(v *fsm.State, name string) *fsm.Link {
	sw, _ := v.Switch(name)
	l, ok := v.Link(sw.GetLink())
	if ok && sw.LinkUp && sw.Ready && l.Epoch == sw.Epoch && l.Reason == "" && m.o.Group.LeaderKnown() {
		return l
	}
	return nil
}

func (m *Manager) reportMissedEvents(ctx context.Context, l *fsm.Link) {
	m.log.Warn("the active link misses events that this hot standby receives: reporting it to the leader", "link", l.Name, "node", l.Node, "epoch", l.Epoch)
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	m.report(ctx, &fsmpb.LinkReport{Link: l.Name, Epoch: l.Epoch, Up: true, Reason: MonitorsLost})
}

// sendFinding gives a finding to the node with the switch's active link.
func (m *Manager) sendFinding(ctx context.Context, f placement.Finding) {
	if l := lastActive(m.o.Group.View(), f.Switch); l != nil {
		m.requestOfActive(ctx, l.Node, placement.Survey{Finding: &f})
	}
}

// applyFinding has the switch's active link act on a finding, if this node has that link.
func (m *Manager) applyFinding(f *placement.Finding) {
	v := m.o.Group.View()
	if v.Level() < fsm.LevelStoppedLinks {
		return
	}
	for _, c := range m.connections() {
		t := c.claimedTenure()
		if t == nil || c.config.Switch != f.Switch || c.duty.Load().state != Active {
			continue
		}
		if testEvents := c.conn.Capabilities().TestEvents; f.Ahead && testEvents != nil {
			testEvents()
		}
		if f.Lag > standbyproof.MeasuredLag(v, f.Switch) {
			m.log.Info("the switch's monitors lag: standbys allow for that", "switch", f.Switch, "lag", f.Lag.String())
		}
		if f.Lost {
			m.log.Warn("the active link has omitted events that a hot standby received: clients receive messagesLost", "link", c.link.name, "switch", f.Switch)
		}
		m.wg.Go(func() { // the sink can wait for the Raft log
			for _, fact := range standbyproof.FactsOf(v, f) {
				t.sink.FactIfOpen(fact)
			}
		})
	}
}

// updateMark commits that this standby's link sends no events, or sends them again. It sets each mark only
// once, because another connection of the link may receive events and clear it.
func (h *hotStandby) updateMark(ctx context.Context, v *fsm.State) {
	m, r := h.c.link.m, h.c.proof.Mark(v)
	if r == nil || !m.o.Group.LeaderKnown() || r.Eventless != nil && proto.Equal(r.Eventless, h.marked) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, standbySweep)
	defer cancel()
	if m.mark(ctx, r) {
		h.marked = r.Eventless
	}
}

// mark commits a report that sets or clears a link's mark, and reports whether it did.
func (m *Manager) mark(ctx context.Context, r *fsmpb.LinkReport) bool {
	if _, err := m.propose(ctx, "link report", &fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: r}}); err != nil {
		return false
	}
	if r.Delivers {
		m.log.Info("link delivers events again", "link", r.Link)
	} else {
		m.log.Warn("link delivers no events although another does: using it only as a last resort", "link", r.Link)
	}
	return true
}
