package fsm

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// inherit claims link one and commits an inheritance as the epoch's first fact. between runs
// after the claim.
func (r *rig) inherit(h *fsmpb.Inheritance, between func()) {
	r.Helper()
	res := r.apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "one", Node: "n2", Term: 1}}})
	r.link, r.epoch, r.ordinal = "one", res[0].ID, 0
	if between != nil {
		between()
	}
	r.fact(&fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: h}})
	checkRestored(r.T, r.m)
}

func deviceIDs(all func(func(*Device) bool)) (ids []string) {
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
	r := newRig(t, devices...)
	r.raise(LevelInheritance)
	for i, d := range devices[:50] {
		r.say(fmt.Sprintf("%s: Delivered c%d/%[1]s calling=x%[2]d called=%[1]s", d, i))
	}
	first, before := r.epoch, r.m.View()
	for range 3 {
		r.inherit(&fsmpb.Inheritance{MonitorEpoch: first, NameEpoch: first}, nil)
	}
	v := r.m.View()
	if !slices.Equal(slices.Collect(v.Devices("")), slices.Collect(before.Devices(""))) || !slices.Equal(slices.Collect(v.Calls()), slices.Collect(before.Calls())) {
		t.Error("the takeovers rewrote devices or calls")
	}
	if got, want := v.Census("pbx"), (Census{Devices: 200, Monitored: 200, Unverified: 200, Calls: 50}); got != want {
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
		r := newRig(t, "A")
		r.raise(LevelInheritance)
		r.say(`A: Delivered x/A calling=P called=A
			A: Delivered y/A calling=Q called=A`).seen()
		h, want := &fsmpb.Inheritance{MonitorEpoch: r.epoch}, fsmpb.ConnectionState_ALERTING
		if inherited {
			h.NameEpoch, want = r.epoch, fsmpb.ConnectionState_CONNECTED
		}
		r.inherit(h, nil)
		r.say(`A: Established y/A`)
		if c, _ := r.m.s.CallByName("one", "y"); connOf(c, "A").GetState() != want {
			t.Errorf("call IDs inherited: %v: connection is %v, want %v", inherited, connOf(c, "A").GetState(), want)
		}
	}
}

func TestInheritanceExceptions(t *testing.T) {
	r := newRig(t, "A", "B", "C")
	r.raise(LevelInheritance)
	first := r.epoch
	want := func(when string, unwatched ...string) {
		t.Helper()
		if got := deviceIDs(r.m.s.Unwatched("pbx")); !slices.Equal(got, unwatched) {
			t.Errorf("%s: unwatched %v, want %v", when, got, unwatched)
		}
	}
	r.inherit(&fsmpb.Inheritance{MonitorEpoch: first, Except: []string{"B", "unknown"}}, func() { want("after the claim", "A", "B", "C") })
	want("with an exception", "B")
	r.fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "B", Up: true}}})
	r.inherit(&fsmpb.Inheritance{MonitorEpoch: first}, nil)
	want("a later monitor is inherited with the others")
	r.inherit(&fsmpb.Inheritance{}, nil)
	r.fact(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: StatusNormal}}})
	r.fact(&fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: &fsmpb.Inheritance{MonitorEpoch: first}}})
	want("a late inheritance is ignored", "A", "B", "C")
}

// A MonitorStart between the claim and the inheritance must not wait for the whole resync.
func TestInheritanceHastensPendingMonitors(t *testing.T) {
	r := newRig(t, "A")
	r.raise(LevelInheritance)
	r.inherit(&fsmpb.Inheritance{MonitorEpoch: r.epoch}, func() {
		r.txn().monitors.put(&Monitor{Xref: 1, Switch: "pbx", Device: "A", Pending: true})
	})
	if d, _ := r.m.s.Device("pbx", "A"); !Awaited(r.m.s, d) {
		t.Error("the pending monitor has no deadline")
	}
}
