package requests_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestRequestBecomesAnIntent(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Term = 1
	call := r.Call("A", fsmtest.Part("1000", fsmtest.Ringing))
	c := r.Connect("ts1", "n")
	r.Take()
	id := c.Request(&fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: &fsmpb.Conn{Call: call, Device: "1000"}})
	i, ok := r.M.View().Intent(id)
	if !ok || i.Term != r.Term || i.Epoch != r.Link().Epoch || i.DueMs != r.Now+10_000 || i.Index != r.Index || i.LastCall != call {
		t.Fatalf("intent: %v", i)
	}
	if got := r.Take(); len(got) != 0 {
		t.Errorf("answered before its outcome: %v", got)
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_IntentSent{IntentSent: &fsmpb.IntentSent{Intent: id, Epoch: i.Epoch}}})
	if i, _ := r.M.View().Intent(id); !i.Sent {
		t.Error("not marked as sent")
	}
	r.In(func(t *machine.Layers) {
		t.Intents.Outcome(r.Link(), &fsmpb.Outcome{Intent: id, Result: fsmpb.OutcomeResult_DONE})
	})
	fsmtest.Diff(t, "answer", r.Replies(), []*fsmpb.Reply{{Session: c.Session, Attachment: c.Attachment, Ordinal: 1, Invoke: 101,
		Body: &fsmpb.Reply_Done{Done: &fsmpb.RequestDone{Intent: id, Request: i.Request, Result: fsmpb.OutcomeResult_DONE}}}})
	if n := len(slices.Collect(r.M.View().Intents())); n != 0 {
		t.Errorf("%d intents are left", n)
	}
	r.In(func(t *machine.Layers) {
		t.Intents.Outcome(r.Link(), &fsmpb.Outcome{Intent: id, Result: fsmpb.OutcomeResult_DONE})
	})
	r.Wait(20_000)
	if got := r.Replies(); len(got) != 0 {
		t.Errorf("answered twice: %v", got)
	}
}

func TestRequestErrors(t *testing.T) {
	r := fsmtest.NewStand(t)
	a := r.Call("A", fsmtest.Part("1000", fsmtest.Talking))
	b := r.Call("B", fsmtest.Part("1000", fsmtest.Held))
	c := r.Connect("ts1", "n")
	conn := func(call uint64, device string) *fsmpb.Conn { return &fsmpb.Conn{Call: call, Device: device} }
	for _, x := range []struct {
		q     *fsmpb.Request
		value string
	}{
		{&fsmpb.Request{}, "serviceNotSupported"},
		{&fsmpb.Request{Service: 999}, "serviceNotSupported"},
		{&fsmpb.Request{Service: fsmpb.Service_ROUTE_SELECT}, "serviceNotSupported"},
		{&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL}, "invalidCallingDeviceID"},
		{&fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE}, "invalidDeviceID"},
		{&fsmpb.Request{Service: fsmpb.Service_HOLD_CALL}, "invalidCallID"},
		{&fsmpb.Request{Service: fsmpb.Service_HOLD_CALL, First: conn(a, "")}, "invalidConnectionID"},
		{&fsmpb.Request{Service: fsmpb.Service_HOLD_CALL, First: conn(a, "1001")}, "invalidConnectionID"},
		{&fsmpb.Request{Service: fsmpb.Service_CLEAR_CALL, First: conn(99, "")}, "invalidCallID"},
		{&fsmpb.Request{Service: fsmpb.Service_TRANSFER_CALL, First: conn(99, "1000"), Second: conn(b, "1000")}, "invalidActiveCallID"},
		{&fsmpb.Request{Service: fsmpb.Service_TRANSFER_CALL, First: conn(a, "1000"), Second: conn(b, "1001")}, "invalidHeldConnectionID"},
		{&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Data: &fsmpb.CallData{UserData: make([]byte, 64<<10)}}, "valueOutOfRange"},
	} {
		r.Take()
		c.Request(x.q)
		if got := r.Replies(); len(got) != 1 || got[0].Category != "operation" || got[0].Value != x.value {
			t.Errorf("%v: answers %v, want %s", x.q.Service, got, x.value)
		}
	}
	// What isn't certain is the switch's to judge.
	r.Change(a, func(c *fsmpb.Call) { c.Epoch = 0 })
	c.Request(&fsmpb.Request{Service: fsmpb.Service_HOLD_CALL, First: conn(a, "1001")})
	if got := r.Replies(); len(got) != 0 {
		t.Errorf("a request on an unverified call was refused: %v", got)
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{Intents: 1}}}})
	c.Request(&fsmpb.Request{Service: fsmpb.Service_ESCAPE})
	if got := r.Replies(); got[0].Category != "subscribedResourceAvailability" || got[0].Value != "outstandingReqLimitExceeded" {
		t.Errorf("answers: %v", got)
	}
}

func TestRequestThatNamesOnlyADeviceSparesACallThatArrivedWhileItWaited(t *testing.T) {
	for _, c := range []struct {
		level      uint32
		rangMS     int64 // before the call was answered, which is 2 s after the request
		wantRefuse bool
	}{{fsm.MaxLevel, 1000, true}, {fsm.MaxLevel, 2500, false}, {18, 1000, false}} {
		r := fsmtest.NewStand(t)
		fsmtest.Data(r.M).Level = c.level
		client := r.Connect("ts1", "n")
		r.Wait(1000)
		sentMS := r.Now
		r.Wait(2000)
		answered := fsmtest.Part("1000", fsmtest.Talking)
		answered.SinceMs, answered.AlertingMs = r.Now, c.rangMS
		r.Call("A", answered, fsmtest.Part("1001", fsmtest.Talking))
		r.Take()
		hangUp := &fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: &fsmpb.Conn{Device: "1000"}}
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{
			Session: client.Session, Attachment: client.Attachment, Ordinal: client.Ordinal + 1, AskedMs: sentMS,
			Body: &fsmpb.ClientCommand_Request{Request: hangUp},
		}}})
		if replies := r.Replies(); (len(replies) > 0) != c.wantRefuse {
			t.Errorf("%+v: the replies are %v", c, replies)
		}
	}
}

// A connection ID may give the device alone.
func TestWhichCallIsMeant(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	c := r.Connect("ts1", "n")
	ask := func(s fsmpb.Service) string {
		t.Helper()
		r.Take()
		id := c.Request(&fsmpb.Request{Service: s, First: &fsmpb.Conn{Device: "1000"}})
		if got := r.Replies(); len(got) > 0 {
			return got[0].Value
		}
		i, _ := r.M.View().Intent(id)
		call, _ := r.M.View().Call(i.Request.First.Call)
		return call.Names[0].Call
	}
	check := func(state string, want map[fsmpb.Service]string) {
		t.Helper()
		for s, name := range want {
			if got := ask(s); got != name {
				t.Errorf("%s: %v means %s, want %s", state, s, got, name)
			}
		}
	}
	const none = "invalidConnectionID"
	check("no call", map[fsmpb.Service]string{fsmpb.Service_CLEAR_CONNECTION: none, fsmpb.Service_ANSWER_CALL: none, fsmpb.Service_CLEAR_CALL: "invalidCallID"})
	r.Call("A", fsmtest.Part("1000", fsmtest.Held), fsmtest.Part("1001", fsmtest.Talking))
	check("one call", map[fsmpb.Service]string{
		fsmpb.Service_CLEAR_CONNECTION: "A", fsmpb.Service_CLEAR_CALL: "A", fsmpb.Service_RETRIEVE_CALL: "A",
		fsmpb.Service_ANSWER_CALL: "A", // the switch says what is wrong with it
	})
	r.Call("B", fsmtest.Part("1000", fsmtest.Ringing), fsmtest.Part("1002", fsmtest.Talking))
	check("one held, one ringing", map[fsmpb.Service]string{
		fsmpb.Service_CLEAR_CONNECTION: none, fsmpb.Service_RETRIEVE_CALL: "A", fsmpb.Service_ANSWER_CALL: "B", fsmpb.Service_DEFLECT_CALL: "B",
		fsmpb.Service_HOLD_CALL: none,
	})
	r.Call("C", fsmtest.Part("1000", fsmtest.Ringing))
	check("two ringing", map[fsmpb.Service]string{fsmpb.Service_RETRIEVE_CALL: "A", fsmpb.Service_ANSWER_CALL: none})
}

func TestRequestWhileNobodyHoldsTheLink(t *testing.T) {
	fsmtest.SingleRun(t, "from LevelRequestsWait, it waits for the claim")
	r := fsmtest.NewStand(t)
	c := r.Connect("ts1", "n")
	r.Term = 2 // a leader that has not claimed the link yet
	c.Request(&fsmpb.Request{Service: fsmpb.Service_ESCAPE})
	if got := r.Replies(); len(got) != 1 || got[0].Value != "networkOutOfService" {
		t.Errorf("answers: %v", got)
	}
	r.Claim("l2")
	c.Request(&fsmpb.Request{Service: fsmpb.Service_ESCAPE})
	if got := r.Replies(); len(got) != 0 {
		t.Errorf("refused with a claimed link: %v", got)
	}
}

func TestRefusedOutcome(t *testing.T) {
	r := fsmtest.NewStand(t)
	c := r.Connect("ts1", "n")
	one := c.Request(&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Destination: "1001"})
	two := c.Request(&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Destination: "1001"})
	three := c.Request(&fsmpb.Request{Service: fsmpb.Service_ESCAPE})
	r.Take()
	r.In(func(t *machine.Layers) {
		t.Intents.Outcome(r.Link(), &fsmpb.Outcome{Intent: one, Result: fsmpb.OutcomeResult_REFUSED, Category: "stateIncompatibility", Value: "invalidCallingDeviceState"})
	})
	resolve := func(id uint64, res fsmpb.OutcomeResult) {
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_IntentResolved{IntentResolved: &fsmpb.IntentResolved{
			Intent: id, Result: res, Category: "systemResourceAvailibility", Value: "resourceBusy"}}})
	}
	resolve(two, fsmpb.OutcomeResult_OUTCOME_PENDING) // settles nothing
	resolve(two, fsmpb.OutcomeResult_NOT_DONE)
	resolve(three, fsmpb.OutcomeResult_OUTCOME_UNKNOWN)
	var values []string
	for _, x := range r.Replies() {
		values = append(values, x.GetDone().Result.String()+" "+x.Category+"/"+x.Value)
	}
	fsmtest.Diff(t, "answers", values, []string{
		"REFUSED stateIncompatibility/invalidCallingDeviceState",
		"NOT_DONE systemResourceAvailibility/resourceBusy",
		"OUTCOME_UNKNOWN operation/generic",
	})
}

// After a takeover nobody may send the dead leader's intents: the switch's state
// decides, and what it can't decide is unknown.
func TestOrphanedIntentSettledByState(t *testing.T) {
	type world struct {
		*fsmtest.Stand
		c          *fsmtest.Client
		a, b       uint64
		first, two *fsmpb.Conn
	}
	move := func(w *world, id uint64, device string, to fsmpb.ConnectionState) {
		w.Change(id, func(c *fsmpb.Call) {
			for i, x := range c.Connections {
				if x.Device == device {
					if to == fsmpb.ConnectionState_NULL {
						c.Connections = slices.Delete(c.Connections, i, i+1)
						return
					}
					x.State = to
				}
			}
		})
	}
	for _, x := range []struct {
		name   string
		q      func(w *world) *fsmpb.Request
		effect func(w *world)
	}{
		{"answer", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: w.first}
		}, func(w *world) { move(w, w.a, "1000", fsmtest.Talking) }},
		{"hold", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_HOLD_CALL, First: w.first}
		}, func(w *world) { move(w, w.a, "1000", fsmtest.Held) }},
		{"retrieve", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_RETRIEVE_CALL, First: w.two}
		}, func(w *world) { move(w, w.b, "1000", fsmtest.Talking) }},
		{"clear connection", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: w.first}
		}, func(w *world) { move(w, w.a, "1000", fsmpb.ConnectionState_NULL) }},
		{"clear call", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_CLEAR_CALL, First: w.first}
		}, func(w *world) { w.End(w.a, 0) }},
		{"deflect", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_DEFLECT_CALL, First: w.first, Destination: "1002"}
		}, func(w *world) { move(w, w.a, "1000", fsmpb.ConnectionState_NULL) }},
		{"alternate", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_ALTERNATE_CALL, First: w.first, Second: w.two}
		}, func(w *world) { move(w, w.a, "1000", fsmtest.Held); move(w, w.b, "1000", fsmtest.Talking) }},
		{"reconnect", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_RECONNECT_CALL, First: w.first, Second: w.two}
		}, func(w *world) { w.End(w.a, 0); move(w, w.b, "1000", fsmtest.Talking) }},
		{"transfer", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_TRANSFER_CALL, First: w.first, Second: w.two}
		}, func(w *world) { w.End(w.a, w.b); move(w, w.b, "1000", fsmpb.ConnectionState_NULL) }},
		{"conference", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_CONFERENCE_CALL, First: w.first, Second: w.two}
		}, func(w *world) { w.End(w.a, w.b) }},
		{"single-step transfer", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_SINGLE_STEP_TRANSFER, First: w.first, Destination: "1002"}
		}, func(w *world) {
			w.Change(w.a, func(c *fsmpb.Call) {
				c.Connections = []*fsmpb.Connection{fsmtest.Part("1001", fsmtest.Talking), fsmtest.Part("1002", fsmtest.Ringing)}
			})
		}},
		{"single-step conference", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_SINGLE_STEP_CONFERENCE, First: w.first, Destination: "1002"}
		}, func(w *world) {
			w.Change(w.a, func(c *fsmpb.Call) { c.Connections = append(c.Connections, fsmtest.Part("1002", fsmtest.Talking)) })
		}},
		{"make call", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Destination: "1002"}
		}, func(w *world) {
			w.Call("N", fsmtest.Part("1000", fsmtest.Talking), fsmtest.Part("1002", fsmtest.Ringing))
		}},
		{"consultation", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_CONSULTATION_CALL, First: w.first, Destination: "1002"}
		}, func(w *world) {
			w.Call("N", fsmtest.Part("1000", fsmtest.Talking), fsmtest.Part("1002", fsmtest.Ringing))
		}},
		{"do not disturb", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: "1000", On: true}
		}, func(w *world) {
			w.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: fsmpb.EventType_DO_NOT_DISTURB, Device: "1000", On: true}}})
		}},
		{"forwarding", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_SET_FORWARDING, Device: "1000", On: true, Option: "forwardBusy", Destination: "1002"}
		}, func(w *world) {
			w.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: fsmpb.EventType_FORWARDING, Device: "1000",
				Forward: &fsmpb.Forward{Type: "forwardBusy", On: true, Destination: "1002"}}}})
		}},
		{"agent state", func(w *world) *fsmpb.Request {
			return &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1000", AgentId: "7", Option: "ready"}
		}, func(w *world) {
			w.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_READY_EVENT, Device: "1000", AgentId: "7"}}})
		}},
	} {
		build := func(t *testing.T, level uint32) (*world, uint64) {
			w := &world{Stand: fsmtest.NewStand(t)}
			fsmtest.Data(w.M).Level = level
			// Without the effect, none of the connections is where the request wants it.
			w.a = w.Call("A", fsmtest.Part("1000", fsmtest.Ringing), fsmtest.Part("1001", fsmtest.Talking))
			w.b = w.Call("B", fsmtest.Part("1000", fsmtest.Held), fsmtest.Part("1002", fsmtest.Talking))
			if x.name == "retrieve" || x.name == "deflect" || x.name == "answer" {
				w.Change(w.a, func(c *fsmpb.Call) { c.Connections[0].State = fsmtest.Ringing })
			}
			if x.name == "single-step conference" || x.name == "single-step transfer" {
				w.Change(w.b, func(c *fsmpb.Call) { c.Connections = c.Connections[:1] })
			}
			w.first, w.two = &fsmpb.Conn{Call: w.a, Device: "1000"}, &fsmpb.Conn{Call: w.b, Device: "1000"}
			w.c = w.Connect("ts1", "n")
			id := w.c.Request(x.q(w))
			w.Take()
			w.Takeover("1000", "1001", "1002")
			return w, id
		}
		outcome := func(t *testing.T, w *world, want string) {
			t.Helper()
			got := w.Replies()
			if want == "" && len(got) != 0 || want != "" && (len(got) != 1 || got[0].GetDone().Result.String() != want) {
				t.Errorf("answers %v, want %q", got, want)
			}
		}
		t.Run(x.name+"/done", func(t *testing.T) {
			w, _ := build(t, fsm.MaxLevel)
			x.effect(w)
			w.Take()
			w.Verify("1000", "1001", "1002")
			got := w.Replies()
			if len(got) != 1 || got[0].GetDone().Result != fsmpb.OutcomeResult_DONE {
				t.Fatalf("answers %v, want DONE", got)
			}
			// The client of a new call needs its ID.
			made := got[0].GetDone().Connection
			if want := x.name == "make call" || x.name == "consultation"; want != (made != nil) || want && made.Call != fsmtest.Data(w.M).Counters.Call {
				t.Errorf("connection: %v", made)
			}
		})
		// A network may deliver what was written after its sender's death.
		t.Run(x.name+"/no effect", func(t *testing.T) {
			w, id := build(t, fsm.MaxLevel)
			i, _ := w.M.View().Intent(id)
			w.In(func(t *machine.Layers) { t.Intents.EpochClosed("pbx", i.Epoch) })
			w.Verify("1000", "1001", "1002")
			outcome(t, w, "") // it may show yet
			w.Wait(requests.EffectWaitMS)
			outcome(t, w, "OUTCOME_UNKNOWN")
		})
		t.Run(x.name+"/no effect, up to level 3", func(t *testing.T) {
			w, id := build(t, state.LevelCloseProvesNothing-1)
			i, _ := w.M.View().Intent(id)
			w.In(func(t *machine.Layers) { t.Intents.EpochClosed("pbx", i.Epoch) })
			w.Verify("1000", "1001", "1002")
			outcome(t, w, "") // the old leader may still write
			w.Wait(10_000)
			outcome(t, w, "NOT_DONE")
		})
		t.Run(x.name+"/never verified", func(t *testing.T) {
			w, _ := build(t, fsm.MaxLevel)
			x.effect(w)
			w.Take()
			w.Wait(requests.EffectWaitMS)
			outcome(t, w, "")
			w.Wait(requests.VerifyMS)
			outcome(t, w, "OUTCOME_UNKNOWN")
		})
	}
}

// The leader lost the link on which it wrote one request and not the other: that one
// it may still send.
func TestIntentsOfALostLink(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	c := r.Connect("ts1", "n")
	q := &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Destination: "1001"}
	written := c.Request(q)
	c.Request(q)
	r.Take()
	epoch := r.Link().Epoch
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "l2", Node: "n", Term: r.Term}}})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_IntentSent{IntentSent: &fsmpb.IntentSent{Intent: written, Epoch: epoch}}})
	r.Monitored("1000")
	r.Verify("1000")
	r.Wait(requests.EffectWaitMS)
	got := r.Replies()
	if len(got) != 1 || got[0].GetDone().Intent != written || got[0].GetDone().Result != fsmpb.OutcomeResult_OUTCOME_UNKNOWN {
		t.Errorf("answers %v, want that nobody knows of the one that was written", got)
	}
}

// A leader that handed over says of a request that it never wrote it: the next one may,
// and only that one.
func TestIntentIsHandedOn(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	c := r.Connect("ts1", "n")
	id := c.Request(&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Destination: "1001"})
	first := r.Term
	r.Takeover("1000")
	handOn := func(want uint64) {
		t.Helper()
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_IntentResolved{IntentResolved: &fsmpb.IntentResolved{
			Intent: id, Result: fsmpb.OutcomeResult_OUTCOME_PENDING, Term: first,
		}}})
		if i, ok := r.M.View().Intent(id); !ok || i.Term != want {
			t.Errorf("in term %d it is %v, want one of term %d", r.Term, i, want)
		}
	}
	second := r.Term
	handOn(second)
	r.Verify("1000")
	r.Wait(requests.EffectWaitMS)
	if got := r.Replies(); len(got) != 0 {
		t.Errorf("settled while the leader may send it: %v", got)
	}
	r.Term++ // the command may come into the log twice
	handOn(second)
}

// The leader that sent a request and got no answer in time asks for snapshots.
func TestOverdueIntentOfThePresentTerm(t *testing.T) {
	for _, done := range []bool{true, false} {
		r := fsmtest.NewStand(t)
		r.Monitored("1000")
		r.Verify("1000")
		call := r.Call("A", fsmtest.Part("1000", fsmtest.Talking))
		c := r.Connect("ts1", "n")
		c.Request(&fsmpb.Request{Service: fsmpb.Service_HOLD_CALL, First: &fsmpb.Conn{Call: call, Device: "1000"}})
		r.Take()
		r.Wait(10_000)
		if got := r.Replies(); len(got) != 0 {
			t.Fatalf("settled without asking the switch: %v", got)
		}
		if n := r.M.View().UnverifiedCount(); n != 1 {
			t.Errorf("%d devices are asked for snapshots, want 1", n)
		}
		want := fsmpb.OutcomeResult_OUTCOME_UNKNOWN
		if done {
			r.Change(call, func(c *fsmpb.Call) { c.Connections[0].State = fsmtest.Held })
			want = fsmpb.OutcomeResult_DONE
		}
		r.Verify("1000")
		if got := r.Replies(); len(got) != 1 || got[0].GetDone().Result != want {
			t.Errorf("answers %v, want %v", got, want)
		}
	}
}

// The link has stopped its events, and a standby may still bring the one that the snapshot shows.
func TestSnapshotForAnOverdueIntentWaitsForTheEvent(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	r.Monitored("1000")
	r.Verify("1000")
	call := r.Call("A", fsmtest.Part("1000", fsmtest.Talking))
	c := r.Connect("ts1", "n")
	c.Request(&fsmpb.Request{Service: fsmpb.Service_HOLD_CALL, First: &fsmpb.Conn{Call: call, Device: "1000"}})
	r.Wait(10_000)
	r.Take()
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
		Device: "1000", Began: r.Link().LastOrdinal, CallsKnown: true, Calls: []*fsmpb.SnapshotCall{{Call: "A", State: fsmtest.Held}},
	}}})
	if got := r.Take(); len(got) != 0 {
		t.Fatalf("the snapshot has emitted %v, want nothing", got)
	}
	held := &fsmpb.CallEvent{Type: fsmpb.EventType_HELD, Via: "1000", Subject: &fsmpb.SwitchConn{Call: "A", Device: "1000"}}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: held}})
	r.Wait(requests.VerifyMS)
	if got := r.Replies(); len(got) != 1 || got[0].GetDone().GetResult() != fsmpb.OutcomeResult_DONE {
		t.Errorf("responses %v, want one that is done", got)
	}
}

func TestNoTraceIsUnknownAtTheDeadline(t *testing.T) {
	r := fsmtest.NewStand(t)
	c := r.Connect("ts1", "n")
	c.Request(&fsmpb.Request{Service: fsmpb.Service_ESCAPE})
	r.Take()
	r.Wait(9_999)
	if got := r.Replies(); len(got) != 0 {
		t.Fatalf("settled before its deadline: %v", got)
	}
	r.Wait(1)
	if got := r.Replies(); len(got) != 1 || got[0].GetDone().Result != fsmpb.OutcomeResult_OUTCOME_UNKNOWN {
		t.Errorf("answers: %v", got)
	}
}

// A session that is over has nobody to answer.
func TestOutcomeAfterTheSession(t *testing.T) {
	r := fsmtest.NewStand(t)
	c := r.Connect("ts1", "n")
	id := c.Request(&fsmpb.Request{Service: fsmpb.Service_ESCAPE})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: c.Session}}})
	r.Take()
	r.In(func(t *machine.Layers) {
		t.Intents.Outcome(r.Link(), &fsmpb.Outcome{Intent: id, Result: fsmpb.OutcomeResult_DONE})
	})
	if got := r.Take(); len(got) != 0 {
		t.Errorf("records: %v", got)
	}
	if _, ok := r.M.View().Intent(id); ok {
		t.Error("the intent is left")
	}
}

// A switch does what it is asked, tells of it, and never answers: a second later that is
// the answer. What the state doesn't show waits for the deadline.
func TestEffectIsTheAnswer(t *testing.T) {
	for _, after := range []int64{0, 1500, -1} {
		r := fsmtest.NewStand(t)
		fsmtest.Data(r.M).Level = fsm.MaxLevel
		r.Monitored("1000")
		r.Verify("1000")
		call := r.Call("A", fsmtest.Part("1000", fsmtest.Talking))
		r.Connect("ts1", "n").Request(&fsmpb.Request{Service: fsmpb.Service_HOLD_CALL, First: &fsmpb.Conn{Call: call, Device: "1000"}})
		r.Take()
		answered := int64(-1)
		for ms := int64(0); ms < 10_000 && answered < 0; ms += 500 {
			if ms == after {
				r.Change(call, func(c *fsmpb.Call) {
					c.Connections[0].State, c.Connections[0].SinceMs = fsmtest.Held, fsmtest.Data(r.M).TimeMS
				})
			}
			if got := r.Replies(); len(got) > 0 {
				if answered = ms; got[0].GetDone().GetResult() != fsmpb.OutcomeResult_DONE {
					t.Errorf("answer %v", got)
				}
			}
			r.Wait(500)
		}
		if want := map[int64]int64{0: 1000, 1500: 2000, -1: -1}[after]; answered != want {
			t.Errorf("an effect that shows after %d ms: answered after %d ms, want %d", after, answered, want)
		}
	}
}

// Hold and Retrieve are asked together, and none of them is written yet: that the call is
// connected, as before, answers neither.
func TestWhatIsAsBeforeIsNoAnswer(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	r.Monitored("1000")
	r.Verify("1000")
	call := r.Call("A", fsmtest.Part("1000", fsmtest.Talking))
	r.Wait(1)
	c, x := r.Connect("ts1", "n"), &fsmpb.Conn{Call: call, Device: "1000"}
	c.Request(&fsmpb.Request{Service: fsmpb.Service_HOLD_CALL, First: x})
	c.Request(&fsmpb.Request{Service: fsmpb.Service_RETRIEVE_CALL, First: x})
	r.Take()
	r.Wait(2 * requests.EffectWaitMS)
	if got := r.Replies(); len(got) != 0 {
		t.Errorf("answers %v", got)
	}
}

// A request that waited for a leader for as long as a client waits for its answer is not
// carried out: it may have asked again.
func TestRequestThatComesTooLate(t *testing.T) {
	for late, want := range map[int64]string{0: "", 3000: "", 11_000: "performanceManagement"} {
		r := fsmtest.NewStand(t)
		fsmtest.Data(r.M).Level = fsm.MaxLevel
		r.Monitored("1000")
		c := r.Connect("ts1", "n")
		r.Take()
		c.Ordinal++
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{
			Session: c.Session, Attachment: c.Attachment, Ordinal: c.Ordinal, AskedMs: fsmtest.Data(r.M).TimeMS - late,
			Body: &fsmpb.ClientCommand_Request{Request: &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Destination: "2000"}},
		}}})
		refused := ""
		for _, k := range r.Replies() {
			refused = k.Category
		}
		if refused != want {
			t.Errorf("%d ms late: answered %q", late, refused)
		}
		for i := range r.M.View().Intents() {
			if due := i.DueMs - fsmtest.Data(r.M).TimeMS; due != fsmtest.Data(r.M).Settings.IntentMs-late {
				t.Errorf("%d ms late: it may be sent for %d ms", late, due)
			}
		}
	}
}
