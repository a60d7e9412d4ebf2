package requests_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

// queuedCall opens a durable dialogue with a reply time of 2 s and the default route 1001.
func queuedCall(t *testing.T, level uint32) (r *routing, call uint64) {
	r = newRouting(t, 1, "1001")
	fsmtest.Data(r.M).Level = level
	call = r.Call("x", fsmtest.Part("9000", fsmpb.ConnectionState_QUEUED_STATE))
	r.Verify("9000")
	r.In(func(t *machine.Layers) {
		t.Routes.Requested(r.Link(), &fsmpb.RouteRequested{SwitchRoute: "x1", Device: "9000", Call: fsmtest.Conn("x/9000"), Durable: true, ReplyTimeoutMs: 2000})
	})
	if asked, _ := r.told(); len(asked) != 1 {
		t.Fatalf("%d RouteRequests, want 1", len(asked))
	}
	return r, call
}

func (r *routing) report(e *fsmpb.RouteEnded) {
	e.SwitchRoute = "x1"
	r.In(func(t *machine.Layers) { t.Routes.Ended(r.Link(), e) })
}

func TestOfferedCallSuspendsItsDialogueUntilItBounces(t *testing.T) {
	r, _ := queuedCall(t, state.LevelOfferedCalls)
	r.report(&fsmpb.RouteEnded{Offered: true})
	r.Wait(5000)
	if _, over := r.told(); len(over) != 0 || len(r.intents()) != 0 {
		t.Errorf("while the call rings: RouteEnd for %v, intents %v", over, r.intents())
	}
	r.report(&fsmpb.RouteEnded{Reroute: true})
	if got := r.Take(); len(got) != 1 || !got[0].GetRouteOver().GetReroute() {
		t.Errorf("after the bounce: %v, want ReRoute", got)
	}
	r.Wait(2000)
	if got := r.intents(); len(got) != 1 || got[0].Destination != "1001" {
		t.Errorf("intents %v, want the default route", got)
	}
}

func TestPendingDeflectionPostponesTheDefaultRoute(t *testing.T) {
	for level, want := range map[uint32]int{state.LevelOfferedCalls - 1: 2, state.LevelOfferedCalls: 1} {
		r, call := queuedCall(t, level)
		r.cs[0].Request(&fsmpb.Request{Service: fsmpb.Service_DEFLECT_CALL, First: &fsmpb.Conn{Call: call, Device: "9000"}, Destination: "1002"})
		r.Wait(2000)
		if got := r.intents(); len(got) != want || got[0].Service != fsmpb.Service_DEFLECT_CALL {
			t.Errorf("level %d: intents %v, want %d", level, got, want)
		}
	}
}
