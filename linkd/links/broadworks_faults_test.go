package links

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
)

// The faults of the field, in the middle of traffic: afterwards everything is as the
// switch has it, and each subscription is there once.
func TestBroadWorksFaults(t *testing.T) {
	t.Parallel() // it takes a core for long
	for _, c := range []struct {
		name  string
		fault switchsim.Fault
	}{
		{"a channel that falls silent", switchsim.Fault{Kind: "silence", Link: 1, Seconds: 120}},
		{"an XSP that dies and comes back", switchsim.Fault{Kind: "drop", Link: 1}},
		{"an XSP that refuses for a while", switchsim.Fault{Kind: "refuse", Link: 1, Seconds: 20}},
		{"an XSP that hangs", switchsim.Fault{Kind: "hang", Link: 1, Seconds: 20}},
		{"chunks cut anywhere", switchsim.Fault{Kind: "cut", Cut: host.CutAnywhere}},
		{"answers that go astray", switchsim.Fault{Kind: "loseacks", Percent: 20}},
		{"events twice", switchsim.Fault{Kind: "double", Percent: 50}},
		{"events that are lost", switchsim.Fault{Kind: "losenumbers", Percent: 3}},
		{"heartbeats answered 404", switchsim.Fault{Kind: "answer", HTTPStatus: 404, Services: []string{"heartbeat"}, Count: 2}},
		{"a storm of 503", switchsim.Fault{Kind: "answer", HTTPStatus: 503, Percent: 50, Seconds: 20}},
		{"a channel set that vanishes", switchsim.Fault{Kind: "forgetset"}},
		{"a channel set that vanishes and leaves its channels", switchsim.Fault{Kind: "forgetset", Alive: true}},
		{"a subscription that vanishes", switchsim.Fault{Kind: "forgetsubscription", Device: "1001"}},
		{"channels that an administrator ends", switchsim.Fault{Kind: "terminate", Reason: "ExplicitDelete"}},
		{"channels that expire", switchsim.Fault{Kind: "terminate", Reason: "Expired"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, func(o *switchsim.Options) {
					broadworks(o)
					o.Agents = 20
				}, "n1", "n2")
				defer r.close()
				r.begin("n1")
				r.sim.SetRate(1)
				time.Sleep(inSoak(30*time.Second, 15*time.Second))
				r.fault(c.fault)
				time.Sleep(30 * time.Second)
				r.sim.SetRate(inSoak(1, 0.1))
				time.Sleep(150 * time.Second)
				r.sim.SetRate(0)
				r.fault(switchsim.Fault{Kind: "clear"})
				r.fault(switchsim.Fault{Kind: "cut", Cut: host.CutWhole})
				r.script()
				time.Sleep(2 * time.Minute)
				r.await(time.Minute, "compared", ready)
				if n := r.compareXsi(); n < 5 {
					t.Errorf("%d parts were compared", n)
				}
				r.compareSubscriptions()
				x, n := r.sim.Xsi().Counters, r.state().Counters()
				t.Logf("events %d, delivered %d, refused %d, unanswered %d, dropped %d; repeated %d, late %d, unsynced %d",
					x.Events, x.Delivered, x.Refused, x.Unanswered, x.Dropped, n.RepeatedFacts, n.LateFacts, n.Unsynced)
			})
		})
	}
}

// A server may forget the channel set and answer heartbeats as before. Each node finds out
// by itself, within a few heartbeats: clients hear that the link is gone and then normal,
// what happened meanwhile is known, and the set has the channels of all nodes again.
func TestBroadWorksForgottenSet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, broadworks, "n1", "n2", "n3")
		defer r.close()
		for _, n := range []string{"n1", "n2", "n3"} { // so that the first one has made the set anew when the others look
			r.nodes[n].start()
			time.Sleep(4 * time.Second)
		}
		r.begin("n1")
		time.Sleep(time.Minute)
		r.await(time.Minute, "compared", ready)
		channels := len(r.sim.Xsi().Sets[0].Channels)
		before := r.epoch()
		r.fault(switchsim.Fault{Kind: "forgetset", Alive: true})
		r.script()
		r.await(20*time.Second, "the link is driven anew", func(v *fsm.State) bool { return r.epoch() > before && ready(v) })
		if n := r.compareXsi(); n < 5 {
			t.Errorf("%d parts were compared", n)
		}
		time.Sleep(2 * time.Minute) // until the link of the first priority is driven again
		after := r.epoch()
		r.compareSubscriptions()
		if n := len(r.sim.Xsi().Sets[0].Channels); n != channels {
			t.Errorf("the set has %d channels, and had %d", n, channels)
		}
		time.Sleep(10 * time.Minute)
		if now := r.epoch(); now != after {
			t.Errorf("the link is driven anew again and again: epoch %d was %d", now, after)
		}
		// Whoever asks for something finds out at once.
		r.fault(switchsim.Fault{Kind: "forgetset", Alive: true})
		r.apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "sw", By: "operator"}}})
		r.await(3*time.Second, "the link is driven anew because of a resync", func(v *fsm.State) bool { return r.epoch() > after && ready(v) })
		r.violations()
	})
}

// The set may be forgotten right after the leader opened its channel, and made anew by another
// node before the leader looks for the first time, or for the first time with success.
func TestBroadWorksForgottenAtOnce(t *testing.T) {
	for name, refused := range map[string]int{"it looked": 0, "it was refused": 1} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := stillRig(t, broadworks, "n1", "n2")
				defer r.close()
				for _, n := range []string{"n1", "n2"} {
					r.nodes[n].start()
					time.Sleep(4 * time.Second)
				}
				if refused > 0 {
					r.fault(switchsim.Fault{Kind: "answer", Services: []string{"channelset"}, HTTPStatus: 503, Count: refused})
				}
				r.begin("n2")
				r.await(5*time.Second, "the switch is driven", ready)
				before := r.epoch()
				r.fault(switchsim.Fault{Kind: "forgetset", Alive: true})
				r.await(time.Minute, "the link is driven anew", func(v *fsm.State) bool { return r.epoch() > before && ready(v) })
			})
		})
	}
}

// What a server doesn't list isn't lost.
func TestBroadWorksListsSomeChannels(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, func(o *switchsim.Options) {
			broadworks(o)
			o.Xsi.ListsLeading = true
		}, "n1", "n2")
		defer r.close()
		for _, n := range []string{"n1", "n2"} {
			r.nodes[n].start()
		}
		r.begin("n2")
		r.await(20*time.Second, "the switch is driven", ready)
		time.Sleep(10 * time.Second) // a spare that opens while leadership begins is reopened after 5 s
		before, channels := r.epoch(), r.sim.Xsi().Counters.ChannelsOpened
		time.Sleep(5 * time.Minute)
		if now := r.sim.Xsi().Counters.ChannelsOpened; r.epoch() != before || now != channels {
			t.Errorf("epoch %d was %d, %d channels were opened anew", r.epoch(), before, now-channels)
		}
	})
}

// Asked for a set that it forgot, a server may as well say that there is no such thing.
func TestBroadWorksForgottenSetNotFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, broadworks, "n1")
		defer r.close()
		r.begin("n1")
		time.Sleep(61 * time.Second) // the subscriptions were looked at a second ago
		before := r.epoch()
		r.fault(switchsim.Fault{Kind: "answer", Services: []string{"channelset"}, HTTPStatus: 404, Count: 1})
		r.fault(switchsim.Fault{Kind: "forgetset", Alive: true})
		r.await(5*time.Minute, "the link is driven anew", func(v *fsm.State) bool { return r.epoch() > before && ready(v) })
	})
}

// A route point loses the event by which a call left it, and hears no other: what the call's
// other parties are told shows it.
func TestBroadWorksLastEventLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, broadworks, "n1")
		defer r.close()
		r.begin("n1")
		r.do(switchsim.Move{Action: "inbound", Device: "+19005550100", To: "6000"})
		r.fault(switchsim.Fault{Kind: "losenumbers", Next: 1})
		stuck := func(v *fsm.State) bool {
			d, _ := v.Device("sw", "6000")
			return len(d.Calls) > 0
		}
		time.Sleep(5 * time.Second)
		if !stuck(r.state()) {
			t.Fatal("the event by which the call left the route point wasn't lost")
		}
		r.await(30*time.Second, "the call left the route point", func(v *fsm.State) bool { return !stuck(v) })
		r.compareXsi()
	})
}
