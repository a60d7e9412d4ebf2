package operator

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/ami/inventory"
)

func TestNewDevicesTouchNoDN(t *testing.T) {
	m, apply := newMachine(t, 1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "a"}}}})
	existing := []*fsmpb.DeviceSetup{{Id: "101", Aliases: []string{"ada"}}, {Id: "700", Aliases: []string{"sales"}}}
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "a", Devices: existing}}})
	got := newDevices(fixed{m}.View(), "a", driver.Inventory{
		Devices: []inventory.Device{
			{Number: "101"}, {Number: "102", Aliases: []string{"ada"}}, {Number: "103", Aliases: []string{"bob"}}, {Number: "201"}, {Number: "555"},
			{Number: "bob", Kind: "acd"}, {Number: "first level", Kind: "acd"}, {Number: "sales", Kind: "acd"},
		},
		Doubts: map[string]string{"101": "a trunk", "201": "", "555": "a trunk"},
	})
	if fmt.Sprint(got.Devices) != "[{103  [bob]  }]" || len(got.Warnings) != 2 {
		t.Errorf("devices %v, warnings %q; want 103, and warnings of 555 and first level", got.Devices, got.Warnings)
	}
}

func TestOnlyAStationsOwnEndpointsBecomeItsAliases(t *testing.T) {
	m, apply := newMachine(t, 1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "a"}}}})
	existing := []*fsmpb.DeviceSetup{{Id: "101", Aliases: []string{"ada"}}, {Id: "102"}, {Id: "103"}, {Id: "555", Kind: fsmpb.DeviceKind_TRUNK}}
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "a", Devices: existing}}})
	got, warnings := newAliases(fixed{m}.View(), "a", driver.Inventory{
		Devices: []inventory.Device{
			{Number: "101", Aliases: []string{"ada", "102", "99101"}}, {Number: "102", Aliases: []string{"carrier"}},
			{Number: "103", Aliases: []string{"beta-103"}}, {Number: "104", Aliases: []string{"99104"}}, {Number: "555", Aliases: []string{"tie"}},
		},
		Doubts: map[string]string{"102": "a trunk", "103": ""},
	})
	if len(got) != 1 || fmt.Sprint(got[0].Id, got[0].Aliases) != "101[99101]" || len(warnings) != 1 {
		t.Errorf("aliases %v, warnings %q; want 99101, and a warning of carrier", got, warnings)
	}
}
