package links_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// A leader dies soon after something that may have touched the standbys: the one that
// takes over has heard all the same what the switch says meanwhile.
func TestHotStandby_SoonAfter(t *testing.T) {
	for name, c := range short.FirstNamed(map[string]struct {
		before func(r *linktest.Rig) (leader string)
		next   string
	}{
		"another death": { // the node that takes over came back a second ago
			before: func(r *linktest.Rig) string {
				r.Nodes["a"].Kill()
				r.Leads("b")
				r.Revive("a")
				return "b"
			},
			next: "a",
		},
		"a setting of the leader's": {
			before: func(r *linktest.Rig) string {
				r.Configure("stuck_calls", "ignore")
				r.Configure("failback_after", "2m")
				return "a"
			},
			next: "b",
		},
		"a setting for which the standbys are opened anew": { // b's first
			before: func(r *linktest.Rig) string {
				r.Configure("keepalive", "9s")
				return "a"
			},
			next: "c",
		},
	}) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, func(o *switchsim.Options) { o.Agents, o.Rate, o.Speed = 40, 10, 4 }, "a", "b", "c")
				defer r.Close()
				r.Begin("a")
				time.Sleep(3 * anchor.MaxLag)
				leader := c.before(r)
				time.Sleep(1100 * time.Millisecond)
				start := r.Now()
				r.Nodes[leader].Kill()
				passGap(r, start.Seq)
				r.Leads(c.next)
				r.Sim.SetRate(0)
				time.Sleep(time.Second)
				r.SameEvents(start)
			})
		})
	}
}

// A node that has just come back stands behind one that has heard all the time.
func TestStanding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b", "c")
		defer r.Close()
		r.LeadWithTransfers(nil) // only a voter is planned on the other link
		r.Nodes["b"].Kill()
		r.Revive("b")
		time.Sleep(time.Second)
		if b, c := r.Nodes["b"].Links.Standing(), r.Nodes["c"].Links.Standing(); b == 0 || b >= c {
			t.Errorf("b stands at %d, c at %d", b, c)
		}
		time.Sleep(2 * anchor.MaxLag)
		if b, c := r.Nodes["b"].Links.Standing(), r.Nodes["c"].Links.Standing(); b != c+1 {
			t.Errorf("later b stands at %d on the link in use, and c at %d on the other", b, c)
		}
	})
}

// While probes are committed late, a restarted node cannot anchor its standby, however old its monitors are.
func TestUnprovenStandbyRanksLower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a", "b", "c")
		defer r.Close()
		r.Begin("a")
		time.Sleep(2 * anchor.MaxLag)
		r.Nodes["a"].Lag(time.Minute)
		r.Nodes["b"].Kill()
		r.Revive("b")
		time.Sleep(2 * anchor.MaxLag)
		b, c := r.Nodes["b"].Links, r.Nodes["c"].Links
		if !b.HealthOf("l1").Mature() || b.Standing() >= c.Standing() {
			t.Errorf("b is aligned: %t, and stands at %d; want that, and less than c at %d", b.HealthOf("l1").Mature(), b.Standing(), c.Standing())
		}
	})
}
