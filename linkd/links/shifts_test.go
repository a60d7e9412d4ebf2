package links

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/deadlines"
	"github.com/holdline/holdline/transport/switchsim"
)

// The island's node is back, and the log says for some more seconds that it is cut off: so it does after another
// leader was elected, until it has looked for the time of isolation.
func TestNoHurryWhileTheIslandsNodeIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, func(o *switchsim.Options) { o.Rate, o.Speed = 5, 4 }, "a", "b", "c")
		defer r.close()
		r.reaching(true)
		var count atomic.Int64
		var since atomic.Pointer[time.Time]
		for _, n := range r.nodes {
			adjust := n.adjust
			n.adjust = func(o *Options) {
				adjust(o)
				relay := o.Relay
				o.Relay = func(ctx context.Context, node, link string) (net.Conn, error) {
					if from := since.Load(); from != nil {
						if n := count.Add(1); n == 1000 {
							t.Errorf("1000 connections to the switch within %v", time.Since(*from))
						} else if n > 1000 {
							return nil, errors.New("enough")
						}
					}
					return relay(ctx, node, link)
				}
			}
			n.start()
		}
		time.Sleep(5 * time.Second)
		r.begin("a")
		sw, _ := r.state().Switch("sw")
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "sw", Protocol: sw.Protocol, Settings: sw.Settings, Island: "c"}}}})
		time.Sleep(10 * time.Second)
		r.await(20*time.Second, "the other way", ready)
		r.through("a", "c")
		now := time.Now()
		since.Store(&now)
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: r.state().Term(), Lost: []string{"c"}}}})
		time.Sleep(4500 * time.Millisecond)
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: r.state().Term(), Back: []string{"c"}}}})
		time.Sleep(5 * time.Second)
	})
}

// linkd/internal/daemon/island.go, runIsland: the others are heard, the links' shift ends, they are lost again, and the next shift
// begins on the same island: with new links, in the same term.
func TestLeadingTwiceInATermAsksOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil, "a")
		defer r.close()
		r.begin("a")
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: fsm.DefaultSettings()}}})
		n := r.nodes["a"]
		term := r.state().Term()
		n.Mute(true) // what the switch says from now on is in the network still when the connection ends
		r.request(makeCall("1900", "1901"))
		time.Sleep(20 * time.Millisecond)
		n.resign() // the others are heard
		n.stop()
		r.do(switchsim.Move{Action: "clear", Device: "1900"}) // the call is over before the others are lost again
		n.Mute(false)
		duty, over := context.WithCancel(r.ctx) // an island's deadlines go on
		defer over()
		r.work.Go(func() { _ = deadlines.Run(duty, n, n.Replica, n.NowMS, hclog.NewNullLogger()) })
		time.Sleep(4600 * time.Millisecond) // and lost again
		n.start()
		r.work.Go(func() { _ = n.links.Lead(duty, term) })
		time.Sleep(5 * time.Second)
		asked, done := r.asked("MakeCall")
		if asked > 1 {
			t.Errorf("the switch was asked %d times for one call, and did it %d times", asked, done)
		}
		over()
	})
}
