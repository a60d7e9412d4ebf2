package requests_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestTheFirstDefaultRouteThatCanTakeTheCall(t *testing.T) {
	r := fsmtest.NewSites(t, fsmtest.Phone("2000"), fsmtest.Phone("2001"), &fsmpb.DeviceSetup{Id: "1002", Site: "west"},
		&fsmpb.DeviceSetup{Id: "9000", Kind: fsmpb.DeviceKind_ROUTE_POINT, Site: "east", DefaultRoute: "2000", FurtherRoutes: []string{"2001", "pbx/1002", "other/1"}})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "other", Protocol: "csta"}}}})
	r.Ok(fsmtest.PutDevices(false, &fsmpb.DeviceSetup{Id: "2001", ServiceFrom: fsmpb.ServiceFrom_FROM_REGISTER, DialledAs: []string{"east:82001"}}))
	route := func(want string) {
		t.Helper()
		s := r.M.View()
		point, _ := s.Device("pbx", "9000")
		if got := fsmtest.LayersOf(r.M).Routes.DefaultRoute(point); got != want {
			t.Errorf("the call goes to %q, want %q", got, want)
		}
	}
	route("1002")
	r.Register("2001", "a", "west", state.Hour)
	route("82001")
	r.Register("2000", "a", "east", state.Hour)
	route("2000")
	r.Reaches([]string{"n-east", "n-west"}, nil)
	route("1") // of a device that nobody knows anything of
}
