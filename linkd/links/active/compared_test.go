package active_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
)

// The leader dies right after the log has a comparison of devices, and what happened at them meanwhile
// isn't there yet: the standbys heard it.
func TestHeardBesideAComparison(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) {
			o.Agents, o.Rate, o.Speed, o.CSTA.Rename = 10, 0, 4, host.RenameOff
		}, "a", "b", "c")
		defer r.Close()
		r.Begin("a")
		time.Sleep(3 * anchor.MaxLag)
		call := r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
		r.Do(switchsim.Move{Action: "answer", Device: "1901", Call: call})
		time.Sleep(2 * anchor.MaxLag)
		const lag = 20 * time.Millisecond // of the log
		r.Nodes["a"].Lag(lag)
		start := r.Now()
		for _, d := range []string{"1900", "1902"} {
			r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "sw", Device: d, By: "op"}}})
		}
		time.Sleep(lag - 5*time.Millisecond)
		r.Do(switchsim.Move{Action: "hold", Device: "1900", Call: call})
		r.Do(switchsim.Move{Action: "retrieve", Device: "1900", Call: call})
		inbound := r.Do(switchsim.Move{Action: "inbound", Device: "+19005550199", To: "1902"})
		synctest.Sleep(6 * time.Millisecond)
		if v := r.State(); v.UnverifiedCount() != 0 || len(r.Told(start.Feed)) != 0 {
			t.Fatal("the comparison is not in the log, or the events are")
		}
		r.Nodes["a"].Work.Go(r.Nodes["a"].Kill) // what it cleans up takes time
		synctest.Wait()
		r.Do(switchsim.Move{Action: "answer", Device: "1902", Call: inbound})
		time.Sleep(time.Second)
		r.Do(switchsim.Move{Action: "clearcall", Call: inbound})
		time.Sleep(time.Second)
		r.Nodes["b"].Lead()
		r.Await(20*time.Second, "all is compared", linktest.Ready)
		time.Sleep(10 * time.Second)
		r.SameEvents(start)
	})
}
