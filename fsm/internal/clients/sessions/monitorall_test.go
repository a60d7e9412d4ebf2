package sessions_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

func setMonitorAll(r *fsmtest.Stand, value string) {
	r.In(func(t *machine.Layers) {
		for sw := range t.Txn.Switches.Values() {
			t.Provisioning.Configure(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: sw.Name, Protocol: sw.Protocol, Settings: []*fsmpb.Option{{Name: "monitor_all", Value: value}}}}}})
			return
		}
	})
}

func TestMonitorAll(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelMonitorAll - 1 })
	all := []string{"1000", "1001", "1002"}
	pending := func(when string, want ...string) {
		t.Helper()
		if got := fsmtest.UnwatchedOf(r); !slices.Equal(got, want) {
			t.Errorf("%s: monitors to start or stop are %v, want %v", when, got, want)
		}
	}
	setMonitorAll(r, "true")
	pending("below the feature level")
	r.In(func(t *machine.Layers) {
		for _, n := range slices.Collect(t.Txn.Nodes.Values()) {
			t.Store.Writers().Nodes.Delete(n.Id)
		}
		t.Store.Writers().Nodes.Put(&fsmpb.Node{Id: "n1", Level: state.LevelMonitorAll})
		_, _ = t.Provisioning.RaiseLevel(&fsmpb.RaiseLevel{Level: state.LevelMonitorAll})
	})
	pending("at the feature level", all...)
	for _, d := range all {
		r.Monitored(d)
	}
	c := r.Connect("all", "a")
	c.Stop(c.Start(everything))
	r.Wait(fsmtest.Data(r.M).Settings.MonitorReleaseMs)
	pending("after a client's monitor on everything")
	setMonitorAll(r, "false")
	pending("within the release time")
	r.Wait(fsmtest.Data(r.M).Settings.MonitorReleaseMs)
	pending("turned off", all...)
	setMonitorAll(r, "true")
	pending("turned on again")
}

func TestDrainTime(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelDrainTime })
	var began int64
	step := func(when string, drained bool, boot string) {
		t.Helper()
		r.Wait(1000)
		r.In(func(x *machine.Layers) {
			x.Provisioning.PutNode(&fsmpb.Node{Id: "n9", BootId: boot})
			x.Provisioning.DrainNode(&fsmpb.DrainNode{Id: "n9", Drained: drained})
			if !drained {
				began = 0
			} else if began == 0 {
				began = x.Txn.TimeMS
			}
			if n := x.Txn.Nodes.At("n9"); n.DrainedMs != began {
				t.Errorf("%s: drained since %d, want %d", when, n.DrainedMs, began)
			}
		})
	}
	step("started", false, "a")
	step("drained", true, "a")
	step("restarted and drained again", true, "b")
	step("undrained", false, "b")
}
