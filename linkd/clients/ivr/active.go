package ivr

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/internal/stored"
)

// Active says which node serves the switch now.
type Active struct {
	OK       bool   `json:"ok"`       // the node that was asked does
	Node     string `json:"node"`     // that does; empty: none
	URL      string `json:"url"`      // where it answers IVRs
	Failover bool   `json:"failover"` // another node or link is being taken: until clients hear normal
	Step     string `json:"step"`     // that the failover has come to
	Why      string `json:"why"`      // not OK
}

// linkLost is the step of a switch whose link was lost, before another one is claimed.
const linkLost = "link lost"

// active answers which node is, with 200 if it is the one that was asked.
func (s *Server) active(w http.ResponseWriter, a *asked) {
	x := s.serving(a.v)
	if x.OK {
		say(w, http.StatusOK, x)
		return
	}
	say(w, http.StatusServiceUnavailable, x)
}

// serving is what this node knows of who serves the switch. There is a failover from when the
// old leader or link is found to be gone until clients hear normal; what is compared with the
// switch after that is none of their business.
func (s *Server) serving(v *fsm.State) (x Active) {
	sw, ok := v.Switch(s.o.Switch)
	link, _ := v.Link(sw.GetLink())
	leader := s.d.Role.Leader()
	lost := s.d.Replica.NowMS() - sw.GetSinceMs() // for how long, if it is
	failing := func(step failover.Step, why string, args ...any) {
		x.Failover, x.Step, x.Why = true, s.step(leader, step), fmt.Sprintf(why, args...)
	}
	switch linger := fsm.Linger(sw); {
	case leader == "":
		failing(failover.Standing, "the leader is lost, and an election is in progress")
	case !ok:
		x.Why = fmt.Sprintf("the cluster has no switch %s", s.o.Switch)
	case !sw.LinkUp && (sw.Epoch == 0 || linger >= 0 && lost > linger):
		x.Why = fmt.Sprintf("no link to switch %s is up: %s", sw.Name, cmp.Or(stored.Text(sw.DownReason), "none has been up yet"))
	case !sw.LinkUp:
		failing(linkLost, "the link to switch %s is lost, and another link is taking over: %s", sw.Name, stored.Text(sw.DownReason))
	case link.GetNode() != leader || link.GetTerm() < v.Term():
		failing(failover.Elected, "%s is the new leader and is taking over switch %s", leader, sw.Name)
	case !sw.Ready:
		failing(failover.Claimed, "%s is taking over switch %s", leader, sw.Name)
	case sw.Status == fsm.StatusDisabled || sw.Status == fsm.StatusPartiallyDisabled || sw.Status == fsm.StatusInitializing:
		x.Why = fmt.Sprintf("switch %s reports status %s", sw.Name, sw.Status)
	default:
		x.Node, x.URL, x.OK = leader, s.urlOf(v, leader), leader == s.d.Node
		if !x.OK {
			x.Why = fmt.Sprintf("%s is the active node, and %s is a standby", leader, s.d.Node)
		}
	}
	return x
}

// step is the last one of a takeover. The node that takes over knows better than the state has it.
func (s *Server) step(leader string, known failover.Step) string {
	t, ok := s.d.Failover()
	if !ok || leader != s.d.Node || known == linkLost {
		return string(known)
	}
	last := known
	for _, m := range t.Marks {
		if m.Switch != "" && m.Switch != s.o.Switch {
			continue
		}
		if last = m.Step; last == failover.Normal {
			return string(known) // that takeover is over, and a link was lost since
		}
	}
	return string(last)
}

// urlOf is where another node answers the same questions, as it said when it started.
func (s *Server) urlOf(v *fsm.State, node string) string {
	n, _ := v.Node(node)
	for _, l := range n.GetListeners() {
		if f := strings.Fields(l); len(f) == 3 && f[0] == s.o.Name && strings.HasPrefix(f[2], "http") {
			return f[2]
		}
	}
	return ""
}
