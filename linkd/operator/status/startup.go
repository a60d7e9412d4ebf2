package status

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// startupFindings explains why this node or the voters have no usable state, if they have none. If complete is true, the
// rules must not run, because they would judge an empty or outdated cluster.
func (s *snapshot) startupFindings(applied *apipb.Applied) (found findings, complete bool) {
	if s.leader == "" && s.observer.Stalemate != nil {
		return findings{s.observer.Stalemate}, true
	}
	rejected := s.leader == "" && s.observer.DataRejected
	self := &apipb.Member{Id: s.observer.ID, Findings: s.observer.Findings}
	// The advice to start a rejected node's former members could cause a split brain after a recovery.
	if outside := blocking(finding.NodeOutside, self); rejected && outside != nil {
		return findings{outside}, true
	}
	if applied.ClusterId != "" {
		return nil, false
	}
	return unloadedState(s, self, s.observer.Formed)
}

// unloadedState is startupFindings for a node without a state. A restarted node may have none before a
// leader commits: without a leader, that is a quorum loss.
func unloadedState(s *snapshot, self *apipb.Member, formed bool) (found findings, complete bool) {
	listed := slices.Concat(s.members, s.edges)
	all := append(slices.Clip(listed), self) // a new spare or edge is not listed yet
	outside, joining := blocking(finding.NodeOutside, all...), blocking(finding.NotFormed, all...)
	notReady := func(text string) findings {
		return findings{ofNode(self.Id, finding.NodeNotReady.New(finding.Degraded, self.Id, "", "%s", text))}
	}
	switch {
	case formed && joining != nil:
		return findings{joining}, true
	case formed && s.leader == "" && (outside == nil || !s.reachesQuorum()):
		return notReady("has the cluster's data, and loads it once a quorum of voters is up"), false
	case outside != nil:
		return findings{outside}, true
	case formed:
		return notReady("is loading the cluster's state"), true
	}
	return awaitedPeers(listed), true
}

// blocking returns the members' first finding of a kind, raised to unhealthy; nil if they have none.
func blocking(k finding.Kind, members ...*apipb.Member) *apipb.Finding {
	for _, m := range members {
		if i := slices.IndexFunc(m.Findings, k.Matches); i >= 0 {
			return ofNode(m.Id, k.New(finding.Unhealthy, m.Id, m.Findings[i].Todo, "%s", m.Findings[i].Text))
		}
	}
	return nil
}

// awaitedPeers explains why a new cluster has not formed.
func awaitedPeers(members []*apipb.Member) (found findings) {
	for _, m := range members {
		for _, u := range m.Unreached {
			todo := remedy(u.Error, "check that linkd is running there with that node.id, and that every node's configuration file lists the same peers")
			found = append(found, ofNode(u.Id, finding.NotFormed.New(finding.Unhealthy, u.Id, todo,
				"is missing: the cluster forms once every peer is up, and %s cannot reach it at %s%s", m.Id, u.Address, because(u.Error))))
		}
	}
	if len(found) > 0 {
		return found
	}
	return findings{cmp.Or(blocking(finding.NotFormed, members...), finding.NotFormed.New(finding.Unhealthy, "", "", "the cluster is being formed"))}
}
