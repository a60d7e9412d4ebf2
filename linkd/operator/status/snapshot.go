package status

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// snapshot is the cluster at one moment: the members' reports, and the replicated state.
type snapshot struct {
	observer Observer
	leader   string          // empty: there is none
	members  []*apipb.Member // voters and spares
	edges    []*apipb.Member
	switches []*apipb.SwitchStatus
	links    []*apipb.LinkInfo // of every node
	clients  []*apipb.ClientStatus
	observed []*apipb.ClientStatus // as the nodes have reported them

	// outdated are the members that keep the cluster below fsm.OldestLevel.
	outdated []string

	state  *fsm.State
	nowMS  int64            // log time
	layout *survival.Layout // nil on an island, and until the cluster has formed
}

// newSnapshot combines the gathered reports with the state at a log time.
func newSnapshot(r *apipb.StatusResponse, v *fsm.State, nowMS int64) *snapshot {
	s := &snapshot{leader: r.Leader, switches: r.Switches, links: r.Links, clients: r.Clients, state: v, nowMS: nowMS}
	if r.Leader != "" && r.Level != 0 && r.Level < fsm.OldestLevel { // otherwise this node may only have yet to apply the raise
		s.outdated = group.Outdated(v)
	}
	for _, m := range r.Members {
		if m.Edge {
			s.edges = append(s.edges, m)
		} else {
			s.members = append(s.members, m)
		}
	}
	return s
}

func (s *snapshot) wallMS() int64 { return s.state.WallMS(s.nowMS) }

// member returns a voter or spare, or nil.
func (s *snapshot) member(id string) *apipb.Member {
	for _, m := range s.members {
		if m.Id == id {
			return m
		}
	}
	return nil
}

// node returns a member of any role, or nil.
func (s *snapshot) node(id string) *apipb.Member {
	for _, m := range s.edges {
		if m.Id == id {
			return m
		}
	}
	return s.member(id)
}

// MemberOf returns a member of a status, with only its ID if it is not listed.
func MemberOf(r *apipb.StatusResponse, id string) *apipb.Member {
	for _, m := range r.Members {
		if m.Id == id {
			return m
		}
	}
	return &apipb.Member{Id: id}
}

// hasAlarm reports whether an object has an active alarm of a kind.
func (s *snapshot) hasAlarm(k finding.Kind, object string) bool { return s.alarm(k, object) != nil }

// alarm returns an object's active alarm of a kind, or nil.
func (s *snapshot) alarm(k finding.Kind, object string) *fsm.Alarm {
	for a := range s.state.Alarms() {
		if a.ClearedMs == 0 && a.Name == k.Name && a.Object == object {
			return a
		}
	}
	return nil
}
