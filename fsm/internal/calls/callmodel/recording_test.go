package callmodel_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// recordingEvent applies an event of device A from a switch that numbers its events.
func recordingEvent(r *fsmtest.Rig, event string) {
	r.Fact(&fsmpb.Fact{Event: fmt.Sprint("e", r.Ordinal), Subscription: fmt.Sprint("s", r.Ordinal), Body: &fsmpb.Fact_Call{Call: r.Parse("A: " + event)}})
}

// restoredEvents applies a snapshot of A's call x, and lists the recording events that it causes.
func restoredEvents(r *fsmtest.Rig, known bool, recordings ...*fsmpb.Recording) string {
	r.Seen()
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "A", Began: r.Ordinal, CallsKnown: true, Calls: []*fsmpb.SnapshotCall{
		{Call: "x", State: fsmpb.ConnectionState_CONNECTED, RecordingsKnown: known, Recordings: recordings},
	}}}})
	var events []string
	for _, x := range r.Seen() {
		if c := x.GetCall(); c.GetMessage() != "" {
			events = append(events, fsmtest.Words(c.Type.String())+" "+c.Message)
		}
	}
	return strings.Join(events, ", ")
}

func TestSnapshotRestoresRecordingEvents(t *testing.T) {
	running, paused := []*fsmpb.Recording{{Message: "m"}}, []*fsmpb.Recording{{Message: "m", Paused: true}}
	for name, x := range map[string]struct {
		received string
		unknown  bool
		listed   []*fsmpb.Recording
		want     string
	}{
		"nothing lost":         {received: "Record", listed: running},
		"start lost":           {listed: running, want: "record m"},
		"start and pause lost": {listed: paused, want: "record m, suspendrecord m"},
		"pause lost":           {received: "Record", listed: paused, want: "suspendrecord m"},
		"resumption lost":      {received: "Record SuspendRecord", listed: running, want: "record m"},
		"stop lost":            {received: "Record", want: "stop m"},
		"stop received":        {received: "Record Stop"},
		"state not reported":   {received: "Record", unknown: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.Connected(t)
			r.Raise(state.LevelRecordings)
			for typ := range strings.FieldsSeq(x.received) {
				recordingEvent(r, typ+" x/A message=m")
			}
			for _, want := range []string{x.want, ""} {
				if got := restoredEvents(r, !x.unknown, x.listed...); got != want {
					t.Errorf("events %q, want %q", got, want)
				}
			}
		})
	}
}

func TestConferenceKeepsTheRecordingsOfBothCalls(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B", "C")
	r.Raise(state.LevelRecordings)
	r.Say(twoCallsOfA)
	recordingEvent(r, "Record x/A message=m")
	recordingEvent(r, "Record y/A message=n")
	r.Say("A: Conferenced x/A second=y/A other=C list=x/A<x/A,x/B<x/B,x/C<y/C")
	if got := restoredEvents(r, true, &fsmpb.Recording{Message: "n"}, &fsmpb.Recording{Message: "m"}); got != "" {
		t.Errorf("events %q, want none", got)
	}
	if got := restoredEvents(r, true, &fsmpb.Recording{Message: "m"}); got != "stop n" {
		t.Errorf("events %q, want the second recording's Stop", got)
	}
}

func TestRecordingsAreNotRestoredBelowTheirLevel(t *testing.T) {
	fsmtest.SingleRun(t, "it needs a lower level")
	r := fsmtest.Connected(t)
	r.Raise(state.LevelRecordings - 1)
	if got := restoredEvents(r, true, &fsmpb.Recording{Message: "m"}); got != "" {
		t.Errorf("events %q, want none", got)
	}
}
