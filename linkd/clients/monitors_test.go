package clients

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// A monitor on everything hears each event once, whoever else hears it; one that ended inside a gap
// is none, though it has no device either.
func TestWhoHears(t *testing.T) {
	all := newMonitors()
	all.put(newMonitor(&fsmpb.Monitor{Xref: 1, Type: fsmpb.MonitorType_EVERYTHING}))
	all.put(newMonitor(&fsmpb.Monitor{Xref: 2, Device: "1000"}))
	all.put(newMonitor(&fsmpb.Monitor{Xref: 3, Device: "1000", Type: fsmpb.MonitorType_CALL_TYPE}))
	all.put(newMonitor(&fsmpb.Monitor{Xref: 4, Call: 7, Type: fsmpb.MonitorType_CALL_TYPE}))
	all.put(endedMonitor(5))
	hear := func(what string, r *fsm.Record, want ...uint64) {
		t.Helper()
		var got []uint64
		_, hearers := all.hearers(r, false)
		for _, h := range hearers {
			got = append(got, h.Monitor.Xref)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: heard by %v, want %v", what, got, want)
		}
	}
	agent := func(device string) *fsm.Record {
		return &fsm.Record{Kind: &fsmpb.Record_Agent{Agent: &fsmpb.AgentChange{Device: device}}}
	}
	hear("a call", &fsm.Record{Kind: &fsmpb.Record_Call{Call: &fsmpb.CallChange{Call: 7,
		Heard: []*fsmpb.Hearer{{Device: "1000"}, {Device: "1001"}}, Followers: []uint64{3, 4}}}}, 1, 2, 3, 4)
	hear("the end of a call", &fsm.Record{Kind: &fsmpb.Record_Call{Call: &fsmpb.CallChange{Type: fsmpb.EventType_CALL_CLEARED}}}, 1)
	hear("an agent", agent("1000"), 1, 2)
	hear("another agent", agent("1001"), 1)
	hear("a status", &fsm.Record{Kind: &fsmpb.Record_Status{Status: new(fsmpb.StatusChange)}})
	all.drop(5)
	all.drop(1)
	hear("without it", agent("1001"))
}

// Who comes back to a monitor on everything missed every event of its switch, each once.
func TestGapOfEverything(t *testing.T) {
	f, x := newFeatures(t, 0), new(Gaps)
	from := f.feed().Last()
	f.happen(10)
	c := &Conn{l: &Listener{place: Place{Switch: "pbx"}}}
	at, err := x.of(f.feed(), c.subjectOf(newMonitor(&fsmpb.Monitor{Xref: 1, Type: fsmpb.MonitorType_EVERYTHING})), from, f.feed().Last())
	if err != nil || len(at) != 20 {
		t.Errorf("missed %d events, %v, want 20", len(at), err)
	}
}
