package state

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestColdRecordsKeepTheirSubjects(t *testing.T) {
	call := func(followers []uint64, devices ...string) *fsmpb.Record {
		ch := &fsmpb.CallChange{Followers: followers}
		for _, d := range devices {
			ch.Heard = append(ch.Heard, &fsmpb.Hearer{Device: d})
		}
		return &fsmpb.Record{Kind: &fsmpb.Record_Call{Call: ch}}
	}
	status := func(status, device string) *fsmpb.Record {
		return &fsmpb.Record{Kind: &fsmpb.Record_Status{Status: &fsmpb.StatusChange{Status: status, Device: device}}}
	}
	device, all := func(id string) Subject { return DeviceSubject("pbx", id) }, SwitchSubject("pbx")
	cases := []struct {
		name      string
		record    *fsmpb.Record
		subjects  []Subject
		forAnyone bool
	}{
		{"call", call([]uint64{7}, "1", "2"), []Subject{device("1"), device("2"), FollowerSubject(7), all}, false},
		{"large conference", call(nil, "1", "2", "3", "4", "5"), []Subject{device("1"), device("2"), device("3"), device("4"), device("5"), all}, true},
		{"relayed event", &fsmpb.Record{Kind: &fsmpb.Record_Relayed{Relayed: &fsmpb.RelayedEvent{Device: "1"}}}, []Subject{device("1")}, false},
		{"attachment", &fsmpb.Record{Kind: &fsmpb.Record_Session{Session: &fsmpb.SessionChange{Session: 7, Nonce: "x"}}}, []Subject{HolderSubject(7), ConnectionSubject("x")}, false},
		{"gap of a device", status(StatusMessagesLost, "1"), []Subject{GapSubject("pbx", "1"), AnyGapSubject("pbx"), device("1")}, false},
		{"gap of the switch", status(StatusMessagesLost, ""), []Subject{GapSubject("pbx", ""), AnyGapSubject("pbx"), device("")}, true},
		{"status", status(StatusNormal, ""), nil, true},
		{"change of link", &fsmpb.Record{Kind: &fsmpb.Record_Link{Link: new(fsmpb.LinkChange)}}, nil, true},
	}
	st := NewStore()
	entry(st, func(txn *Txn) {
		for _, c := range cases {
			c.record.Switch = "pbx"
			txn.Emit(c.record)
		}
		for range (feedWarm + 1) * feedChunk {
			txn.Emit(new(fsmpb.Record))
		}
	})
	others := []Subject{device("9"), DeviceSubject("other", "1"), SessionSubject(8), FollowerSubject(8)}
	st.txn.Feed.after(Position{}, func(i FeedItem) bool {
		c := cases[0]
		if got := i.Subjects(); i.record != nil || !slices.Equal(got, c.subjects) {
			t.Errorf("%s: subjects %x, want %x from a cold record", c.name, got, c.subjects)
		}
		if i.MayConcern(others) != c.forAnyone || slices.ContainsFunc(c.subjects, func(s Subject) bool { return !i.MayConcern([]Subject{s}) }) {
			t.Errorf("%s: may concern other subjects: %t, want %t, and each of its own", c.name, i.MayConcern(others), c.forAnyone)
		}
		cases = cases[1:]
		return len(cases) > 0
	})
	if len(cases) > 0 {
		t.Errorf("%d records are missing", len(cases))
	}
}
