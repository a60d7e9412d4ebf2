package status

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

const unserved = "no required client of switch %s receives events"

// unservedClients reports each switch that has no required client left.
func unservedClients(s *snapshot) (found findings) {
	if s.leader == "" {
		return nil
	}
	for sw := range s.state.Switches() {
		sessions := s.requiredSessions(sw.Name)
		if slices.ContainsFunc(sessions, s.isServing) {
			continue
		}
		f := cmp.Or(s.lossWithNodes(sw.Name, sessions), s.departureFrom(sw))
		if f != nil {
			found = append(found, f)
		}
	}
	return found
}

// isServing reports whether a session's client receives events, or may do so on a node that has not responded.
func (s *snapshot) isServing(session *fsm.Session) bool {
	switch {
	case s.servesAsIsland(session.Node, session.Switch):
		return true
	case !s.isAttached(session):
		return false
	case s.node(session.Node).Error != "":
		return true
	}
	return s.hasConnection(session)
}

func (s *snapshot) isAttached(session *fsm.Session) bool {
	return session.Attachment != 0 && s.canServe(session.Node)
}

// lossWithNodes returns nil unless a switch's sessions are all detached, and one was lost with its node.
// Sessions expire and nodes return, so the alarm then sustains the finding until a client attaches.
func (s *snapshot) lossWithNodes(sw string, sessions []*fsm.Session) *apipb.Finding {
	if slices.ContainsFunc(sessions, s.isAttached) {
		return nil
	}
	var lostNodes []string
	for _, session := range sessions {
		if !s.canServe(session.Node) {
			lostNodes = append(lostNodes, session.Node)
		}
	}
	if len(lostNodes) > 0 {
		return finding.ClientsUnserved.New(finding.Unhealthy, sw, "bring back "+EnumerateFew(distinct(lostNodes)), unserved, sw)
	}
	alarm := s.alarm(finding.ClientsUnserved, sw)
	if alarm == nil || isDeparture(alarm.Text) {
		return nil
	}
	if len(sessions) == 0 && !s.missesClientOf(sw) {
		return nil
	}
	return finding.ClientsUnserved.New(finding.Unhealthy, sw, "check the absent clients and their nodes", unserved, sw)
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
	return slices.ContainsFunc(s.clients, func(c *apipb.ClientStatus) bool { return c.State == clientAway && s.mayUse(c.Name, sw) })
}

func (s *snapshot) mayUse(client, sw string) bool {
	block, _ := s.state.Client(client)
	allowed := block.GetSwitches()
	return len(allowed) == 0 || slices.Contains(allowed, sw) || slices.Contains(allowed, auth.AllSwitches)
}
