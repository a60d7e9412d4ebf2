package links_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/transport/switchsim"
)

// The switch forgets the monitors of the node that leads, and answers all that it is
// asked. The hot standby hears what happens: another link is driven, and the calls are those
// of the switch again.
func TestSwitchForgetsMonitors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) { o.Agents, o.Rate, o.Speed = 40, 8, 4 }, "a", "b")
		defer r.Close()
		r.Begin("a")
		time.Sleep(3 * anchor.MaxLag)
		epoch := r.Epoch()
		for _, x := range r.Sim.CSTA.Associations() {
			if x.Peer == "node:a" {
				r.Fault(switchsim.Fault{Kind: "deafen", Link: x.Link, Association: x.ID})
			}
		}
		time.Sleep(45 * time.Second) // the spare is deaf, too
		if r.Epoch() == epoch {
			t.Fatal("the link is still driven")
		}
		r.Sim.SetRate(0)
		time.Sleep(time.Second)
		r.Compare()
		epoch = r.Epoch()
		time.Sleep(time.Minute) // nothing happens: no link is to blame for that
		if r.Epoch() != epoch {
			t.Error("a link was left though nothing happens")
		}
	})
}

// A follower is cut off from the others, and not from the switch, until the evening is quiet.
// It hears what the log doesn't bring it, and no link is to blame for that.
func TestCutOffStandbyBlamesNoLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Agents, o.Rate, o.Speed = 40, 8, 4 }, "a", "b")
		defer r.Close()
		b := r.Nodes["b"]
		var follows atomic.Bool
		follows.Store(true)
		b.Adjust = func(o *linktest.Setup) { o.LeaderKnown = follows.Load }
		r.Nodes["a"].Start()
		b.Start()
		r.Begin("a")
		time.Sleep(3 * anchor.MaxLag)
		epoch := r.Epoch()
		b.Deafen()
		follows.Store(false)
		time.Sleep(5 * time.Second)
		r.Sim.SetRate(0)
		time.Sleep(55 * time.Second)
		follows.Store(true)
		time.Sleep(2 * time.Second) // until the log is read
		b.Hear()
		time.Sleep(time.Minute)
		if r.Epoch() != epoch {
			t.Error("a link was left that brings everything")
		}
	})
}
