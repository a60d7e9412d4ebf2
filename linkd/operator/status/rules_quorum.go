package status

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

const askAVoter = "run linkctl status on a voter's host, to see whether the cluster has a quorum"

// lostQuorum reports that the observer reaches too few voters. It cannot tell whether they are down or
// serve without it, so a recovery is named only with its condition.
func lostQuorum(s *snapshot) findings {
	if s.reachesQuorum() {
		return nil
	}
	all, lost := s.voters()
	if s.observer.Edge {
		return findings{finding.NoMajority.New(finding.Unhealthy, "", s.quorumRemedy(askAVoter), "%d of %d voters are unreachable from this edge", len(lost), all)}
	}
	todo := fmt.Sprintf("first run linkctl status %s: if it shows a leader, restore the network to this node; otherwise bring back %s; "+
		"only if they are switched off and will stay so, see docs/guides/backup-restore.md", s.elsewhere(), enumerate(idsOf(lost)))
	return findings{finding.NoMajority.New(finding.Unhealthy, "", s.quorumRemedy(todo), "%d of %d voters are unreachable from this node", len(lost), all)}
}

// quorumRemedy prefers the remedy for a known fault of the connection to an unreachable voter.
func (s *snapshot) quorumRemedy(otherwise string) string {
	_, lost := s.voters()
	todo := otherwise
	for _, m := range lost {
		todo = remedy(s.contactFault(m), todo)
	}
	return todo
}

func missingLeader(s *snapshot) findings {
	if s.leader != "" {
		return nil
	}
	all, lost := s.voters()
	text, todo := "no leader is elected, so no events or requests are forwarded", "all voters respond, so wait some seconds; if it lasts, see docs/guides/troubleshooting.md"
	if faults, repair := s.votingFaults(); len(faults) > 0 && 2*len(faults) >= all {
		text, todo = "no leader can be elected, because "+enumerate(faults), repair
	}
	if len(lost) > 0 {
		todo = "bring back " + enumerate(idsOf(lost))
	}
	if !s.reachesQuorum() {
		text = "no leader is reachable, so this node forwards no events or requests"
		todo = "restore the network to the voters, or start them"
	}
	return findings{finding.NoLeader.New(finding.Unhealthy, "", todo, "%s", text)}
}

// votingFaults describes each voter that cannot vote, and returns the first remedy that one of them reports.
func (s *snapshot) votingFaults() (faults []string, todo string) {
	for _, m := range s.members {
		stalled := slices.IndexFunc(m.Findings, finding.IsStalledDisk)
		switch {
		case !m.Voter:
		case m.Error != "":
			faults = append(faults, m.Id+" is unreachable")
		case finding.IsExcluded(m):
			faults = append(faults, m.Id+" is excluded")
			todo = cmp.Or(todo, first(m.Findings, finding.NodeOutside).Todo)
		case stalled >= 0:
			faults = append(faults, m.Id+" has a stalled disk")
			todo = cmp.Or(todo, m.Findings[stalled].Todo)
		}
	}
	return faults, todo
}

// voters counts the voters, and returns those that are unreachable.
func (s *snapshot) voters() (all int, lost []*apipb.Member) {
	for _, m := range s.members {
		if m.Voter {
			all++
		}
		if m.Voter && m.Error != "" {
			lost = append(lost, m)
		}
	}
	return all, lost
}

// reachesQuorum reports whether most voters have responded to the observer.
func (s *snapshot) reachesQuorum() bool {
	all, lost := s.voters()
	return all == 0 || 2*len(lost) < all
}

// elsewhere says where the unreachable voters can be queried.
func (s *snapshot) elsewhere() string {
	_, lost := s.voters()
	own := s.node(s.observer.ID).GetSite()
	if slices.ContainsFunc(lost, func(m *apipb.Member) bool { return m.Site != own }) {
		return "at another site"
	}
	return "on another voter's host"
}

// leaderlessCause returns the finding that best explains why there is no leader, or nil.
func leaderlessCause(found findings) *apipb.Finding {
	return cmp.Or(first(found, finding.NoMajority), first(found, finding.NoLeader))
}

// first returns the first finding of a kind, or nil.
func first(found findings, k finding.Kind) *apipb.Finding {
	if i := slices.IndexFunc(found, k.Matches); i >= 0 {
		return found[i]
	}
	return nil
}

func idsOf(members []*apipb.Member) (ids []string) {
	for _, m := range members {
		ids = append(ids, m.Id)
	}
	return ids
}
