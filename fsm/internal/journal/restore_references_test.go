package journal_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/journal"
	"google.golang.org/protobuf/proto"
)

func recordWithPublicID(r *fsmtest.Rig, id uint64) *fsmpb.CallRecord {
	c, _ := r.M.View().CallRecord("pbx", r.M.View().CallOfPublicID(id))
	return c
}

// A reference that stayed a public ID would be read as the number of one of the new cluster's calls.
func TestRestoredReferencesKeepTheirPublicIDs(t *testing.T) {
	r := subscribed(t)
	referring := &fsmpb.CallRecord{Id: 110, ChangedMs: 110, Into: 101, ConsultedFrom: 102, Continues: 103}
	restore(r, &fsmpb.Restore{LastCallId: 110, Calls: savedCall(referring)}, 101, 102, 103)
	v, c := r.M.View(), recordWithPublicID(r, 110)
	for want, reference := range map[uint64]uint64{101: c.GetInto(), 102: c.GetConsultedFrom(), 103: c.GetContinues()} {
		target, found := v.CallRecord("pbx", reference)
		if got := v.PublicCallID(reference); got != want || !found || target.ChangedMs != int64(want) {
			t.Errorf("the reference to call %d has the public ID %d, and leads to %v", want, got, target)
		}
	}
	if c := recordWithPublicID(r, 101); c == nil || c.Into|c.ConsultedFrom|c.Continues != 0 {
		t.Errorf("a record without references became %v", c)
	}
}

func TestRestoredRecordIsAnEndedCallOfItsNewSwitch(t *testing.T) {
	r := subscribed(t)
	saved := &fsmpb.CallRecord{Id: 101, Switch: "renamed", ChangedMs: 101, AnsweredBy: "A", TalkMs: 7, Outcome: fsmpb.CallRecord_ANSWERED}
	restore(r, &fsmpb.Restore{Calls: savedCall(saved)})
	got, want := recordWithPublicID(r, 101), proto.CloneOf(saved)
	want.Id, want.Switch, want.Ended = got.GetId(), "pbx", true
	if !proto.Equal(got, want) {
		t.Errorf("restored %v, want %v", got, want)
	}
}

func TestRestoreSkipsLiveCallsAndRecordsWithoutAnID(t *testing.T) {
	r := subscribed(t)
	say(r, "A: Delivered c1/A calling=55 called=A")
	restore(r, new(fsmpb.Restore), 0, 1, 101)
	wantKept(r, "[101]")
	if c := recordWithPublicID(r, 1); c == nil || c.Ended {
		t.Errorf("the live call's record is %v", c)
	}
}

func TestRestoreKeepsTheBackupsOutages(t *testing.T) {
	r := subscribed(t)
	began := journalOf(r).CoveredMs
	saved := []*fsmpb.Outage{{FromMs: 60, ToMs: 70}, {FromMs: began + 1, ToMs: began + 2}}
	restore(r, &fsmpb.Restore{Coverage: &fsmpb.RestoredCoverage{FromMs: 50, ToMs: 200, Outages: saved}})
	if got, want := outages(r, 0), fmt.Sprintf("60..70 200..%d ", began); got != want {
		t.Errorf("outages %q, want %q", got, want)
	}
}

func TestRestoreRegistersTheBackupsArchives(t *testing.T) {
	r := subscribed(t)
	client := &fsmpb.Client{Name: "db", Tokens: []string{"db"}, May: []string{journal.ArchiveRight}}
	must(r, &fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: client}}})
	for _, backlog := range []uint32{100, 200} { // the second finds the archive registered
		restore(r, &fsmpb.Restore{Archives: []*fsmpb.ArchiveProgress{{Client: "db", Backlog: backlog}}})
		if got := journal.ArchiveQueue(fsmtest.Data(r.M), "db", "pbx").Archive; got.GetBacklog() != 100 {
			t.Errorf("after a restore with a backlog of %d the archive is %v, want a backlog of 100", backlog, got)
		}
	}
}
