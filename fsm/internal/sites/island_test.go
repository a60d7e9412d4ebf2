package sites_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/sites"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestAnIslandBegins(t *testing.T) {
	r := fsmtest.NewIslands(t)
	c := r.Connect("client:T", "a")
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	r.Monitored("1000")
	call := r.Call("s1", fsmtest.Part("1000", fsmpb.ConnectionState_CONNECTED))
	r.Register("2000", "a", "west", state.Hour)
	r.Register("2001", "b", "east", state.Hour)
	last := r.M.View().Feed().Last()

	i := r.CutOff("n-west", false)
	v := i.M.View()
	if v.Island().GetNode() != "n-west" || v.Island().SinceMs != fsmtest.Noon || r.M.View().Island() != nil {
		t.Errorf("whose island: %v", v.Island())
	}
	i.WantCalls(call)
	i.WantDN("2000", "west", fsmtest.In)
	i.WantDN("2001", "east", fsmtest.Out)
	for _, dn := range []struct {
		sw, id string
		can    bool
	}{{"pbx", "1000", true}, {"pbx", "2000", true}, {"pbx", "2001", false}, {"far", "5000", false}} {
		if d, _ := v.Device(dn.sw, dn.id); fsm.Routable(v, d) != dn.can {
			t.Errorf("%s can take calls: %v", dn.id, !dn.can)
		}
	}
	if far, _ := v.Switch("far"); far.Status != fsm.StatusDisabled {
		t.Errorf("a switch that it doesn't serve is %s", far.Status)
	}
	if fsmtest.DataOf(v).Sessions.Len()+fsmtest.DataOf(v).Monitors.Len() > 0 {
		t.Error("clients' sessions went on")
	}
	if err := v.Feed().After(last, nil); !errors.Is(err, fsm.ErrCursorTooOld) {
		t.Errorf("who was told up to %v goes on from there: %v", last, err)
	}
	if err := r.M.View().Feed().After(v.Feed().Last(), nil); !errors.Is(err, fsm.ErrCursorTooOld) {
		t.Errorf("the cluster takes an island's position for one of its own: %v", err)
	}
	i.Refused(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "new"}}}}, "operation", "requestIncompatibleWithObject")
	r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_BeginIsland{BeginIsland: &fsmpb.BeginIsland{Node: "n-west"}}}, "operation", "requestIncompatibleWithObject")

	// What a disk had may be old: its calls may have been followed by others of the same IDs.
	r.CutOff("n-west", true).WantCalls()
}

// No two islands, and no island and the cluster, ever give the same ID, and all can be read as JSON's numbers.
func TestIslandsIDs(t *testing.T) {
	r := fsmtest.NewIslands(t)
	seen := []uint64{0, 1 << 51}
	name := func(sw, node string) {
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: sw, Island: node}}}})
	}
	look := func(node string, ms int64) {
		at := fsm.IslandIndex(r.M.View(), node, ms)
		if at < state.FirstIslandID || at+sites.IslandIDs > 1<<53 {
			t.Errorf("%s's island begins at %d", node, at)
		}
		for _, o := range seen {
			if max(at, o)-min(at, o) < sites.IslandIDs {
				t.Errorf("%s's island begins at %d, and another one at %d", node, at, o)
			}
		}
		seen = append(seen, at)
	}
	look("n-west", fsmtest.Noon)
	look("n-west", fsmtest.Noon+state.Second)
	name("far", "n-east")
	look("n-east", fsmtest.Noon)
	stale := r.M.View()
	name("far", "n-north") // while n-east is cut off, and doesn't know
	look("n-north", fsmtest.Noon)
	if fsm.IslandIndex(stale, "n-east", fsmtest.Noon) == fsm.IslandIndex(r.M.View(), "n-north", fsmtest.Noon) {
		t.Error("two nodes serve a switch with the same IDs")
	}
	if at := fsm.IslandIndex(r.M.View(), "n-east", fsmtest.Noon); at != 0 {
		t.Errorf("a node that no switch names has an island at %d", at)
	}
	r.In(func(t *machine.Layers) { t.Txn.Counters.Island += 3 * sites.IslandNumbers })
	name("far", "n-east")
	if at := fsm.IslandIndex(r.M.View(), "n-east", 1<<50); at < state.FirstIslandID || at >= 1<<53 {
		t.Errorf("the last island begins at %d", at)
	}
}

// The clock does not tell two islands apart if it is before islandEpoch, or stands still.
func TestSecondIslandAtTheSameTimeIsTakenIn(t *testing.T) {
	r := fsmtest.NewIslands(t)
	var ids []uint64
	for range 2 {
		i := r.CutOff("n-west", true)
		i.Claim("l1")
		ids = append(ids, i.Call("s1", fsmtest.Part("1002", fsmpb.ConnectionState_CONNECTED)))
		r.Heal(i)
	}
	if r.WantCalls(ids[1]); ids[0] == ids[1] {
		t.Errorf("both islands gave a call the ID %d", ids[0])
	}
}

// The island's calls take the place of the cluster's, with their IDs, and nothing is merged.
func TestHealing(t *testing.T) {
	r := fsmtest.NewIslands(t)
	here, there := r.Connect("client:east", "a"), r.Connect("client:west", "b")
	r.In(func(t *machine.Layers) {
		t.Store.Writers().Sessions.Edit(t.Txn.Sessions.At(here.Session), func(s *fsmpb.Session) { s.Node = "n-east" })
	})
	r.In(func(t *machine.Layers) {
		t.Store.Writers().Sessions.Edit(t.Txn.Sessions.At(there.Session), func(s *fsmpb.Session) { s.Node = "n-west" })
	})
	here.Start(&fsmpb.StartMonitor{Device: "1000"})
	there.Start(&fsmpb.StartMonitor{Device: "1001"})
	r.Monitored("1000")
	r.Monitored("1001")
	connected := fsmpb.ConnectionState_CONNECTED
	ended := r.Call("s1", fsmtest.Part("1000", connected))
	changed := r.Call("s2", fsmtest.Part("1000", connected), fsmtest.Part("1001", fsmpb.ConnectionState_ALERTING))
	for _, dn := range []string{"2000", "2001", "2002"} {
		r.Register(dn, "a", "west", state.Hour)
	}

	i := r.CutOff("n-west", false)
	i.Claim("l1")
	i.End(ended, 0)
	i.Change(changed, func(c *fsmpb.Call) { c.Connections[1].State, c.Connections[1].Epoch = connected, i.Link().Epoch })
	later := i.Call("s3", fsmtest.Part("1002", connected))
	if !state.OfIsland(later) {
		t.Errorf("the island gave a call the ID %d", later)
	}
	i.Register("2000", "a", "west", 0)
	i.Register("2001", "a", "west", 2*state.Hour)
	i.Register("2002", "a", "west", 2*state.Hour)

	r.Reaches([]string{"n-west"}, nil)
	r.In(func(t *machine.Layers) { // its link is gone
		t.Store.Writers().Switches.Edit(t.Txn.Switches.At("pbx"), func(s *fsmpb.Switch) { s.LinkUp = false })
		t.Store.Writers().Links.Edit(t.Txn.Links.At("l1"), func(l *fsmpb.Link) { l.Up = false })
	})
	r.Register("2002", "b", "east", state.Hour) // somebody moved
	r.Take()

	r.Heal(i)
	r.WantCalls(changed, later)
	c, _ := r.M.View().Call(changed)
	if x := state.ConnOf(c, "1001"); x.State != connected || x.Epoch != 0 || c.Epoch != 0 {
		t.Errorf("the call is %v", c)
	}
	if n := fsmtest.DataOf(r.M.View()).Sessions.Len(); n > 0 {
		t.Errorf("%d clients go on as if there had been no island", n)
	}
	for _, x := range r.Take() {
		if x.GetCall() != nil {
			t.Errorf("told of a call: %v", x)
		}
	}
	r.Reaches(nil, []string{"n-west"})
	r.WantDN("2000", "", fsmtest.Out)
	if d, _ := r.M.View().Device("pbx", "2001"); d.SignedOnAt != "west" || d.Service != fsmtest.In {
		t.Errorf("who registered on the island is %v at %s", d.Service, d.SignedOnAt)
	}
	if d, _ := r.M.View().Device("pbx", "2002"); d.SignedOnAt != "east" {
		t.Errorf("who moved while the site was cut off is back at %s", d.SignedOnAt)
	}
	r.Claim("l1")

}

// What an island hands over counts whole or not at all.
func TestHalfAnIslandIsNone(t *testing.T) {
	r := fsmtest.NewIslands(t)
	r.Quick = true
	old := r.Call("s0", fsmtest.Part("1000", fsmpb.ConnectionState_CONNECTED))
	i := r.CutOff("n-west", false)
	i.Claim("l1")
	i.End(old, 0)
	var calls []uint64
	for range 2*state.BatchLimit + 1 {
		calls = append(calls, i.Call("s", fsmtest.Part("1001", fsmpb.ConnectionState_HOLD)))
	}
	first := i.M.View().Homeward(r.M.View())
	if len(first) != 4 {
		t.Fatalf("%d commands", len(first))
	}
	r.Ok(first[0])
	r.Ok(first[2])
	r.Refused(first[3], "operation", "requestIncompatibleWithObject") // the second is missing
	r.Expire()
	r.WantCalls(old)

	// It is cut off again, and goes on.
	calls = append(calls, i.Call("s", fsmtest.Part("1002", fsmpb.ConnectionState_HOLD)))
	r.Refused(first[3], "operation", "requestIncompatibleWithObject")
	r.Heal(i)
	r.WantCalls(calls...)

	// Its process ends before it is through.
	next := r.CutOff("n-west", false)
	r.Ok(next.M.View().Homeward(r.M.View())[0])
	r.Node("n-west", "anew")
	if n := fsmtest.DataOf(r.M.View()).IslandParts.Len(); n != 0 {
		t.Errorf("%d parts wait for others that never come", n)
	}
	r.WantCalls(calls...)
}

// Who was on an island whose process ended knows calls that nobody else ever heard of: he begins anew.
func TestAnIslandIsLost(t *testing.T) {
	for name, lost := range map[string]func(r *fsmtest.Stand){
		"it was noticed":    func(r *fsmtest.Stand) { r.Reaches([]string{"n-west"}, nil) },
		"nobody could know": func(r *fsmtest.Stand) { r.Node("n-west", "anew") },
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.NewIslands(t)
			r.Node("n-west", "first")
			for _, id := range []string{"n-west", "n-east"} {
				c := r.Connect("client:"+id, id)
				r.In(func(t *machine.Layers) {
					t.Store.Writers().Sessions.Edit(t.Txn.Sessions.At(c.Session), func(s *fsmpb.Session) { s.Node = id })
				})
			}
			lost(r)
			var left []string
			for s := range r.M.View().Sessions() {
				left = append(left, s.Node)
			}
			if !slices.Equal(left, []string{"n-east"}) {
				t.Errorf("the sessions of %v go on", left)
			}
		})
	}
}

// A client that returns to another node must be told if what it saw in the island has ended since.
func TestIslandFeaturesAreImported(t *testing.T) {
	r := fsmtest.NewIslands(t)
	fsmtest.Data(r.M).Level = state.LevelIslandFeatures
	i := r.CutOff("n-west", false)
	i.In(func(t *machine.Layers) {
		devices := t.Store.Writers().Devices
		provisioned, _ := t.Txn.DeviceByID("pbx", "1000")
		devices.Edit(provisioned, func(d *fsmpb.Device) { d.Dnd = true })
		devices.Put(&fsmpb.Device{Switch: "pbx", Id: "3000", Forwarding: []*fsmpb.Forward{{Type: "forwardImmediate"}}})
	})
	r.Heal(i)
	if d, _ := r.M.View().Device("pbx", "1000"); !d.Dnd {
		t.Error("do-not-disturb is off")
	}
	if d, _ := r.M.View().Device("pbx", "3000"); len(d.GetForwarding()) != 1 {
		t.Errorf("the device that is not provisioned is %v", d)
	}
}

// Clients restart their monitors one by one, so the first device's resync must not end the calls of
// the others.
func TestCallsWaitForTheirMonitorsAcrossAnIsland(t *testing.T) {
	resyncIdleDevice := func(r *fsmtest.Stand) {
		r.Claim("l1")
		r.Connect("client:T", "b").Start(&fsmpb.StartMonitor{Device: "1001"})
		r.Monitored("1001")
		r.In(func(t *machine.Layers) {
			r.Source(t).DeviceSnapshot(&fsmpb.DeviceSnapshot{Device: "1001", CallsKnown: true})
		})
	}
	r := fsmtest.NewIslands(t)
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelAwaitedMonitors })
	r.Connect("client:T", "a").Start(&fsmpb.StartMonitor{Device: "1000"})
	r.Monitored("1000")
	call := r.Call("s1", fsmtest.Part("1000", fsmpb.ConnectionState_CONNECTED))

	i := r.CutOff("n-west", false)
	resyncIdleDevice(i)
	i.WantCalls(call)

	r.Heal(i)
	resyncIdleDevice(r)
	r.WantCalls(call)
	r.Wait(state.Minute)
	r.WantCalls()
}
