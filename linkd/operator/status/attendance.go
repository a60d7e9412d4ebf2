package status

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// judgeClients decides whether every required client is served.
func (s *snapshot) judgeClients(r *apipb.StatusResponse) {
	v := r.Verdict
	if r.Health == leaderless {
		v.ClientObstacle = "the cluster has no leader"
		return
	}
	v.AttachedClients = s.attachedClients()
	v.UnseenClients = s.unseenClients()
	missing := slices.Concat(r.AwaitedClients, s.detachedFromEdges(v.AttachedClients))
	for _, f := range r.Findings {
		if finding.ClientAbsent.Matches(f) {
			missing = append(missing, f.Object)
		}
	}
	switch {
	case len(missing) > 0:
		v.ClientObstacle = "these clients have not resumed: " + EnumerateFew(distinct(missing)) + "; restart no other node until they have"
	case r.Service == serviceUnserved:
		v.ClientObstacle = "a switch has no required client: see linkctl sessions"
	}
}

// attachedClients names the clients that have a session on a serving node, and have resumed its monitors.
func (s *snapshot) attachedClients() (names []string) {
	resuming := s.resumingSessions()
	for session := range s.state.Sessions() {
		if s.hasConnection(session) && session.Attachment != 0 && !resuming[session.Id] {
			names = append(names, session.Name)
		}
	}
	return distinct(names)
}

// hasConnection reports whether a session's client receives events on the session's node.
func (s *snapshot) hasConnection(session *fsm.Session) bool {
	return slices.ContainsFunc(s.clients, func(c *apipb.ClientStatus) bool {
		return c.Name == session.Name && c.Node == session.Node && s.receivesEvents(c)
	})
}

// detachedFromEdges names the required clients that have left a session on an edge, and have attached
// none since. Such a client is not absent if it is connected, as it is right after the end of a drain.
func (s *snapshot) detachedFromEdges(attached []string) (names []string) {
	for sw := range s.state.Switches() {
		for _, session := range s.requiredSessions(sw.Name) {
			resumable := session.Attachment == 0 && session.FormerIdentity == ""
			if resumable && s.node(session.Node).GetEdge() && !slices.Contains(attached, session.Name) {
				names = append(names, session.Name)
			}
		}
	}
	return names
}

// unseenClients names the client blocks of which no node knows a connection, except those of applications.
func (s *snapshot) unseenClients() (names []string) {
	for block := range s.state.Clients() {
		seen := slices.ContainsFunc(s.clients, func(c *apipb.ClientStatus) bool { return c.Configured && c.Name == block.Name })
		if !seen && !block.Optional && len(block.Tokens) == 0 {
			names = append(names, block.Name)
		}
	}
	return names
}

// receivesEvents reports whether a CSTA or Cisco client is served. A drained node accepts its connection,
// but reports disabled.
func (s *snapshot) receivesEvents(c *apipb.ClientStatus) bool {
	return isServed(c) && hasSessions(c) && s.node(c.Node).GetState() != "drained"
}
