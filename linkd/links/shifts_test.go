package links_test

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
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/internal/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// The island's node is back, and the log says for some more seconds that it is cut off: so it does after another
// leader was elected, until it has looked for the time of isolation.
func TestNoHurryWhileTheIslandsNodeIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Rate, o.Speed = 5, 4 }, "a", "b", "c")
		defer r.Close()
		r.Reaching(true)
		var count atomic.Int64
		var since atomic.Pointer[time.Time]
		for _, n := range r.Nodes {
			adjust := n.Adjust
			n.Adjust = func(o *links.Options) {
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
			n.Start()
		}
		time.Sleep(5 * time.Second)
		r.Begin("a")
		sw, _ := r.State().Switch("sw")
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "sw", Protocol: sw.Protocol, Settings: sw.Settings, Island: "c"}}}})
		time.Sleep(10 * time.Second)
		r.Await(20*time.Second, "the other way", linktest.Ready)
		through(r, "a", "c")
		now := time.Now()
		since.Store(&now)
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: r.State().Term(), Lost: []string{"c"}}}})
		time.Sleep(4500 * time.Millisecond)
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: r.State().Term(), Back: []string{"c"}}}})
		time.Sleep(5 * time.Second)
	})
}

// linkd/internal/daemon/island.go, runIsland: the others are heard, the links' shift ends, they are lost again, and the next shift
// begins on the same island: with new links, in the same term.
func TestLeadingTwiceInATermAsksOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a")
		defer r.Close()
		r.Begin("a")
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: fsm.DefaultSettings()}}})
		n := r.Nodes["a"]
		term := r.State().Term()
		n.Mute(true) // what the switch says from now on is in the network still when the connection ends
		r.Request(linktest.MakeCall("1900", "1901"))
		time.Sleep(20 * time.Millisecond)
		n.Resign() // the others are heard
		n.Stop()
		r.Do(switchsim.Move{Action: "clear", Device: "1900"}) // the call is over before the others are lost again
		n.Mute(false)
		duty, over := context.WithCancel(r.Context) // an island's deadlines go on
		defer over()
		r.Work.Go(func() { _ = deadlines.Run(duty, n, n.Replica, n.NowMS, hclog.NewNullLogger()) })
		time.Sleep(4600 * time.Millisecond) // and lost again
		n.Start()
		r.Work.Go(func() { _ = n.Links.Lead(duty, term) })
		time.Sleep(5 * time.Second)
		asked, done := r.Asked("MakeCall")
		if asked > 1 {
			t.Errorf("the switch was asked %d times for one call, and did it %d times", asked, done)
		}
		over()
	})
}
