package fsm

import (
	"errors"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

const noon = int64(islandEpoch+12*3600) * second

// newIslands is a stand with the sites east, west and north, and a switch that n-west serves alone.
func newIslands(t *testing.T) *stand {
	r := newSites(t, phone("2000"), phone("2001"), phone("2002"))
	r.now = noon
	r.ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &Switch{Name: "pbx", Protocol: "csta", Site: "west", Island: "n-west"}}}})
	r.ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &Switch{Name: "far", Protocol: "csta", Site: "east"}}}})
	r.ok(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &Link{Name: "f1", Switch: "far"}}}})
	r.ok(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "far", Devices: []*fsmpb.DeviceSetup{{Id: "5000"}}}}})
	r.take()
	return r
}

// cutOff begins the island of a node with what it has.
func (r *stand) cutOff(node string, behind bool) *stand {
	r.t.Helper()
	i := &stand{t: r.t, m: checkRestored(r.t, r.m), term: r.term, now: r.now, quick: r.quick}
	i.index = IslandIndex(r.m.View(), node, r.now) - 1
	i.ok(&fsmpb.Command{Kind: &fsmpb.Command_BeginIsland{BeginIsland: &fsmpb.BeginIsland{Node: node, Behind: behind}}})
	i.expire()
	i.seen = i.m.View().Feed().Last()
	return i
}

// heal gives the cluster what an island has. The state after each entry is checked, and that nobody
// takes the switch meanwhile.
func (r *stand) heal(i *stand) {
	r.t.Helper()
	for _, c := range i.m.View().Homeward(r.m.View()) {
		r.ok(c)
		r.ok(c) // proposed again
	}
	for !r.m.View().Home("n-west", i.index) {
		r.refused(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "l1", Node: "n-east", Term: r.term}}},
			"operation", "requestIncompatibleWithObject")
		for _, d := range Due(r.m.View(), r.now) {
			r.ok(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
		}
	}
	if n := r.m.View().islandParts.len(); n > 0 {
		r.t.Errorf("%d parts are left", n)
	}
}

func (r *stand) wantCalls(ids ...uint64) {
	r.t.Helper()
	var got []uint64
	for c := range r.m.View().Calls() {
		got = append(got, c.Id)
	}
	if !slices.Equal(got, ids) {
		r.t.Errorf("calls %v, want %v", got, ids)
	}
	for d := range r.m.View().Devices("") {
		if want := r.m.s.callsWith(d.Switch, d.Id); !slices.Equal(d.Calls, want) {
			r.t.Errorf("device %s lists calls %v and has a part in %v", d.Id, d.Calls, want)
		}
	}
}

func TestAnIslandBegins(t *testing.T) {
	r := newIslands(t)
	c := r.connect("client:T", "a")
	c.start(&fsmpb.StartMonitor{Device: "1000"})
	r.monitored("1000")
	call := r.call("s1", part("1000", fsmpb.ConnectionState_CONNECTED))
	r.register("2000", "a", "west", hour)
	r.register("2001", "b", "east", hour)
	last := r.m.View().Feed().Last()

	i := r.cutOff("n-west", false)
	v := i.m.View()
	if v.Island().GetNode() != "n-west" || v.Island().SinceMs != noon || r.m.View().Island() != nil {
		t.Errorf("whose island: %v", v.Island())
	}
	i.wantCalls(call)
	i.wantDN("2000", "west", in)
	i.wantDN("2001", "east", out)
	for _, dn := range []struct {
		sw, id string
		can    bool
	}{{"pbx", "1000", true}, {"pbx", "2000", true}, {"pbx", "2001", false}, {"far", "5000", false}} {
		if d, _ := v.Device(dn.sw, dn.id); Routable(v, d) != dn.can {
			t.Errorf("%s can take calls: %v", dn.id, !dn.can)
		}
	}
	if far, _ := v.Switch("far"); far.Status != StatusDisabled {
		t.Errorf("a switch that it doesn't serve is %s", far.Status)
	}
	if v.sessions.len()+v.monitors.len() > 0 {
		t.Error("clients' sessions went on")
	}
	if err := v.Feed().After(last, nil); !errors.Is(err, ErrCursorTooOld) {
		t.Errorf("who was told up to %v goes on from there: %v", last, err)
	}
	if err := r.m.View().Feed().After(v.Feed().Last(), nil); !errors.Is(err, ErrCursorTooOld) {
		t.Errorf("the cluster takes an island's position for one of its own: %v", err)
	}
	i.refused(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &Switch{Name: "new"}}}}, "operation", "requestIncompatibleWithObject")
	r.refused(&fsmpb.Command{Kind: &fsmpb.Command_BeginIsland{BeginIsland: &fsmpb.BeginIsland{Node: "n-west"}}}, "operation", "requestIncompatibleWithObject")

	// What a disk had may be old: its calls may have been followed by others of the same IDs.
	r.cutOff("n-west", true).wantCalls()
}

// No two islands, and no island and the cluster, ever give the same ID, and all can be read as JSON's numbers.
func TestIslandsIDs(t *testing.T) {
	r := newIslands(t)
	seen := []uint64{0, 1 << 51}
	name := func(sw, node string) {
		r.ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &Switch{Name: sw, Island: node}}}})
	}
	look := func(node string, ms int64) {
		at := IslandIndex(r.m.View(), node, ms)
		if at < islands || at+islandIDs > 1<<53 {
			t.Errorf("%s's island begins at %d", node, at)
		}
		for _, o := range seen {
			if max(at, o)-min(at, o) < islandIDs {
				t.Errorf("%s's island begins at %d, and another one at %d", node, at, o)
			}
		}
		seen = append(seen, at)
	}
	look("n-west", noon)
	look("n-west", noon+second)
	name("far", "n-east")
	look("n-east", noon)
	stale := r.m.View()
	name("far", "n-north") // while n-east is cut off, and doesn't know
	look("n-north", noon)
	if IslandIndex(stale, "n-east", noon) == IslandIndex(r.m.View(), "n-north", noon) {
		t.Error("two nodes serve a switch with the same IDs")
	}
	if at := IslandIndex(r.m.View(), "n-east", noon); at != 0 {
		t.Errorf("a node that no switch names has an island at %d", at)
	}
	r.in(func(t *txn) { t.counters.Island += 3 * islandNumbers })
	name("far", "n-east")
	if at := IslandIndex(r.m.View(), "n-east", 1<<50); at < islands || at >= 1<<53 {
		t.Errorf("the last island begins at %d", at)
	}
}

// The clock does not tell two islands apart if it is before islandEpoch, or stands still.
func TestSecondIslandAtTheSameTimeIsTakenIn(t *testing.T) {
	r := newIslands(t)
	var ids []uint64
	for range 2 {
		i := r.cutOff("n-west", true)
		i.claim("l1")
		ids = append(ids, i.call("s1", part("1002", fsmpb.ConnectionState_CONNECTED)))
		r.heal(i)
	}
	if r.wantCalls(ids[1]); ids[0] == ids[1] {
		t.Errorf("both islands gave a call the ID %d", ids[0])
	}
}

// The island's calls take the place of the cluster's, with their IDs, and nothing is merged.
func TestHealing(t *testing.T) {
	r := newIslands(t)
	here, there := r.connect("client:east", "a"), r.connect("client:west", "b")
	r.in(func(t *txn) { t.sessions.edit(t.sessions.at(here.session), func(s *Session) { s.Node = "n-east" }) })
	r.in(func(t *txn) { t.sessions.edit(t.sessions.at(there.session), func(s *Session) { s.Node = "n-west" }) })
	here.start(&fsmpb.StartMonitor{Device: "1000"})
	there.start(&fsmpb.StartMonitor{Device: "1001"})
	r.monitored("1000")
	r.monitored("1001")
	connected := fsmpb.ConnectionState_CONNECTED
	ended := r.call("s1", part("1000", connected))
	changed := r.call("s2", part("1000", connected), part("1001", fsmpb.ConnectionState_ALERTING))
	for _, dn := range []string{"2000", "2001", "2002"} {
		r.register(dn, "a", "west", hour)
	}

	i := r.cutOff("n-west", false)
	i.claim("l1")
	i.end(ended, 0)
	i.change(changed, func(c *Call) { c.Connections[1].State, c.Connections[1].Epoch = connected, i.link().Epoch })
	later := i.call("s3", part("1002", connected))
	if !ofIsland(later) {
		t.Errorf("the island gave a call the ID %d", later)
	}
	i.register("2000", "a", "west", 0)
	i.register("2001", "a", "west", 2*hour)
	i.register("2002", "a", "west", 2*hour)

	r.reaches([]string{"n-west"}, nil)
	r.in(func(t *txn) { // its link is gone
		t.switches.edit(t.switches.at("pbx"), func(s *Switch) { s.LinkUp = false })
		t.links.edit(t.links.at("l1"), func(l *Link) { l.Up = false })
	})
	r.register("2002", "b", "east", hour) // somebody moved
	r.take()

	r.heal(i)
	r.wantCalls(changed, later)
	c, _ := r.m.View().Call(changed)
	if x := connOf(c, "1001"); x.State != connected || x.Epoch != 0 || c.Epoch != 0 {
		t.Errorf("the call is %v", c)
	}
	if n := r.m.View().sessions.len(); n > 0 {
		t.Errorf("%d clients go on as if there had been no island", n)
	}
	for _, x := range r.take() {
		if x.GetCall() != nil {
			t.Errorf("told of a call: %v", x)
		}
	}
	r.reaches(nil, []string{"n-west"})
	r.wantDN("2000", "", out)
	if d, _ := r.m.View().Device("pbx", "2001"); d.SignedOnAt != "west" || d.Service != in {
		t.Errorf("who registered on the island is %v at %s", d.Service, d.SignedOnAt)
	}
	if d, _ := r.m.View().Device("pbx", "2002"); d.SignedOnAt != "east" {
		t.Errorf("who moved while the site was cut off is back at %s", d.SignedOnAt)
	}
	r.claim("l1")

	// A call that came from the island began before whatever is asked for now, though its ID is higher.
	r.in(func(t *txn) {
		i := &Intent{Switch: "pbx", Request: &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1002", Destination: "1002"}}
		t.intents.add(i, 0)
		if what, call := t.effects.callMade(i); what != absent {
			r.t.Errorf("call %d is taken for the one that was asked for", call)
		}
	})
}

// What an island hands over counts whole or not at all.
func TestHalfAnIslandIsNone(t *testing.T) {
	r := newIslands(t)
	r.quick = true
	old := r.call("s0", part("1000", fsmpb.ConnectionState_CONNECTED))
	i := r.cutOff("n-west", false)
	i.claim("l1")
	i.end(old, 0)
	var calls []uint64
	for range 2*partCalls + 1 {
		calls = append(calls, i.call("s", part("1001", fsmpb.ConnectionState_HOLD)))
	}
	first := i.m.View().Homeward(r.m.View())
	if len(first) != 4 {
		t.Fatalf("%d commands", len(first))
	}
	r.ok(first[0])
	r.ok(first[2])
	r.refused(first[3], "operation", "requestIncompatibleWithObject") // the second is missing
	r.expire()
	r.wantCalls(old)

	// It is cut off again, and goes on.
	calls = append(calls, i.call("s", part("1002", fsmpb.ConnectionState_HOLD)))
	r.refused(first[3], "operation", "requestIncompatibleWithObject")
	r.heal(i)
	r.wantCalls(calls...)

	// Its process ends before it is through.
	next := r.cutOff("n-west", false)
	r.ok(next.m.View().Homeward(r.m.View())[0])
	r.node("n-west", "anew")
	if n := r.m.View().islandParts.len(); n != 0 {
		t.Errorf("%d parts wait for others that never come", n)
	}
	r.wantCalls(calls...)
}

// Who was on an island whose process ended knows calls that nobody else ever heard of: he begins anew.
func TestAnIslandIsLost(t *testing.T) {
	for name, lost := range map[string]func(r *stand){
		"it was noticed":    func(r *stand) { r.reaches([]string{"n-west"}, nil) },
		"nobody could know": func(r *stand) { r.node("n-west", "anew") },
	} {
		t.Run(name, func(t *testing.T) {
			r := newIslands(t)
			r.node("n-west", "first")
			for _, id := range []string{"n-west", "n-east"} {
				c := r.connect("client:"+id, id)
				r.in(func(t *txn) { t.sessions.edit(t.sessions.at(c.session), func(s *Session) { s.Node = id }) })
			}
			lost(r)
			var left []string
			for s := range r.m.View().Sessions() {
				left = append(left, s.Node)
			}
			if !slices.Equal(left, []string{"n-east"}) {
				t.Errorf("the sessions of %v go on", left)
			}
		})
	}
}
