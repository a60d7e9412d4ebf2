package island

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/cluster/group/deadlines"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// clusterOf is a cluster with one node, and a switch that it serves alone.
func clusterOf(t *testing.T, self *fsmpb.Node) *group.Group {
	t.Helper()
	trace, err := failover.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	timing, _ := group.TimingProfile("lan")
	disk := store.Memory(store.Options{})
	g := group.New(group.Options{
		ID: self.Id, Store: disk, Clock: clock.System(), Timing: timing, Logger: hclog.NewNullLogger(), Failover: trace, Level: fsm.MaxLevel,
		Settings: fsm.DefaultSettings(), Fatal: func(err error) { t.Error(err) },
		Seed: []*fsmpb.Command{
			{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta", Island: self.Id}}}},
			{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: "1000", ServiceFrom: fsmpb.ServiceFrom_FROM_REGISTER}}}}},
		},
	})
	g.Duty(func(ctx context.Context, _ uint64) error { // by which the cluster takes in what it was given
		return deadlines.Run(ctx, g.Log(), g.Replica(), g.Replica().NowMS, hclog.NewNullLogger())
	})
	address, transport := raft.NewInmemTransport("")
	if err := g.Bootstrap(transport, []raft.Server{{ID: raft.ServerID(self.Id), Address: address}}); err != nil {
		t.Fatal(err)
	}
	if err := g.Start(t.Context(), transport); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := g.Stop(transport.Close); err != nil {
			t.Error(err)
		}
		disk.Close()
	})
	if err := g.Register(t.Context(), self); err != nil {
		t.Fatal(err)
	}
	if _, err := g.Replica().WaitFor(t.Context(), func(v *fsm.State) bool { _, ok := v.Device("pbx", "1000"); return ok }); err != nil {
		t.Fatal(err)
	}
	return g
}

func TestAnIslandComesAndGoes(t *testing.T) {
	self := &fsmpb.Node{Id: "n1", BootId: "b", Level: fsm.MaxLevel}
	cluster := clusterOf(t, self)
	options := Options{
		Self: self, State: cluster.Replica().View(), NowMS: cluster.Replica().NowMS(), Logger: hclog.NewNullLogger(), Fatal: func(err error) { t.Error(err) },
	}
	i, err := New(options)
	if err != nil {
		t.Fatal(err)
	}
	if err := i.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	v := i.Replica().View()
	if v.Island().GetNode() != "n1" || v.Index() < 1<<52 || v.Term() < cluster.Replica().View().Term() {
		t.Errorf("it is %v, at entry %d of term %d", v.Island(), v.Index(), v.Term())
	}
	phone := &fsmpb.SignOns{Items: []*fsmpb.SignOns_Item{{Switch: "pbx", Device: "1000", By: "phone", Site: "default", LifeMs: 60_000, From: fsmpb.ServiceFrom_FROM_REGISTER}}}
	if _, err := i.Log().Propose(t.Context(), &fsmpb.Command{Kind: &fsmpb.Command_SignOns{SignOns: phone}}); err != nil {
		t.Fatal(err)
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if err := i.Return(over, cluster.Log(), cluster.Replica()); err == nil {
		t.Error("it was taken in by a cluster that wasn't there")
	}
	if err := i.Return(t.Context(), cluster.Log(), cluster.Replica()); err != nil {
		t.Fatal(err)
	}
	home := cluster.Replica().View()
	if d, _ := home.Device("pbx", "1000"); d.Service != fsmpb.ServiceState_IN_SERVICE || home.Island() != nil {
		t.Errorf("who registered on the island is %v in the cluster", d.Service)
	}
	if err := i.End(); err != nil {
		t.Error(err)
	}

	options.Self = &fsmpb.Node{Id: "n2"}
	if _, err := New(options); err == nil {
		t.Error("a node that no switch names has an island")
	}
}

func TestReturnDetachesOnlyThisNodesSessions(t *testing.T) {
	self := &fsmpb.Node{Id: "n1", BootId: "b", Level: fsm.MaxLevel}
	cluster := clusterOf(t, self)
	commands := []*fsmpb.Command{{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "far", Protocol: "csta"}}}}}
	for _, node := range []string{"n1", "n2"} {
		open := &fsmpb.OpenSession{Switch: "far", Identity: "client:at-" + node, Attach: &fsmpb.AttachSession{Node: node, Nonce: node}}
		commands = append(commands, &fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: open}})
	}
	for _, c := range commands {
		if _, err := cluster.Log().Propose(t.Context(), c); err != nil {
			t.Fatal(err)
		}
	}
	i, err := New(Options{Self: self, State: cluster.Replica().View(), NowMS: cluster.Replica().NowMS(), Logger: hclog.NewNullLogger(), Fatal: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(i.Begin(t.Context()), i.Return(t.Context(), cluster.Log(), cluster.Replica()), i.End()); err != nil {
		t.Fatal(err)
	}
	var attachedAt []string
	for s := range cluster.Replica().View().Sessions() {
		if s.Attachment != 0 {
			attachedAt = append(attachedAt, s.Node)
		}
	}
	if !slices.Equal(attachedAt, []string{"n2"}) {
		t.Errorf("sessions are attached at %q, want only n2", attachedAt)
	}
}

func TestNoIslandStartsBelowTheOldestLevel(t *testing.T) {
	for level, starts := range map[uint32]bool{fsm.OldestLevel - 1: false, fsm.OldestLevel: true} {
		p := grouptest.NewPBX(t, level, level)
		sw := &fsmpb.Switch{Name: "branch", Protocol: "csta", Island: "n1"}
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: sw}}})
		p.Wait("the switch", func(v *fsm.State) bool { _, ok := v.Switch(sw.Name); return ok })
		i, err := New(Options{
			Self: &fsmpb.Node{Id: "n1", Level: fsm.MaxLevel}, State: p.View(), NowMS: p.View().TimeMS(),
			Logger: hclog.NewNullLogger(), Fatal: func(err error) { t.Error(err) },
		})
		if err == nil {
			defer i.End()
		}
		if starts != (err == nil) || !starts && !strings.Contains(err.Error(), "finish the upgrade") {
			t.Errorf("at level %d: %v", level, err)
		}
	}
}
