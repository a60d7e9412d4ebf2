package broadworks_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// A conference's controller alone is told of it, and the others go on being told under
// other tracking IDs. One that began while nobody listened, or as a new leader had heard
// of one of its calls only, is one call all the same, and leaves nothing when it ends.
func TestBroadWorksConferenceUnheard(t *testing.T) {
	for _, c := range []struct {
		name   string
		unfold func(r *linktest.Rig, confer func())
	}{
		{"before the cluster began", func(r *linktest.Rig, confer func()) {
			confer()
			r.Begin("n1")
		}},
		{"as nobody led", func(r *linktest.Rig, confer func()) {
			r.Begin("n1")
			r.Nodes["n1"].Kill()
			confer()
			r.Nodes["n2"].Lead()
		}},
	} {
		for _, first := range []string{"1900", "1901", "1902"} {
			t.Run(c.name+", "+first+" leaves first", func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := linktest.New(t, linktest.BroadWorks, "n1", "n2")
					defer r.Close()
					var call string
					c.unfold(r, func() {
						call = r.Do(switchsim.Move{Action: "dial", Device: "1901", To: "1900"})
						r.Do(switchsim.Move{Action: "answer", Device: "1900", Call: call})
						second := r.Do(switchsim.Move{Action: "consult", Device: "1900", Call: call, To: "1902"})
						r.Do(switchsim.Move{Action: "answer", Device: "1902", Call: second})
						call = r.Do(switchsim.Move{Action: "conference", Device: "1900", Call: call, Other: second})
					})
					time.Sleep(10 * time.Second)
					r.Await(time.Minute, "compared", linktest.Ready)
					if n := r.CompareXsi(); n != 4 || r.State().CallCount() != 1 {
						t.Errorf("%d parts were compared and %d calls are there, want the controller's two, two others, and one call", n, r.State().CallCount())
					}
					r.Do(switchsim.Move{Action: "clear", Device: first, Call: call})
					time.Sleep(time.Second)
					r.CompareXsi()
					if first != "1900" { // it would have ended the conference
						r.Do(switchsim.Move{Action: "clear", Device: "1900", Call: call})
					}
					time.Sleep(time.Second)
					r.CompareXsi()
					if n := r.State().CallCount(); n != 0 {
						t.Errorf("%d calls are left", n)
					}
					r.Violations()
				})
			})
		}
	}
}

// Somebody leaves a conference right after a leader's death, before the new one has seen
// what its controller has: the others stay in it.
func TestBroadWorksConferenceAtATakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1", "n2")
		defer r.Close()
		r.Begin("n1")
		first := r.Do(switchsim.Move{Action: "inbound", Device: "+19005550100", To: "1900"})
		r.Do(switchsim.Move{Action: "answer", Device: "1900", Call: first})
		second := r.Do(switchsim.Move{Action: "consult", Device: "1900", Call: first, To: "1901"})
		r.Do(switchsim.Move{Action: "answer", Device: "1901", Call: second})
		call := r.Do(switchsim.Move{Action: "conference", Device: "1900", Call: first, Other: second})
		time.Sleep(time.Second)
		p, at := linktest.Phones{Rig: r}, r.End()
		p.Want(p.CallAt("1900", "connected"), "+19005550100 connected, 1900 connected, 1901 connected")

		r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"refresh"}, HTTPStatus: 503, Seconds: 5}) // no snapshots
		r.Nodes["n1"].Kill()
		r.Nodes["n2"].Lead()
		time.Sleep(time.Second)
		r.Do(switchsim.Move{Action: "clear", Device: "+19005550100", Call: call})
		time.Sleep(time.Second)
		p.Want(p.CallAt("1900", "connected"), "1900 connected, 1901 connected")
		time.Sleep(10 * time.Second)
		r.Await(time.Minute, "compared", linktest.Ready)
		r.CompareXsi()
		if told := r.CallsTold(at); told != "CONNECTION_CLEARED" {
			t.Errorf("told %s: one party left", told)
		}
	})
}
