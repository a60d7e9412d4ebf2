package links

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim"
)

// The right is checked for as long as the client overhears the call, also by the next leader.
func TestBroadWorksTapsFollowTheClientsRights(t *testing.T) {
	onSwitch(t, "broadworks", func(t *testing.T, r *router) {
		var forbidden atomic.Bool
		for _, n := range r.nodes {
			n.mayOverhear = func(_ *fsm.State, _, client string, _ bool, devices []string) bool {
				return client == "ts" && !(forbidden.Load() && slices.Contains(devices, "1900"))
			}
		}
		r.do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "1900"})
		r.do(switchsim.Move{Action: "answer", Device: "1900"})
		time.Sleep(time.Second)
		at := &fsmpb.Conn{Call: r.callAt("1900", "connected"), Device: "1900"}
		r.asks("", &fsmpb.Request{Service: fsmpb.Service_RECORD_MESSAGE, First: at, Audited: true})
		r.asks("", &fsmpb.Request{Service: fsmpb.Service_SINGLE_STEP_CONFERENCE, First: at, Destination: "1901", Option: "silent", Audited: true})
		r.hears(2*time.Second, "record")
		for round := range 2 {
			forbidden.Store(true)
			r.hears(2*time.Second, "suspend_record")
			r.want(r.callAt("1900", "connected"), "+19005550001 connected, 1900 connected, 1901 hold")
			forbidden.Store(false)
			r.hears(2*time.Second, "record")
			r.want(r.callAt("1900", "connected"), "+19005550001 connected, 1900 connected, 1901 connected")
			if round == 0 {
				r.failover("n1", "n2")
			}
		}
	})
}
