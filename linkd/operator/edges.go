package operator

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/api/apipb"
)

var (
	errLostEdge = errors.New("the leader cannot reach it")
	errStranded = errors.New("it has not rejoined since the recovery")
)

func (s *Service) stranded(n *fsm.Node) bool { return s.o.Stranded != nil && s.o.Stranded(n) }

// isLostEdge reports whether a node is an edge that the leader has lost. Status does not wait for it.
func isLostEdge(n *fsm.Node) bool { return n.GetEdge() && n.GetCutOff() }

// edge adds the findings about one edge. They count for EdgeHealth only. Members must hold the
// voters and spares.
func (j *judgement) edge(m *apipb.Member, v *fsm.State) {
	j.EdgeHealth = cmp.Or(j.EdgeHealth, OK)
	say := func(f *apipb.Finding) {
		f.Edge = true
		j.say(m.Id, f)
	}
	remove := "if it is permanently gone, run linkctl members remove " + m.Id
	if m.Error == errStranded.Error() {
		say(NodeOutside.Finding(Degraded, m.Id, "run linkd rejoin on its host; "+remove, "(edge) is out of service: %v", errStranded))
		return
	}
	if text := cmp.Or(j.contact(m), j.unreachedVoter(m)); text != "" {
		say(EdgeUnreachable.Finding(Degraded, m.Id, remedy(text, "check that linkd is running there, and that it and the voters can reach each other's Raft ports; "+remove), "(edge) %s", text))
	}
	if n, ok := v.Node(m.Id); ok && n.Level < coreLevel(v) {
		say(EdgeOutdated.Finding(Degraded, m.Id, "upgrade and start linkd there; "+remove, "(edge) keeps the cluster at feature level %d, although the voters support %d", v.Level(), coreLevel(v)))
	}
	if m.Error == "" && m.Behind >= farBehind {
		say(NodeBehind.Finding(Degraded, m.Id, "linkctl members shows whether it is catching up", "(edge) is %d entries behind", m.Behind))
	}
	if leader := member(j.StatusResponse, j.Leader); m.Timing != "" && leader.Timing != "" && m.Timing != leader.Timing {
		say(SettingsDiffer.Finding(OK, m.Id, "set the voters' timing in its configuration file, and restart it", "(edge) has timing %q, and the leader has %q", m.Timing, leader.Timing))
	}
	for _, f := range m.Findings {
		say(&apipb.Finding{Name: f.Name, Object: f.Object, Health: f.Health, Text: f.Text, Todo: f.Todo})
	}
}

// unreachedVoter names a working voter that an edge cannot reach, and so could not follow.
func (j *judgement) unreachedVoter(edge *apipb.Member) string {
	for _, u := range edge.Unreached {
		if m := member(j.StatusResponse, u.Id); m.Voter && m.Error == "" {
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
