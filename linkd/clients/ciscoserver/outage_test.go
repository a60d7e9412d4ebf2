package ciscoserver

import (
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/ged188"
)

func TestCallIDsThatOutgrow31BitsStillNameTheirCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const dayMS = 24 * 60 * 60 * 1000
		cl := newCluster(t, "1000", "1001")
		for range 300 { // Each long outage skips 2^24 IDs.
			cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_AdvanceClock{AdvanceClock: &fsmpb.AdvanceClock{ToMs: cl.View().TimeMS() + dayMS}}})
		}
		a := follower(t, cl, clients.Options{}).dial(20)
		a.open(control)
		cl.ring("a")
		begin, ok := a.next().Fixed.(*ged188.BeginCall)
		if !ok {
			t.Fatal("the first event is not BEGIN_CALL")
		}
		a.send(ged188.TypeAnswerCallReq, &ged188.Connection{InvokeID: 7, ConnectionCallID: begin.ConnectionCallID})
		asked := cl.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE})
		if want := uint64(300<<24 + 1); asked.First.Call != want {
			t.Errorf("the request names call %d, want %d", asked.First.Call, want)
		}
	})
}
