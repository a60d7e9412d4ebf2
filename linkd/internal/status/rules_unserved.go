package status

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// unservedClients reports each switch that has no required client left, if one of them was lost with its
// node. Sessions expire and nodes return, so the alarm then sustains the finding until a client attaches.
func unservedClients(s *snapshot) (found findings) {
	if s.leader == "" {
		return nil
	}
	for sw := range s.state.Switches() {
		f := s.outageOf(sw.Name)
		if f != nil {
			found = append(found, f)
		}
	}
	return found
}

// outageOf returns nil unless a switch is unserved.
func (s *snapshot) outageOf(sw string) *apipb.Finding {
	const condition = "no required client of switch %s receives events"
	sessions := s.requiredSessions(sw)
	var lostNodes []string
	for _, session := range sessions {
		switch {
		case s.servesAsIsland(session.Node, sw):
			return nil
		case !s.canServe(session.Node):
			lostNodes = append(lostNodes, session.Node)
		case session.Attachment != 0:
			return nil
		}
	}
	if len(lostNodes) > 0 {
		slices.Sort(lostNodes)
		return finding.ClientsUnserved.New(finding.Unhealthy, sw, "bring back "+EnumerateFew(slices.Compact(lostNodes)), condition, sw)
	}
	stillRequired := len(sessions) > 0 || s.missesClientOf(sw)
	if stillRequired && s.hasAlarm(finding.ClientsUnserved, sw) {
		return finding.ClientsUnserved.New(finding.Unhealthy, sw, "check the absent clients and their nodes", condition, sw)
	}
	return nil
}

// requiredSessions lists a switch's sessions that an expected client has used.
func (s *snapshot) requiredSessions(sw string) (all []*fsm.Session) {
	expected := expectedClients(s.state)
	for session := range s.state.Sessions() {
		c := ClientOfSession(session)
		if session.Switch == sw && session.Node != "" && c.Configured && expected[c.Name] {
			all = append(all, session)
		}
	}
	return all
}

// canServe reports whether a node delivers events. It goes by the leader's contact, because the node that
// has gathered the reports may lack a path of its own.
func (s *snapshot) canServe(id string) bool {
	m := s.node(id)
	record, _ := s.state.Node(id)
	if m == nil || record.GetCutOff() || m.Error == ErrStranded.Error() {
		return false
	}
	if m.Error != "" {
		return !slices.ContainsFunc(s.member(s.leader).GetUnreached(), func(u *apipb.Unreached) bool { return u.Id == id })
	}
	return !slices.ContainsFunc(m.Findings, finding.NodeNotReady.Matches)
}

// servesAsIsland reports whether a node serves a switch's clients without the cluster, or may do so.
func (s *snapshot) servesAsIsland(id, sw string) bool {
	record, _ := s.state.Switch(sw)
	return record.GetIsland() == id && !s.canServe(id)
}

// missesClientOf reports whether an expected client that may use a switch is absent.
func (s *snapshot) missesClientOf(sw string) bool {
	return slices.ContainsFunc(s.clients, func(c *apipb.ClientStatus) bool {
		block, _ := s.state.Client(c.Name)
		allowed := block.GetSwitches()
		mayUse := len(allowed) == 0 || slices.Contains(allowed, sw) || slices.Contains(allowed, clients.AllSwitches)
		return c.State == clientAway && mayUse
	})
}
