package links

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/internal/health"
	"github.com/holdline/holdline/transport/switchsim"
)

// continuing lists the links on which a node could take over without a gap.
func (n *rigNode) continuing() (names []string) {
	for _, name := range []string{"l1", "l2"} {
		if s := n.links.HealthOf(name); s.May(health.StandBy) && !s.Path.Gap && n.link(name).Covered == n.View().Census("sw").Monitored {
			names = append(names, name)
		}
	}
	return names
}

// The active link changes from the best to the second and back. The follower always has a standby that
// could take over, and ends with only one.
func TestStandbyFollowsTheLinkInUse(t *testing.T) {
	for name, protocol := range map[string]func(*switchsim.Options){"csta": func(*switchsim.Options) {}, "asterisk": asterisk, "broadworks": broadworks} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, func(o *switchsim.Options) { o.Agents = 4; protocol(o) }, "a", "b")
				defer r.close()
				r.begin("a")
				time.Sleep(10 * time.Second)
				for _, to := range []string{"l2", "l1"} {
					if err := r.nodes["a"].links.Switch(to); err != nil {
						t.Fatal(err)
					}
					for range 1000 {
						if r.settle(); len(r.nodes["b"].continuing()) == 0 {
							t.Fatalf("on the way to %s, the follower has no standby: %+v", to, r.nodes["b"].links.Status())
						}
					}
					r.await(time.Second, "link "+to, linkUp(to))
					if got := r.nodes["b"].continuing(); !slices.Equal(got, []string{to}) {
						t.Errorf("%s is active, and the follower stands by on %v", to, got)
					}
				}
			})
		})
	}
}

// The best link is back but not yet in use. A new leader must not prefer it to its proven standby.
func TestNewLeaderTakesItsStandbyOnTheSecondLink(t *testing.T) {
	for name, protocol := range map[string]func(*switchsim.Options){"csta": nil, "asterisk": asterisk, "broadworks": broadworks} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, protocol, "a", "b")
				defer r.close()
				r.begin("a")
				if err := r.nodes["a"].links.Switch("l2"); err != nil {
					t.Fatal(err)
				}
				time.Sleep(30 * time.Second)
				from := r.end()
				r.nodes["a"].kill()
				r.do(switchsim.Move{Action: "clearcall", Call: r.do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})})
				r.nodes["b"].lead()
				r.await(time.Minute, "the claim of l2", func(v *fsm.State) bool { l, _ := v.Link("l2"); return l.Node == "b" && ready(v) })
				if got, gaps := r.told(from)["1900"], r.reportedGaps(from); !slices.Equal(got, []string{"delivered", "connectionCleared"}) || len(gaps) > 0 {
					t.Errorf("1900 had the events %v, and there are gaps at %v", got, gaps)
				}
			})
		})
	}
}
