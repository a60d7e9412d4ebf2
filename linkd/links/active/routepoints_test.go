package active_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// onBothSwitches runs a test on an Asterisk and on a BroadWorks whose callers wait 10 s for a router.
func onBothSwitches(t *testing.T, test func(*testing.T, *linktest.Router)) {
	for _, name := range []string{"asterisk", "broadworks"} {
		t.Run(name, func(t *testing.T) { linktest.OnSwitch(t, name, test) })
	}
}

func TestRoutePointTreatsAndRoutes(t *testing.T) {
	onBothSwitches(t, func(t *testing.T, r *linktest.Router) {
		route := r.Arrives("+19005550001")
		at := &fsmpb.Conn{Call: route.Call, Device: "6000"}
		play := func(message string, ms, digits uint32) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_PLAY_MESSAGE, First: at, Option: message, DurationMs: ms, Collect: digits}
		}
		r.Asks("invalidMsgID", play("../secret", 0, 0))
		for _, message := range []string{"welcome", "busy", "1", "02", "silence"} {
			r.Asks("", play(message, 2000, 0))
			r.Hears(2500*time.Millisecond, "play, stop")
		}
		r.Asks("", play("welcome", 0, 2))
		r.Do(switchsim.Move{Action: "digits", Device: "+19005550001", Digits: "42"})
		r.Hears(100*time.Millisecond, "play, digits")
		r.Asks("", play("music", 0, 0))
		r.Failover("n1", "n2")
		r.Hears(30*time.Second, "play") // far beyond the reply time
		r.Asks("", &fsmpb.Request{Service: fsmpb.Service_STOP_PLAYING, First: at})
		if r.AMI {
			r.Hears(1500*time.Millisecond, "stop")
		} else {
			r.Hears(1500*time.Millisecond, "stop, play, stop") // a second of silence
		}
		r.Selects(route, "4999")
		r.Hears(500*time.Millisecond, "reroute")
		from := r.Read
		r.Selects(route, "1901")
		r.Hears(500*time.Millisecond, "used 1901, end")
		r.Want(route.Call, "+19005550001 connected, 1901 alerting")
		r.Read = from
		if !slices.ContainsFunc(r.News(), func(rec *fsm.Record) bool {
			k := rec.GetCall()
			return k.GetType() == fsmpb.EventType_DELIVERED && k.Attached && string(k.Data.Correlator) == "c" && string(k.Data.Named.Variables[0].Value) == "T7"
		}) {
			t.Error("Delivered lacks the router's data")
		}
		r.AllInLine()
	})
}

func TestRoutePointWithoutAnswer(t *testing.T) {
	onBothSwitches(t, func(t *testing.T, r *linktest.Router) {
		r.Arrives("+19005550001")
		r.Do(switchsim.Move{Action: "clear", Device: "+19005550001"})
		r.Hears(time.Second, "end invalidCallID")

		route := r.Arrives("+19005550002")
		r.Hears(9500*time.Millisecond, "end routeingTimerExpired")
		r.Selects(route, "1901")
		r.Hears(time.Second, "")
		if parties := r.Parties(route.Call); strings.Contains(parties, "1901") || strings.Contains(parties, "6000") || parties == "" {
			t.Errorf("the caller is with %q, want the switch's default", parties)
		}
		if n := len(slices.Collect(r.State().Routes())); n != 0 {
			t.Errorf("%d dialogues are left", n)
		}
	})
}

// The leader dies before, while and after it sends a selection.
func TestRouteSelectSurvivesFailover(t *testing.T) {
	onBothSwitches(t, func(t *testing.T, r *linktest.Router) {
		nodes := []string{"n1", "n2", "n3"}
		for i, delay := range []time.Duration{0, 30 * time.Millisecond, 60 * time.Millisecond, 200 * time.Millisecond} {
			caller, to := fmt.Sprint("+1900555000", i), fmt.Sprint(1901+i)
			route := r.Arrives(caller)
			r.Nodes[nodes[i%3]].Lag(50 * time.Millisecond)
			r.Selects(route, to)
			time.Sleep(delay)
			r.Failover(nodes[i%3], nodes[(i+1)%3])
			r.Hears(3*time.Second, "used "+to+", end")
			r.Want(route.Call, caller+" connected, "+to+" alerting")
			moves := "BlindTransfer"
			if r.AMI {
				moves = "Redirect"
			}
			if asked, _ := r.Asked(moves); asked != i+1 {
				t.Fatalf("%d times %s for %d callers", asked, moves, i+1)
			}
		}
	})
}

func TestRecordAndListen(t *testing.T) {
	onBothSwitches(t, func(t *testing.T, r *linktest.Router) {
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "1900"})
		r.Do(switchsim.Move{Action: "answer", Device: "1900"})
		time.Sleep(time.Second)
		at := &fsmpb.Conn{Call: r.CallAt("1900", "connected"), Device: "1900"}
		if name := r.Asks("", &fsmpb.Request{Service: fsmpb.Service_RECORD_MESSAGE, First: at, Audited: true}).Option; name == "" {
			t.Error("the recording has no name")
		}
		r.Failover("n1", "n2")
		for _, s := range []fsmpb.Service{fsmpb.Service_SUSPEND_RECORDING, fsmpb.Service_RESUME_RECORDING, fsmpb.Service_STOP_RECORDING} {
			r.Asks("", &fsmpb.Request{Service: s, First: at})
		}
		r.Hears(time.Second, "record, suspend_record, record, stop")
		for supervisor, mode := range map[string]string{"1901": "silent", "1902": "active"} {
			r.Asks("", &fsmpb.Request{Service: fsmpb.Service_SINGLE_STEP_CONFERENCE, First: at, Destination: supervisor, Option: mode})
			time.Sleep(2 * time.Second)
		}
		r.Want(r.CallAt("1900", "connected"), "+19005550001 connected, 1900 connected, 1901 connected, 1902 connected")
		if audit := slices.Collect(r.State().ActionsAfter(0)); len(audit) != 1 || audit[0].Who != "client ts" || audit[0].Outcome != "done" || !strings.HasSuffix(audit[0].What, " at 1900") {
			t.Errorf("audit log: %v", audit)
		}
	})
}

// Callers wait for a router that has lost its connection, and are offered to it again.
func TestRoutePointWaitsForItsRouter(t *testing.T) {
	onBothSwitches(t, func(t *testing.T, r *linktest.Router) {
		route := r.Arrives("+19005550001")
		s, _ := r.State().Session(1)
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_DetachSession{DetachSession: &fsmpb.DetachSession{Session: 1, Attachment: s.Attachment}}})
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550002", To: "6000"})
		r.Hears(time.Second, "end invalidRouteRegistrationCrossRefID")
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: 1, Node: "ts", Nonce: "y", Edition: 4}}})
		r.Seq = 0
		r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_RegisterRouter{RegisterRouter: &fsmpb.RegisterRouter{Device: "6000"}}})
		second := r.Hears(0, "request, request")
		r.Selects(route, "1901")
		r.Hears(500*time.Millisecond, "used 1901, end")
		r.Selects(second, "1902")
		r.Hears(500*time.Millisecond, "used 1902, end")
	})
}

// Without a router, calls take the default route. Without that too, another application may route.
func TestRoutePointWithoutRouter(t *testing.T) {
	onBothSwitches(t, func(t *testing.T, r *linktest.Router) {
		setDefault := func(to string) {
			r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "sw", Devices: []*fsmpb.DeviceSetup{
				{Id: "6000", Kind: fsmpb.DeviceKind_ROUTE_POINT, DefaultRoute: to},
			}}}})
		}
		setDefault("1905")
		route := r.Arrives("+19005550001")
		r.Hears(9500*time.Millisecond, "end routeingTimerExpired")
		r.Want(route.Call, "+19005550001 connected, 1905 alerting")

		r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_CancelRouter{CancelRouter: &fsmpb.CancelRouter{Registration: route.Registration}}})
		setDefault("1906")
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550003", To: "6000"})
		if r.Hears(time.Second, ""); r.CallAt("1906", "alerting") == 0 {
			t.Error("the call has not taken the default route")
		}

		setDefault("")
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550002", To: "6000"})
		r.Hears(9500*time.Millisecond, "")
		if r.CallAt("6000", "queued") == 0 {
			t.Error("the call has left the route point")
		}
	})
}
