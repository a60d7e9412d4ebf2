package appserver

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

func TestIndexesAreBuiltWithoutARequestOnceTheNodeIsLive(t *testing.T) {
	inBubbleWith(t, func(o *Options) { o.Switch, o.Switches = "", []string{auth.AllSwitches} }, func(r *rig) {
		isIndexed := func() bool { return r.s.d.Indexes.RuledOut(r.View(), grouptest.Switch, "1002", 0)(1) }
		r.cutOff.Store(true)
		r.call("a", "1001")
		if pass(2 * refreshEvery); isIndexed() {
			t.Error("a node that is not live builds an index")
		}
		r.cutOff.Store(false)
		if pass(livePoll); !isIndexed() {
			t.Error("a live node has no index")
		}
	})
}

func TestIndexesAwaitTheEndOfARestore(t *testing.T) {
	inBubble(t, func(r *rig) {
		isIndexed := func() bool {
			j, _ := r.View().Journal(grouptest.Switch)
			return r.s.d.Indexes.RuledOut(r.View(), grouptest.Switch, "1002", 0)(j.Ended.Last)
		}
		for id := range uint64(3) {
			part := &fsmpb.Restore{Switch: grouptest.Switch, Calls: grouptest.SavedCalls(&fsmpb.CallRecord{Id: 1000 + id, Calling: "1001"})}
			r.Must(&fsmpb.Command{Kind: &fsmpb.Command_Restore{Restore: part}})
			pass(refreshEvery)
			if isIndexed() {
				t.Errorf("an index is built after part %d of a running restore", id)
			}
		}
		pass(refreshEvery)
		if !isIndexed() {
			t.Error("there is no index after the restore")
		}
	})
}

func TestCancelledCSVStopsAndStaysUnterminated(t *testing.T) {
	inBubble(t, func(r *rig) {
		ctx, cancel := context.WithCancel(r.t.Context())
		cancel()
		for len(r.s.reports) < cap(r.s.reports) { // other reports are running
			r.s.reports <- struct{}{}
		}
		calls := r.s.wholeCSV(ctx, nil, report.Coverage{})
		if batches := slices.Collect(calls.batches); len(batches) > 0 {
			t.Errorf("a cancelled export has the batches %v", batches)
		}
		defer func() {
			if got := recover(); got != http.ErrAbortHandler {
				t.Errorf("the response ends with %v, and looks complete", got)
			}
		}()
		calls.batches = slices.Values([][]*appevent.Call{nil})
		r.s.writeCSV(httptest.NewRecorder(), &request{Request: httptest.NewRequestWithContext(ctx, "GET", "/v1/ended-calls", nil)}, calls)
	})
}
