package links

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim"
)

// sent checks how often the switch has received some requests.
func (r *router) sent(want map[string]int) {
	r.t.Helper()
	for service, n := range want {
		if asked, _ := r.asked(service); asked != n {
			r.t.Errorf("%s was sent %d times, want %d", service, asked, n)
		}
	}
}

// unmonitor ends the subscription to a device.
func (r *router) unmonitor(device string) {
	r.t.Helper()
	for m := range r.state().Monitors() {
		if m.Device == device {
			r.client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StopMonitor{StopMonitor: &fsmpb.StopMonitor{Xref: m.Xref}}})
		}
	}
	r.await(10*time.Minute, "monitor released", func(v *fsm.State) bool { d, _ := v.Device("sw", device); return !v.Reported(d) })
	r.news()
}

// ringsOnly makes 1901 an agent. Its phone rings until the test answers it.
func (r *router) ringsOnly() {
	r.do(switchsim.Move{Action: "agent", Device: "1901", State: "loggedOn", Group: "7000"})
	r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "sw", Devices: []*fsmpb.DeviceSetup{
		{Id: "6000", Kind: fsmpb.DeviceKind_ROUTE_POINT, DefaultRoute: "1905"},
	}}}})
}

// Xsi §4.7.2.2: the queue entry of an offered call does not show the offer.
func TestBroadWorksRingingCallIsRoutedOnce(t *testing.T) {
	deflect := func(r *router, route *fsm.Route) {
		r.asks("", &fsmpb.Request{Service: fsmpb.Service_DEFLECT_CALL, First: &fsmpb.Conn{Call: route.Call, Device: "6000"}, Destination: "1901"})
	}
	loseResponse := switchsim.Fault{Kind: "answer", Services: []string{"Distribute"}, HTTPStatus: 504, Count: 1, Execute: true}
	for name, offer := range map[string]func(*router, *fsm.Route){
		"response lost": func(r *router, route *fsm.Route) {
			r.fault(loseResponse)
			r.selects(route, "1901")
		},
		"response and events lost": func(r *router, route *fsm.Route) {
			r.fault(loseResponse)
			r.fault(switchsim.Fault{Kind: "losenumbers", Next: 2})
			r.selects(route, "1901")
		},
		"leader killed before the commit": func(r *router, route *fsm.Route) {
			r.nodes["n1"].Lag(50 * time.Millisecond)
			r.selects(route, "1901")
			time.Sleep(30 * time.Millisecond)
			r.failover("n1", "n2")
		},
		"deflected": deflect,
		"deflected, then leader killed": func(r *router, route *fsm.Route) {
			deflect(r, route)
			time.Sleep(time.Second)
			r.failover("n1", "n2")
		},
	} {
		for _, monitored := range []bool{true, false} {
			t.Run(fmt.Sprint(name, ", agent monitored: ", monitored), func(t *testing.T) {
				onSwitch(t, "broadworks", func(t *testing.T, r *router) {
					if r.ringsOnly(); !monitored {
						r.unmonitor("1901")
					}
					route := r.arrives("+19005550001")
					offer(r, route)
					r.hears(12*time.Second, "") // beyond the reply time
					r.asks("invalidConnectionID", &fsmpb.Request{Service: fsmpb.Service_DEFLECT_CALL, First: &fsmpb.Conn{Call: route.Call, Device: "6000"}, Destination: "1902"})
					r.sent(map[string]int{"Distribute": 1, "BlindTransfer": 0, "Fail": 0})
				})
			})
		}
	}
}

func TestBroadWorksDeflectedCallReturnsToItsRouter(t *testing.T) {
	onSwitch(t, "broadworks", func(t *testing.T, r *router) {
		r.ringsOnly()
		route := r.arrives("+19005550001")
		r.asks("", &fsmpb.Request{Service: fsmpb.Service_DEFLECT_CALL, First: &fsmpb.Conn{Call: route.Call, Device: "6000"}, Destination: "1901"})
		r.hears(10*time.Second, "")
		r.asks("", &fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Call: route.Call, Device: "1901"}})
		r.hears(200*time.Millisecond, "reroute")
		r.selects(route, "1902")
		r.hears(time.Second, "used 1902, end")
	})
}

// Xsi §3.5.10.2, §3.5.10.3 and §3.5.12.3.
func TestBroadWorksQueuedCallControl(t *testing.T) {
	onSwitch(t, "broadworks", func(t *testing.T, r *router) {
		for _, d := range r.sim.Truth().Devices {
			if d.ID[:2] == "10" {
				r.do(switchsim.Move{Action: "agent", Device: d.ID, State: "notReady"})
			}
		}
		const caller = "+19005550001"
		for _, queue := range []string{"6000", "7000"} {
			for _, q := range []*fsmpb.Request{
				{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Device: queue}},
				{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Device: caller}},
				{Service: fsmpb.Service_CLEAR_CALL, First: &fsmpb.Conn{}},
				{Service: fsmpb.Service_DEFLECT_CALL, First: &fsmpb.Conn{Device: queue}, Destination: "1900"},
			} {
				r.do(switchsim.Move{Action: "inbound", Device: caller, To: queue})
				time.Sleep(100 * time.Millisecond)
				q.First.Call = r.callAt(queue, "queued")
				r.asks("", q)
				time.Sleep(100 * time.Millisecond)
				if q.Destination == "" {
					r.want(q.First.Call, "")
					continue
				}
				r.want(q.First.Call, caller+" connected, 1900 alerting")
				r.do(switchsim.Move{Action: "clear", Device: caller})
			}
		}
	})
}

func TestBroadWorksRoutesWhileAuditsAreThrottled(t *testing.T) {
	onSwitch(t, "broadworks", func(t *testing.T, r *router) {
		r.do(switchsim.Move{Action: "inbound", Device: "+19005550009", To: "1900"})
		r.do(switchsim.Move{Action: "answer", Device: "1900"})
		r.fault(switchsim.Fault{Kind: "answer", Services: []string{"subscriptions", "channelset", "call"}, HTTPStatus: 429, RetryAfter: 120, Seconds: 65})
		time.Sleep(70 * time.Second)
		r.selects(r.arrives("+19005550001"), "1901")
		r.hears(200*time.Millisecond, "used 1901, end")
	})
}
