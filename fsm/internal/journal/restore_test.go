package journal_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

func journalOf(r *fsmtest.Rig) *fsmpb.Journal {
	j, _ := r.M.View().Journal("pbx")
	return j
}

func must(r *fsmtest.Rig, c *fsmpb.Command) {
	r.Helper()
	if err := r.Apply(c)[0].Err; err != nil {
		r.Fatal(err)
	}
}

func savedCall(c *fsmpb.CallRecord) [][]byte { return [][]byte{state.AppendEncoded(nil, c)} }

// restore restores a part with calls that ended at the times of their IDs.
func restore(r *fsmtest.Rig, part *fsmpb.Restore, ids ...uint64) {
	part.Switch = "pbx"
	for _, id := range ids {
		part.Calls = append(part.Calls, state.AppendEncoded(nil, &fsmpb.CallRecord{Id: id, ChangedMs: int64(id)}))
	}
	must(r, &fsmpb.Command{Kind: &fsmpb.Command_Restore{Restore: part}})
}

func setLimits(r *fsmtest.Rig, s *fsmpb.Settings) {
	must(r, &fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: s}}})
}

func missCalls(r *fsmtest.Rig, n int) {
	for range n {
		say(r, fmt.Sprintf("A: Delivered c%[1]d/A calling=55 called=A\nA: ConnectionCleared c%[1]d/A", r.Index))
	}
}

// wantKept checks the public IDs of the journal's ended calls, and that each finds its record.
func wantKept(r *fsmtest.Rig, want string) {
	r.Helper()
	v, ids := r.M.View(), []uint64{}
	for n := journalOf(r).Ended.Floor + 1; n <= journalOf(r).Ended.Last; n++ {
		c, _ := v.EndedCall("pbx", n)
		found, _ := v.CallRecord("pbx", v.CallOfPublicID(v.PublicCallID(c.GetId())))
		ids = append(ids, v.PublicCallID(found.GetId()))
	}
	if got := fmt.Sprint(ids); got != want {
		r.Errorf("ended calls %s, want %s", got, want)
	}
}

func TestRestoredCallsMergeOnceInTheOrderOfTheirEnds(t *testing.T) {
	r := subscribed(t)
	missCalls(r, 1)
	before := events(r)
	restore(r, new(fsmpb.Restore), 103, 104)
	restore(r, new(fsmpb.Restore), 101, 101, 103)
	restore(r, new(fsmpb.Restore), 102, 105, 1)
	wantKept(r, "[101 102 103 104 105 1]")
	if got := events(r); got != before {
		t.Errorf("events %s, want %s", got, before)
	}
	setLimits(r, &fsmpb.Settings{CallRecords: 3})
	missCalls(r, 1)
	wantKept(r, "[105 1 2]")
}

func TestRestoreCoversOnlyWhatHadRoom(t *testing.T) {
	for limit, covered := range map[uint32]int64{3: 50, 2: 103} {
		r := subscribed(t)
		began := journalOf(r).CoveredMs
		setLimits(r, &fsmpb.Settings{CallRecords: limit})
		for range 2 {
			restore(r, &fsmpb.Restore{Coverage: &fsmpb.RestoredCoverage{FromMs: 50, ToMs: 200, OldestCall: 101}}, 101, 102, 103)
			if j := journalOf(r); j.CoveredMs != covered || outages(r, 0) != fmt.Sprintf("200..%d ", began) {
				t.Errorf("limit %d: covered from %d with outages %s, want from %d", limit, j.CoveredMs, outages(r, 0), covered)
			}
		}
	}
}

func TestCallIDsAfterARestoreAreAboveTheBackups(t *testing.T) {
	const last = 2_000_000_000_000_000
	r := subscribed(t)
	restore(r, &fsmpb.Restore{LastCallId: last})
	next := r.M.View().PublicCallID(1)
	restore(r, &fsmpb.Restore{LastCallId: last})
	if again := r.M.View().PublicCallID(1); next < last+1e9 || again != next {
		t.Errorf("the next ID is %d, and %d after a repetition", next, again)
	}
}

func TestRestoredCallsKeepTheirAge(t *testing.T) {
	r := subscribed(t)
	r.Now += 7_200_000
	restore(r, &fsmpb.Restore{Calls: savedCall(&fsmpb.CallRecord{Id: 102, ChangedMs: r.Now})}, 101)
	setLimits(r, &fsmpb.Settings{CallRetentionMs: 3_600_000})
	r.Pass(60_000)
	wantKept(r, "[102]")
}

func TestRecordWithAnImpossibleIDIsRestoredOnce(t *testing.T) {
	r := subscribed(t)
	restore(r, new(fsmpb.Restore), 1<<62|7, 7)
	restore(r, new(fsmpb.Restore), 1<<62|7)
	wantKept(r, "[7]")
}

func TestEarlierRecordOfACallCanBeErasedAfterTheUpgrade(t *testing.T) {
	r := newSoftswitch(t).Rig
	r.Raise(state.LevelLatestEndedRecord - 1)
	restore(r, new(fsmpb.Restore), 1, 2)
	call := state.RestoredCall(1)
	l := fsmtest.LayersOf(r.M)
	records := l.Store.Writers().EndedCalls
	second := proto.CloneOf(l.Txn.EndedCall("pbx", state.RestoredCall(2)))
	records.Delete("pbx", second.Number)
	second.Call = call // it has ended twice
	records.Put(second)
	wantAfterErasure := func(want int) {
		t.Helper()
		must(r, &fsmpb.Command{Kind: &fsmpb.Command_Erase{Erase: &fsmpb.Erase{Switch: "pbx", Calls: []uint64{call, call}}}})
		if got := fsmtest.Data(r.M).EndedCalls.Len(); got != want {
			t.Errorf("%d records are left, want %d", got, want)
		}
	}
	wantAfterErasure(1)
	must(r, &fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: state.LevelLatestEndedRecord}}})
	wantAfterErasure(0)
}

func TestEntryWithMalformedRecordIsUnreadable(t *testing.T) {
	part := &fsmpb.Restore{Switch: "pbx", Calls: append(savedCall(&fsmpb.CallRecord{Id: 1}), savedCall(&fsmpb.CallRecord{Id: 2, Calling: "\xff"})...)}
	e := &fsmpb.Entry{Commands: []*fsmpb.Command{{Kind: &fsmpb.Command_Restore{Restore: part}}, {}}}
	if _, err := fsm.ReadEntry(1, state.AppendEncoded(nil, e)); !errors.Is(err, fsm.ErrUnreadable) {
		t.Errorf("%v, want %v", err, fsm.ErrUnreadable)
	}
}
