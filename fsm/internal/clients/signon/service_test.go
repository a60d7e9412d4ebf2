package signon_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/clients/signon"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

func ownedByDesktop() *fsmpb.DeviceSetup {
	return &fsmpb.DeviceSetup{Id: "2000", ServiceFrom: fsmpb.ServiceFrom_FROM_CLIENT, OwnerClients: []string{"desktop"}}
}

// The site of an owner client is cut off for longer than it may be away. Its connection and its monitor stay.
func TestAnOwnersSiteIsBack(t *testing.T) {
	r := fsmtest.NewSites(t, ownedByDesktop())
	c := desktop(r, "d1", "west")
	c.Start(&fsmpb.StartMonitor{Device: "2000"})
	r.Answered("2000")
	r.Expect("before", "2000", "west", fsmtest.In)
	r.Reaches([]string{"n-west"}, nil)
	r.Wait(20 * state.Second)
	r.Reaches(nil, []string{"n-west"})
	c.Progress()
	r.Wait(state.Second)
	r.Expect("healed", "2000", "west", fsmtest.In)
}

// An owner client has connections at two sites. The newer one ends.
func TestAnOwnerLeavesOneOfTwoSites(t *testing.T) {
	r := fsmtest.NewSites(t, ownedByDesktop())
	a := desktop(r, "d1", "east")
	a.Start(&fsmpb.StartMonitor{Device: "2000"})
	r.Answered("2000")
	r.Expect("one", "2000", "east", fsmtest.In)
	o := &fsmpb.OpenSession{Switch: "pbx", Identity: "client:desktop", Edition: 4, Attach: &fsmpb.AttachSession{Node: "n-west", Nonce: "d2"}}
	r.Held(o)
	a.Answers()
	b := r.Come(o)
	x := b.Start(&fsmpb.StartMonitor{Device: "2000"})
	r.Expect("two", "2000", "west", fsmtest.In)
	b.Stop(x)
	b.Leaves()
	r.Wait(signon.Grace)
	r.Expect("the one at west has gone", "2000", "east", fsmtest.In)
	r.Reaches([]string{"n-west"}, nil)
	r.Expect("west is cut off, the client at east monitors it", "2000", "east", fsmtest.In)
}

// A DN's newest registration is at east. The older one, at west, is refreshed on the island only.
func TestHealingLeavesADNWhereItIs(t *testing.T) {
	r := fsmtest.NewIslands(t)
	r.Register("2000", "old", "west", state.Minute)
	r.Register("2000", "new", "east", state.Hour)
	r.Expect("before", "2000", "east", fsmtest.In)
	i := r.CutOff("n-west", false)
	i.Register("2000", "old", "west", state.Hour)
	r.Reaches([]string{"n-west"}, nil)
	r.Wait(2 * state.Minute)
	i.Now = r.Now
	r.Expect("cut off", "2000", "east", fsmtest.In)
	r.In(func(t *machine.Layers) {
		t.Store.Writers().Switches.Edit(t.Txn.Switches.At("pbx"), func(s *fsmpb.Switch) { s.LinkUp = false })
	})
	r.Heal(i)
	r.Reaches(nil, []string{"n-west"})
	r.Expect("healed", "2000", "east", fsmtest.In)
}

// A site has two nodes. One of them, the island's, is cut off; the phone goes on at the other one.
func TestHealingSignsNobodyOffWhoIsThere(t *testing.T) {
	r := fsmtest.NewIslands(t)
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n-west2", Site: "west"}}}})
	r.Register("2000", "a", "west", state.Minute)
	i := r.CutOff("n-west", false)
	r.Reaches([]string{"n-west"}, nil)
	r.Wait(state.Minute / 2)
	r.Register("2000", "a", "west", state.Hour) // through n-west2
	r.Wait(state.Minute)
	i.Now = r.Now
	i.Expire()
	r.Expect("cut off", "2000", "west", fsmtest.In)
	r.In(func(t *machine.Layers) {
		t.Store.Writers().Switches.Edit(t.Txn.Switches.At("pbx"), func(s *fsmpb.Switch) { s.LinkUp = false })
	})
	r.Heal(i)
	r.Reaches(nil, []string{"n-west"})
	r.Expect("healed", "2000", "west", fsmtest.In)
}

// A phone moves from east to west just before the log has that west is back.
func TestASiteHearsThatADNLeft(t *testing.T) {
	r := fsmtest.NewSites(t, fsmtest.Phone("2000"))
	r.Register("2000", "a", "east", state.Hour)
	r.Reaches([]string{"n-west"}, nil)
	r.Take()
	r.Register("2000", "b", "west", state.Hour)
	r.Reaches(nil, []string{"n-west"})
	r.Expect("moved", "2000", "west", fsmtest.In)
	told := false
	for _, x := range r.Take() {
		if f := x.GetFeature(); f != nil {
			told = told || f.Left == "east" || f.Site == "east"
		}
	}
	if !told {
		t.Error("no record tells local clients at east that the DN is out of service there")
	}
}

// Phones with a call register at another site; who heard of the call hears how it ends.
func TestASiteHearsHowItsCallsEnd(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(state.LevelSites)
	at := func(site string) {
		for _, d := range []string{"A", "B"} {
			r.Change(d, func(d *fsmpb.Device) {
				d.ServiceFrom, d.SignedOnAt, d.Service = fsmpb.ServiceFrom_FROM_REGISTER, site, fsmtest.In
			})
		}
	}
	at("east")
	r.Say(`A: Delivered 1/B calling=A called=B
		A: Established 1/B calling=A called=B`)
	at("west")
	r.Say(`A: ConnectionCleared 1/A
		B: ConnectionCleared 1/B`)
	told := 0
	for _, x := range r.Seen() {
		if c := x.GetCall(); c != nil && slices.Contains(c.Sites, "east") {
			told++
		}
	}
	if told < 4 {
		t.Errorf("%d events of the call are for clients at east", told)
	}
}

// A site was cut off for nearly as long as its switch's calls linger: that time passes while the island's are taken in.
func TestNothingLingersWhileAnIslandArrives(t *testing.T) {
	r := fsmtest.NewIslands(t)
	r.Quick = true
	i := r.CutOff("n-west", false)
	i.Claim("l1")
	const many = 4 * state.BatchLimit
	for range many {
		i.Call("s", fsmtest.Part("1001", fsmpb.ConnectionState_HOLD))
	}
	r.Reaches([]string{"n-west"}, nil)
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: "l1", Epoch: r.Link().Epoch, Reason: "cut off"}}})
	r.Now += links.DefaultLinger - 10
	i.Now = r.Now
	for _, c := range i.M.View().Homeward(r.M.View()) {
		r.Ok(c)
	}
	r.Take()
	for !r.M.View().Home("n-west", i.Index) { // as linkd/cluster/group/deadlines does, 5 ms an entry
		r.Now += 5
		var all []*fsmpb.Command
		for _, d := range fsm.Due(r.M.View(), r.Now) {
			all = append(all, &fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
		}
		r.Apply(all...)
	}
	if n := fsmtest.DataOf(r.M.View()).Calls.Len(); n != many {
		t.Errorf("%d of the island's %d live calls are left", n, many)
	}
}
