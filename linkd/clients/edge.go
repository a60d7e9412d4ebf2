package clients

import (
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A node without a leader fails pending requests after their deadline, when no leader would send them
// to the switch any more. An edge's client has no other node to turn to, so an edge that has lost the
// cluster also rejects new ones.

// stranded reports whether this node is an edge that has lost the cluster.
func (s *Session) stranded() bool { return s.c.l.d.Edge && !s.c.l.d.Role.Live() }

// failOverdue fails a session's overdue requests while it is stranded or has no leader. A pending
// request may have been committed, so it gets the error for an unknown outcome. Monitor and routing
// commands have no deadline, and keep waiting for the cluster.
func (s *Session) failOverdue(now time.Time) {
	if s.requestsDue = (time.Time{}); len(s.pending) == 0 || !s.stranded() && !s.c.Leaderless() {
		return
	}
	life := time.Duration(s.c.View().Settings().IntentMs) * time.Millisecond
	for _, ordinal := range slices.Sorted(maps.Keys(s.pending)) {
		r := s.pending[ordinal]
		if !r.Work {
			continue
		}
		if due := r.asked.Add(life); now.Before(due) {
			s.requestsDue = due
			return
		}
		delete(s.pending, ordinal)
		s.settled(r)
		s.c.dialect.Answer(r, &fsmpb.Reply{Category: "operation", Value: "generic"})
	}
}
