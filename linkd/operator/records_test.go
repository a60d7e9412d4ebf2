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
	"github.com/holdline/holdline/linkd/group/instant"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/provision"
	"github.com/holdline/holdline/transport/api/apipb"
)

func recordingPBX(t *testing.T, settings *fsmpb.Settings) *instant.PBX {
	p := instant.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel, "1001")
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: settings}}})
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: instant.Switch}}}}})
	p.Watch("1001")
	return p
}

func missCalls(p *instant.PBX, n int) {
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
			if len(ids) != 700 || !slices.IsSorted(ids) || len(slices.Compact(ids)) != 700 || newest.Calls[1].Names[0].Link != instant.Link {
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

func TestStatusWarnsBeforeRecordsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := recordingPBX(t, &fsmpb.Settings{CallRecords: 10})
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: "db", Tokens: []string{"db"}, May: []string{"archive"}}}}})
		for _, step := range []struct {
			calls    int
			archived uint64
			later    time.Duration
			want     []string
		}{
			{5, 0, 0, nil},
			{0, 0, time.Hour, []string{"unread for over"}},
			{6, 0, 0, []string{"half full"}},
			{10, 0, 0, []string{"limits.call_records is 10", "have expired"}},
			{0, 21, 25 * time.Hour, nil},
		} {
			p.Must(&fsmpb.Command{Kind: &fsmpb.Command_ArchiveProgress{ArchiveProgress: &fsmpb.ArchiveProgress{Client: "db", Switch: instant.Switch, Backlog: 20, Calls: step.archived}}})
			missCalls(p, step.calls)
			s := &snapshot{state: p.View(), nowMS: p.View().TimeMS() + step.later.Milliseconds()}
			found := slices.Concat(shortRecords(s), laggingArchives(s), missingArchives(s))
			if !slices.EqualFunc(found, step.want, func(f *apipb.Finding, want string) bool { return strings.Contains(f.Text, want) }) {
				t.Errorf("%+v: findings %v", step, found)
			}
		}
	})
}

func TestStatusNamesWhatNoArchiveReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := recordingPBX(t, &fsmpb.Settings{CallRecords: 10})
		want := func(findings ...string) {
			t.Helper()
			found := missingArchives(&snapshot{state: p.View(), nowMS: p.View().TimeMS()})
			if !slices.EqualFunc(found, findings, func(f *apipb.Finding, want string) bool { return strings.HasPrefix(f.Health+": "+f.Text, want) }) {
				t.Errorf("findings %v, want %q", found, findings)
			}
			if slices.ContainsFunc(found, func(f *apipb.Finding) bool { return f.Health != finding.OK && !f.Client }) {
				t.Errorf("findings %v change the cluster's health", found)
			}
		}
		putClient := func(name string, switches ...string) {
			c := &fsm.Client{Name: name, Tokens: []string{name}, May: []string{"archive"}, Switches: switches}
			p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: c}}})
		}
		acknowledge := func(client, sw string) {
			p.Must(&fsmpb.Command{Kind: &fsmpb.Command_ArchiveProgress{ArchiveProgress: &fsmpb.ArchiveProgress{Client: client, Switch: sw, Backlog: 20}}})
		}
		want()
		putClient("db")
		want("ok: the archive of client db has never stored records of switch pbx")
		missCalls(p, 11)
		want("degraded: the archive of client db has never stored records of switch pbx: unread call records have expired")
		acknowledge("db", instant.Switch)
		want()

		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "west", Protocol: "csta"}}}})
		want()
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: "west"}}}}})
		want("ok: no archive reads switch west, although client db may")
		putClient("db", instant.Switch)
		want("ok: no archive reads switch west")
		putClient("second")
		want("degraded: the archive of client second has never stored records of switch pbx", "ok: the archive of client second")
		acknowledge("second", "west")
		want()
	})
}

func TestBackdatedCallWaitsFromWhenItWasStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := recordingPBX(t, new(fsmpb.Settings))
		missCalls(p, 2)
		c, _ := p.View().EndedCall(instant.Switch, 2)
		want := c.ChangedMs
		c.ChangedMs -= archiveDelay.Milliseconds()
		if got := storedMS(p.View(), c, 0); got != want {
			t.Errorf("stored at %d, want %d", got, want)
		}
	})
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

func TestArchiveRightIsRejectedBelowItsLevel(t *testing.T) {
	q := &apipb.ApplyRequest{Name: "db.hcl", Text: `client "db" {
  tokens = ["db"]
  may    = ["archive"]
}`}
	for level, want := range map[uint32]bool{fsm.LevelArchives - 1: true, fsm.LevelArchives: false} {
		r := new(apipb.ApplyResponse)
		_, err := New(Options{}).review(t.Context(), instant.NewPBX(t, level, level).View(), q, r)
		if err != nil || strings.Contains(fmt.Sprint(r.Errors), "archive needs version 0.14") != want {
			t.Errorf("level %d: %v, errors %q", level, err, r.Errors)
		}
	}
}
