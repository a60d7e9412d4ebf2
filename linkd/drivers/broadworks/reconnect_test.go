package broadworks

import (
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

func TestReconnectReleasesNothingUnlessTheHeldCallCanBeRetrieved(t *testing.T) {
	for allowRetrieve, want := range map[bool]string{true: "a Talk", false: "b"} {
		withActions(t, nil, func(r *actionRig) {
			held := call("b", "y", xsi.Terminator, xsi.CallHeld, "+556")
			held.AllowRetrieve = allowRetrieve
			r.say("1", told(xsi.CallWasHeld, held))
			r.c.Execute(1, func() (*driver.Request, error) {
				return &driver.Request{
					Params: &fsmpb.Request{Service: fsmpb.Service_RECONNECT_CALL},
					First:  &fsmpb.SwitchConn{Call: "x", Device: "1"}, Second: &fsmpb.SwitchConn{Call: "y", Device: "1"},
				}, nil
			}, func(error) {})
			synctest.Wait()
			r.wantDone(want) // "a" is the release of the active call, and "b" the query of the held one.
		})
	}
}
