package links

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/mirror"
	"github.com/holdline/holdline/transport/switchsim"
)

// A leader dies soon after something that may have touched the standbys: the one that
// takes over has heard all the same what the switch says meanwhile.
func TestHotStandby_SoonAfter(t *testing.T) {
	for name, c := range map[string]struct {
		before func(r *rig) (leader string)
		next   string
	}{
		"another death": { // the node that takes over came back a second ago
			before: func(r *rig) string {
				r.nodes["a"].kill()
				r.leads("b")
				r.revive("a")
				return "b"
			},
			next: "a",
		},
		"a setting of the leader's": {
			before: func(r *rig) string {
				r.configure("stuck_calls", "ignore")
				r.configure("failback_after", "2m")
				return "a"
			},
			next: "b",
		},
		"a setting for which the standbys are opened anew": { // b's first
			before: func(r *rig) string {
				r.configure("keepalive", "9s")
				return "a"
			},
			next: "c",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, func(o *switchsim.Options) { o.Agents, o.Rate, o.Speed = 40, 10, 4 }, "a", "b", "c")
				defer r.close()
				r.begin("a")
				time.Sleep(3 * mirror.Quiet)
				leader := c.before(r)
				time.Sleep(1100 * time.Millisecond)
				start := r.now()
				r.nodes[leader].kill()
				r.passGap(start.seq)
				r.leads(c.next)
				r.sim.SetRate(0)
				time.Sleep(time.Second)
				r.sameEvents(start)
			})
		})
	}
}

// A node that has just come back stands behind one that has heard all the time.
func TestStanding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil, "a", "b", "c")
		defer r.close()
		r.begin("a")
		time.Sleep(2 * mirror.Quiet)
		r.nodes["b"].kill()
		r.revive("b")
		time.Sleep(time.Second)
		if b, c := r.nodes["b"].links.Standing(), r.nodes["c"].links.Standing(); b == 0 || b >= c {
			t.Errorf("b stands at %d, c at %d", b, c)
		}
		time.Sleep(2 * mirror.Quiet)
		if b, c := r.nodes["b"].links.Standing(), r.nodes["c"].links.Standing(); b != c+1 {
			t.Errorf("later b stands at %d on the link in use, and c at %d on the other", b, c)
		}
	})
}

// While probes are committed late, a restarted node cannot anchor its standby, however old its monitors are.
func TestUnprovenStandbyRanksLower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil, "a", "b", "c")
		defer r.close()
		r.begin("a")
		time.Sleep(2 * mirror.Quiet)
		r.nodes["a"].Lag(time.Minute)
		r.nodes["b"].kill()
		r.revive("b")
		time.Sleep(2 * mirror.Quiet)
		b, c := r.nodes["b"].links, r.nodes["c"].links
		if !b.HealthOf("l1").Mature() || b.Standing() >= c.Standing() {
			t.Errorf("b is aligned: %t, and stands at %d; want that, and less than c at %d", b.HealthOf("l1").Mature(), b.Standing(), c.Standing())
		}
	})
}

// leads has a node lead, and waits until all is compared.
func (r *rig) leads(node string) {
	r.t.Helper()
	r.nodes[node].lead()
	r.await(5*time.Second, node+" leads", servedBy(node))
}
