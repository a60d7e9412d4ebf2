package placer_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// A switch that the leader can't reach is driven through a follower that can, with
// everything that goes with it; when that follower dies another one relays.
func TestRelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Rate, o.Speed = 5, 4 }, "a", "b", "c")
		defer r.Close()
		r.AllowTunnels()
		r.Nodes["a"].Adjust = func(o *linktest.Setup) { // or leadership would move to a node that needs no tunnel
			o.TransferLeadership = func(context.Context, string) error { return errors.New("the test keeps the leader") }
		}
		for _, link := range []string{"switch:1", "switch:2"} {
			r.Net.Cut("node:a", link)
		}
		for _, n := range r.Nodes {
			n.Start()
		}
		time.Sleep(5 * time.Second)
		r.Begin("a")
		l, _ := r.State().Link("l1")
		via := r.Nodes["a"].Link("l1").Via
		if l.Node != "a" || via == "" {
			t.Fatalf("link l1 is driven by %s through %q", l.Node, via)
		}
		r.Script()
		time.Sleep(20 * time.Second)
		if p := r.Reply(r.Request(linktest.MakeCall("1908", "1909")), 5*time.Second); p.GetDone().Result != fsmpb.OutcomeResult_DONE {
			t.Errorf("a request: %v", p)
		}
		r.Nodes[via].Kill()
		r.Await(20*time.Second, "another relay", func(v *fsm.State) bool {
			now := r.Nodes["a"].Link("l1").Via
			return now != "" && now != via && linktest.Ready(v)
		})
		r.Sim.SetRate(0)
		time.Sleep(5 * time.Second)
		if calls, _ := r.Compare(); calls < 5 {
			t.Errorf("%d calls compared", calls)
		}
		r.Violations()
	})
}

// If tunnels fail, leadership moves to the node that has links, once the leader has had time to connect.
// It stays if no node has one.
func TestLeadershipMovesToTheLinks(t *testing.T) {
	for name, c := range map[string]struct {
		cut  []string
		want []string
	}{
		"one follower reaches the switch": {[]string{"a", "b"}, []string{"a>c"}},
		"nobody reaches it":               {[]string{"a", "b", "c"}, nil},
		"the leader reaches it":           {[]string{"b", "c"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, nil, "a", "b", "c")
				defer r.Close()
				r.AllowTransfers()
				for _, n := range c.cut {
					for _, link := range []string{"switch:1", "switch:2"} {
						r.Net.Cut("node:"+n, link)
					}
				}
				for _, n := range r.Nodes {
					n.Start()
				}
				r.Nodes["a"].Lead()
				synctest.Sleep(2 * time.Second)
				if len(r.Transfers()) > 0 {
					t.Errorf("moved too early: %v", r.Transfers())
				}
				synctest.Sleep(10 * time.Minute)
				if got := r.Transfers(); !slices.Equal(got, c.want) {
					t.Errorf("moved %v, want %v", got, c.want)
				}
			})
		})
	}
}

// A link that isn't provisioned, or is disabled, is no way for anybody.
func TestDialFor_OnlyToLinks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := linktest.NewDoors(t, []string{"a/2: normal"}, nil, "n1")
		defer d.Close()
		synctest.Wait()
		if _, err := d.Nodes["n1"].Links.DialFor(d.Context, "n2", "door:a"); err == nil || !strings.Contains(err.Error(), "no enabled link") {
			t.Errorf("%v", err)
		}
		c, err := d.Nodes["n1"].Links.DialFor(d.Context, "n2", "a door:a")
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
		d.Act("disable a")
		if _, err := d.Nodes["n1"].Links.DialFor(d.Context, "n2", "a door:a"); err == nil {
			t.Error("a disabled link was relayed")
		}
	})
}

// Three switches, each of which one node reaches, are served by one leader.
func TestThreeSwitchesOneLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := linktest.NewDoors(t, []string{"a/1: normal", "b/1: normal", "c/1: normal"}, nil, "n1", "n2", "n3")
		defer d.Close()
		// Each port is a switch of its own.
		for i, name := range []string{"a", "b", "c"} {
			d.Must(&fsmpb.Command{Kind: &fsmpb.Command_DeleteLink{DeleteLink: &fsmpb.DeleteLink{Name: name}}})
			sw := "sw" + name
			d.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: sw, Protocol: "csta"}}}})
			d.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l" + name, Switch: sw, Address: "door:" + name}}}})
			for j, n := range []string{"n1", "n2", "n3"} {
				if i != j {
					d.Net.Cut("node:"+n, "door:"+name)
				}
			}
		}
		d.AllowTunnels()
		for _, n := range d.Nodes {
			n.Restart()
		}
		d.Nodes["n2"].Lead()
		synctest.Sleep(5 * time.Minute)
		v := d.State()
		for _, name := range []string{"a", "b", "c"} {
			sw, _ := v.Switch("sw" + name)
			l, _ := v.Link("l" + name)
			if !sw.LinkUp || l.Node != "n2" {
				t.Errorf("switch %s: up %v, driven by %q", sw.Name, sw.LinkUp, l.Node)
			}
		}
		if len(d.Transfers()) > 0 {
			t.Errorf("leadership moved: %v", d.Transfers())
		}
	})
}
