package journal_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

func endCalls(r *fsmtest.Rig, name string, n int) {
	for i := range n {
		r.Say(strings.ReplaceAll(answeredByA+"A: ConnectionCleared x/A", "x/", fmt.Sprint(name, i, "/")))
	}
}

// kept counts the ended calls and journal entries, and checks their bytes against the spans.
func kept(t *testing.T, r *fsmtest.Rig) string {
	t.Helper()
	s := fsmtest.Data(r.M)
	var ended, events uint64
	for c := range s.EndedCalls.Values() {
		ended += uint64(len(c.Record)) - uint64(c.Uncounted)
	}
	for x := range s.JournalEntries.Values() {
		events += uint64(len(x.Event)+len(x.Before)) - uint64(x.Uncounted)
	}
	if j := s.Journals.At("pbx"); j.Ended.Bytes != ended || j.Events.Bytes != events {
		t.Errorf("rows of %d and %d bytes in %v", ended, events, j)
	}
	fsmtest.CheckRestored(t, r.M)
	return fmt.Sprintf("%d calls, %d events", s.EndedCalls.Len(), s.JournalEntries.Len())
}

func TestRetentionDeletesByAgeInBatches(t *testing.T) {
	r := subscribed(t)
	endCalls(r, "old", state.BatchLimit+10)
	oldMS := r.Now
	if r.Pass(24 * state.Hour); kept(t, r) != "266 calls, 1064 events" {
		t.Fatalf("by default: %s", kept(t, r))
	}
	endCalls(r, "new", 2)
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{CallRetentionMs: state.Hour}}}})
	r.Pass(state.Minute)
	v := r.M.View()
	j, _ := v.Journal("pbx")
	if got := kept(t, r); got != "2 calls, 8 events" || j.CoveredMs != oldMS+1 {
		t.Errorf("after a minute: %s in %v", got, j)
	}
	_ = v.Feed().After(v.Feed().Floor(), func(x *fsm.Record) bool {
		if x.TimeMs <= oldMS {
			t.Fatalf("the feed still has %v", x)
		}
		return true
	})
	if r.Pass(state.Hour); kept(t, r) != "0 calls, 0 events" || r.M.View().Feed().Len() != 0 {
		t.Errorf("after an hour: %s, %d feed records", kept(t, r), r.M.View().Feed().Len())
	}
	if endCalls(r, "later", 1); kept(t, r) != "1 calls, 4 events" {
		t.Errorf("later: %s", kept(t, r))
	}
}

func TestStepOfTheWallClockChangesNoAge(t *testing.T) {
	r := subscribed(t)
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{CallRetentionMs: state.Hour}}}})
	setClock := func(aheadMS int64) {
		r.Index++
		if _, err := r.M.ApplyEntry(r.Index, 1, &fsmpb.Entry{TimeMs: r.Now, WallMs: r.Now + aheadMS}); err != nil {
			t.Fatal(err)
		}
	}
	endCalls(r, "before", 1)
	setClock(365 * 24 * state.Hour)
	endCalls(r, "ahead", 1)
	if r.Pass(state.Minute); kept(t, r) != "2 calls, 8 events" {
		t.Errorf("while the clock is ahead: %s", kept(t, r))
	}
	setClock(0)
	r.Pass(state.Hour)
	if j, _ := r.M.View().Journal("pbx"); kept(t, r) != "0 calls, 0 events" || j.CoveredMs > r.Now+1 {
		t.Errorf("an hour later: %s in %v", kept(t, r), j)
	}
}

func TestEraseIsIdempotentAndSparesLiveCallsAndViews(t *testing.T) {
	r := subscribed(t)
	endCalls(r, "c", 2)
	r.Say(answeredByA)
	before := r.M.View()
	var first *fsm.Record
	_ = before.Feed().After(before.Feed().Floor(), func(x *fsm.Record) bool { first = x; return x.GetCall() == nil })
	blank := &fsm.Record{Position: first.Position, Switch: "pbx", Erased: true}
	erase := &fsmpb.Command{Kind: &fsmpb.Command_Erase{Erase: &fsmpb.Erase{
		Switch: "pbx", Calls: []uint64{1, 3, 99}, Entries: []uint64{1, 2, 3, 4, 9, 99}, Records: []*fsm.Record{blank, {Switch: "pbx", Erased: true}},
	}}}
	r.Apply(erase, erase)
	v := r.M.View()
	j, _ := v.Journal("pbx")
	if got := kept(t, r); got != "1 calls, 11 events" || j.Erased != 1 || !strings.HasPrefix(events(r), strings.Repeat("0:erased ", 4)+"2:started") || !strings.Contains(events(r), "3:started") {
		t.Errorf("%s: %s", got, events(r))
	}
	now, _ := v.Feed().At(fsm.PositionOf(first.Position))
	was, _ := before.Feed().At(fsm.PositionOf(first.Position))
	if !proto.Equal(now, blank) || was.GetCall() == nil {
		t.Errorf("the feed has %v, and the earlier view %v", now, was)
	}
	if r.Raise(12); r.Apply(erase)[0].Err == nil {
		t.Error("level 12 erases")
	}
}
