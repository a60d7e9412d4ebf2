package linktest

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim"
)

// Router is the rig's client as the router of route point 6000.
type Router struct {
	Phones
	Read fsm.Position
}

// OnSwitch runs a test on "asterisk" or "broadworks".
func OnSwitch(t *testing.T, name string, test func(*testing.T, *Router)) {
	synctest.Test(t, func(t *testing.T) {
		r := NewUnstarted(t, func(o *switchsim.Options) {
			if o.RouteWait, o.RoutePoints = 10*time.Second, 1; name == "asterisk" {
				Asterisk(o)
			} else {
				o.Xsi.Domain = "pbx.example"
			}
		}, "n1", "n2", "n3")
		defer r.Close()
		if r.AMI {
			r.Configure("ami_prompts", "welcome=custom/welcome")
			r.Configure("ami_variables", "TICKET")
		} else {
			r.Configure("prompts", "welcome=http://media.example/welcome.wav")
			r.Configure("hoteling", "true")
		}
		for _, n := range r.Nodes {
			n.Start()
		}
		r.Begin("n1")
		r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_RegisterRouter{RegisterRouter: &fsmpb.RegisterRouter{Device: "6000"}}})
		time.Sleep(time.Second)
		x := &Router{Phones: Phones{r}}
		x.News()
		test(t, x)
		if v := r.Sim.Violations(); len(v) > 0 {
			t.Errorf("violations: %v", v)
		}
	})
}

// News are the records since the last call.
func (r *Router) News() (all []*fsm.Record) {
	synctest.Wait()
	_ = r.State().Feed().After(r.Read, func(rec *fsm.Record) bool {
		all, r.Read = append(all, rec), fsm.PositionOf(rec.Position)
		return true
	})
	return all
}

// Hears waits, and checks what the router has received of dialogues, treatments and recordings.
func (r *Router) Hears(wait time.Duration, want string) (asked *fsm.Route) {
	r.T.Helper()
	time.Sleep(wait)
	var got []string
	for _, rec := range r.News() {
		switch k, over := rec.GetCall(), rec.GetRouteOver(); {
		case rec.GetRoute() != nil:
			got, asked = append(got, "request"), rec.GetRoute().Route
		case over.GetIsUsed():
			got = append(got, "used "+over.Used.Id)
		case over.GetReroute():
			got = append(got, "reroute")
		case over != nil:
			got = append(got, strings.TrimSpace("end "+strings.TrimPrefix(over.Reason, "operation/")))
		case k.GetCollected() != nil:
			got = append(got, "digits")
		case k.GetType() >= fsmpb.EventType_RECORD:
			got = append(got, strings.ToLower(k.Type.String()))
		}
	}
	if strings.Join(got, ", ") != want {
		r.T.Fatalf("the router received %q, want %q", got, want)
	}
	return asked
}

// Arrives lets a call reach the route point, and returns its dialogue.
func (r *Router) Arrives(caller string) *fsm.Route {
	r.T.Helper()
	r.Do(switchsim.Move{Action: "inbound", Device: caller, To: "6000"})
	return r.Hears(100*time.Millisecond, "request")
}

func ticket(value string) *fsmpb.VariableSet {
	return &fsmpb.VariableSet{Variables: []*fsmpb.Variable{{Name: "TICKET", Value: []byte(value)}}}
}

// Selects routes a dialogue's call.
func (r *Router) Selects(route *fsm.Route, to string) {
	r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_RouteAnswer{RouteAnswer: &fsmpb.RouteAnswer{
		Route: route.Id, Destination: to, RouteUsedWanted: true, Correlator: []byte("c"), Variables: ticket("T7"),
	}}})
}

// Asks sends a request and checks its error value; empty: it succeeds.
func (r *Router) Asks(want string, q *fsmpb.Request) *fsmpb.RequestDone {
	r.T.Helper()
	got := r.Reply(r.Request(q), 6*time.Second)
	if got.Value != want {
		r.T.Fatalf("%v: %v, want %q", q, got, want)
	}
	return got.GetDone()
}

// Failover kills one node, and has another lead.
func (r *Router) Failover(from, to string) {
	r.T.Helper()
	before := r.Epoch()
	r.Nodes[from].Kill()
	r.Nodes[to].Lead()
	r.Await(8*time.Second, "everything is compared", func(v *fsm.State) bool { return r.Epoch() > before && Ready(v) })
	r.Revive(from)
}

// Sent checks how often the switch has received some requests.
func (r *Router) Sent(want map[string]int) {
	r.T.Helper()
	for service, n := range want {
		if asked, _ := r.Asked(service); asked != n {
			r.T.Errorf("%s was sent %d times, want %d", service, asked, n)
		}
	}
}

// Unmonitor ends the subscription to a device.
func (r *Router) Unmonitor(device string) {
	r.T.Helper()
	for m := range r.State().Monitors() {
		if m.Device == device {
			r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StopMonitor{StopMonitor: &fsmpb.StopMonitor{Xref: m.Xref}}})
		}
	}
	r.Await(10*time.Minute, "monitor released", func(v *fsm.State) bool { d, _ := v.Device("sw", device); return !v.Reported(d) })
	r.News()
}

// RingsOnly makes 1901 an agent. Its phone rings until the test answers it.
func (r *Router) RingsOnly() {
	r.Do(switchsim.Move{Action: "agent", Device: "1901", State: "loggedOn", Group: "7000"})
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "sw", Devices: []*fsmpb.DeviceSetup{
		{Id: "6000", Kind: fsmpb.DeviceKind_ROUTE_POINT, DefaultRoute: "1905"},
	}}}})
}

// EventsOf lists the events of a call since the last records were read.
func (r *Router) EventsOf(call uint64) string {
	var all []string
	for _, rec := range r.News() {
		if k := rec.GetCall(); k.GetCall() == call && k.Type != fsmpb.EventType_CALL_INFORMATION {
			all = append(all, k.Type.String()+" "+k.Device)
		}
	}
	return strings.Join(all, ", ")
}
