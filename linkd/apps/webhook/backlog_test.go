package webhook

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/operator/erasure"
)

// floodCalls is enough for their data to push the first calls' events out of the journal.
const floodCalls = 450

// flood stops the sender and makes calls. The first has a customer's number in its data.
func (r *rig) flood() {
	r.stop()
	r.call("first", []byte("+49301234567")...)
	for i := range floodCalls - 1 {
		r.call(fmt.Sprint(i), make([]byte, 16_000)...)
	}
}

func (r *rig) kept() *fsmpb.Backlog {
	w, _ := r.View().Webhook("crm")
	return w.Kept
}

func onlyEnds(o *Options) {
	o.Backlog, o.Events, o.DNs = 50_000, []string{appevent.Ended}, []string{"1000-1099"}
}

func TestBacklogCountsOnlyItsOwnEvents(t *testing.T) {
	inBubble(t, onlyEnds, func(r *rig) {
		r.flood()
		if n := backlog(r.View(), "crm"); n != floodCalls || r.kept().GetEvents() == 0 {
			t.Errorf("the backlog has %d events, want %d; beyond the journal: %v", n, floodCalls, r.kept())
		}
		r.lead()
		if got := r.after(time.Minute); got["1"] != "4" || got["reset"] != "" || len(got) != floodCalls {
			t.Errorf("first call %q, reset %q, %d calls", got["1"], got["reset"], len(got))
		}
		if k := r.kept(); k.Events+k.Bytes != 0 {
			t.Errorf("after the delivery, the backlog has %v", k)
		}
	})
}

func TestErasureReachesTheBacklog(t *testing.T) {
	inBubble(t, onlyEnds, func(r *rig) {
		r.flood()
		plan, _ := erasure.Find(context.Background(), r.View(), "pbx", "+49301234567")
		for _, c := range plan.Commands {
			r.Must(&fsmpb.Command{Kind: &fsmpb.Command_Erase{Erase: c}})
		}
		r.lead()
		if got := r.after(time.Minute); got["1"] != "" || len(got) != floodCalls-1 || r.kept().Bytes != 0 {
			t.Errorf("erased call %q, %d calls, backlog %v", got["1"], len(got), r.kept())
		}
	})
}
