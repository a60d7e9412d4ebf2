package report

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

// withEndedCalls returns a state whose calls ended a millisecond apart, at the DNs 1000 and 1001 in turn.
func withEndedCalls(t *testing.T, n int) (*fsm.State, *fsmpb.Span) {
	p := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel)
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: grouptest.Switch}}}}})
	part := &fsmpb.Restore{Switch: grouptest.Switch}
	for i := range n {
		part.Calls = append(part.Calls, grouptest.SavedCalls(&fsmpb.CallRecord{
			Id: uint64(i + 1), Sequence: 1, ChangedMs: int64(i + 1), Parties: []*fsmpb.CallParty{{Device: fmt.Sprint(1000 + i%2), Dn: true}},
		})...)
	}
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Restore{Restore: part}})
	j, _ := p.View().Journal(grouptest.Switch)
	return p.View(), j.Ended
}

func TestIndexRulesCallsOutUntilItsLastUserClosesIt(t *testing.T) {
	v, kept := withEndedCalls(t, 4)
	var all Indexes
	want := func(when, party string, sinceMS int64, want string) {
		t.Helper()
		got, ruledOut := "", all.RuledOut(v, grouptest.Switch, party, sinceMS)
		for i := range uint64(6) { // with a number on each side that the index lacks
			if !ruledOut(kept.Floor + i) {
				got += fmt.Sprint(i)
			}
		}
		if got != want {
			t.Errorf("%s: candidates %s, want %s", when, got, want)
		}
	}
	x, second := all.Open(grouptest.Switch), all.Open(grouptest.Switch)
	want("an empty index", "1001", 0, "012345")
	x.Refresh(t.Context(), v)
	x.lock <- struct{}{} // as during a long update
	want("by party", "1001", 0, "0245")
	all.Close(x)
	want("by time", "", 3, "0345")
	all.Close(second)
	want("a closed index", "1001", 0, "012345")
}

// countdown is a context that is cancelled after some checks.
type countdown struct {
	context.Context
	checks int
}

func (c *countdown) Err() error {
	if c.checks--; c.checks < 0 {
		return context.Canceled
	}
	return nil
}

func TestCancelledReportStopsAndTheNextContinues(t *testing.T) {
	v, kept := withEndedCalls(t, 4*checkEvery)
	x, none := newIndex(grouptest.Switch), Filter{Viewer: appevent.Viewer{Switch: grouptest.Switch}, Numbers: []string{"5550100"}}
	if _, err := x.NewSearch(&countdown{t.Context(), 1}, v, none); !errors.Is(err, context.Canceled) || len(x.calls) > 2*checkEvery {
		t.Fatalf("a cancelled request has indexed %d calls: %v", len(x.calls), err)
	}
	s, err := x.NewSearch(t.Context(), v, none)
	if err != nil || len(s.calls) != 4*checkEvery {
		t.Fatalf("the next request has %d calls: %v", len(s.calls), err)
	}
	if _, err := s.Next(&countdown{t.Context(), 1}, kept.Floor, true); !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled search returns %v", err)
	}
	x.lock <- struct{}{}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := x.Queues(ctx, v, nil, 0, Question{}); !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled request that waits for the index returns %v", err)
	}
}
