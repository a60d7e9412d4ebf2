package broadworks_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// Each change is undone before the next claim, so that no snapshot differs from the state.
func TestDroppedEventsAreAListedGap(t *testing.T) {
	changes := map[string]func(*linktest.Rig){
		"call": (*linktest.Rig).OneCall,
		"agent": func(r *linktest.Rig) {
			step(r, switchsim.Move{Action: "agent", Device: "1900", State: "loggedOn", Group: "7000"})
			step(r, switchsim.Move{Action: "agent", Device: "1900", State: "loggedOff", Group: "7000"})
		},
		"do not disturb": func(r *linktest.Rig) {
			step(r, switchsim.Move{Action: "dnd", Device: "1900", On: true})
			step(r, switchsim.Move{Action: "dnd", Device: "1900"})
		},
	}
	for _, release := range []int{22, 24} {
		for name, change := range changes {
			t.Run(fmt.Sprint(name, " on release ", release), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := linktest.New(t, func(o *switchsim.Options) {
						linktest.BroadWorks(o)
						o.Xsi.DropsRefused, o.Xsi.RepeatsServices, o.Xsi.Release = true, true, release
					}, "n1", "n2")
					defer r.Close()
					r.Begin("n1")
					time.Sleep(10 * time.Second)
					at := r.End()
					r.Nodes["n1"].Kill()
					change(r)
					time.Sleep(12 * time.Second)
					if r.Sim.Xsi().Counters.Dropped == 0 {
						t.Fatal("no event was dropped")
					}
					r.Nodes["n2"].Lead()
					time.Sleep(20 * time.Second)
					if gaps := r.ReportedGaps(at); !gaps["1900"] && !gaps[""] {
						t.Errorf("got messagesLost at %v", gaps)
					}
					if len(r.State().Gaps("sw")) == 0 {
						t.Error("no gap is listed")
					}
				})
			})
		}
	}
}
