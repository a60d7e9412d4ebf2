package operator

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestPlanCountsNewDNsOfAllSwitches(t *testing.T) {
	m, apply := newMachine(t, 1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "a"}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "a", Devices: []*fsmpb.DeviceSetup{{Id: "0"}, {Id: "x"}}}}})
	ids := make([]string, api.MaxDevices/2)
	for i := range ids {
		ids[i] = strconv.Itoa(i)
	}
	s := New(Options{Replica: fixed{m}})
	for skip, want := range []string{"would have 500001 DNs", "<nil>"} {
		plan := []*apipb.PlannedDevices{{Switch: "a", Ids: ids}, {Switch: "b", Ids: ids[skip:]}}
		if _, err := s.PutDevices(t.Context(), connect.NewRequest(&apipb.PutDevicesRequest{Planned: plan})); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}
