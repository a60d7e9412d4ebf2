package survival

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Edge is an edge that follows the leader.
type Edge struct {
	ID, Site string
	// Unreached lists the nodes with which it lacks a direct connection in either direction.
	Unreached []string
}

func observedEdges(v *fsm.State, r *apipb.StatusResponse) (edges []Edge) {
	for _, m := range r.Members {
		record, _ := v.Node(m.Id)
		if !m.Edge || record.GetCutOff() {
			continue
		}
		e := Edge{ID: m.Id, Site: m.Site}
		for _, other := range r.Members {
			if failsToReach(m, other) || failsToReach(other, m) {
				e.Unreached = append(e.Unreached, other.Id)
			}
		}
		edges = append(edges, e)
	}
	return edges
}

func failsToReach(from, to *apipb.Member) bool {
	return slices.ContainsFunc(from.Unreached, func(u *apipb.Unreached) bool { return u.Id == to.Id })
}

// cutOffEdges lists the edges that outlive a loss, but not their last path to a voter.
func (l *Layout) cutOffEdges(loss Loss) (ids []string) {
	for _, e := range l.Edges {
		lostToo := loss.Kind == SiteLoss && loss.Name == e.Site
		if !lostToo && l.reachesVoter(e, Loss{}) && !l.reachesVoter(e, loss) {
			ids = append(ids, e.ID)
		}
	}
	return ids
}

// reachesVoter reports whether an edge has a path to a voter after a loss. Any voter forwards to the leader.
func (l *Layout) reachesVoter(e Edge, loss Loss) bool {
	return slices.ContainsFunc(l.Nodes, func(n Node) bool {
		return n.Voter && n.Up && !slices.Contains(loss.Nodes, n.ID) && !slices.Contains(e.Unreached, n.ID)
	})
}

func edgeRemedy(ids []string) string {
	return fmt.Sprintf("open the Raft ports between every voter and %s, in both directions", list(ids, "and"))
}
