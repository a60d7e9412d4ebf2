package broadworks_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
)

// The faults of the field, in the middle of traffic: afterwards everything is as the
// switch has it, and each subscription is there once.
func TestBroadWorksFaults(t *testing.T) {
	t.Parallel() // it takes a core for long
	for _, c := range short.First([]struct {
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
	}) {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, func(o *switchsim.Options) {
					linktest.BroadWorks(o)
					o.Agents = 20
				}, "n1", "n2")
				defer r.Close()
				r.Begin("n1")
				r.Sim.SetRate(1)
				time.Sleep(linktest.InSoak(30*time.Second, 15*time.Second))
				r.Fault(c.fault)
				time.Sleep(30 * time.Second)
				r.Sim.SetRate(linktest.InSoak(1, 0.1))
				time.Sleep(150 * time.Second)
				r.Sim.SetRate(0)
				r.Fault(switchsim.Fault{Kind: "clear"})
				r.Fault(switchsim.Fault{Kind: "cut", Cut: host.CutWhole})
				r.Script()
				time.Sleep(2 * time.Minute)
				r.Await(time.Minute, "compared", linktest.Ready)
				if n := r.CompareXsi(); n < 5 {
					t.Errorf("%d parts were compared", n)
				}
				compareSubscriptions(r)
				x, n := r.Sim.Xsi().Counters, r.State().Counters()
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
		r := linktest.NewUnstarted(t, linktest.BroadWorks, "n1", "n2", "n3")
		defer r.Close()
		for _, n := range []string{"n1", "n2", "n3"} { // so that the first one has made the set anew when the others look
			r.Nodes[n].Start()
			time.Sleep(4 * time.Second)
		}
		r.Begin("n1")
		time.Sleep(time.Minute)
		r.Await(time.Minute, "compared", linktest.Ready)
		channels := len(r.Sim.Xsi().Sets[0].Channels)
		before := r.Epoch()
		r.Fault(switchsim.Fault{Kind: "forgetset", Alive: true})
		r.Script()
		r.Await(20*time.Second, "the link is driven anew", func(v *fsm.State) bool { return r.Epoch() > before && linktest.Ready(v) })
		if n := r.CompareXsi(); n < 5 {
			t.Errorf("%d parts were compared", n)
		}
		time.Sleep(2 * time.Minute) // until the link of the first priority is driven again
		after := r.Epoch()
		compareSubscriptions(r)
		if n := len(r.Sim.Xsi().Sets[0].Channels); n != channels {
			t.Errorf("the set has %d channels, and had %d", n, channels)
		}
		time.Sleep(10 * time.Minute)
		if now := r.Epoch(); now != after {
			t.Errorf("the link is driven anew again and again: epoch %d was %d", now, after)
		}
		// Whoever asks for something finds out at once.
		r.Fault(switchsim.Fault{Kind: "forgetset", Alive: true})
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "sw", By: "operator"}}})
		r.Await(3*time.Second, "the link is driven anew because of a resync", func(v *fsm.State) bool { return r.Epoch() > after && linktest.Ready(v) })
		r.Violations()
	})
}

// The set may be forgotten right after the leader opened its channel, and made anew by another
// node before the leader looks for the first time, or for the first time with success.
func TestBroadWorksForgottenAtOnce(t *testing.T) {
	for name, refused := range map[string]int{"it looked": 0, "it was refused": 1} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, linktest.BroadWorks, "n1", "n2")
				defer r.Close()
				for _, n := range []string{"n1", "n2"} {
					r.Nodes[n].Start()
					time.Sleep(4 * time.Second)
				}
				if refused > 0 {
					r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"channelset"}, HTTPStatus: 503, Count: refused})
				}
				r.Begin("n2")
				r.Await(5*time.Second, "the switch is driven", linktest.Ready)
				before := r.Epoch()
				r.Fault(switchsim.Fault{Kind: "forgetset", Alive: true})
				r.Await(time.Minute, "the link is driven anew", func(v *fsm.State) bool { return r.Epoch() > before && linktest.Ready(v) })
			})
		})
	}
}

// What a server doesn't list isn't lost.
func TestBroadWorksListsSomeChannels(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) {
			linktest.BroadWorks(o)
			o.Xsi.ListsLeading = true
		}, "n1", "n2")
		defer r.Close()
		for _, n := range []string{"n1", "n2"} {
			r.Nodes[n].Start()
		}
		r.Begin("n2")
		r.Await(20*time.Second, "the switch is driven", linktest.Ready)
		time.Sleep(10 * time.Second) // a spare that opens while leadership begins is reopened after 5 s
		before, channels := r.Epoch(), r.Sim.Xsi().Counters.ChannelsOpened
		time.Sleep(5 * time.Minute)
		if now := r.Sim.Xsi().Counters.ChannelsOpened; r.Epoch() != before || now != channels {
			t.Errorf("epoch %d was %d, %d channels were opened anew", r.Epoch(), before, now-channels)
		}
	})
}

// Asked for a set that it forgot, a server may as well say that there is no such thing.
func TestBroadWorksForgottenSetNotFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Begin("n1")
		time.Sleep(61 * time.Second) // the subscriptions were looked at a second ago
		before := r.Epoch()
		r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"channelset"}, HTTPStatus: 404, Count: 1})
		r.Fault(switchsim.Fault{Kind: "forgetset", Alive: true})
		r.Await(5*time.Minute, "the link is driven anew", func(v *fsm.State) bool { return r.Epoch() > before && linktest.Ready(v) })
	})
}

// A route point loses the event by which a call left it, and hears no other: what the call's
// other parties are told shows it.
func TestBroadWorksLastEventLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Begin("n1")
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550100", To: "6000"})
		r.Fault(switchsim.Fault{Kind: "losenumbers", Next: 1})
		stuck := func(v *fsm.State) bool {
			d, _ := v.Device("sw", "6000")
			return len(d.Calls) > 0
		}
		time.Sleep(time.Second)
		if !stuck(r.State()) {
			t.Fatal("the event by which the call left the route point wasn't lost")
		}
		r.Await(30*time.Second, "the call left the route point", func(v *fsm.State) bool { return !stuck(v) })
		r.CompareXsi()
	})
}
