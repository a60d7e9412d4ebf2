package servers

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A silent server keeps its connection, because it may only be paused. It is still reported as lost, so
// that its view of agents and DNs stops counting. It then returns without a gap.

// absentAfter is the silence from which a server counts as absent, like one without a connection.
const absentAfter = 5 * time.Second

func (m *member) isSilent() bool { return m.Info().Silent > 0 }

// isAbsent is false while all servers are silent, because no other view would be better. The caller holds mu.
func (c *Conn) isAbsent(m *member) bool {
	if m.Info().Silent < absentAfter {
		return false
	}
	return slices.ContainsFunc(c.ranked(), func(other *member) bool { return !other.isSilent() })
}

// endAbsence returns the report that a member's own loss is over, or nil. The caller holds mu, and has the turn.
func (c *Conn) endAbsence(e *epoch, m *member) *fsmpb.Fact {
	a := e.absences[m.link]
	delete(e.absences, m.link)
	if a == nil || !a.reported || e.stages[m] < joining {
		return nil
	}
	c.o.Logger.Info("reading a server", "link", m.link, "gap", c.server(m.link).GetGap())
	return reportFact(m.link, &fsmpb.ServerReport{Kind: fsmpb.ServerReport_JOINED})
}

// beforeFact makes a member's late events count. It runs in turn.
func (c *Conn) beforeFact(m *member) {
	var report *fsmpb.Fact
	c.mu.Lock()
	if c.epoch != nil && c.members[m.link] == m {
		report = c.endAbsence(c.epoch, m)
	}
	c.mu.Unlock()
	c.Emit(report)
}

// isLost reports whether no request may wait for a member.
func (c *Conn) isLost(m *member) bool {
	return m.Err() != nil || m.isSilent() && !c.server(m.link).GetReachable()
}

// awaitUnlessLost is member.await for work that also concerns the other servers.
func (c *Conn) awaitUnlessLost(m *member, start func(done func(ok bool))) bool {
	if c.isLost(m) {
		return false
	}
	result := make(chan bool, 1)
	start(func(ok bool) { result <- ok })
	for !c.isLost(m) {
		select {
		case ok := <-result:
			return ok && m.Err() == nil
		case <-time.After(reviewEvery):
		case <-m.Done():
		}
	}
	return false
}
