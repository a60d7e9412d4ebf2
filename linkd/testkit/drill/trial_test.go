package drill

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// The switch counts the associations of a cluster on trial through every change of leader and link.
func TestTrialKeepsToItsBudget(t *testing.T) {
	short.Skip(t)
	for _, budget := range []int{1, 2, 4} {
		t.Run(fmt.Sprint(budget), func(t *testing.T) {
			o := SceneOptions{Rate: 2, Agents: 10, Seed: 110, Serve: "any"}
			o.Settings = fmt.Sprintf("trial = true\ntrial_associations = %d\ntrial_monitors = 9", budget)
			var open associationCount
			o.Tune = func(sw *switchsim.Options) { sw.CSTA.Wrap = open.wrap }
			onVirtualTime(t, o, func(t *testing.T, s *stage) {
				s.failOnTrial(budget)
				if most := open.highest(); most != budget {
					t.Errorf("the switch had up to %d associations", most)
				}
				s.Switch.SetRate(0)
				s.ctl("trial", "end", "pbx")
				s.until("all standbys are open", func(context.Context) bool { return len(s.Switch.CSTA.Associations()) == 4 })
				s.ctl("trial", "start", "--yes", "--associations", "2", "--monitors", "2", "pbx")
				time.Sleep(time.Minute) // a failed link is not tried earlier
				s.statusShows("holds 2 of 2 associations", "Survives the loss of any node or link")
				s.ctl("trial", "retry", "pbx")
			})
		})
	}
}

// failOnTrial makes each node lead, crashes one, and cuts the active link. A standby prevents every gap.
func (s *stage) failOnTrial(budget int) {
	settle := func(when string) {
		s.recovered()
		time.Sleep(8 * time.Second)
		s.judge(when)
		if gaps := s.ctl("gaps"); budget > 1 && !strings.Contains(gaps, "no gap") {
			s.t.Fatalf("%s:\n%s\n%s", when, gaps, s.ctl("links"))
		}
	}
	settle("the start")
	for range 2 { // at least once to a node without an association
		s.transfer(s.Cluster.Nodes[(s.index(s.leader())+1)%3])
		settle("a switchover")
	}
	leader := s.leader()
	leader.Kill()
	s.recovered()
	s.restart(leader)
	settle("a crash")
	active := 1 + slices.Index(linkNames, s.status(s.leader()).Switches[0].Link)
	for _, fault := range []switchsim.Fault{{Kind: "refuse", Link: active, Seconds: 10}, {Kind: "drop", Link: active}} {
		if err := s.Switch.Break(fault); err != nil {
			s.t.Fatal(err)
		}
	}
	settle("the loss of the active link")
}

// associationCount follows a switch's connections.
type associationCount struct {
	mu         sync.Mutex
	open, most int
}

func (a *associationCount) add(n int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.open += n
	a.most = max(a.most, a.open)
}

func (a *associationCount) highest() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.most
}

func (a *associationCount) wrap(c net.Conn) net.Conn {
	a.add(1)
	return countedConn{c, sync.OnceFunc(func() { a.add(-1) })}
}

type countedConn struct {
	net.Conn
	closed func()
}

func (c countedConn) Close() error {
	c.closed()
	return c.Conn.Close()
}
