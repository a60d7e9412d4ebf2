package links_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// The active link changes from the best to the second and back. The follower always has a standby that
// could take over, and ends with only one.
func TestStandbyFollowsTheLinkInUse(t *testing.T) {
	for name, protocol := range map[string]func(*switchsim.Options){"csta": func(*switchsim.Options) {}, "asterisk": linktest.Asterisk, "broadworks": linktest.BroadWorks} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, func(o *switchsim.Options) { o.Agents = 4; protocol(o) }, "a", "b")
				defer r.Close()
				r.Begin("a")
				time.Sleep(10 * time.Second)
				for _, to := range []string{"l2", "l1"} {
					if err := r.Nodes["a"].Links.Switch(to); err != nil {
						t.Fatal(err)
					}
					for range 1000 {
						if r.Settle(); len(r.Nodes["b"].Continuing()) == 0 {
							t.Fatalf("on the way to %s, the follower has no standby: %+v", to, r.Nodes["b"].Links.Status())
						}
					}
					r.Await(time.Second, "link "+to, linktest.LinkUp(to))
					if got := r.Nodes["b"].Continuing(); !slices.Equal(got, []string{to}) {
						t.Errorf("%s is active, and the follower stands by on %v", to, got)
					}
				}
			})
		})
	}
}

// The best link is back but not yet in use. A new leader must not prefer it to its proven standby.
func TestNewLeaderTakesItsStandbyOnTheSecondLink(t *testing.T) {
	for name, protocol := range map[string]func(*switchsim.Options){"csta": nil, "asterisk": linktest.Asterisk, "broadworks": linktest.BroadWorks} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, protocol, "a", "b")
				defer r.Close()
				r.Begin("a")
				if err := r.Nodes["a"].Links.Switch("l2"); err != nil {
					t.Fatal(err)
				}
				time.Sleep(30 * time.Second)
				from := r.End()
				r.Nodes["a"].Kill()
				r.Do(switchsim.Move{Action: "clearcall", Call: r.Do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})})
				r.Nodes["b"].Lead()
				r.Await(time.Minute, "the claim of l2", func(v *fsm.State) bool { l, _ := v.Link("l2"); return l.Node == "b" && linktest.Ready(v) })
				if got, gaps := r.Told(from)["1900"], r.ReportedGaps(from); !slices.Equal(got, []string{"delivered", "connectionCleared"}) || len(gaps) > 0 {
					t.Errorf("1900 had the events %v, and there are gaps at %v", got, gaps)
				}
			})
		})
	}
}

// The follower's new standby anchors on the active link, although that has stopped its events.
func TestFollowerKeepsTheStandbyWithTheOnlyCopyOfEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) { o.Agents = 4 }, "a", "b")
		defer r.Close()
		r.Begin("a")
		time.Sleep(10 * time.Second)
		if err := r.Nodes["a"].Links.Switch("l2"); err != nil {
			t.Fatal(err)
		}
		r.Await(time.Second, "link l2", linktest.LinkUp("l2"))
		r.Fault(switchsim.Fault{Kind: "lose", Link: 2, Percent: 100})
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
		time.Sleep(9 * time.Second)
		if got := r.Nodes["b"].Continuing(); !slices.Contains(got, "l1") {
			t.Errorf("the follower stands by on %v, want l1 among them", got)
		}
	})
}
