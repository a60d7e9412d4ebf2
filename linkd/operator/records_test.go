package operator

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/operator/provision"
	"github.com/holdline/holdline/transport/api/apipb"
)

func recordingPBX(t *testing.T, settings *fsmpb.Settings) *grouptest.PBX {
	p := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel, "1001")
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: settings}}})
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: grouptest.Switch}}}}})
	p.Watch("1001")
	return p
}

func missCalls(p *grouptest.PBX, n int) {
	for range n {
		at := &fsmpb.SwitchConn{Call: fmt.Sprint(p.Ordinal), Device: "1001"}
		for _, typ := range []fsmpb.EventType{fsmpb.EventType_DELIVERED, fsmpb.EventType_CONNECTION_CLEARED} {
			time.Sleep(time.Second)
			p.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{Type: typ, Via: "1001", Subject: at}}})
		}
	}
}

func TestHistoryPagesThroughTheJournalAndTheFeed(t *testing.T) {
	for _, settings := range []*fsmpb.Settings{{FeedRecords: 1024}, {CallRecords: 250}} {
		synctest.Test(t, func(t *testing.T) {
			p, s := recordingPBX(t, settings), New(Options{})
			var ids []uint64
			list := func(q *apipb.CallHistoryRequest) *apipb.CallHistoryResponse {
				r := new(apipb.CallHistoryResponse)
				if err := s.listHistory(t.Context(), p.View(), q, r); err != nil || r.CursorTooOld {
					t.Fatalf("%v: %v, too old: %t", q, err, r.CursorTooOld)
				}
				for _, c := range r.Calls {
					ids = append(ids, c.Id)
				}
				return r
			}
			missCalls(p, 700)
			newest := list(&apipb.CallHistoryRequest{Most: 2})
			for r := newest; r.More; {
				r = list(&apipb.CallHistoryRequest{Most: 90, Before: r.Older})
			}
			slices.Reverse(ids)
			if len(ids) != 700 || !slices.IsSorted(ids) || len(slices.Compact(ids)) != 700 || newest.Calls[1].Names[0].Link != grouptest.Link {
				t.Errorf("%v: calls %v, the newest %v", settings, ids, newest.Calls)
			}
			for _, cursor := range []string{newest.Cursor, ""} {
				if cursor == "" { // as 0.13 wrote it
					cursor = p.View().Feed().Last().String()
				}
				last := p.View().Counters().Call
				ids = nil
				missCalls(p, 3)
				for range 3 {
					cursor = list(&apipb.CallHistoryRequest{Most: 2, After: cursor}).Cursor
				}
				if want := []uint64{last + 2, last + 1, last + 3}; !slices.Equal(ids, want) {
					t.Errorf("%v: new calls %v, want %v", settings, ids, want)
				}
			}
			one := new(apipb.CallHistoryResponse)
			if err := s.oneEndedCall(t.Context(), p.View(), &apipb.CallHistoryRequest{Id: 1}, one); err != nil || one.Calls[0].Devices[0] != "1001" {
				t.Errorf("%v: the first call: %v, %v", settings, one, err)
			}
		})
	}
}

func TestRetentionWarningDistinguishesPresentFromFutureLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := recordingPBX(t, new(fsmpb.Settings))
		to := provision.Of(p.View())
		to.Timers.CallRetention = time.Hour
		for _, want := range []string{"call_retention will delete ", "call_retention deletes "} {
			missCalls(p, 1)
			if got := deletedRecords(p.View(), provision.Of(p.View()), to); len(got) != 1 || !strings.HasPrefix(got[0], want) {
				t.Errorf("warnings %q, want %q", got, want)
			}
			time.Sleep(time.Hour)
		}
	})
}
