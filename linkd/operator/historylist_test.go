package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
)

// pastCalls are the journals of three switches. Call n has the ID n, ended n seconds after the first, and
// was at one of the DNs 100 to 106. Its caller's number contains another of them.
type pastCalls struct {
	*grouptest.PBX
	records []*fsmpb.CallRecord
}

var pastSwitches = []string{grouptest.Switch, "east", "west"}

func newPastCalls(t *testing.T) *pastCalls {
	p := &pastCalls{PBX: grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel)}
	subscribe := &fsmpb.Subscriptions{Node: "n1"}
	for _, sw := range pastSwitches {
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: sw, Protocol: "csta"}}}})
		subscribe.Items = append(subscribe.Items, &fsmpb.Subscription{Switch: sw})
	}
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: subscribe}})
	return p
}

func (p *pastCalls) add(count int) {
	parts := make(map[string][]*fsmpb.CallRecord)
	for range count {
		n := len(p.records) + 1
		c := &fsmpb.CallRecord{
			Id: uint64(n), Switch: pastSwitches[n*n/5%3], Ended: true, ChangedMs: p.View().WallMS(p.NowMS()) + int64(n-5000)*1000,
			Parties: []*fsmpb.CallParty{{Device: fmt.Sprint("555", 100+n%5)}, {Device: fmt.Sprint(100 + n%7), Dn: true}},
		}
		p.records, parts[c.Switch] = append(p.records, c), append(parts[c.Switch], c)
	}
	for sw, calls := range parts {
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Restore{Restore: &fsmpb.Restore{Switch: sw, Calls: grouptest.SavedCalls(calls...)}}})
	}
}

// check pages back through the history, and compares it with a plain search of the records.
func (p *pastCalls) check(t *testing.T, when string, s *Service) {
	t.Helper()
	for _, q := range []*apipb.CallHistoryRequest{
		{Most: 70}, {Device: "103", Most: 7}, {Device: "555101"}, {Device: "104", Switch: "east", Most: 1}, {Device: "55"},
		{LastMs: 4_800_000, Most: 50}, {Device: "102", LastMs: 4_900_000},
	} {
		var got, want []uint64
		sinceMS := p.View().WallMS(p.NowMS()) - cmp.Or(q.LastMs, math.MaxInt32)
		for _, c := range slices.Backward(p.records) {
			hasDevice := slices.ContainsFunc(c.Parties, func(x *fsmpb.CallParty) bool { return x.Device == cmp.Or(q.Device, x.Device) })
			if hasDevice && c.Switch == cmp.Or(q.Switch, c.Switch) && c.ChangedMs >= sinceMS {
				want = append(want, c.Id)
			}
		}
		for more := true; more; {
			r := new(apipb.CallHistoryResponse)
			if err := s.listHistory(t.Context(), p.View(), q, r); err != nil {
				t.Fatal(err)
			}
			for _, c := range r.Calls {
				got = append(got, c.Id)
			}
			more, q.Before = r.More, r.Older
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s, %v: calls %v, want %v", when, q, got, want)
		}
	}
}

func TestHistoryIsTheSameWithAndWithoutAnIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, indexes := newPastCalls(t), new(report.Indexes)
		s := New(Options{Replica: p.Member, Indexes: indexes})
		p.add(300)
		p.check(t, "without an index", s)
		for _, sw := range pastSwitches {
			indexes.Open(sw).Refresh(t.Context(), p.View())
		}
		p.check(t, "with one", s)
		p.add(100)
		p.check(t, "after a restore has renumbered the calls", s)
	})
}

// watchedContext calls a function whenever its user checks for cancellation.
type watchedContext struct {
	context.Context
	check func() error
}

func (c watchedContext) Err() error { return c.check() }

func TestHistorySearchBlocksNoReaderAndStopsWhenCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPastCalls(t)
		p.add(8 * checkEvery)
		s, checks := New(Options{Replica: p.Member}), 0
		ctx := watchedContext{t.Context(), func() error {
			if len(s.feedTurn) > 0 {
				t.Error("the search holds the feed")
			}
			if checks++; checks > 1 {
				return context.Canceled
			}
			return nil
		}}
		h := &historyList{s: s, v: p.View(), q: &apipb.CallHistoryRequest{Device: "100", Switch: grouptest.Switch}, r: new(apipb.CallHistoryResponse), most: 1000}
		h.chooseJournals()
		if found := h.fill([]*candidates{h.fromJournal(ctx, h.journals[0])}); found == 0 || found > checkEvery/5 {
			t.Errorf("found %d calls, want those among the first %d", found, checkEvery)
		}
		if _, err := h.gather(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("a cancelled search returns %v", err)
		}
	})
}

func TestOnlyLongSearchesTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPastCalls(t)
		p.add(2 * freeMisses)
		s := New(Options{Replica: p.Member})
		var finished atomic.Int32
		s.searching.Lock()
		for _, device := range []string{"106", "55"} { // the bytes of the second are in every record
			go func() {
				if err := s.listHistory(t.Context(), p.View(), &apipb.CallHistoryRequest{Device: device, Most: 5}, new(apipb.CallHistoryResponse)); err != nil {
					t.Error(err)
				}
				finished.Add(1)
			}()
		}
		synctest.Sleep(time.Minute)
		if n := finished.Load(); n != 1 {
			t.Errorf("%d searches have finished beside a long one, want only the short one", n)
		}
		s.searching.Unlock()
		synctest.Sleep(time.Minute)
		if n := finished.Load(); n != 2 {
			t.Errorf("%d searches have finished after it, want both", n)
		}
	})
}

// A replay for a journal's records skips the other calls and the agents.
func TestReplayOfSomeCallsEqualsThatOfAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, s := recordingPBX(t, new(fsmpb.Settings)), New(Options{})
		conn := func(call string) *fsmpb.SwitchConn { return &fsmpb.SwitchConn{Call: call, Device: "1001"} }
		event := func(e *fsmpb.CallEvent) {
			time.Sleep(time.Second)
			e.Via = "1001"
			p.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
		}
		p.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_LOGGED_ON, Device: "1001", AgentId: "ann"}}})
		for _, call := range []string{"a", "b", "c"} {
			event(&fsmpb.CallEvent{Type: fsmpb.EventType_DELIVERED, Subject: conn(call)})
			event(&fsmpb.CallEvent{Type: fsmpb.EventType_ESTABLISHED, Subject: conn(call)})
			missCalls(p, 1)
		}
		event(&fsmpb.CallEvent{Type: fsmpb.EventType_TRANSFERRED, Subject: conn("a"), SecondaryOld: conn("b")})
		event(&fsmpb.CallEvent{Type: fsmpb.EventType_CONNECTION_CLEARED, Subject: conn("c")})

		v, compared := p.View(), 0
		for n := uint64(1); v.HasEndedCall(grouptest.Switch, n); n++ {
			c, _ := v.EndedCall(grouptest.Switch, n)
			describe := func(scope replayScope) *apipb.CallHistoryResponse {
				r := new(apipb.CallHistoryResponse)
				calls, err := s.replay(t.Context(), v, &apipb.CallHistoryRequest{Id: c.Id}, r, scope)
				if err != nil {
					t.Fatal(err)
				}
				r.Calls = append(r.Calls, fromRecord(v, c, calls[c.Id], s.mask(v, c.Switch, true)).EndedCall)
				return r
			}
			got, want := describe(scopeOf([]*fsmpb.CallRecord{c})), describe(replayScope{fromMS: c.BeganMs, toMS: c.ChangedMs})
			if compared++; !proto.Equal(got, want) || len(got.Events) < 2 {
				t.Errorf("call %d: got %v, want %v", c.Id, got, want)
			}
		}
		if compared < 6 {
			t.Errorf("compared %d calls", compared)
		}
	})
}

func TestTraceStopsReadingTheFeedWhenCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := recordingPBX(t, new(fsmpb.Settings))
		missCalls(p, 5)
		ctx, cancel := context.WithCancel(t.Context())
		read := 0
		scanFeed(ctx, p.View().Feed(), fsm.Position{}, everyRecord, func(*fsm.Record) { read++; cancel() })
		if read != 1 {
			t.Errorf("read %d records", read)
		}
	})
}
