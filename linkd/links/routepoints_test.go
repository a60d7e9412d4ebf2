package links

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim"
)

// router is the rig's client as the router of route point 6000.
type router struct {
	phones
	read fsm.Position
}

// onBothSwitches runs a test on an Asterisk and on a BroadWorks whose callers wait 10 s for a router.
func onBothSwitches(t *testing.T, test func(*testing.T, *router)) {
	for _, name := range []string{"asterisk", "broadworks"} {
		t.Run(name, func(t *testing.T) { onSwitch(t, name, test) })
	}
}

func onSwitch(t *testing.T, name string, test func(*testing.T, *router)) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, func(o *switchsim.Options) {
			if o.RouteWait, o.RoutePoints = 10*time.Second, 1; name == "asterisk" {
				asterisk(o)
			} else {
				o.Xsi.Domain = "pbx.example"
			}
		}, "n1", "n2", "n3")
		defer r.close()
		if r.ami {
			r.configure("ami_prompts", "welcome=custom/welcome")
			r.configure("ami_variables", "TICKET")
		} else {
			r.configure("prompts", "welcome=http://media.example/welcome.wav")
			r.configure("hoteling", "true")
		}
		for _, n := range r.nodes {
			n.start()
		}
		r.begin("n1")
		r.client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_RegisterRouter{RegisterRouter: &fsmpb.RegisterRouter{Device: "6000"}}})
		time.Sleep(time.Second)
		x := &router{phones: phones{r}}
		x.news()
		test(t, x)
		if v := r.sim.Violations(); len(v) > 0 {
			t.Errorf("violations: %v", v)
		}
	})
}

// news are the records since the last call.
func (r *router) news() (all []*fsm.Record) {
	synctest.Wait()
	_ = r.state().Feed().After(r.read, func(rec *fsm.Record) bool {
		all, r.read = append(all, rec), fsm.PositionOf(rec.Position)
		return true
	})
	return all
}

// hears waits, and checks what the router has received of dialogues, treatments and recordings.
func (r *router) hears(wait time.Duration, want string) (asked *fsm.Route) {
	r.t.Helper()
	time.Sleep(wait)
	var got []string
	for _, rec := range r.news() {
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
		r.t.Fatalf("the router received %q, want %q", got, want)
	}
	return asked
}

func (r *router) arrives(caller string) *fsm.Route {
	r.t.Helper()
	r.do(switchsim.Move{Action: "inbound", Device: caller, To: "6000"})
	return r.hears(100*time.Millisecond, "request")
}

func ticket(value string) *fsmpb.VariableSet {
	return &fsmpb.VariableSet{Variables: []*fsmpb.Variable{{Name: "TICKET", Value: []byte(value)}}}
}

func (r *router) selects(route *fsm.Route, to string) {
	r.client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_RouteAnswer{RouteAnswer: &fsmpb.RouteAnswer{
		Route: route.Id, Destination: to, RouteUsedWanted: true, Correlator: []byte("c"), Variables: ticket("T7"),
	}}})
}

// asks sends a request and checks its error value; empty: it succeeds.
func (r *router) asks(want string, q *fsmpb.Request) *fsmpb.RequestDone {
	r.t.Helper()
	got := r.reply(r.request(q), 6*time.Second)
	if got.Value != want {
		r.t.Fatalf("%v: %v, want %q", q, got, want)
	}
	return got.GetDone()
}

func (r *router) failover(from, to string) {
	r.t.Helper()
	before := r.epoch()
	r.nodes[from].kill()
	r.nodes[to].lead()
	r.await(8*time.Second, "everything is compared", func(v *fsm.State) bool { return r.epoch() > before && ready(v) })
	r.revive(from)
}

func TestRoutePointTreatsAndRoutes(t *testing.T) {
	onBothSwitches(t, func(t *testing.T, r *router) {
		route := r.arrives("+19005550001")
		at := &fsmpb.Conn{Call: route.Call, Device: "6000"}
		play := func(message string, ms, digits uint32) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_PLAY_MESSAGE, First: at, Option: message, DurationMs: ms, Collect: digits}
		}
		r.asks("invalidMsgID", play("../secret", 0, 0))
		for _, message := range []string{"welcome", "busy", "1", "02", "silence"} {
			r.asks("", play(message, 2000, 0))
			r.hears(2500*time.Millisecond, "play, stop")
		}
		r.asks("", play("welcome", 0, 2))
		r.do(switchsim.Move{Action: "digits", Device: "+19005550001", Digits: "42"})
		r.hears(100*time.Millisecond, "play, digits")
		r.asks("", play("music", 0, 0))
		r.failover("n1", "n2")
		r.hears(30*time.Second, "play") // far beyond the reply time
		r.asks("", &fsmpb.Request{Service: fsmpb.Service_STOP_PLAYING, First: at})
		if r.ami {
			r.hears(1500*time.Millisecond, "stop")
		} else {
			r.hears(1500*time.Millisecond, "stop, play, stop") // a second of silence
		}
		r.selects(route, "4999")
		r.hears(500*time.Millisecond, "reroute")
		from := r.read
		r.selects(route, "1901")
		r.hears(500*time.Millisecond, "used 1901, end")
		r.want(route.Call, "+19005550001 connected, 1901 alerting")
		r.read = from
		if !slices.ContainsFunc(r.news(), func(rec *fsm.Record) bool {
			k := rec.GetCall()
			return k.GetType() == fsmpb.EventType_DELIVERED && k.Attached && string(k.Data.Correlator) == "c" && string(k.Data.Named.Variables[0].Value) == "T7"
		}) {
			t.Error("Delivered lacks the router's data")
		}
		r.allInLine()
	})
}

func TestRoutePointWithoutAnswer(t *testing.T) {
	onBothSwitches(t, func(t *testing.T, r *router) {
		r.arrives("+19005550001")
		r.do(switchsim.Move{Action: "clear", Device: "+19005550001"})
		r.hears(time.Second, "end invalidCallID")

		route := r.arrives("+19005550002")
		r.hears(9500*time.Millisecond, "end routeingTimerExpired")
		r.selects(route, "1901")
		r.hears(time.Second, "")
		if parties := r.parties(route.Call); strings.Contains(parties, "1901") || strings.Contains(parties, "6000") || parties == "" {
			t.Errorf("the caller is with %q, want the switch's default", parties)
		}
		if n := len(slices.Collect(r.state().Routes())); n != 0 {
			t.Errorf("%d dialogues are left", n)
		}
	})
}

// The leader dies before, while and after it sends a selection.
func TestRouteSelectSurvivesFailover(t *testing.T) {
	onBothSwitches(t, func(t *testing.T, r *router) {
		nodes := []string{"n1", "n2", "n3"}
		for i, delay := range []time.Duration{0, 30 * time.Millisecond, 60 * time.Millisecond, 200 * time.Millisecond} {
			caller, to := fmt.Sprint("+1900555000", i), fmt.Sprint(1901+i)
			route := r.arrives(caller)
			r.nodes[nodes[i%3]].Lag(50 * time.Millisecond)
			r.selects(route, to)
			time.Sleep(delay)
			r.failover(nodes[i%3], nodes[(i+1)%3])
			r.hears(3*time.Second, "used "+to+", end")
			r.want(route.Call, caller+" connected, "+to+" alerting")
			moves := "BlindTransfer"
			if r.ami {
				moves = "Redirect"
			}
			if asked, _ := r.asked(moves); asked != i+1 {
				t.Fatalf("%d times %s for %d callers", asked, moves, i+1)
			}
		}
	})
}

func TestRecordAndListen(t *testing.T) {
	onBothSwitches(t, func(t *testing.T, r *router) {
		r.do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "1900"})
		r.do(switchsim.Move{Action: "answer", Device: "1900"})
		time.Sleep(time.Second)
		at := &fsmpb.Conn{Call: r.callAt("1900", "connected"), Device: "1900"}
		if name := r.asks("", &fsmpb.Request{Service: fsmpb.Service_RECORD_MESSAGE, First: at, Audited: true}).Option; name == "" {
			t.Error("the recording has no name")
		}
		r.failover("n1", "n2")
		for _, s := range []fsmpb.Service{fsmpb.Service_SUSPEND_RECORDING, fsmpb.Service_RESUME_RECORDING, fsmpb.Service_STOP_RECORDING} {
			r.asks("", &fsmpb.Request{Service: s, First: at})
		}
		r.hears(time.Second, "record, suspend_record, record, stop")
		for supervisor, mode := range map[string]string{"1901": "silent", "1902": "active"} {
			r.asks("", &fsmpb.Request{Service: fsmpb.Service_SINGLE_STEP_CONFERENCE, First: at, Destination: supervisor, Option: mode})
			time.Sleep(2 * time.Second)
		}
		r.want(r.callAt("1900", "connected"), "+19005550001 connected, 1900 connected, 1901 connected, 1902 connected")
		if audit := slices.Collect(r.state().ActionsAfter(0)); len(audit) != 1 || audit[0].Who != "client ts" || audit[0].Outcome != "done" || !strings.HasSuffix(audit[0].What, " at 1900") {
			t.Errorf("audit log: %v", audit)
		}
	})
}

func TestAsteriskConsultation(t *testing.T) {
	onSwitch(t, "asterisk", func(t *testing.T, r *router) {
		r.do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "1900"})
		r.do(switchsim.Move{Action: "answer", Device: "1900"})
		ask := func(s fsmpb.Service, to string) uint64 {
			t.Helper()
			q := &fsmpb.Request{Service: s, First: &fsmpb.Conn{Call: r.callAt("1900", "connected"), Device: "1900"}, Destination: to}
			if to == "" {
				q.Second = &fsmpb.Conn{Call: r.callAt("1900", "hold"), Device: "1900"}
			}
			call := r.asks("", q).GetConnection().GetCall()
			if to != "" {
				r.do(switchsim.Move{Action: "answer", Device: to})
			}
			time.Sleep(time.Second)
			r.compareAMI()
			return call
		}
		call := r.callAt("1900", "connected")
		second := ask(fsmpb.Service_CONSULTATION_CALL, "1901")
		r.want(second, "1900 connected, 1901 connected")
		ask(fsmpb.Service_ALTERNATE_CALL, "")
		r.want(second, "1900 hold, 1901 connected")
		ask(fsmpb.Service_ALTERNATE_CALL, "")
		ask(fsmpb.Service_RECONNECT_CALL, "")
		r.want(call, "+19005550001 connected, 1900 connected")
		ask(fsmpb.Service_CONSULTATION_CALL, "1902")
		r.want(ask(fsmpb.Service_CONFERENCE_CALL, ""), "+19005550001 connected, 1900 connected, 1902 connected")
		ask(fsmpb.Service_CONSULTATION_CALL, "1903")
		r.want(ask(fsmpb.Service_TRANSFER_CALL, ""), "+19005550001 connected, 1902 connected, 1903 connected")
		r.allInLine()
	})
}

// An agent's call stays at the route point until it is answered, and comes back if it is declined.
func TestBroadWorksDistributes(t *testing.T) {
	onSwitch(t, "broadworks", func(t *testing.T, r *router) {
		route := r.arrives("+19005550001")
		r.selects(route, "1000")
		time.Sleep(100 * time.Millisecond)
		r.asks("", &fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Call: route.Call, Device: "1000"}})
		r.hears(200*time.Millisecond, "reroute")
		r.selects(route, "1001")
		r.hears(10*time.Second, "used 1001, end")
		r.want(route.Call, "+19005550001 connected, 1001 connected")
		if asked, done := r.asked("Distribute"); asked != 2 || done != 2 {
			t.Errorf("Distribute was requested %d times and done %d times", asked, done)
		}
	})
}

func TestBroadWorksRoutesAfterServerFailover(t *testing.T) {
	onSwitch(t, "broadworks", func(t *testing.T, r *router) {
		fail := func(percentKept float64) {
			for server := range 2 {
				r.fault(switchsim.Fault{Kind: "failover", Server: server + 1, Percent: percentKept})
			}
		}
		route := r.arrives("+19005550001")
		fail(100)
		r.hears(4*time.Second, "")
		r.selects(route, "1901")
		r.hears(time.Second, "used 1901, end")
		r.do(switchsim.Move{Action: "clear", Device: "+19005550001"})

		r.arrives("+19005550002")
		before := r.state().Counters().Unsynced
		fail(0)
		r.hears(4*time.Second, "end invalidCallID")
		if r.state().Counters().Unsynced == before {
			t.Error("no record 37205 for the lost call")
		}
	})
}

func TestBroadWorksAgentCodesAndHotDesks(t *testing.T) {
	onSwitch(t, "broadworks", func(t *testing.T, r *router) {
		set := func(device, agent, state, reason string) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: device, AgentId: agent, Option: state, Reason: reason}
		}
		r.asks("", set("1000", "", "notReady", "12"))
		time.Sleep(time.Second)
		if d, _ := r.state().Device("sw", "1000"); d.Agents[0].Reason != "12" {
			t.Errorf("agents: %v", d.Agents)
		}
		r.asks("", set("1000", "", "loggedOff", ""))
		r.asks("", set("1001", "", "loggedOff", ""))
		r.asks("", set("1900", "1000", "loggedOn", ""))
		r.asks("invalidAgentState", set("1900", "1001", "loggedOn", ""))
		r.asks("", set("1900", "1000", "loggedOff", ""))
		r.asks("", set("1900", "1001", "loggedOn", ""))
		r.asks("invalidAgentIdentifier", set("1900", "nobody", "loggedOn", ""))
	})
}

// Callers wait for a router that has lost its connection, and are offered to it again.
func TestRoutePointWaitsForItsRouter(t *testing.T) {
	onBothSwitches(t, func(t *testing.T, r *router) {
		route := r.arrives("+19005550001")
		s, _ := r.state().Session(1)
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_DetachSession{DetachSession: &fsmpb.DetachSession{Session: 1, Attachment: s.Attachment}}})
		r.do(switchsim.Move{Action: "inbound", Device: "+19005550002", To: "6000"})
		r.hears(time.Second, "end invalidRouteRegistrationCrossRefID")
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: 1, Node: "ts", Nonce: "y", Edition: 4}}})
		r.seq = 0
		r.client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_RegisterRouter{RegisterRouter: &fsmpb.RegisterRouter{Device: "6000"}}})
		second := r.hears(0, "request, request")
		r.selects(route, "1901")
		r.hears(500*time.Millisecond, "used 1901, end")
		r.selects(second, "1902")
		r.hears(500*time.Millisecond, "used 1902, end")
	})
}

// Without a router, calls take the default route. Without that too, another application may route.
func TestRoutePointWithoutRouter(t *testing.T) {
	onBothSwitches(t, func(t *testing.T, r *router) {
		setDefault := func(to string) {
			r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "sw", Devices: []*fsmpb.DeviceSetup{
				{Id: "6000", Kind: fsmpb.DeviceKind_ROUTE_POINT, DefaultRoute: to},
			}}}})
		}
		setDefault("1905")
		route := r.arrives("+19005550001")
		r.hears(9500*time.Millisecond, "end routeingTimerExpired")
		r.want(route.Call, "+19005550001 connected, 1905 alerting")

		r.client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_CancelRouter{CancelRouter: &fsmpb.CancelRouter{Registration: route.Registration}}})
		setDefault("1906")
		r.do(switchsim.Move{Action: "inbound", Device: "+19005550003", To: "6000"})
		if r.hears(time.Second, ""); r.callAt("1906", "alerting") == 0 {
			t.Error("the call has not taken the default route")
		}

		setDefault("")
		r.do(switchsim.Move{Action: "inbound", Device: "+19005550002", To: "6000"})
		r.hears(9500*time.Millisecond, "")
		if r.callAt("6000", "queued") == 0 {
			t.Error("the call has left the route point")
		}
	})
}
