package broadworks_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// The right is checked for as long as the client overhears the call, also by the next leader.
func TestBroadWorksTapsFollowTheClientsRights(t *testing.T) {
	linktest.OnSwitch(t, "broadworks", func(t *testing.T, r *linktest.Router) {
		var forbidden atomic.Bool
		for _, n := range r.Nodes {
			n.MayOverhear = func(_ *fsm.State, _, client string, _ bool, devices []string) bool {
				return client == "ts" && !(forbidden.Load() && slices.Contains(devices, "1900"))
			}
		}
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "1900"})
		r.Do(switchsim.Move{Action: "answer", Device: "1900"})
		time.Sleep(time.Second)
		at := &fsmpb.Conn{Call: r.CallAt("1900", "connected"), Device: "1900"}
		r.Asks("", &fsmpb.Request{Service: fsmpb.Service_RECORD_MESSAGE, First: at, Audited: true})
		r.Asks("", &fsmpb.Request{Service: fsmpb.Service_SINGLE_STEP_CONFERENCE, First: at, Destination: "1901", Option: "silent", Audited: true})
		r.Hears(2*time.Second, "record")
		for round := range 2 {
			forbidden.Store(true)
			r.Hears(2*time.Second, "suspend_record")
			r.Want(r.CallAt("1900", "connected"), "+19005550001 connected, 1900 connected, 1901 hold")
			forbidden.Store(false)
			r.Hears(2*time.Second, "record")
			r.Want(r.CallAt("1900", "connected"), "+19005550001 connected, 1900 connected, 1901 connected")
			if round == 0 {
				r.Failover("n1", "n2")
			}
		}
	})
}

func TestBroadWorksTapsOfKeyedRequestsOutlastAFailover(t *testing.T) {
	linktest.OnSwitch(t, "broadworks", func(t *testing.T, r *linktest.Router) {
		var forbidden atomic.Bool
		for _, n := range r.Nodes {
			n.MayOverhear = func(_ *fsm.State, _, client string, _ bool, _ []string) bool {
				return (client == "ts" || client == "crm") && !forbidden.Load()
			}
		}
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "1900"})
		r.Do(switchsim.Move{Action: "answer", Device: "1900"})
		time.Sleep(time.Second)
		at := &fsmpb.Conn{Call: r.CallAt("1900", "connected"), Device: "1900"}
		r.Asks("", &fsmpb.Request{Service: fsmpb.Service_RECORD_MESSAGE, First: at, Audited: true})
		for _, q := range []*fsmpb.Request{
			{Service: fsmpb.Service_SUSPEND_RECORDING, First: at, Audited: true},
			{Service: fsmpb.Service_SINGLE_STEP_CONFERENCE, First: at, Destination: "1901", Option: "silent", Audited: true},
		} {
			c := &fsmpb.KeyedRequest{Switch: "sw", Client: "client:crm", Key: q.Service.String(), AskedMs: r.Nodes["n1"].NowMS(), Body: &fsmpb.KeyedRequest_Request{Request: q}}
			r.Must(&fsmpb.Command{Kind: &fsmpb.Command_KeyedRequest{KeyedRequest: c}})
			r.Await(6*time.Second, "the request is done", func(v *fsm.State) bool {
				o, _ := v.KeyedOutcome(c.Client, c.Key)
				return o.GetResult() == fsmpb.OutcomeResult_DONE
			})
		}
		time.Sleep(2 * time.Second)
		r.Failover("n1", "n2")
		r.News()
		for _, state := range []string{"hold", "connected"} {
			forbidden.Store(state == "hold")
			time.Sleep(3 * time.Second)
			r.Want(r.CallAt("1900", "connected"), "+19005550001 connected, 1900 connected, 1901 "+state)
		}
		for _, x := range r.News() {
			if x.GetCall().GetType() == fsmpb.EventType_RECORD {
				t.Error("the new leader has resumed the recording that a client had paused")
			}
		}
	})
}
