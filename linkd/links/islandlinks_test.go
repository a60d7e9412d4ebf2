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
	"github.com/holdline/holdline/linkd/cluster/group/deadlines"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// After an election, the state can count a reachable island node as partitioned for some seconds. A link
// through it would be left at once, so the leader must not open any.
func TestNoLinkIsOpenedWhileTheIslandNodeCountsAsPartitioned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b", "c")
		defer r.Close()
		r.AllowTunnels()
		var tunnels atomic.Int64
		r.Nodes["a"].Adjust = func(o *linktest.Setup) {
			o.TransferLeadership = func(context.Context, string) error { return errors.New("the test keeps the leader") }
			tunnel := o.Tunnel
			o.Tunnel = func(ctx context.Context, node, request string) (net.Conn, error) {
				tunnels.Add(1)
				return tunnel(ctx, node, request)
			}
		}
		for _, n := range r.Nodes {
			n.Start()
		}
		r.Begin("a")
		sw, _ := r.State().Switch("sw")
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "sw", Protocol: sw.Protocol, Settings: sw.Settings, Island: "c"}}}})
		time.Sleep(10 * time.Second)
		r.Await(20*time.Second, "the link through the island node", linktest.Ready)
		through(r, "a", "c")

		tunnels.Store(0)
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: r.State().Term(), Lost: []string{"c"}}}})
		time.Sleep(4500 * time.Millisecond)
		if n := tunnels.Load(); n != 0 {
			t.Errorf("%d tunnels were opened through the partitioned node, want none", n)
		}
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: r.State().Term(), Back: []string{"c"}}}})
		time.Sleep(5 * time.Second)
		if n := tunnels.Load(); n != 2 || !linktest.Ready(r.State()) {
			t.Errorf("after its return, %d tunnels were opened, want one for each link; ready: %t", n, linktest.Ready(r.State()))
		}
	})
}

// An island stops its links when the other nodes return. If it loses them again, it leads in the same term
// with new links, which must not repeat a request that the first ones have sent.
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
		if asked != 1 || done != 1 {
			t.Errorf("the switch received the request %d times and carried it out %d times, want once", asked, done)
		}
		over()
	})
}
