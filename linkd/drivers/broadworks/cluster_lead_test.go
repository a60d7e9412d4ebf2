package broadworks_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// A leader that is frozen keeps its channel open and answers nothing. The next one
// ends it: nothing waits for the frozen one.
func TestBroadWorksBarriersTheOldLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1", "n2")
		defer r.Close()
		r.Begin("n1")
		r.Net.Cut("node:n1", "switch:1") // which is what a frozen process looks like from there
		r.Net.Cut("node:n1", "switch:2")
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550100", To: "1900"})
		time.Sleep(50 * time.Millisecond)
		if n := r.State().CallCount(); n != 0 {
			t.Fatalf("%d calls came from a frozen leader", n)
		}
		r.Nodes["n2"].Lead()
		r.Await(time.Second, "the call is known", func(v *fsm.State) bool { return v.CallCount() == 1 })
		call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005550101", To: "1901"})
		r.Await(100*time.Millisecond, "the next call is known", func(v *fsm.State) bool { return v.CallCount() == 2 })
		r.Do(switchsim.Move{Action: "answer", Device: "1901", Call: call})
		time.Sleep(100 * time.Millisecond)
		r.CompareXsi()
		lead := 0
		for _, c := range r.Sim.Xsi().Sets[0].Channels {
			if c.Priority == leadingPriority {
				lead++
			}
		}
		if lead != 1 {
			t.Errorf("%d channels of the first priority, want the new leader's alone", lead)
		}
		if n := r.Sim.Xsi().Counters.Unanswered; n != 0 {
			t.Errorf("%d events waited for the frozen leader in vain", n)
		}
	})
}

// leadingPriority is that of the channel that the leader's events come on.
const leadingPriority = 1

// The order of a takeover: channels are open, subscriptions are the old ones, users
// with live calls are compared, BroadWorks is told that the application is ready, and
// then clients hear normal; the other users come behind.
func TestBroadWorksTakeoverOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) {
			linktest.BroadWorks(o)
			o.Agents = 100
		}, "n1", "n2")
		defer r.Close()
		r.Configure("controller", "holdline-routing")
		r.Configure("resync_rate", "20")
		r.Begin("n1")
		live := stations(r)[:10]
		for _, d := range live {
			r.Do(switchsim.Move{Action: "inbound", Device: "+1900555" + d, To: d})
		}
		time.Sleep(10 * time.Second)
		r.Await(time.Minute, "compared", linktest.Ready)
		asked, before := len(r.Sim.Requests()), r.Epoch()
		r.Nodes["n1"].Kill()
		r.Nodes["n2"].Lead()
		r.Await(10*time.Second, "normal", func(v *fsm.State) bool { sw, _ := v.Switch("sw"); return sw.Ready && sw.Epoch > before })
		synctest.Wait()
		var order []string
		compared := 0
		for _, q := range r.Sim.Requests()[asked:] {
			switch q.Service {
			case "refresh":
				if !slices.Contains(order, "applicationcontroller") {
					compared++
				}
			case "eventresponse", "heartbeat", "refreshchannel":
				continue
			}
			if len(order) == 0 || order[len(order)-1] != q.Service {
				order = append(order, q.Service)
			}
		}
		t.Logf("%v; %d users were compared before", order, compared)
		if compared < len(live) || compared > 2*len(live) {
			t.Errorf("%d users were compared before clients heard normal, want the %d with live calls", compared, len(live))
		}
		if i := slices.Index(order, "applicationcontroller"); i < 0 || slices.Index(order, "channel") > i || slices.Index(order, "subscriptions") > i {
			t.Errorf("requests in the order %v", order)
		}
		if slices.Contains(order, "subscribe") {
			t.Error("subscriptions were made anew")
		}
		r.Await(time.Minute, "all compared", linktest.Ready)
		r.Violations()
	})
}

// A takeover, on the same XSP or on another one, finds each call again: transferred
// ones, held ones, and conferences whose parties are told under several tracking IDs.
func TestBroadWorksTakeoverKeepsCalls(t *testing.T) {
	for _, other := range []bool{false, true} {
		t.Run(map[bool]string{false: "same XSP", true: "other XSP"}[other], func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, linktest.BroadWorks, "n1", "n2")
				defer r.Close()
				r.Begin("n1")
				r.Script()
				// A conference in which everybody is told something else.
				p := linktest.Phones{Rig: r}
				p.Call("1907", "1908")
				p.Ask(fsmpb.Service_ANSWER_CALL, "1908", "alerting", "", "")
				p.Ask(fsmpb.Service_CONSULTATION_CALL, "1907", "connected", "", "1909")
				p.Ask(fsmpb.Service_ANSWER_CALL, "1909", "alerting", "", "")
				p.Ask(fsmpb.Service_CONFERENCE_CALL, "1907", "connected", "hold", "")
				time.Sleep(5 * time.Minute) // retired names are forgotten
				r.CompareXsi()
				ids := liveParts(r)
				before := r.State().Counters()
				if other {
					r.Fault(switchsim.Fault{Kind: "refuse", Link: 1, Seconds: 1000})
					r.Fault(switchsim.Fault{Kind: "drop", Link: 1})
				} else {
					r.Nodes["n1"].Kill()
					r.Nodes["n2"].Lead()
				}
				time.Sleep(20 * time.Second)
				r.Await(time.Minute, "compared", linktest.Ready)
				r.CompareXsi()
				after := liveParts(r)
				for x := range ids {
					if !after[x] {
						t.Errorf("device %s is not in call %d any more", x.device, x.call)
					}
				}
				if len(ids) < 10 || len(after) != len(ids) {
					t.Errorf("%d parts before, %d after", len(ids), len(after))
				}
				if now := r.State().Counters(); now.Unsynced != before.Unsynced || now.FoundCalls != before.FoundCalls {
					t.Errorf("unsynced %d, found %d", now.Unsynced-before.Unsynced, now.FoundCalls-before.FoundCalls)
				}
				// They can be controlled as before.
				if other {
					p.Ask(fsmpb.Service_HOLD_CALL, "1907", "connected", "", "")
				}
				p.Ask(fsmpb.Service_CLEAR_CONNECTION, "1908", "connected", "", "")
				p.Want(p.CallAt("1909", "connected"), map[bool]string{false: "1907 connected, 1909 connected", true: "1907 hold, 1909 connected"}[other])
				r.Violations()
			})
		})
	}
}
