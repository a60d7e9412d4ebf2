package fsm

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func setMonitorAll(r *stand, value string) {
	r.in(func(t *txn) {
		for sw := range t.Switches() {
			t.provisioning.putSwitch(&fsmpb.PutSwitch{Switch: &Switch{Name: sw.Name, Protocol: sw.Protocol, Settings: []*fsmpb.Option{{Name: "monitor_all", Value: value}}}})
			return
		}
	})
}

func TestMonitorAll(t *testing.T) {
	r := newStand(t)
	r.in(func(t *txn) { t.level = levelMonitorAll - 1 })
	all := []string{"1000", "1001", "1002"}
	pending := func(when string, want ...string) {
		t.Helper()
		if got := unwatchedOf(r); !slices.Equal(got, want) {
			t.Errorf("%s: monitors to start or stop are %v, want %v", when, got, want)
		}
	}
	setMonitorAll(r, "true")
	pending("below the feature level")
	r.in(func(t *txn) {
		for _, n := range slices.Collect(t.Nodes()) {
			t.nodes.delete(n.Id)
		}
		t.nodes.put(&Node{Id: "n1", Level: levelMonitorAll})
		_, _ = t.provisioning.raiseLevel(&fsmpb.RaiseLevel{Level: levelMonitorAll})
	})
	pending("at the feature level", all...)
	for _, d := range all {
		r.monitored(d)
	}
	c := r.connect("all", "a")
	c.stop(c.start(everything))
	r.wait(r.m.s.settings.MonitorReleaseMs)
	pending("after a client's monitor on everything")
	setMonitorAll(r, "false")
	pending("within the release time")
	r.wait(r.m.s.settings.MonitorReleaseMs)
	pending("turned off", all...)
	setMonitorAll(r, "true")
	pending("turned on again")
}

func TestDrainTime(t *testing.T) {
	r := newStand(t)
	r.in(func(t *txn) { t.level = levelDrainTime })
	var began int64
	step := func(when string, drained bool, boot string) {
		t.Helper()
		r.wait(1000)
		r.in(func(x *txn) {
			x.provisioning.putNode(&Node{Id: "n9", BootId: boot})
			x.provisioning.drainNode(&fsmpb.DrainNode{Id: "n9", Drained: drained})
			if !drained {
				began = 0
			} else if began == 0 {
				began = x.timeMS
			}
			if n, _ := x.Node("n9"); n.DrainedMs != began {
				t.Errorf("%s: drained since %d, want %d", when, n.DrainedMs, began)
			}
		})
	}
	step("started", false, "a")
	step("drained", true, "a")
	step("restarted and drained again", true, "b")
	step("undrained", false, "b")
}
