package links

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/links/internal/phase"
	"github.com/holdline/holdline/transport/switchsim"
)

// A living leader hands over, and the switch says more meanwhile than the next one
// keeps: that one then claims early, and what is kept no more waits for the claim.
func TestHandoverWithMoreEventsThanAreKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, func(o *switchsim.Options) { o.Agents, o.Rate, o.Speed = 40, 8, 4 }, "a", "b")
		defer r.close()
		r.configure("standby", "warm")
		r.configure("handover_events", "3")
		for _, n := range r.nodes {
			n.start()
		}
		r.begin("a")
		r.configure("requests_per_second", "20") // so that the monitors take a while
		time.Sleep(5 * time.Second)
		epoch := r.epoch()
		r.nodes["a"].Lag(50 * time.Millisecond)
		r.nodes["a"].resign()
		time.Sleep(300 * time.Millisecond)
		r.nodes["b"].lead()
		r.await(time.Minute, "claimed, and compared with the switch", func(v *fsm.State) bool { return r.epoch() != epoch && ready(v) })
	})
}

// An operator changes the link while one request is with the switch and others wait for
// their turn: the first is answered before the link is left, the others go out on the
// next one.
func TestRequestsOutliveAChangeOfLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a")
		defer r.close()
		r.configure("max_outstanding", "1")
		r.nodes["a"].start()
		r.begin("a")
		time.Sleep(10 * time.Second)
		r.slowly(300 * time.Millisecond)
		ids := r.quiet(5)
		time.Sleep(100 * time.Millisecond)
		if err := r.nodes["a"].links.Switch("l2"); err != nil {
			t.Fatal(err)
		}
		r.done(ids)
		if sw, _ := r.state().Switch("sw"); sw.Link != "l2" {
			t.Errorf("link %s is driven", sw.Link)
		}
	})
}

// The same while leadership is handed over: what the old leader never wrote is the next
// one's to write.
func TestRequestsOutliveAHandover(t *testing.T) {
	for _, standby := range []Standby{Hot, Cold} {
		t.Run(string(standby), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := stillRig(t, nil, "a", "b")
				defer r.close()
				r.configure("max_outstanding", "1")
				r.configure("standby", string(standby))
				for _, n := range r.nodes {
					n.start()
				}
				r.begin("a")
				time.Sleep(5 * time.Second)
				r.slowly(50 * time.Millisecond)
				ids := r.quiet(5)
				time.Sleep(20 * time.Millisecond)
				r.nodes["a"].resign()
				r.nodes["b"].lead()
				r.done(ids)
			})
		})
	}
}

// The leader's way to the switch loses packets. It writes a request and is killed; its
// client hears that nobody knows, and asks again. TCP sends again what was lost, also
// for the dead, and the switch must not obey it when the way is good again.
func TestNothingIsObeyedAfterItsSendersDeath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil, "a", "b")
		defer r.close()
		r.begin("a")
		for _, x := range r.sim.CSTA.Associations() {
			if x.Peer == "node:a" {
				r.fault(switchsim.Fault{Kind: "late", Link: x.Link, Association: x.ID, Seconds: 20})
			}
		}
		id := r.request(makeCall("1900", "1901"))
		time.Sleep(500 * time.Millisecond)
		r.nodes["a"].kill()
		r.nodes["b"].lead()
		if p := r.reply(id, 2*time.Second); p.GetDone().Result != fsmpb.OutcomeResult_OUTCOME_UNKNOWN {
			t.Errorf("the client hears %v", p)
		}
		call := r.reply(r.request(makeCall("1900", "1901")), time.Second).GetDone().GetConnection()
		r.reply(r.request(&fsmpb.Request{Service: fsmpb.Service_CLEAR_CALL, First: call}), time.Second)
		time.Sleep(20 * time.Second)
		if asked, did := r.asked("MakeCall"); asked != 1 || did != 1 {
			t.Errorf("the switch was asked %d times, and called %d times; the first request died with its leader", asked, did)
		}
	})
}

// One of two links loses packets, and the leader goes on through the other one.
func TestNothingIsObeyedOnALinkThatWasLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a")
		defer r.close()
		r.configure("keepalive", "1s")
		r.nodes["a"].start()
		r.begin("a")
		r.fault(switchsim.Fault{Kind: "late", Link: 1, Seconds: 60})
		id := r.request(makeCall("1900", "1901"))
		r.await(10*time.Second, "the other link", linkUp("l2"))
		if p := r.reply(id, 1500*time.Millisecond); p.GetDone().Result != fsmpb.OutcomeResult_OUTCOME_UNKNOWN {
			t.Errorf("the client hears %v", p)
		}
		call := r.reply(r.request(makeCall("1900", "1901")), time.Second).GetDone().GetConnection()
		r.reply(r.request(&fsmpb.Request{Service: fsmpb.Service_CLEAR_CALL, First: call}), time.Second)
		time.Sleep(time.Minute)
		if asked, did := r.asked("MakeCall"); asked != 1 || did != 1 {
			t.Errorf("the switch was asked %d times, and called %d times; the first request was given up with its link", asked, did)
		}
	})
}

// slowly has the switch take its time for do not disturb.
func (r *rig) slowly(d time.Duration) {
	r.fault(switchsim.Fault{Kind: "slow", Services: []string{"SetDoNotDisturb"}, DelayMS: int(d.Milliseconds())})
}

// quiet asks for do not disturb at so many devices.
func (r *rig) quiet(n int) (ids []uint64) {
	for i := range n {
		ids = append(ids, r.request(&fsmpb.Request{Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: fmt.Sprint(1900 + i), On: true}))
	}
	return ids
}

// done fails unless each request was carried out once, and its client told so.
func (r *rig) done(ids []uint64) {
	r.t.Helper()
	for i, id := range ids {
		if p := r.reply(id, time.Minute); p.GetDone().Result != fsmpb.OutcomeResult_DONE {
			r.t.Errorf("request %d: %s %s/%s", i, p.GetDone().Result, p.Category, p.Value)
		}
	}
	if asked, did := r.asked("SetDoNotDisturb"); asked != len(ids) || did != asked {
		r.t.Errorf("the switch was asked %d times, and did it %d times; there were %d requests", asked, did, len(ids))
	}
}

// A leader gets the switch's only monitors, and loses leadership before its claim.
func TestMonitorsOfAnUnclaimedLinkAreReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(o *switchsim.Options) { o.CSTA.MaxDeviceMonitors = 1 }, "a", "b", "c")
		defer r.close()
		a, b := r.nodes["a"], r.nodes["b"]
		r.begin("a")
		time.Sleep(time.Second)
		b.respond(placement.Survey{Release: &placement.Release{Switch: "sw", All: true}})
		time.Sleep(time.Second)
		a.Mute(true) // its end is not known, so the next leader starts its monitors first
		a.net.Kill("node:a")
		a.resign()
		a.stop()
		epoch := r.epoch()
		b.lead()
		time.Sleep(phase.OfferWait / 2)
		b.resign()
		if r.epoch() != epoch {
			t.Fatal("the link was claimed")
		}
		r.nodes["c"].lead()
		r.await(10*time.Second, "all monitors on the next leader's link", func(v *fsm.State) bool {
			return r.nodes["c"].link("l1").Monitors == len(r.sim.Truth().Devices)
		})
	})
}
