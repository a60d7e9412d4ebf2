package operator

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/operator/status"
)

// A device without a monitor isn't compared, whatever the list of those that wait for a
// snapshot says.
func TestResyncWaitsForMonitors(t *testing.T) {
	m, apply := newMachine(t, 1)
	want := func(when string, all, one uint64) {
		t.Helper()
		for device, want := range map[string]uint64{"": all, "1001": one} {
			if n := (&resync{sw: "pbx", device: device}).waiting(m.View()); n != want {
				t.Errorf("%s: %d devices of %q wait, want %d", when, n, device, want)
			}
		}
	}
	ordinal := uint64(0)
	fact := func(f *fsmpb.Fact) {
		t.Helper()
		ordinal++
		f.Link, f.Epoch, f.Ordinal = "a", 1, ordinal
		apply(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
	}
	monitor := func(x *fsmpb.UpstreamMonitor) { t.Helper(); fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: x}}) }
	snapshot := func(device string) {
		t.Helper()
		fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: device, CallsKnown: true}}})
	}

	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: fsm.DefaultSettings()}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx"}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "a", Switch: "pbx", Address: "pbx:1"}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: "1000"}, {Id: "1001"}}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "a", Node: "n1", Term: 1}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "ts", Edition: 4, LifeMs: 1 << 40}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: 1, Node: "n1", Nonce: "x", Edition: 4}}})
	s, _ := m.View().Session(1)
	for i, d := range []string{"1000", "1001"} {
		apply(&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{
			Session: 1, Attachment: s.Attachment, Ordinal: uint64(i + 1),
			Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: d, Filter: ^uint64(0)}},
		}}})
	}
	want("no monitor is up", 2, 1)
	monitor(&fsmpb.UpstreamMonitor{Device: "1000", Up: true})
	monitor(&fsmpb.UpstreamMonitor{Device: "1001", Up: true})
	want("no snapshot came", 2, 1)
	snapshot("1000")
	snapshot("1001")
	want("both are compared", 0, 0)
	if n := (&resync{sw: "pbx"}).concerned(m.View()); n != 2 {
		t.Errorf("a resync counts %d devices while none waits, want 2", n)
	}
	monitor(&fsmpb.UpstreamMonitor{Device: "1001", Ended: true})
	want("the switch ended a monitor", 1, 1)

	// One that the switch refuses waits for nothing, and is named. A resync tries it again.
	monitor(&fsmpb.UpstreamMonitor{Device: "1001", Category: "operation", Value: "deviceOutOfService"})
	want("the switch refuses a monitor", 0, 0)
	for device, want := range map[string][]string{"": {"1001"}, "1000": nil, "1001": {"1001"}} {
		if p := (&resync{sw: "pbx", device: device}).progress(m.View()); !slices.Equal(p.Unheard, want) {
			t.Errorf("a resync of %q names %v, want %v", device, p.Unheard, want)
		}
	}
	if s := status.Switches(m.View()); !slices.Equal(s[0].Unheard, []string{"1001"}) {
		t.Errorf("the status names %v", s[0].Unheard)
	}
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Level: fsm.MaxLevel}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "pbx"}}})
	want("a resync is asked for", 2, 1)
}
