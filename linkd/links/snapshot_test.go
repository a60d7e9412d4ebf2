package links_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// A follower was cut off from the others, and not from the switch. It comes back with a
// snapshot, and leads soon after: what it heard meanwhile took effect long ago.
func TestHandoverAfterASnapshot(t *testing.T) {
	for _, wait := range short.First([]time.Duration{100 * time.Millisecond, 4 * time.Second}) {
		t.Run(fmt.Sprint(wait), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, func(o *switchsim.Options) { o.Agents, o.Rate, o.Speed = 40, 8, 4 }, "a", "b")
				defer r.Close()
				r.Begin("a")
				time.Sleep(3 * anchor.MaxLag)
				start, b := r.Now(), r.Nodes["b"]
				b.Deafen()
				time.Sleep(30 * time.Second)
				if err := b.Rejoin(r.Nodes["a"].Member); err != nil {
					t.Error(err)
				}
				time.Sleep(wait)
				r.Nodes["a"].Resign()
				time.Sleep(50 * time.Millisecond)
				b.Lead()
				r.Await(30*time.Second, "the next leader", func(v *fsm.State) bool {
					l, ok := v.Link("l1")
					return ok && l.Node == "b" && linktest.Ready(v)
				})
				r.Sim.SetRate(0)
				time.Sleep(time.Second)
				r.SameEvents(start)
			})
		})
	}
}
