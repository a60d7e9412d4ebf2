package links_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/phase"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/transport/switchsim"
)

// A living leader hands over, and the switch says more meanwhile than the next one
// keeps: that one then claims early, and what is kept no more waits for the claim.
func TestHandoverWithMoreEventsThanAreKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Agents, o.Rate, o.Speed = 40, 8, 4 }, "a", "b")
		defer r.Close()
		r.Configure("standby", "warm")
		r.Configure("handover_events", "3")
		for _, n := range r.Nodes {
			n.Start()
		}
		r.Begin("a")
		r.Configure("requests_per_second", "20") // so that the monitors take a while
		time.Sleep(5 * time.Second)
		epoch := r.Epoch()
		r.Nodes["a"].Lag(50 * time.Millisecond)
		r.Nodes["a"].Resign()
		time.Sleep(300 * time.Millisecond)
		r.Nodes["b"].Lead()
		r.Await(time.Minute, "claimed, and compared with the switch", func(v *fsm.State) bool { return r.Epoch() != epoch && linktest.Ready(v) })
	})
}

// An operator changes the link while one request is with the switch and others wait for
// their turn: the first is answered before the link is left, the others go out on the
// next one.
func TestRequestsOutliveAChangeOfLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a")
		defer r.Close()
		r.Configure("max_outstanding", "1")
		r.Nodes["a"].Start()
		r.Begin("a")
		time.Sleep(10 * time.Second)
		slowly(r, 300*time.Millisecond)
		ids := quiet(r, 5)
		time.Sleep(100 * time.Millisecond)
		if err := r.Nodes["a"].Links.Switch("l2"); err != nil {
			t.Fatal(err)
		}
		done(r, ids)
		if sw, _ := r.State().Switch("sw"); sw.Link != "l2" {
			t.Errorf("link %s is driven", sw.Link)
		}
	})
}

// The same while leadership is handed over: what the old leader never wrote is the next
// one's to write.
func TestRequestsOutliveAHandover(t *testing.T) {
	for _, standby := range []links.Standby{links.Hot, links.Cold} {
		t.Run(string(standby), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, nil, "a", "b")
				defer r.Close()
				r.Configure("max_outstanding", "1")
				r.Configure("standby", string(standby))
				for _, n := range r.Nodes {
					n.Start()
				}
				r.Begin("a")
				time.Sleep(5 * time.Second)
				slowly(r, 50*time.Millisecond)
				ids := quiet(r, 5)
				time.Sleep(20 * time.Millisecond)
				r.Nodes["a"].Resign()
				r.Nodes["b"].Lead()
				done(r, ids)
			})
		})
	}
}

// The leader's way to the switch loses packets. It writes a request and is killed; its
// client hears that nobody knows, and asks again. TCP sends again what was lost, also
// for the dead, and the switch must not obey it when the way is good again.
func TestNothingIsObeyedAfterItsSendersDeath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a", "b")
		defer r.Close()
		r.Begin("a")
		for _, x := range r.Sim.CSTA.Associations() {
			if x.Peer == "node:a" {
				r.Fault(switchsim.Fault{Kind: "late", Link: x.Link, Association: x.ID, Seconds: 20})
			}
		}
		id := r.Request(linktest.MakeCall("1900", "1901"))
		time.Sleep(500 * time.Millisecond)
		r.Nodes["a"].Kill()
		r.Nodes["b"].Lead()
		if p := r.Reply(id, 2*time.Second); p.GetDone().Result != fsmpb.OutcomeResult_OUTCOME_UNKNOWN {
			t.Errorf("the client hears %v", p)
		}
		call := r.Reply(r.Request(linktest.MakeCall("1900", "1901")), time.Second).GetDone().GetConnection()
		r.Reply(r.Request(&fsmpb.Request{Service: fsmpb.Service_CLEAR_CALL, First: call}), time.Second)
		time.Sleep(20 * time.Second)
		if asked, did := r.Asked("MakeCall"); asked != 1 || did != 1 {
			t.Errorf("the switch was asked %d times, and called %d times; the first request died with its leader", asked, did)
		}
	})
}

// One of two links loses packets, and the leader goes on through the other one.
func TestNothingIsObeyedOnALinkThatWasLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a")
		defer r.Close()
		r.Configure("keepalive", "1s")
		r.Nodes["a"].Start()
		r.Begin("a")
		r.Fault(switchsim.Fault{Kind: "late", Link: 1, Seconds: 60})
		id := r.Request(linktest.MakeCall("1900", "1901"))
		r.Await(10*time.Second, "the other link", linktest.LinkUp("l2"))
		if p := r.Reply(id, 1500*time.Millisecond); p.GetDone().Result != fsmpb.OutcomeResult_OUTCOME_UNKNOWN {
			t.Errorf("the client hears %v", p)
		}
		call := r.Reply(r.Request(linktest.MakeCall("1900", "1901")), time.Second).GetDone().GetConnection()
		r.Reply(r.Request(&fsmpb.Request{Service: fsmpb.Service_CLEAR_CALL, First: call}), time.Second)
		time.Sleep(time.Minute)
		if asked, did := r.Asked("MakeCall"); asked != 1 || did != 1 {
			t.Errorf("the switch was asked %d times, and called %d times; the first request was given up with its link", asked, did)
		}
	})
}

// slowly has the switch take its time for do not disturb.
func slowly(r *linktest.Rig, d time.Duration) {
	r.Fault(switchsim.Fault{Kind: "slow", Services: []string{"SetDoNotDisturb"}, DelayMS: int(d.Milliseconds())})
}

// quiet asks for do not disturb at so many devices.
func quiet(r *linktest.Rig, n int) (ids []uint64) {
	for i := range n {
		ids = append(ids, r.Request(&fsmpb.Request{Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: fmt.Sprint(1900 + i), On: true}))
	}
	return ids
}

// done fails unless each request was carried out once, and its client told so.
func done(r *linktest.Rig, ids []uint64) {
	r.T.Helper()
	for i, id := range ids {
		if p := r.Reply(id, time.Minute); p.GetDone().Result != fsmpb.OutcomeResult_DONE {
			r.T.Errorf("request %d: %s %s/%s", i, p.GetDone().Result, p.Category, p.Value)
		}
	}
	if asked, did := r.Asked("SetDoNotDisturb"); asked != len(ids) || did != asked {
		r.T.Errorf("the switch was asked %d times, and did it %d times; there were %d requests", asked, did, len(ids))
	}
}

// A leader gets the switch's only monitors, and loses leadership before its claim.
func TestMonitorsOfAnUnclaimedLinkAreReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) { o.CSTA.MaxDeviceMonitors = 1 }, "a", "b", "c")
		defer r.Close()
		a, b := r.Nodes["a"], r.Nodes["b"]
		r.Begin("a")
		time.Sleep(time.Second)
		b.Respond(placement.Survey{Release: &placement.Release{Switch: "sw", All: true}})
		time.Sleep(time.Second)
		a.Mute(true) // its end is not known, so the next leader starts its monitors first
		a.Net.Kill("node:a")
		a.Resign()
		a.Stop()
		epoch := r.Epoch()
		b.Lead()
		time.Sleep(phase.OfferWait / 2)
		b.Resign()
		if r.Epoch() != epoch {
			t.Fatal("the link was claimed")
		}
		r.Nodes["c"].Lead()
		r.Await(10*time.Second, "all monitors on the next leader's link", func(v *fsm.State) bool {
			return r.Nodes["c"].Link("l1").Monitors == len(r.Sim.Truth().Devices)
		})
	})
}
