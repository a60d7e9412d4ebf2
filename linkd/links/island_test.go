package links_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// through checks through which nodes' sockets the switch has connections: the leader's way is via, and
// others than the node that the switch names have none.
func through(r *linktest.Rig, leader, via string) {
	r.T.Helper()
	synctest.Wait()
	for id, n := range r.Nodes {
		if n.Dead {
			continue
		}
		for _, l := range n.Links.Status() {
			if open := l.State == links.Active || l.State == links.Spare || l.State == links.StandingBy; open && id != leader && id != "c" {
				r.T.Errorf("%s has link %s open itself", id, l.Name)
			}
			if l.State == links.Active && (id != leader || l.Via != via) {
				r.T.Errorf("link %s is driven by %s via %q, want %s via %q", l.Name, id, l.Via, leader, via)
			}
		}
	}
}

// The links of a switch that has an island are opened through that node's sockets, whoever leads and whatever else he
// reaches: also when the switch gets one while it is driven. When that node is gone, nobody drives it.
func TestOnlyThroughTheIslandsNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Rate, o.Speed = 5, 4 }, "a", "b", "c")
		defer r.Close()
		r.AllowTunnels()
		for _, n := range r.Nodes {
			n.Start()
		}
		time.Sleep(5 * time.Second)
		r.Begin("a")
		sw, _ := r.State().Switch("sw")
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "sw", Protocol: sw.Protocol, Settings: sw.Settings, Island: "c"}}}})
		time.Sleep(10 * time.Second)
		r.Await(20*time.Second, "the other way", linktest.Ready)
		through(r, "a", "c")

		r.Nodes["a"].Resign()
		r.Nodes["b"].Lead()
		time.Sleep(10 * time.Second)
		r.Await(20*time.Second, "the next leader", linktest.Ready)
		through(r, "b", "c")

		r.Nodes["c"].Kill()
		time.Sleep(time.Minute)
		if sw, _ := r.State().Switch("sw"); sw.LinkUp {
			t.Error("it is driven past the only node that may")
		}
		r.Revive("c")
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "c", BootId: "2", Level: fsm.MaxLevel}}}})
		r.Await(time.Second, "a link as soon as the node is back", func(v *fsm.State) bool { sw, _ := v.Switch("sw"); return sw.LinkUp })
		through(r, "b", "c")

		r.Nodes["b"].Resign()
		r.Nodes["c"].Lead()
		time.Sleep(10 * time.Second)
		through(r, "c", "")
		r.Violations()
	})
}

// When a node's links end, so do those that others have through it.
func TestRelaysEndWithTheLinks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := linktest.NewDoors(t, []string{"a/2: normal"}, nil, "n1")
		defer d.Close()
		synctest.Wait()
		n := d.Nodes["n1"]
		c, err := n.Links.DialFor(d.Context, "n2", "a door:a")
		if err != nil {
			t.Fatal(err)
		}
		n.Stop()
		synctest.Wait()
		if _, err := c.Write([]byte("x")); err == nil {
			t.Error("another node still reaches the switch")
		}
		if _, err := n.Links.DialFor(d.Context, "n2", "a door:a"); err == nil {
			t.Error("a link is relayed by a node whose links have ended")
		}
	})
}

// A leader's switches have no links until somebody has looked at the state: it must not tell the log that theirs are lost.
func TestALeaderWaitsForItsLinks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a")
		defer r.Close()
		n := r.Nodes["a"]
		n.Start()
		time.Sleep(time.Second)
		r.Begin("a")
		n.Kill()
		r.Revive("a")
		early, cancel := context.WithCancel(r.Context)
		r.Work.Go(func() { _ = n.NewManager().Lead(early, r.Log.NextTerm()) })
		synctest.Sleep(time.Second)
		cancel()
		if sw, _ := r.State().Switch("sw"); !sw.LinkUp {
			t.Errorf("nobody looked for a link, and the log has that there is none: %s", sw.DownReason)
		}
	})
}
