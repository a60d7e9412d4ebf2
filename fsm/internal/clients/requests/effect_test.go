package requests_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// The leader dies with a request to switch something off. What the switch tells nobody
// is not off: only its word that it is shows that the request was carried out.
func TestOffIsNotUnknown(t *testing.T) {
	other := &fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_READY_EVENT, Device: "1000", AgentId: "8"}}}
	for _, x := range []struct {
		q    *fsmpb.Request
		told *fsmpb.DeviceSnapshot // that the switch tells it
	}{
		{&fsmpb.Request{Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: "1000"}, &fsmpb.DeviceSnapshot{DndKnown: true}},
		{&fsmpb.Request{Service: fsmpb.Service_SET_FORWARDING, Device: "1000", Option: "forwardBusy"}, &fsmpb.DeviceSnapshot{ForwardingKnown: true}},
		{&fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1000", AgentId: "7", Option: "loggedOff"}, &fsmpb.DeviceSnapshot{AgentsKnown: true}},
	} {
		for _, known := range []bool{false, true} {
			r := fsmtest.NewStand(t)
			fsmtest.Data(r.M).Level = fsm.MaxLevel
			c := r.Connect("ts1", "n")
			c.Start(&fsmpb.StartMonitor{Device: "1000"})
			r.Monitored("1000")
			r.Verify("1000")
			c.Request(x.q)
			r.Takeover("1000")
			r.Fact(other) // says nothing of agent 7
			r.Take()
			s, want := new(fsmpb.DeviceSnapshot), fsmpb.OutcomeResult_OUTCOME_UNKNOWN
			if known {
				s, want = x.told, fsmpb.OutcomeResult_DONE
			}
			s.Device, s.CallsKnown, s.Began = "1000", true, r.Link().LastOrdinal
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: s}})
			r.Wait(requests.EffectWaitMS)
			got := slices.DeleteFunc(r.Replies(), func(x *fsmpb.Reply) bool { return x.GetDone() == nil })
			if len(got) != 1 || got[0].GetDone().GetResult() != want {
				t.Errorf("%v, told by the switch %v: answers %v, want %v", x.q.Service, known, got, want)
			}
		}
	}
}

// Two clients' requests for the same call, of which the switch carried out one: the call
// answers one of them, whether the switch said so or the state showed it.
func TestOneCallAnswersOneRequest(t *testing.T) {
	for _, answered := range []bool{false, true} {
		r := fsmtest.NewStand(t)
		fsmtest.Data(r.M).Level = fsm.MaxLevel
		c := r.Connect("ts1", "n")
		q := &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Destination: "1001"}
		c.Request(q)
		second := c.Request(q)
		r.Take()
		r.Call("N", fsmtest.Part("1000", fsmtest.Talking), fsmtest.Part("1001", fsmtest.Ringing))
		if answered {
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{
				Intent: second, Result: fsmpb.OutcomeResult_DONE, Connection: &fsmpb.SwitchConn{Call: "N", Device: "1000"},
			}}})
		}
		r.Takeover("1000")
		r.Verify("1000")
		r.Wait(requests.EffectWaitMS)
		results := make(map[fsmpb.OutcomeResult]int)
		for _, x := range r.Replies() {
			results[x.GetDone().GetResult()]++
		}
		fsmtest.Diff(t, "answers", results, map[fsmpb.OutcomeResult]int{fsmpb.OutcomeResult_DONE: 1, fsmpb.OutcomeResult_OUTCOME_UNKNOWN: 1})
	}
}

// A call that the switch lost control of takes no requests.
func TestNoControl(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
		Device: "A", Began: r.Ordinal, CallsKnown: true,
		Calls: []*fsmpb.SnapshotCall{{Call: "x", State: fsmpb.ConnectionState_CONNECTED, NoControl: true}},
	}}})
	desk := state.Requester{Session: &fsmpb.Session{Id: 1, Switch: "pbx"}}
	r.Seen()
	r.Txn().Intents.Request(desk, &fsmpb.Request{Service: fsmpb.Service_HOLD_CALL, First: &fsmpb.Conn{Call: 1, Device: "A"}})
	if got := r.Seen(); len(got) != 1 || got[0].GetReply().GetValue() != "requestIncompatibleWithConnection" {
		t.Errorf("a request on it gives %v", got)
	}
}

// A call from an island has a higher ID than the cluster's later calls, but began before any new request.
func TestIslandCallIsNoEffectOfALaterRequest(t *testing.T) {
	r := fsmtest.NewIslands(t)
	island := r.CutOff("n-west", false)
	island.Claim("l1")
	island.Call("x", fsmtest.Part("1002", fsmtest.Talking))
	r.Heal(island)
	r.Claim("l1")
	r.Verify("1002")
	c := r.Connect("desk", "n")
	r.Take()
	c.Request(&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1002", Destination: "1002"})
	r.Wait(requests.EffectWaitMS)
	if calls, replies := r.M.View().CallCount(), r.Replies(); calls != 1 || len(replies) > 0 {
		t.Errorf("with %d calls from the island, the request got %v", calls, replies)
	}
}

// The leader dies with requests in flight, and the new one finds their effect in the state.
func TestOnlyItsOwnEffectCompletesARequest(t *testing.T) {
	const done, unknown = fsmpb.OutcomeResult_DONE, fsmpb.OutcomeResult_OUTCOME_UNKNOWN
	const hold, retrieve, answer = fsmpb.Service_HOLD_CALL, fsmpb.Service_RETRIEVE_CALL, fsmpb.Service_ANSWER_CALL
	const conference = fsmpb.Service_SINGLE_STEP_CONFERENCE
	for name, c := range map[string]struct {
		requests []fsmpb.Service
		then     fsmpb.ConnectionState // of the requesting device, if it changes
		want     []fsmpb.OutcomeResult
	}{
		"hold":                          {[]fsmpb.Service{hold}, fsmpb.ConnectionState_HOLD, []fsmpb.OutcomeResult{done}},
		"two holds":                     {[]fsmpb.Service{hold, hold}, fsmpb.ConnectionState_HOLD, []fsmpb.OutcomeResult{done, unknown}},
		"retrieval of a connected call": {[]fsmpb.Service{retrieve}, 0, []fsmpb.OutcomeResult{unknown}},
		"answer of a connected call":    {[]fsmpb.Service{answer}, 0, []fsmpb.OutcomeResult{unknown}},
		"conference with a party":       {[]fsmpb.Service{conference}, 0, []fsmpb.OutcomeResult{unknown}},
	} {
		r := fsmtest.NewStand(t)
		fsmtest.Data(r.M).Level = fsm.MaxLevel
		client := r.Connect("ts1", "n")
		call := r.Call("N", fsmtest.Part("1000", fsmtest.Talking), fsmtest.Part("1001", fsmtest.Talking))
		r.Wait(state.Second)
		for _, service := range c.requests {
			client.Request(&fsmpb.Request{Service: service, First: &fsmpb.Conn{Call: call, Device: "1000"}, Destination: "1001"})
		}
		if c.then != 0 {
			r.Change(call, func(x *fsmpb.Call) { x.Connections[0].State = c.then })
		}
		r.Take()
		r.Takeover("1000")
		r.Verify("1000")
		r.Wait(requests.EffectWaitMS)
		var got []fsmpb.OutcomeResult
		for _, x := range r.Replies() {
			got = append(got, x.GetDone().GetResult())
		}
		fsmtest.Diff(t, name, got, c.want)
	}
}
