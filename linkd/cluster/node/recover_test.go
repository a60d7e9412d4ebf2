package node

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// staysOut starts a node that must not run Raft, with what it has to say, and ends it.
func (v *virtual) staysOut(id, why string) {
	v.t.Helper()
	n := v.open(id)
	ctx, cancel := context.WithTimeout(v.t.Context(), time.Minute)
	defer cancel()
	if err := n.Start(ctx); !errors.Is(err, context.DeadlineExceeded) {
		v.t.Errorf("%s started: %v", id, err)
	}
	if got := n.Outside(); !strings.Contains(got, why) {
		v.t.Errorf("%s says %q, want %q", id, got, why)
	}
	v.kill(id)
}

// setAside is what linkd does with data that are unfit.
func (v *virtual) setAside(id string) {
	v.t.Helper()
	v.wipe(id)
	v.stores[id].Joins = true
	delete(v.unfit, id)
}

func (v *virtual) say(n *Node, name string) {
	v.t.Helper()
	if _, err := n.Log().Propose(v.t.Context(), &fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: name}}}}); err != nil {
		v.t.Error(err)
	}
}

// Two disks of three are lost, or are to be: what the third one has is begun anew with it. A
// node of before that comes back takes part only once its data are set aside, though it and
// another one would be a majority of the old cluster.
func TestRecoverWithOneOfThree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		lead := v.settle()
		v.register("n1", "n2", "n3")
		v.say(lead, "before")
		v.await(10*time.Second, "all have it", func() bool {
			for _, n := range v.nodes {
				if _, ok := n.Replica().View().Switch("before"); !ok {
					return false
				}
			}
			return true
		})
		last := lead.Replica().View().Counters()
		v.kill("n1")
		v.say(v.settle(), "unheard by n1")
		v.kill("n2")
		v.kill("n3")

		n := v.open("n1")
		has, err := ReadRemains(v.stores["n1"])
		if err != nil {
			t.Fatal(err)
		}
		if _, ok := has.State.Switch("before"); !ok || len(has.Members) != 3 {
			t.Errorf("it has %v", has.Members)
		}
		others, err := n.Lost(t.Context(), has)
		if err != nil || len(others) != 2 || !strings.Contains(others[0], "does not respond") {
			t.Errorf("the others: %q, %v", others, err)
		}
		if err := n.Recover(has); err != nil {
			t.Fatal(err)
		}
		v.kill("n1")
		v.restart("n1")
		v.await(10*time.Second, "n1 leads alone", func() bool { return v.nodes["n1"].Role().Leading() })
		v.register("n1")
		now := v.nodes["n1"].Replica().View()
		if _, ok := now.Switch("before"); !ok {
			t.Error("what n1 had is lost")
		}
		if _, ok := now.Node("n2"); ok || now.Counters().Call <= last.Call+1000 {
			t.Errorf("nodes that are lost are still there, or their IDs are given again: %v", now.Counters())
		}
		v.staysOut("n2", "recovered without it")
		v.unfit["n2"] = "a person says so"
		n2 := v.open("n2")
		ctx, cancel := context.WithCancel(t.Context())
		stopped := make(chan error, 1)
		go func() { stopped <- n2.Start(ctx) }()
		if why := <-v.ceded["n2"]; why != "a person says so" {
			t.Errorf("n2 sets its data aside as %q", why)
		}
		cancel()
		<-stopped
		v.kill("n2")
		v.setAside("n2")
		v.wipe("n3")
		v.restart("n2")
		v.restart("n3")
		v.await(time.Minute, "three vote", func() bool { return len(v.votes()) == 3 })
		v.await(10*time.Second, "n3 has it all", func() bool { _, ok := v.nodes["n3"].Replica().View().Switch("before"); return ok })
	})
}

// A cluster that lives is not begun anew.
func TestRecoverIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		v.settle()
		refused := func(want string) {
			t.Helper()
			has, err := ReadRemains(v.stores["n1"])
			if err != nil {
				t.Fatal(err)
			}
			if _, err := v.open("n1").Lost(t.Context(), has); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%v, want %q", err, want)
			}
		}
		v.kill("n1")
		v.settle() // it may have led
		refused("the cluster is running")
		v.kill("n1")
		v.kill("n2")
		v.await(time.Minute, "n3 hears nobody", func() bool { return !v.nodes["n3"].Role().LeaderKnown() })
		refused("2 of 3 voters")
	})
}

// A disk that others could do without is set aside only if they are a majority, and forms no
// new cluster.
func TestDataAreKeptUntilOthersAreWell(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		v.settle()
		v.register("n1", "n2", "n3")
		v.kill("n1")
		v.kill("n2")
		v.unfit["n1"] = "its log can't be read"
		v.staysOut("n1", "once the other nodes have a quorum without it")
		if len(v.ceded["n1"]) > 0 {
			t.Error("n1 sets its data aside, though one of three is well")
		}
		v.kill("n3")
		for _, id := range []string{"n1", "n2", "n3"} {
			v.wipe(id)
			v.stores[id].Joins = true
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		ended := make(chan error, 3)
		for _, id := range []string{"n1", "n2", "n3"} {
			n := v.open(id)
			go func() { ended <- n.Start(ctx) }()
		}
		for range 3 {
			if err := <-ended; !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("disks whose data were set aside formed a cluster: %v", err)
			}
		}
	})
}

// A disk that is a copy of one that went on must not vote with what it forgot.
func TestCopiedDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		lead := v.settle()
		v.register("n1", "n2", "n3")
		id := v.followers(lead)[0].o.ID
		v.kill(id)
		age := []byte("Age")
		image, err := v.stores[id].Stable.GetUint64(age)
		if err != nil {
			t.Fatal(err)
		}
		v.restart(id)
		v.register(id)
		v.kill(id)
		if err := v.stores[id].Stable.SetUint64(age, image); err != nil { // as in the image that is restored
			t.Fatal(err)
		}
		n := v.open(id)
		ctx, cancel := context.WithCancel(t.Context())
		stopped := make(chan error, 1)
		go func() { stopped <- n.Start(ctx) }()
		if why := <-v.ceded[id]; !strings.Contains(why, "outdated copy") {
			t.Errorf("it is set aside as %q", why)
		}
		cancel()
		<-stopped
	})
}
