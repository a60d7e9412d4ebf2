package status

import (
	"net"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/api/apipb"
)

// resumeTime is how long after an edge's start its previous clients are awaited.
const resumeTime = time.Minute

// awaitedClients names the clients that an edge's recent restart has disconnected, and that do not have
// their monitors again on any node.
func (s *snapshot) awaitedClients() (names []string) {
	if !slices.ContainsFunc(s.edges, func(m *apipb.Member) bool { return s.isNewEdge(m.Id) }) {
		return nil
	}
	sessions, resuming := slices.Collect(s.state.Sessions()), s.resumingSessions()
	for _, session := range sessions {
		switch {
		case session.FormerIdentity != "": // it has expired
		case session.Attachment != 0:
			if resuming[session.Id] {
				names = append(names, session.Name)
			}
		case s.isNewEdge(session.Node) && !hasSuccessor(session, sessions):
			names = append(names, session.Name)
		}
	}
	for _, c := range s.clients { // the session, and so the node, of a long-absent client is unknown
		hasSession := slices.ContainsFunc(sessions, func(session *fsm.Session) bool { return session.Name == c.Name })
		if c.State == clientAway && !hasSession {
			names = append(names, c.Name)
		}
	}
	return distinct(names)
}

func (s *snapshot) isRecent(logMS int64) bool { return s.nowMS-logMS < resumeTime.Milliseconds() }

func (s *snapshot) isNewEdge(id string) bool {
	n, _ := s.state.Node(id)
	return n.GetEdge() && s.isRecent(n.SinceMs)
}

// resumingSessions returns the IDs of the recently attached sessions with a monitor that does not deliver events yet.
func (s *snapshot) resumingSessions() map[uint64]bool {
	ids := make(map[uint64]bool)
	isNew := func(session *fsm.Session) bool { return s.isRecent(session.AttachedMs) }
	if !slices.ContainsFunc(slices.Collect(s.state.Sessions()), isNew) { // there can be very many monitors
		return ids
	}
	for m := range s.state.Monitors() {
		if !m.Claimed || m.Pending {
			session, _ := s.state.Session(m.Session)
			ids[m.Session] = s.isRecent(session.GetAttachedMs())
		}
	}
	return ids
}

// hasSuccessor reports whether a detached session's client has attached another one instead. Both
// T-Servers of a pair may have one name, so the host must match too.
func hasSuccessor(old *fsm.Session, all []*fsm.Session) bool {
	return slices.ContainsFunc(all, func(next *fsm.Session) bool {
		sameClient := next.Name == old.Name && next.Switch == old.Switch && hostOf(next) == hostOf(old)
		return sameClient && next.Attachment != 0 && next.AttachedMs >= old.AttachedMs
	})
}

func hostOf(session *fsm.Session) string {
	host, _, _ := net.SplitHostPort(session.Peer)
	return host
}
