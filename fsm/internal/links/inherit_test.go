package links_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func deviceIDs(all func(func(*fsmpb.Device) bool)) (ids []string) {
	for d := range all {
		ids = append(ids, d.Id)
	}
	return ids
}

func TestInheritanceRewritesNoDeviceOrCall(t *testing.T) {
	var devices []string
	for i := range 200 {
		devices = append(devices, fmt.Sprint("D", i))
	}
	r := fsmtest.NewRig(t, devices...)
	r.Raise(state.LevelInheritance)
	for i, d := range devices[:50] {
		r.Say(fmt.Sprintf("%s: Delivered c%d/%[1]s calling=x%[2]d called=%[1]s", d, i))
	}
	first, before := r.Epoch, r.M.View()
	for range 3 {
		r.Inherit(&fsmpb.Inheritance{MonitorEpoch: first, NameEpoch: first}, nil)
	}
	v := r.M.View()
	if !slices.Equal(slices.Collect(v.Devices("")), slices.Collect(before.Devices(""))) || !slices.Equal(slices.Collect(v.Calls()), slices.Collect(before.Calls())) {
		t.Error("the takeovers rewrote devices or calls")
	}
	if got, want := v.Census("pbx"), (fsm.Census{Devices: 200, Monitored: 200, Unverified: 200, Calls: 50}); got != want {
		t.Errorf("census %+v, want %+v", got, want)
	}
	for c := range v.Calls() {
		if name, _ := v.SwitchCallID("pbx", c.Id); name != c.Names[0].Call {
			t.Fatalf("call %d has the switch's ID %q, want %q", c.Id, name, c.Names[0].Call)
		}
	}
}

// Without linkage IDs, only the inherited call ID distinguishes two calls at one device.
func TestInheritedCallIDsAreTrusted(t *testing.T) {
	for _, inherited := range []bool{true, false} {
		r := fsmtest.NewRig(t, "A")
		r.Raise(state.LevelInheritance)
		r.Say(`A: Delivered x/A calling=P called=A
			A: Delivered y/A calling=Q called=A`).Seen()
		h, want := &fsmpb.Inheritance{MonitorEpoch: r.Epoch}, fsmpb.ConnectionState_ALERTING
		if inherited {
			h.NameEpoch, want = r.Epoch, fsmpb.ConnectionState_CONNECTED
		}
		r.Inherit(h, nil)
		r.Say(`A: Established y/A`)
		if c, _ := fsmtest.Live(r.M).CallByName("one", "y"); state.ConnOf(c, "A").GetState() != want {
			t.Errorf("call IDs inherited: %v: connection is %v, want %v", inherited, state.ConnOf(c, "A").GetState(), want)
		}
	}
}

func TestInheritanceExceptions(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B", "C")
	r.Raise(state.LevelInheritance)
	first := r.Epoch
	want := func(when string, unwatched ...string) {
		t.Helper()
		if got := deviceIDs(fsmtest.Live(r.M).Unwatched("pbx")); !slices.Equal(got, unwatched) {
			t.Errorf("%s: unwatched %v, want %v", when, got, unwatched)
		}
	}
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: first, Except: []string{"B", "unknown"}}, func() { want("after the claim", "A", "B", "C") })
	want("with an exception", "B")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "B", Up: true}}})
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: first}, nil)
	want("a later monitor is inherited with the others")
	r.Inherit(&fsmpb.Inheritance{}, nil)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: fsm.StatusNormal}}})
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: &fsmpb.Inheritance{MonitorEpoch: first}}})
	want("a late inheritance is ignored", "A", "B", "C")
}

// A MonitorStart between the claim and the inheritance must not wait for the whole resync.
func TestInheritanceHastensPendingMonitors(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelInheritance)
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, func() {
		r.Txn().Store.Writers().Monitors.Put(&fsmpb.Monitor{Xref: 1, Switch: "pbx", Device: "A", Pending: true})
	})
	if d, _ := fsmtest.Live(r.M).Device("pbx", "A"); !fsm.Awaited(fsmtest.Live(r.M), d) {
		t.Error("the pending monitor has no deadline")
	}
}
