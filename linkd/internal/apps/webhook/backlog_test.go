package webhook

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/apps/appevent"
	"github.com/holdline/holdline/linkd/internal/apps/erasure"
)

// floodCalls is enough for their data to push the first calls' events out of the journal.
const floodCalls = 450

// flood makes calls while the receiver is down.
func (r *rig) flood() {
	r.fail(http.StatusServiceUnavailable, "")
	for i := range floodCalls {
		r.call(fmt.Sprint(i), make([]byte, 16_000)...)
		synctest.Wait()
	}
	r.after(time.Second)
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
		r.fail(0, "")
		r.failOver()
		if got := r.after(time.Hour); got["1"] != "4" || got["reset"] != "" || len(got) != floodCalls {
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
		for _, c := range erasure.Find(r.View(), "pbx", "5550100").Commands {
			r.Must(&fsmpb.Command{Kind: &fsmpb.Command_Erase{Erase: c}})
		}
		r.fail(0, "")
		if got := r.after(time.Hour); len(got) != 0 || r.kept().Bytes != 0 {
			t.Errorf("delivered %v; backlog %v", got, r.kept())
		}
	})
}
