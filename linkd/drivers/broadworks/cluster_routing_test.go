package broadworks_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// Xsi §4.7.2.2: the queue entry of an offered call does not show the offer.
func TestBroadWorksRingingCallIsRoutedOnce(t *testing.T) {
	deflect := func(r *linktest.Router, route *fsm.Route) {
		r.Asks("", &fsmpb.Request{Service: fsmpb.Service_DEFLECT_CALL, First: &fsmpb.Conn{Call: route.Call, Device: "6000"}, Destination: "1901"})
	}
	loseResponse := switchsim.Fault{Kind: "answer", Services: []string{"Distribute"}, HTTPStatus: 504, Count: 1, Execute: true}
	for name, offer := range map[string]func(*linktest.Router, *fsm.Route){
		"response lost": func(r *linktest.Router, route *fsm.Route) {
			r.Fault(loseResponse)
			r.Selects(route, "1901")
		},
		"response and events lost": func(r *linktest.Router, route *fsm.Route) {
			r.Fault(loseResponse)
			r.Fault(switchsim.Fault{Kind: "losenumbers", Next: 2})
			r.Selects(route, "1901")
		},
		"leader killed before the commit": func(r *linktest.Router, route *fsm.Route) {
			r.Nodes["n1"].Lag(50 * time.Millisecond)
			r.Selects(route, "1901")
			time.Sleep(30 * time.Millisecond)
			r.Failover("n1", "n2")
		},
		"deflected": deflect,
		"deflected, then leader killed": func(r *linktest.Router, route *fsm.Route) {
			deflect(r, route)
			time.Sleep(time.Second)
			r.Failover("n1", "n2")
		},
	} {
		for _, monitored := range []bool{true, false} {
			t.Run(fmt.Sprint(name, ", agent monitored: ", monitored), func(t *testing.T) {
				linktest.OnSwitch(t, "broadworks", func(t *testing.T, r *linktest.Router) {
					if r.RingsOnly(); !monitored {
						r.Unmonitor("1901")
					}
					route := r.Arrives("+19005550001")
					offer(r, route)
					r.Hears(12*time.Second, "") // beyond the reply time
					r.Asks("invalidConnectionID", &fsmpb.Request{Service: fsmpb.Service_DEFLECT_CALL, First: &fsmpb.Conn{Call: route.Call, Device: "6000"}, Destination: "1902"})
					r.Sent(map[string]int{"Distribute": 1, "BlindTransfer": 0, "Fail": 0})
				})
			})
		}
	}
}

func TestBroadWorksDeflectedCallReturnsToItsRouter(t *testing.T) {
	linktest.OnSwitch(t, "broadworks", func(t *testing.T, r *linktest.Router) {
		r.RingsOnly()
		route := r.Arrives("+19005550001")
		r.Asks("", &fsmpb.Request{Service: fsmpb.Service_DEFLECT_CALL, First: &fsmpb.Conn{Call: route.Call, Device: "6000"}, Destination: "1901"})
		r.Hears(10*time.Second, "")
		r.Asks("", &fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Call: route.Call, Device: "1901"}})
		r.Hears(200*time.Millisecond, "reroute")
		r.Selects(route, "1902")
		r.Hears(time.Second, "used 1902, end")
	})
}

// Xsi §3.5.10.2, §3.5.10.3 and §3.5.12.3.
func TestBroadWorksQueuedCallControl(t *testing.T) {
	linktest.OnSwitch(t, "broadworks", func(t *testing.T, r *linktest.Router) {
		for _, d := range r.Sim.Truth().Devices {
			if d.ID[:2] == "10" {
				r.Do(switchsim.Move{Action: "agent", Device: d.ID, State: "notReady"})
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
				r.Do(switchsim.Move{Action: "inbound", Device: caller, To: queue})
				time.Sleep(100 * time.Millisecond)
				q.First.Call = r.CallAt(queue, "queued")
				r.Asks("", q)
				time.Sleep(100 * time.Millisecond)
				if q.Destination == "" {
					r.Want(q.First.Call, "")
					continue
				}
				r.Want(q.First.Call, caller+" connected, 1900 alerting")
				r.Do(switchsim.Move{Action: "clear", Device: caller})
			}
		}
	})
}

func TestBroadWorksRoutesWhileAuditsAreThrottled(t *testing.T) {
	linktest.OnSwitch(t, "broadworks", func(t *testing.T, r *linktest.Router) {
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550009", To: "1900"})
		r.Do(switchsim.Move{Action: "answer", Device: "1900"})
		r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"subscriptions", "channelset", "call"}, HTTPStatus: 429, RetryAfter: 120, Seconds: 65})
		time.Sleep(70 * time.Second)
		r.Selects(r.Arrives("+19005550001"), "1901")
		r.Hears(200*time.Millisecond, "used 1901, end")
	})
}
