package backup

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"google.golang.org/protobuf/proto"
)

func twoRecords() []*fsmpb.CallRecord {
	return []*fsmpb.CallRecord{
		{Id: 1001, Switch: grouptest.Switch, Ended: true, BeganMs: 5, ChangedMs: 10, Parties: []*fsmpb.CallParty{{Device: "caller"}}},
		{Id: 1002, Switch: grouptest.Switch, Ended: true, BeganMs: 6, ChangedMs: 11, Into: 7, ConsultedFrom: 8, Continues: 9, FirstEvent: 10},
	}
}

func twoCalls() *fsmpb.Restore {
	return &fsmpb.Restore{Switch: grouptest.Switch, Calls: grouptest.SavedCalls(twoRecords()...)}
}

func TestSavedRecordsHavePublicIDs(t *testing.T) {
	p, want := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel), twoCalls()
	restore(t, p, want)
	data, err := slices.Collect(clusterOf(p).Parts())[1].Encode()
	got := new(fsmpb.Restore)
	if err != nil || proto.Unmarshal(data, got) != nil || got.Coverage.GetOldestCall() != 1001 {
		t.Fatalf("saved %v: %v", got, err)
	}
	if want.Coverage = got.Coverage; !proto.Equal(got, want) {
		t.Errorf("saved %v, want %v", got, want)
	}
}

func TestPartHasTheBytesOfItsMessage(t *testing.T) {
	r := twoCalls()
	r.LastCallId, r.Tokens = 2000, []*fsm.Token{token("crm", 1, "own", 0)}
	r.Archives, r.Coverage = []*fsmpb.ArchiveProgress{{Client: "db"}}, &fsmpb.RestoredCoverage{}
	want, _ := r.MarshalVT()
	if got, err := partOf(t, r).Encode(); err != nil || !bytes.Equal(got, want) {
		t.Errorf("encoded as %x (%v), want %x", got, err, want)
	}
}

func TestDamagedRecordIsRejected(t *testing.T) {
	good, _ := twoCalls().MarshalVT()
	for damage, want := range map[string]string{"\x06call\xffr": "CallParty.device contains invalid UTF-8", "\x07caller": "malformed"} {
		_, err := ReadPart(bytes.Replace(good, []byte("\x06caller"), []byte(damage), 1))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", damage, err, want)
		}
	}
}

func TestOnlyTheSameCallsCountAsKept(t *testing.T) {
	p, saved := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel), twoCalls()
	if n := partOf(t, saved).CallsIn(p.View()); n != 0 {
		t.Errorf("%d calls before the restore, want 0", n)
	}
	restore(t, p, saved)
	if n := partOf(t, saved).CallsIn(p.View()); n != 2 {
		t.Errorf("%d calls after the restore, want 2", n)
	}
	records := twoRecords()
	records[0].BeganMs++
	saved.Calls = grouptest.SavedCalls(records...)
	if n := partOf(t, saved).CallsIn(p.View()); n != 1 {
		t.Errorf("%d calls if one only shares its ID, want 1", n)
	}
}
