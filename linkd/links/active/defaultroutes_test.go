package active_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestDefaultRouteWithoutARouter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a")
		defer r.Close()
		r.Begin("a")
		l, _ := r.State().Link("l1")
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{
			Switch: l.Switch, Devices: []*fsmpb.DeviceSetup{{Id: "6000", Kind: fsmpb.DeviceKind_ROUTE_POINT, DefaultRoute: "1905"}},
		}}})
		time.Sleep(5 * time.Second)
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550000", To: "6000"})
		time.Sleep(time.Second)
		var services []string
		for _, q := range r.Sim.Requests() {
			services = append(services, q.Service)
		}
		if !slices.Contains(services, "RouteSelect") {
			t.Error("the switch received no RouteSelect")
		}
		r.Client(&fsmpb.ClientCommand{Invoke: 2, Body: &fsmpb.ClientCommand_RegisterRouter{RegisterRouter: &fsmpb.RegisterRouter{Device: "6000"}}})
		r.Await(5*time.Second, "a router registers later", func(v *fsm.State) bool {
			for g := range v.Registrations() {
				return !g.Pending
			}
			return false
		})
		if asked, _ := r.Asked("RouteRegister"); asked != 1 {
			t.Errorf("the switch received RouteRegister %d times, want once", asked)
		}
	})
}
