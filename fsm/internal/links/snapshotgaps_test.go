package links_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// monitoredRig is a switch at exactly one feature level, with a client's monitor on each of A, B and C.
func monitoredRig(t *testing.T, level uint32, protocol string) *fsmtest.Rig {
	fsmtest.SingleRun(t, "it sets the level")
	r := fsmtest.NewRig(t, "A", "B", "C")
	r.Raise(level)
	fsmtest.Data(r.M).Switches.At("pbx").Protocol = protocol
	for i, device := range []string{"A", "B", "C"} {
		fsmtest.LayersOf(r.M).Store.Writers().Monitors.Put(&fsmpb.Monitor{Xref: uint64(i + 1), Session: 7, Switch: "pbx", Device: device, Claimed: true})
		r.Snapshot(device, r.Ordinal)
	}
	return r
}

// wantReports compares the devices that have received messagesLost since the last call.
func wantReports(r *fsmtest.Rig, want ...string) {
	r.Helper()
	var got []string
	for _, x := range r.Seen() {
		if s := x.GetStatus(); s.GetStatus() == state.StatusMessagesLost {
			got = append(got, s.Device)
		}
	}
	if !slices.Equal(got, want) {
		r.Errorf("messagesLost for %q, want %q", got, want)
	}
}

func TestSnapshotThatChangesAnOwnConnectionBeginsAGap(t *testing.T) {
	resync := func(r *fsmtest.Rig) {
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "pbx", Device: "A"}}})
	}
	deferEvent := func(r *fsmtest.Rig) {
		r.Change("A", func(d *fsmpb.Device) { d.VerifiedEpoch, d.DeferredEpoch, d.DeferredOrdinal = 0, r.Epoch, r.Ordinal })
	}
	for name, c := range map[string]struct {
		level   uint32
		request func(*fsmtest.Rig)
		calls   []string
		want    []string
	}{
		"another state":    {state.LevelSnapshotGaps, resync, []string{"x:connected"}, []string{"A"}},
		"an ended call":    {state.LevelSnapshotGaps, resync, nil, []string{"A"}},
		"a further call":   {state.LevelSnapshotGaps, resync, []string{"x:alerting", "y:hold"}, []string{"A"}},
		"no difference":    {state.LevelSnapshotGaps, resync, []string{"x:alerting"}, nil},
		"level 18":         {state.LevelSnapshotGaps - 1, resync, []string{"x:connected"}, nil},
		"a deferred event": {state.LevelSnapshotGaps, deferEvent, []string{"x:connected"}, nil},
		"an event that an earlier snapshot has settled": {state.LevelSnapshotGaps, func(r *fsmtest.Rig) {
			deferEvent(r)
			r.Snapshot("A", r.Ordinal, "x:alerting")
			resync(r)
		}, []string{"x:connected"}, []string{"A"}},
		"the first snapshot": {state.LevelSnapshotGaps, func(r *fsmtest.Rig) {
			r.Change("A", func(d *fsmpb.Device) { d.VerifiedEpoch, d.Compared = 0, false })
		}, []string{"x:connected"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			r := monitoredRig(t, c.level, "csta")
			r.Say("A: Delivered x/A calling=+55 called=A")
			c.request(r)
			r.Snapshot("A", r.Ordinal, c.calls...).Snapshot("A", r.Ordinal, c.calls...).WantVerified("A", true)
			wantReports(r, c.want...)
		})
	}
}

func TestGapIsReportedToTheOtherPartiesOfItsCalls(t *testing.T) {
	lose := func(r *fsmtest.Rig, device string) {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: device, Missed: true}}})
	}
	const ringing = "A: Originated x/A calling=A called=B\nB: Delivered x/B calling=A called=B"
	for _, protocol := range []string{"csta", "broadworks"} {
		t.Run(protocol+" callee", func(t *testing.T) {
			r := monitoredRig(t, state.LevelPartyGaps, protocol).Say(ringing)
			lose(r, "B")
			r.Snapshot("B", r.Ordinal, "x:connected")
			wantReports(r, "B", "A")
		})
		t.Run(protocol+" level 18", func(t *testing.T) {
			r := monitoredRig(t, state.LevelPartyGaps-1, protocol).Say(ringing)
			lose(r, "B")
			r.Snapshot("B", r.Ordinal, "x:connected")
			wantReports(r, "B")
		})
		t.Run(protocol+" all devices", func(t *testing.T) {
			r := monitoredRig(t, state.LevelPartyGaps, protocol).Say(ringing)
			lose(r, "")
			r.Snapshot("A", r.Ordinal, "x:connected calling=A called=B").Snapshot("B", r.Ordinal, "x:alerting calling=A called=B")
			wantReports(r, "A", "B")
		})
	}
	t.Run("callee that cannot be monitored", func(t *testing.T) {
		r := monitoredRig(t, state.LevelPartyGaps, "broadworks")
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "B", Category: "operation", Value: "invalidDeviceID"}}})
		r.Change("B", func(d *fsmpb.Device) { d.EventsLost = true }) // as after any gap of the whole switch
		r.Seen()
		sequenced(r, "A: Originated x/A calling=A called=B", "A: ConnectionCleared x/A")
		wantReports(r)
	})
	t.Run("call within the gap", func(t *testing.T) {
		r := monitoredRig(t, state.LevelPartyGaps, "broadworks")
		lose(r, "B")
		sequenced(r, "C: Originated y/C calling=C called=+55", "C: ConnectionCleared y/C")
		sequenced(r, "A: Originated x/A calling=A called=B", "A: ConnectionCleared x/A")
		wantReports(r, "A")
	})
}
