package requests_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

// routing is a stand with a route point and routers on it.
type routing struct {
	*fsmtest.Stand
	cs []*fsmtest.Client
}

func newRouting(t *testing.T, routers int, defaultRoute string) *routing {
	r := &routing{Stand: fsmtest.NewStand(t)}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{
		{Id: "9000", Kind: fsmpb.DeviceKind_ROUTE_POINT, DefaultRoute: defaultRoute}}}}})
	for i := range routers {
		c := r.Connect(string(rune('a'+i)), "n")
		c.Register("9000")
		r.cs = append(r.cs, c)
	}
	r.up()
	r.Take()
	return r
}

func (r *routing) up() {
	r.In(func(t *machine.Layers) {
		t.Routers.SwitchResponded(r.Link(), &fsmpb.RouterUp{Device: "9000", Up: true, SwitchRegistration: "s1"})
	})
}

func (r *routing) ask(timeoutMS int32) *fsmpb.RouteRequested {
	q := &fsmpb.RouteRequested{SwitchRoute: "x1", Device: "9000", ReplyTimeoutMs: timeoutMS,
		Calling: &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: "0301"}, Current: &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: "9000"}}
	r.In(func(t *machine.Layers) { t.Routes.Requested(r.Link(), q) })
	return q
}

// asked returns the sessions of the RouteAsked records emitted since, and over
// those of RouteOver.
func (r *routing) told() (asked, over []uint64) {
	for _, x := range r.Take() {
		if a := x.GetRoute(); a != nil {
			asked = append(asked, a.Session)
		}
		if o := x.GetRouteOver(); o != nil {
			over = append(over, o.Session)
		}
	}
	return asked, over
}

func (r *routing) intents() (out []*fsmpb.Request) {
	for i := range r.M.View().Intents() {
		out = append(out, i.Request)
	}
	return out
}

func TestRegisterRouterWaitsForTheSwitch(t *testing.T) {
	r := fsmtest.NewStand(t)
	one, two := r.Connect("a", "n"), r.Connect("b", "n")
	r.Take()
	id := one.Register("9000")
	if got := r.Take(); len(got) != 0 {
		t.Errorf("answered before the switch: %v", got)
	}
	r.In(func(t *machine.Layers) {
		t.Routers.SwitchResponded(r.Link(), &fsmpb.RouterUp{Device: "9000", Up: true})
	})
	fsmtest.Diff(t, "answer", r.Replies(), []*fsmpb.Reply{{Session: one.Session, Attachment: one.Attachment, Ordinal: 1, Invoke: 101,
		Body: &fsmpb.Reply_Router{Router: &fsmpb.RouterRegistered{Registration: id}}}})
	if second := two.Register("9000"); second == id {
		t.Error("another client got the same registration")
	}
	if got := r.Replies(); len(got) != 1 || got[0].GetRouter() == nil {
		t.Errorf("the registration is up at the switch and wasn't answered at once: %v", got)
	}
	two.Register("9001")
	r.In(func(t *machine.Layers) {
		t.Routers.SwitchResponded(r.Link(), &fsmpb.RouterUp{Device: "9001", Category: "operation", Value: "invalidDeviceID"})
	})
	if got := r.Replies(); len(got) != 1 || got[0].Value != "invalidDeviceID" {
		t.Errorf("answers: %v", got)
	}
	if n := len(slices.Collect(r.M.View().Registrations())); n != 2 {
		t.Errorf("%d registrations, want 2", n)
	}
}

func TestRouteSelectIsObeyedOnce(t *testing.T) {
	r := newRouting(t, 2, "")
	r.ask(3000)
	asked, _ := r.told()
	if !slices.Equal(asked, []uint64{r.cs[0].Session}) {
		t.Fatalf("asked %v, want the first that registered", asked)
	}
	r.ask(3000) // the same dialogue again
	if asked, _ := r.told(); len(asked) != 0 {
		t.Errorf("asked twice: %v", asked)
	}
	sel := &fsmpb.RouteAnswer{Route: 1, Destination: "1001", RouteUsedWanted: true, Correlator: []byte("c")}
	// A router that isn't asked, and a second RouteSelect, change nothing: but
	// their numbers are taken in, so that the attachment goes on.
	for i, c := range []*fsmtest.Client{r.cs[1], r.cs[0], r.cs[0]} {
		if res := c.Answer(sel); res.Err != nil {
			t.Error(res.Err)
		}
		if got, want := len(r.intents()), min(i, 1); got != want {
			t.Errorf("after answer %d: %d intents, want %d", i+1, got, want)
		}
	}
	fsmtest.Diff(t, "intents", r.intents(), []*fsmpb.Request{{Service: fsmpb.Service_ROUTE_SELECT, Device: "9000", Destination: "1001", SwitchRoute: "x1",
		On: true, Data: &fsmpb.CallData{Correlator: []byte("c")}}})
	if got := r.Replies(); len(got) != 0 {
		t.Errorf("RouteSelect was answered: %v", got)
	}
	r.In(func(t *machine.Layers) {
		t.Intents.Outcome(r.Link(), &fsmpb.Outcome{Intent: 1, Result: fsmpb.OutcomeResult_DONE})
	})
	r.In(func(t *machine.Layers) {
		t.Routes.Ended(r.Link(), &fsmpb.RouteEnded{SwitchRoute: "x1", IsUsed: true, Used: &fsmpb.Party{Id: "1001"}})
	})
	r.In(func(t *machine.Layers) { t.Routes.Ended(r.Link(), &fsmpb.RouteEnded{SwitchRoute: "x1"}) })
	if _, over := r.told(); !slices.Equal(over, []uint64{r.cs[0].Session, r.cs[0].Session}) {
		t.Errorf("RouteUsed and RouteEnd went to %v", over)
	}
	if n := len(slices.Collect(r.M.View().Routes())); n != 0 {
		t.Errorf("%d dialogues are left", n)
	}
}

// Every further router and the default come before the reply time is over.
func TestSilentRoutersShareTheReplyTime(t *testing.T) {
	r := newRouting(t, 3, "1001")
	r.ask(4000)
	begin := r.Now
	var asked []uint64
	for range 3 {
		a, _ := r.told()
		asked = append(asked, a...)
		d, _ := fsm.NextDeadline(r.M.View())
		for d.Kind != fsmpb.DeadlineKind_ROUTE {
			t.Fatalf("next deadline: %v", d)
		}
		r.Now = d.DueMs
		r.Expire()
	}
	if want := []uint64{r.cs[0].Session, r.cs[1].Session, r.cs[2].Session}; !slices.Equal(asked, want) {
		t.Errorf("asked %v, want %v", asked, want)
	}
	fsmtest.Diff(t, "the cluster's own selection", r.intents(), []*fsmpb.Request{{Service: fsmpb.Service_ROUTE_SELECT, Device: "9000", Destination: "1001", SwitchRoute: "x1"}})
	if took := r.Now - begin; took >= 4000 {
		t.Errorf("the default came after %d ms of 4000", took)
	}
	// The switch never says that the dialogue is over.
	r.Now = begin + 4000 + 10_000
	r.Expire()
	if n := len(slices.Collect(r.M.View().Routes())); n != 0 {
		t.Errorf("%d dialogues are left", n)
	}
}

func TestRouterThatRejectsOrLeaves(t *testing.T) {
	r := newRouting(t, 4, "")
	r.ask(0)
	r.told()
	r.cs[0].Answer(&fsmpb.RouteAnswer{Kind: fsmpb.RouteAnswer_REJECT, Route: 1, Reason: "busyOverflow"})
	if asked, over := r.told(); !slices.Equal(asked, []uint64{r.cs[1].Session}) || !slices.Equal(over, []uint64{r.cs[0].Session}) {
		t.Errorf("after a reject: asked %v, over for %v", asked, over)
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: r.cs[1].Session}}})
	if asked, over := r.told(); !slices.Equal(asked, []uint64{r.cs[2].Session}) || !slices.Equal(over, []uint64{r.cs[1].Session}) {
		t.Errorf("after the end of a session: asked %v, over for %v", asked, over)
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_DetachSession{DetachSession: &fsmpb.DetachSession{Session: r.cs[2].Session, Attachment: r.cs[2].Attachment}}})
	if asked, _ := r.told(); !slices.Equal(asked, []uint64{r.cs[3].Session}) {
		t.Errorf("after a lost connection: asked %v", asked)
	}
	// Nobody is left and there is no default: the switch does as without routers.
	cmd := r.cs[3].Command()
	cmd.Body = &fsmpb.ClientCommand_CancelRouter{CancelRouter: &fsmpb.CancelRouter{Registration: 4}}
	r.cs[3].Do(cmd)
	fsmtest.Diff(t, "intents", r.intents(), []*fsmpb.Request{{Service: fsmpb.Service_ROUTE_END, Device: "9000", SwitchRoute: "x1", Reason: "operation/routeingTimerExpired"}})
	r.Wait(20_000)
	if n := len(r.intents()); n != 0 {
		t.Errorf("%d intents are left", n)
	}
}

func TestDefaultOutOfServiceIsNotSelected(t *testing.T) {
	r := newRouting(t, 0, "1001")
	r.In(func(t *machine.Layers) {
		d, _ := t.Txn.Device("pbx", "1001")
		d = fsmtest.CloneDevice(d)
		d.Service = fsmpb.ServiceState_SERVICE_OUT
		t.Devices.Put(d)
	})
	r.ask(0)
	if got := r.intents(); len(got) != 1 || got[0].Service != fsmpb.Service_ROUTE_END {
		t.Errorf("intents: %v", got)
	}
}

// RouteEnd has no answer: the router that sent it hears nothing more.
func TestRouterEndsTheDialogue(t *testing.T) {
	r := newRouting(t, 2, "")
	r.ask(0)
	r.told()
	r.cs[0].Answer(&fsmpb.RouteAnswer{Kind: fsmpb.RouteAnswer_END, Route: 1, Reason: "operation/generic"})
	if asked, over := r.told(); !slices.Equal(asked, []uint64{r.cs[1].Session}) || len(over) != 0 {
		t.Errorf("asked %v, over for %v; want the other one asked, and nothing told", asked, over)
	}
}

// The router that selected is told ReRoute, in the same dialogue, and has its
// share of the time that the switch gives for another selection.
func TestReroute(t *testing.T) {
	r := newRouting(t, 2, "1001")
	r.ask(0)
	r.cs[0].Answer(&fsmpb.RouteAnswer{Route: 1, Destination: "1002"})
	r.Take()
	again := func() {
		r.In(func(t *machine.Layers) {
			t.Routes.Ended(r.Link(), &fsmpb.RouteEnded{SwitchRoute: "x1", Reroute: true, ReplyTimeoutMs: 3000})
		})
	}
	again()
	fsmtest.Diff(t, "records", r.Take(), []*fsmpb.Record{{Switch: "pbx", Kind: &fsmpb.Record_RouteOver{RouteOver: &fsmpb.RouteOver{
		Route: 1, Registration: 1, Session: r.cs[0].Session, Reroute: true, DueMs: r.Now + 1000}}}})
	if res := r.cs[0].Answer(&fsmpb.RouteAnswer{Route: 1, Destination: "1000"}); res.Err != nil {
		t.Errorf("the second selection of a rerouted dialogue: %v", res.Err)
	}
	// It says nothing this time: the next one is asked.
	again()
	r.Take()
	r.Wait(1000)
	asked, over := r.told()
	if !slices.Equal(asked, []uint64{r.cs[1].Session}) || !slices.Equal(over, []uint64{r.cs[0].Session}) {
		t.Errorf("asked %v, over for %v", asked, over)
	}
	// This one selects, and is gone when the switch wants another destination.
	r.cs[1].Answer(&fsmpb.RouteAnswer{Route: 1, Destination: "1002"})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_DetachSession{DetachSession: &fsmpb.DetachSession{Session: r.cs[1].Session, Attachment: r.cs[1].Attachment}}})
	r.Take()
	again()
	if last := r.intents(); last[len(last)-1].Destination != "1001" {
		t.Errorf("intents: %v; want the default at last", last)
	}
	// The default doesn't do either.
	again()
	if last := r.intents(); last[len(last)-1].Service != fsmpb.Service_ROUTE_END {
		t.Errorf("intents: %v; want the end", last)
	}
}

// The switch ends our registration and refuses another one: its routers are told.
func TestRegistrationRefusedLater(t *testing.T) {
	r := newRouting(t, 2, "")
	r.ask(0)
	r.Take()
	down := func(category, value string) {
		r.In(func(t *machine.Layers) {
			t.Routers.SwitchResponded(r.Link(), &fsmpb.RouterUp{Device: "9000", Category: category, Value: value})
		})
	}
	down("", "")
	down("systemResourceAvailibility", "registrationLimitExceeded")
	if got := r.Take(); len(got) != 0 {
		t.Errorf("told %v of what may pass", got)
	}
	down("operation", "privilegeViolationSpecifiedDevice")
	var ended []uint64
	for _, x := range r.Take() {
		if o := x.GetRouteOver(); o != nil && o.Route == 0 {
			ended = append(ended, o.Registration)
			if o.Reason != "operation/privilegeViolationSpecifiedDevice" || o.Session != r.cs[o.Registration-1].Session {
				t.Errorf("told: %v", o)
			}
		}
	}
	if !slices.Equal(ended, []uint64{1, 2}) {
		t.Errorf("ended registrations: %v", ended)
	}
	if n := len(slices.Collect(r.M.View().Registrations())); n != 0 {
		t.Errorf("%d registrations are left", n)
	}
}

func TestDialoguesOfAnEarlierEpoch(t *testing.T) {
	r := newRouting(t, 1, "1001")
	r.ask(0)
	r.told()
	r.Takeover()
	r.Verify()
	if _, over := r.told(); len(over) != 1 {
		t.Errorf("RouteOver went to %v", over)
	}
	if n := len(slices.Collect(r.M.View().Routes())); n != 0 {
		t.Errorf("%d dialogues are left", n)
	}
}

// A router registers again after it came back, and gets its old registration;
// until then it isn't asked.
func TestRouterComingBack(t *testing.T) {
	r := newRouting(t, 2, "")
	back := r.Attach(r.cs[0].Session, "n-2")
	r.ask(0)
	if asked, _ := r.told(); !slices.Equal(asked, []uint64{r.cs[1].Session}) {
		t.Errorf("asked %v", asked)
	}
	if id := back.Register("9000"); id != 1 {
		t.Errorf("registered as %d, want 1", id)
	}
	again := r.Attach(r.cs[1].Session, "n-2")
	again.Progress()
	r.Wait(30_000)
	if n := len(slices.Collect(r.M.View().Registrations())); n != 1 {
		t.Errorf("%d registrations, want the claimed one", n)
	}
}

func TestRouteRequestDoesNotNameAnEndedCall(t *testing.T) {
	r := newRouting(t, 1, "")
	fsmtest.Data(r.M).Level = state.MaxLevel
	r.Monitored("1000")
	for _, typ := range []fsmpb.EventType{fsmpb.EventType_DELIVERED, fsmpb.EventType_CALL_CLEARED} {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{Type: typ, Via: "1000", Subject: fsmtest.Conn("x/1000")}}})
	}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_RouteRequested{RouteRequested: &fsmpb.RouteRequested{SwitchRoute: "r", Device: "9000", Call: fsmtest.Conn("x/+2")}}})
	if route, ok := fsmtest.Data(r.M).Routes.Get(1); !ok || route.Call != 0 || fsmtest.Data(r.M).CallFor("l1", "x") == 0 {
		t.Errorf("the dialogue is %v, want one without the ended call", route)
	}
}
