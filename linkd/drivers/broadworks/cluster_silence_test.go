package broadworks_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// losses counts the failures of all nodes' links.
func losses(r *linktest.Rig) (count uint64) {
	for _, n := range r.Nodes {
		count += n.Link("l1").Losses + n.Link("l2").Losses
	}
	return count
}

func TestSilentXSPIsReplacedWithoutLoss(t *testing.T) {
	for _, fault := range []string{"blackhole", "silence"} {
		for _, timeout := range []time.Duration{2 * time.Second, 8 * time.Second, 20 * time.Second} {
			t.Run(fault+" "+timeout.String(), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := linktest.New(t, withTimeout(timeout), "n1", "n2")
					defer r.Close()
					r.Begin("n1")
					time.Sleep(10 * time.Second)
					at, before := r.End(), losses(r)
					r.Fault(switchsim.Fault{Kind: fault, Link: 1})
					r.Do(switchsim.Move{Action: "inbound", Device: "+19005550100", To: "1900"})
					r.Await(2500*time.Millisecond, "both nodes end the link", func(*fsm.State) bool { return losses(r) == before+2 })
					r.Do(switchsim.Move{Action: "answer", Device: "1900"})
					time.Sleep(timeout)
					if got := r.CallsTold(at); got != "DELIVERED ESTABLISHED" {
						t.Errorf("got the events %q", got)
					}
					r.Await(time.Minute, "the resync", linktest.Ready)
					if gaps := r.ReportedGaps(at); len(gaps) > 0 {
						t.Errorf("got gaps at %v", gaps)
					}
				})
			})
		}
	}
}

// The active link's XSP resumes last, as it can after TCP has backed off.
func TestPauseOfAllXSPsIsReportedAndEndsNoLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1", "n2")
		defer r.Close()
		r.Begin("n1")
		time.Sleep(10 * time.Second)
		before := losses(r)
		r.Fault(switchsim.Fault{Kind: "hang", Link: 1, Seconds: 12})
		r.Fault(switchsim.Fault{Kind: "hang", Link: 2, Seconds: 8})
		time.Sleep(3 * time.Second)
		if r.Nodes["n1"].Link("l1").Silent == 0 {
			t.Error("the silence is not reported")
		}
		time.Sleep(12 * time.Second)
		if l := r.Nodes["n1"].Link("l1"); l.Silent != 0 || l.State != links.Active || losses(r) != before {
			t.Errorf("%d links were lost, and the active one is %+v", losses(r)-before, l)
		}
	})
}

// A new cluster's links are committed one by one, so the first can open before the second exists.
func TestXSPThatIsAddedLaterReplacesASilentOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_DeleteLink{DeleteLink: &fsmpb.DeleteLink{Name: "l2"}}})
		r.Nodes["n1"].Start()
		r.Begin("n1")
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l2", Switch: "sw", Address: "switch:2", Priority: 1}}}})
		time.Sleep(10 * time.Second)
		r.Fault(switchsim.Fault{Kind: "blackhole", Link: 1})
		r.Await(2500*time.Millisecond, "the other link", func(v *fsm.State) bool { sw, _ := v.Switch("sw"); return sw.Link == "l2" })
	})
}

func TestOneFailedPingIsNoSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Begin("n1")
		r.Net.Cut("node:n1", "switch:2")
		time.Sleep(5 * time.Second)
		r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"heartbeat"}, HTTPStatus: 500, Count: 1})
		time.Sleep(4 * time.Second)
		if silent := r.Nodes["n1"].Link("l1").Silent; silent > 0 {
			t.Errorf("the link is reported as silent for %v", silent)
		}
	})
}
