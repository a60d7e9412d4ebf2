package requests_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A switch may answer MakeCall before the call's first event: the ID in the
// answer is the one that the events have.
func TestMakeCallAnsweredBeforeItsEvents(t *testing.T) {
	r := fsmtest.NewStand(t)
	c := r.Connect("ts1", "n")
	id := c.Request(&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Destination: "1001"})
	r.Take()
	r.In(func(t *machine.Layers) {
		t.Intents.Outcome(r.Link(), &fsmpb.Outcome{Intent: id, Result: fsmpb.OutcomeResult_DONE, Connection: &fsmpb.SwitchConn{Call: "new", Device: "1000"}})
	})
	got := r.Replies()
	if len(got) != 1 {
		t.Fatalf("answers: %v", got)
	}
	call := got[0].GetDone().Connection
	if found, ok := r.M.View().CallByName("l1", "new"); !ok || found.Id != call.Call || call.Device != "1000" {
		t.Errorf("the answer says %v, the call is %v", call, found)
	}
}

func TestResponseNamesAReusedCallID(t *testing.T) {
	const (
		rings = "B: Delivered x/B calling=+1 called=B"
		ends  = "\nB: ConnectionCleared x/B"
	)
	for name, c := range map[string]struct {
		before   string // events before the request
		failover bool
		after    string // events between the request and its response
		want     uint64
	}{
		"of an ended call":                        {before: rings + ends, want: 2},
		"of an ended call before a failover":      {before: rings + ends, failover: true, want: 2},
		"of a call that may have ended":           {before: rings, failover: true, want: 2},
		"of a call that was diverted":             {before: rings + "\nB: Diverted x/B", want: 2},
		"of a call that the caller has just left": {before: "A: Delivered x/A calling=+1 called=A", after: "A: ConnectionCleared x/A", want: 2},
		"but the new call has already ended":      {after: "A: ServiceInitiated x/A\nA: ConnectionCleared x/A", want: 1},
		"but the caller was off-hook":             {before: "A: ServiceInitiated x/A", failover: true, want: 1},
		"but the off-hook caller has hung up":     {before: "A: ServiceInitiated x/A", after: "A: ConnectionCleared x/A", want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.NewRig(t, "A", "B")
			r.Raise(state.LevelContinuity)
			request := r.Client()
			if c.before != "" {
				r.Say(c.before).Pass(100)
			}
			if c.failover {
				r.Claim("one")
			}
			intent := request(&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "A", Destination: "+2"})
			if c.after != "" {
				r.Say(c.after)
			}
			r.Seen()
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{
				Intent: intent, Result: fsmpb.OutcomeResult_DONE, Connection: &fsmpb.SwitchConn{Call: "x", Device: "A"},
			}}})
			var got uint64
			for _, rec := range r.Seen() {
				got = max(got, rec.GetReply().GetDone().GetConnection().GetCall())
			}
			if got != c.want {
				t.Errorf("the response names call %d, want %d", got, c.want)
			}
		})
	}
}
