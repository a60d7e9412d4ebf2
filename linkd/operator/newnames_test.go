package operator

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/ami/inventory"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestSyncNamesARenamedDesk(t *testing.T) {
	m, apply := newMachine(t, 1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "a"}}}})
	existing := []*fsmpb.DeviceSetup{{Id: "101", DisplayName: "Ada"}, {Id: "102", DisplayName: "Bo"}, {Id: "103", DisplayName: "Cy"}}
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "a", Devices: existing}}})
	got := newNames(fixed{m}.View(), "a", driver.Inventory{Devices: []inventory.Device{
		{Number: "101", DisplayName: "Zoe"}, {Number: "102", DisplayName: "Bo"}, {Number: "103"}, {Number: "104", DisplayName: "New"},
	}})
	if len(got) != 1 || !strings.Contains(got[0], `: 101 is "Zoe" instead of "Ada";`) {
		t.Errorf("warnings %q, want one of 101 alone", got)
	}
}

func TestWrapUpMustBeATime(t *testing.T) {
	for text, wantMS := range map[string]int64{"": 0, "0": 0, "15s": 15_000, "1m30s": 90_000, "15": -1, "-5s": -1, "2h": -1, "10ms": -1} {
		d, err := setup(&apipb.DeviceInfo{Id: "7001", Kind: "acd", WrapUp: text})
		if (err != nil) != (wantMS < 0) || err == nil && d.WrapUpMs != wantMS {
			t.Errorf("%q: %v, %v", text, d, err)
		}
	}
}
