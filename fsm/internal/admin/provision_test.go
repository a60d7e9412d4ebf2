package admin_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/admin"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

func TestProvisioningKeepsState(t *testing.T) {
	r := fsmtest.NewStand(t)
	c := r.Connect("ts1", "n")
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	r.Monitored("1000")
	before, _ := r.M.View().Device("pbx", "1000")
	r.Ok(fsmtest.PutDevices(false, &fsmpb.DeviceSetup{Id: "1000", Kind: fsmpb.DeviceKind_ACD, Site: "north"}))
	after, _ := r.M.View().Device("pbx", "1000")
	want := proto.CloneOf(before)
	want.Kind, want.Site, want.Version = fsmpb.DeviceKind_ACD, "north", r.Index
	fsmtest.Diff(t, "device", after, want)

	sw, _ := r.M.View().Switch("pbx")
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{
		Name: "pbx", Protocol: "xsi", Epoch: 99, LinkUp: false, Settings: []*fsmpb.Option{{Name: "b"}, {Name: "a", Value: "1"}}}}}})
	got, _ := r.M.View().Switch("pbx")
	wantSwitch := proto.CloneOf(sw)
	wantSwitch.Protocol, wantSwitch.Settings = "xsi", []*fsmpb.Option{{Name: "a", Value: "1"}, {Name: "b"}}
	fsmtest.Diff(t, "switch", got, wantSwitch)

	l, _ := r.M.View().Link("l1")
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l1", Switch: "pbx", Address: "h:1", Priority: 2, Epoch: 77}}}})
	gotLink, _ := r.M.View().Link("l1")
	wantLink := proto.CloneOf(l)
	wantLink.Address, wantLink.Priority = "h:1", 2
	fsmtest.Diff(t, "link", gotLink, wantLink)
}

func TestSeedCreatesOnly(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Ok(fsmtest.PutDevices(false, &fsmpb.DeviceSetup{Id: "1000", Site: "changed by an operator"}))
	r.Ok(fsmtest.PutDevices(true, &fsmpb.DeviceSetup{Id: "1000", Site: "seed"}, &fsmpb.DeviceSetup{Id: "3000", Site: "seed"}))
	a, _ := r.M.View().Device("pbx", "1000")
	b, _ := r.M.View().Device("pbx", "3000")
	if a.Site != "changed by an operator" || b.GetSite() != "seed" {
		t.Errorf("sites: %q, %q", a.Site, b.GetSite())
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l1", Switch: "pbx", Address: "h:1"}}}})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l1", Switch: "pbx", Address: "seed:1"}, Seed: true}}})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "seed"}, Seed: true}}})
	l, _ := r.M.View().Link("l1")
	s, _ := r.M.View().Switch("pbx")
	if l.Address != "h:1" || s.Protocol != "csta" {
		t.Errorf("a seed changed what was there: %v, %v", l, s)
	}
}

func TestAliasesAreUnique(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Ok(fsmtest.PutDevices(false, &fsmpb.DeviceSetup{Id: "1000", Aliases: []string{"x", "y"}}))
	for _, bad := range [][]*fsmpb.DeviceSetup{
		{{Id: "1001", Aliases: []string{"x"}}},                                       // another device's alias
		{{Id: "1001", Aliases: []string{"1000"}}},                                    // another device
		{{Id: "1001", Aliases: []string{"z"}}, {Id: "z"}},                            // a device of the batch
		{{Id: "1001", Aliases: []string{"z"}}, {Id: "1002", Aliases: []string{"z"}}}, // twice in the batch
		{{Id: "x"}}, // a device under another's alias
		{{Id: "1001"}, {Id: "1001"}},
		{{Id: ""}},
		{{Id: "a\x00b"}},
		{{Id: "1001", Aliases: []string{""}}},
	} {
		r.Refused(fsmtest.PutDevices(false, bad...), "operation", "invalidParameterValue")
	}
	if d, ok := r.M.View().Device("pbx", "z"); ok {
		t.Errorf("a refused batch left %v", d)
	}
	// Aliases may change hands within a batch.
	r.Ok(fsmtest.PutDevices(false, &fsmpb.DeviceSetup{Id: "1001", Aliases: []string{"x"}}, &fsmpb.DeviceSetup{Id: "1000", Aliases: []string{"y"}}))
	if got := r.M.View().DeviceID("pbx", "x"); got != "1001" {
		t.Errorf("x leads to %s, want 1001", got)
	}
	r.Ok(fsmtest.PutDevices(false, &fsmpb.DeviceSetup{Id: "1000", Aliases: []string{"x"}}, &fsmpb.DeviceSetup{Id: "1001"}))
	if got := r.M.View().DeviceID("pbx", "x"); got != "1000" {
		t.Errorf("x leads to %s, want 1000", got)
	}
	res := r.Refused(fsmtest.PutDevices(false, &fsmpb.DeviceSetup{Id: "1002", Aliases: []string{"x"}}), "operation", "invalidParameterValue")
	for _, word := range []string{"1002", `"x"`, "1000", "pbx"} {
		if !strings.Contains(res.Err.Text, word) {
			t.Errorf("refusal %q doesn't name %s", res.Err.Text, word)
		}
	}
}

func TestDeletedDeviceStaysWhileWatched(t *testing.T) {
	r := fsmtest.NewStand(t)
	c := r.Connect("ts1", "n")
	x := c.Start(&fsmpb.StartMonitor{Device: "1000"})
	del := func(ids ...string) {
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_DeleteDevices{DeleteDevices: &fsmpb.DeleteDevices{Switch: "pbx", Devices: ids}}})
	}
	del("1000", "1001", "nobody")
	if _, ok := r.M.View().Device("pbx", "1001"); ok {
		t.Error("1001 is still there")
	}
	if d, ok := r.M.View().Device("pbx", "1000"); !ok || d.Provisioned {
		t.Errorf("1000, which a client watches: %v", d)
	}
	r.Monitored("1000")
	c.Stop(x)
	r.Wait(30_000)
	r.In(func(t *machine.Layers) { t.Links.MonitorChanged(r.Source(t), &fsmpb.UpstreamMonitor{Device: "1000"}) })
	if _, ok := r.M.View().Device("pbx", "1000"); ok {
		t.Error("1000 is still there without clients")
	}
}

func TestDeleteSwitch(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Call("A", fsmtest.Part("1000", fsmtest.Talking))
	r.End(r.Call("B", fsmtest.Part("1000", fsmtest.Talking)), 0)
	c := r.Connect("ts1", "n")
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	c.Request(&fsmpb.Request{Service: fsmpb.Service_ESCAPE})
	del := &fsmpb.Command{Kind: &fsmpb.Command_DeleteSwitch{DeleteSwitch: &fsmpb.DeleteSwitch{Name: "pbx"}}}
	r.Refused(del, "operation", "requestIncompatibleWithObject")
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: c.Session}}})
	r.Ok(del)
	r.Ok(del)
	v := r.M.View()
	for what, n := range map[string]int{"switches": fsmtest.DataOf(v).Switches.Len(), "links": fsmtest.DataOf(v).Links.Len(), "devices": fsmtest.DataOf(v).Devices.Len(), "calls": fsmtest.DataOf(v).Calls.Len(),
		"tombstones": fsmtest.DataOf(v).Tombstones.Len(), "intents": fsmtest.DataOf(v).Intents.Len(), "deadlines": fsmtest.DataOf(v).Deadlines.Len()} {
		if n != 0 {
			t.Errorf("%d %s are left", n, what)
		}
	}
}

func TestLinksAndNodes(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l9", Switch: "nowhere"}}}}, "operation", "objectNotKnown")
	r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{}}}, "operation", "invalidParameterValue")
	r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "s", Settings: []*fsmpb.Option{{Name: "a"}, {Name: "a"}}}}}},
		"operation", "invalidParameterValue")
	del := func(name string) *fsmpb.Command {
		return &fsmpb.Command{Kind: &fsmpb.Command_DeleteLink{DeleteLink: &fsmpb.DeleteLink{Name: name}}}
	}
	r.Refused(del("l1"), "operation", "requestIncompatibleWithObject")
	r.Ok(del("l2"))
	r.Ok(del("l2"))
	if _, ok := r.M.View().Link("l2"); ok {
		t.Error("l2 is still there")
	}
	r.Refused(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{}}}, "operation", "invalidParameterValue")
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Site: "north", Level: 1}}}})
	if n, _ := r.M.View().Node("n1"); n.GetSite() != "north" {
		t.Errorf("node: %v", n)
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_DeleteNode{DeleteNode: &fsmpb.DeleteNode{Id: "n1"}}})
	if _, ok := r.M.View().Node("n1"); ok {
		t.Error("n1 is still there")
	}
}

func TestBootstrapOnce(t *testing.T) {
	r := fsmtest.NewStand(t)
	boot := func(id string, records uint32) *fsmpb.Command {
		return &fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: id, Settings: &fsmpb.Settings{FeedRecords: records}}}}
	}
	r.Refused(boot("", 0), "operation", "invalidParameterValue")
	r.Refused(boot("c", 1), "operation", "valueOutOfRange")
	r.Ok(boot("c1", 2000))
	r.Ok(boot("c2", 3000))
	v := r.M.View()
	if v.ClusterID() != "c1" || fsmtest.DataOf(v).Settings.FeedRecords != 2000 || fsmtest.DataOf(v).Settings.Sessions != 1024 {
		t.Errorf("cluster %s with settings %v", v.ClusterID(), fsmtest.DataOf(v).Settings)
	}
}

func TestRaiseLevel(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = 0 // as if this build's level had not been committed yet
	raise := func(l uint32) *fsmpb.Command {
		return &fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: l}}}
	}
	node := func(id string, l uint32) {
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: id, Level: l}}}})
	}
	r.Refused(raise(1), "operation", "invalidParameterValue")
	node("n1", 1)
	node("n2", 0)
	r.Refused(raise(1), "operation", "invalidParameterValue")
	node("n2", 1)
	r.Ok(raise(1))
	r.Ok(raise(0))
	if l := r.M.View().Level(); l != 1 {
		t.Errorf("level %d, want 1", l)
	}
	node("n1", fsm.MaxLevel+1)
	node("n2", fsm.MaxLevel+1)
	data, _ := proto.Marshal(&fsmpb.Entry{Commands: []*fsmpb.Command{raise(fsm.MaxLevel + 1)}})
	if _, err := r.M.Apply(r.Index+1, r.Term, data); err == nil || !strings.Contains(err.Error(), "upgrade this node") {
		t.Errorf("a level that this build doesn't know: %v", err)
	}
}

func TestClients(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = fsm.LevelOperators
	put := func(seed bool, c *fsmpb.Client) *fsmpb.Command {
		return &fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: c, Seed: seed}}}
	}
	if v := r.M.View(); v.ClientsChanged() != 0 {
		t.Error("a cluster without clients had some")
	}
	east := &fsmpb.Client{Name: "east", Addresses: []string{"10.0.0.1", "10.0.0.2"}, May: []string{"monitor"}, Dns: []string{"1000-1999"}}
	r.Ok(put(false, east))
	first := r.M.View().ClientsChanged()
	r.Ok(put(true, &fsmpb.Client{Name: "east", Addresses: []string{"10.9.9.9"}}))
	got, _ := r.M.View().Client("east")
	fsmtest.Diff(t, "client after a seed", got, east)
	if v := r.M.View(); first == 0 || v.ClientsChanged() != first {
		t.Errorf("changed with entry %d, then with %d", first, v.ClientsChanged())
	}
	r.Ok(put(false, &fsmpb.Client{Name: "desk", Addresses: []string{"10.0.0.2"}, Applications: []string{"Desk"}}))
	r.Ok(put(false, &fsmpb.Client{Name: "tls", Addresses: []string{"10.0.0.2"}, Certificates: []string{"ts1"}}))
	for name, bad := range map[string]*fsmpb.Client{
		"no name":               {Addresses: []string{"10.0.0.3"}},
		"nobody":                {Name: "west"},
		"another's address":     {Name: "west", Addresses: []string{"10.0.0.3", "10.0.0.2"}},
		"another's application": {Name: "west", Addresses: []string{"10.0.0.3"}, Applications: []string{"Desk"}},
		"another's certificate": {Name: "west", Certificates: []string{"ts1"}},
		"an empty number":       {Name: "west", Addresses: []string{"10.0.0.3"}, Dns: []string{""}},
		"too many numbers":      {Name: "west", Addresses: []string{"10.0.0.3"}, Dns: slices.Repeat([]string{"1"}, admin.MaxClientItems+1)},
	} {
		before := r.M.View()
		r.Refused(put(false, bad), "operation", "invalidParameterValue")
		if r.M.View().ClientsChanged() != before.ClientsChanged() {
			t.Errorf("%s changed something", name)
		}
	}
	del := &fsmpb.Command{Kind: &fsmpb.Command_DeleteClient{DeleteClient: &fsmpb.DeleteClient{Name: "east"}}}
	r.Ok(del)
	gone := r.M.View().ClientsChanged()
	r.Ok(del)
	if _, ok := r.M.View().Client("east"); ok || gone <= first || r.M.View().ClientsChanged() != gone {
		t.Errorf("deleted: there %v, changed with entry %d, then %d", ok, gone, r.M.View().ClientsChanged())
	}
	fsmtest.CheckRestored(t, r.M)
	fsmtest.Data(r.M).Level = fsm.LevelMembers
	r.Refused(put(false, east), "operation", "serviceNotSupported")
}

// A cluster begins with what the release that forms it can do, and remembers it. One that an
// older release formed rises there later, and was not formed with it.
func TestFormed(t *testing.T) {
	for level, want := range map[uint32]uint32{0: 0, fsm.LevelOperators: fsm.LevelOperators} {
		m := fsm.New()
		boot := &fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: level}}}
		if got := fsm.Needs(boot); got != max(level, state.BaseLevel) {
			t.Errorf("an entry with it needs level %d, want %d", got, level)
		}
		for i, c := range []*fsmpb.Command{boot,
			{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.LevelOperators}}}, // comes again
			{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Level: fsm.MaxLevel}}}},
			{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}},
		} {
			if r, err := m.ApplyEntry(uint64(i+1), 1, &fsmpb.Entry{Commands: []*fsmpb.Command{c}}); err != nil || r[0].Err != nil {
				t.Fatal(err, r)
			}
		}
		fsmtest.CheckRestored(t, m)
		if v := m.View(); v.Formed() != want || v.Level() != fsm.MaxLevel {
			t.Errorf("bootstrapped at level %d: formed at %d, now at %d", level, v.Formed(), v.Level())
		}
	}
	boot := &fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel + 1}}}
	if _, err := fsm.New().ApplyEntry(1, 1, &fsmpb.Entry{Commands: []*fsmpb.Command{boot}}); err == nil || !strings.Contains(err.Error(), "upgrade this node") {
		t.Errorf("a level that this build doesn't know: %v", err)
	}
}

// The node that was asked may die while a plan is carried out: the action says how it ended all the same.
func TestAPlanSaysHowItEnded(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelSites })
	action := r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_NoteAction{NoteAction: &fsmpb.NoteAction{Action: &fsmpb.Action{Who: "ada", What: "Apply"}}}}).ID
	put, err := proto.Marshal(fsmtest.PutDevices(false, &fsmpb.DeviceSetup{Id: "3000"}))
	if err != nil {
		t.Fatal(err)
	}
	plan := r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_DraftPlan{DraftPlan: &fsmpb.DraftPlan{Steps: []*fsmpb.Step{{N: 1, Commands: [][]byte{put}}}}}}).ID
	says := func(want string) {
		t.Helper()
		if a, _ := r.M.View().Action(action); a.GetOutcome() != want {
			t.Errorf("the action says %q, want %q", a.GetOutcome(), want)
		}
	}
	says("")
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_AcceptPlan{AcceptPlan: &fsmpb.AcceptPlan{Plan: plan, Steps: 1, MadeFor: r.M.View().Counters().Provisioned, Action: action}}})
	says("accepted, and being carried out")
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_TakeStep{TakeStep: &fsmpb.TakeStep{Plan: plan, Step: 1}}})
	says("done")
}
