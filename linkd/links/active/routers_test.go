package active_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// A router selects while the switch is slow, and the link is lost before RouteSelect is
// written. The dialogue ended with its association: the next one must not get it, where its
// crossRefIdentifier may be another call's.
func TestRouteSelectOfALostAssociation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a")
		defer r.Close()
		r.Configure("max_outstanding", "1") // before the first link opens
		r.Nodes["a"].Start()
		r.Begin("a")
		r.Client(&fsmpb.ClientCommand{Invoke: 2, Body: &fsmpb.ClientCommand_RegisterRouter{RegisterRouter: &fsmpb.RegisterRouter{Device: "6000"}}})
		time.Sleep(5 * time.Second)
		r.Fault(switchsim.Fault{Kind: "mute", Services: []string{"SetDoNotDisturb"}})
		r.Request(&fsmpb.Request{Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: "1900", On: true})
		time.Sleep(10 * time.Millisecond)
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550000", To: "6000"})
		var route *fsm.Route
		r.Await(time.Second, "asked for a route", func(v *fsm.State) bool {
			for route = range v.Routes() {
				return true
			}
			return false
		})
		r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_RouteAnswer{RouteAnswer: &fsmpb.RouteAnswer{
			Kind: fsmpb.RouteAnswer_SELECT, Route: route.Id, Destination: "1905",
		}}})
		time.Sleep(50 * time.Millisecond)
		r.Fault(switchsim.Fault{Kind: "drop", Link: 1})
		time.Sleep(5 * time.Second)
		for _, q := range r.Sim.Requests() {
			if q.Service == "RouteSelect" {
				t.Errorf("the dialogue %s is over, and RouteSelect went out: %+v", route.SwitchRoute, q)
			}
		}
		for i := range r.State().Intents() {
			if i.Request.Service == fsmpb.Service_ROUTE_SELECT {
				t.Errorf("its intent is left: %v", i)
			}
		}
	})
}
