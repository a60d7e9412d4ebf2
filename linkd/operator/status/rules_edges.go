package status

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// ErrStranded is the error of an edge that must rejoin.
var ErrStranded = errors.New("it has not rejoined since the recovery")

// troubledEdges returns the findings about edges, which count for the edges' health only.
func troubledEdges(s *snapshot) (found findings) {
	for _, m := range s.edges {
		for _, own := range s.faultsOfEdge(m) {
			f := ofNode(m.Id, own)
			f.Edge = true
			found = append(found, f)
		}
	}
	return found
}

func (s *snapshot) faultsOfEdge(m *apipb.Member) (found findings) {
	remove := "if it is permanently gone, run linkctl members remove " + m.Id
	if m.Error == ErrStranded.Error() {
		return findings{finding.NodeOutside.New(finding.Degraded, m.Id, "run linkd rejoin on its host; "+remove, "(edge) is out of service: %v", ErrStranded)}
	}
	if text := cmp.Or(s.contactFault(m), s.unreachedVoter(m)); text != "" && !finding.IsExcluded(m) {
		todo := remedy(text, "check that linkd is running there, and that it and the voters can reach each other's Raft ports; "+remove)
		found = append(found, finding.EdgeUnreachable.New(finding.Degraded, m.Id, todo, "(edge) %s", text))
	}
	if n, ok := s.state.Node(m.Id); ok && n.Level < coreLevel(s.state) {
		found = append(found, finding.EdgeOutdated.New(finding.Degraded, m.Id, "upgrade and start linkd there; "+remove,
			"(edge) keeps the cluster at feature level %d, although the voters support %d", s.state.Level(), coreLevel(s.state)))
	}
	if m.Error == "" && m.Behind >= survival.FarBehind {
		found = append(found, finding.NodeBehind.New(finding.Degraded, m.Id, watchCatchUp, "(edge) is %d entries behind", m.Behind))
	}
	if timing := s.member(s.leader).GetTiming(); m.Timing != "" && timing != "" && m.Timing != timing {
		found = append(found, finding.SettingsDiffer.New(finding.OK, m.Id, "set the voters' timing in its configuration file, and restart it",
			"(edge) has timing %q, and the leader has %q", m.Timing, timing))
	}
	return append(found, m.Findings...)
}

// unreachedVoter names a working voter that an edge cannot reach, and so could not follow.
func (s *snapshot) unreachedVoter(edge *apipb.Member) string {
	for _, u := range edge.Unreached {
		if m := s.member(u.Id); m.GetVoter() && m.Error == "" {
			return fmt.Sprintf("cannot reach %s at %s%s", u.Id, u.Address, because(u.Error))
		}
	}
	return ""
}

// coreLevel is the highest feature level that all voters and spares support.
func coreLevel(v *fsm.State) (level uint32) {
	for n := range v.CoreNodes() {
		level = min(cmp.Or(level, n.Level), n.Level)
	}
	return level
}
