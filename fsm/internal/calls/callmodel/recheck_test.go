package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// The snapshot that follows such a response may overtake a new call's first event, like any other.
func TestEventDuringAQueryLeavesTheCallsTrusted(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelDoubtedQueries)
	r.Snapshot("A", r.Ordinal)
	began := r.Ordinal
	r.Agent("agentloggedon", "7", "g1")
	r.Seen()
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "A", Began: began, AgentsKnown: true}}})
	r.WantVerified("A", false)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
		Device: "A", Began: r.Ordinal, CallsKnown: true, Calls: []*fsmpb.SnapshotCall{{Call: "x", State: fsmpb.ConnectionState_ALERTING}},
	}}})
	r.Want("")
}

func TestRepairAfterTheLastTryIsReportedAgain(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Raise(state.LevelLateRepair)
	r.Change("A", func(d *fsmpb.Device) { d.VerifiedEpoch, d.EventsLost = 0, true })
	for range 3 {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
			Device: "A", Began: r.Ordinal, Error: "systemResourceAvailibility/resourceBusy"}}})
	}
	r.Want("status messagesLost A")
	r.Change("A", callmodel.MarkForResync) // as for a client's snapshot
	r.Snapshot("A", r.Ordinal)
	r.Want(`1 unsynced A connected>null
		1 connectioncleared* A | A=null B=connected
		status messagesLost A`)
}

func TestDeviceIsResyncedAgainIfItsGapEndsWithAnUnreadSnapshot(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Raise(state.LevelUnreadSnapshots)
	r.Change("A", func(d *fsmpb.Device) { d.VerifiedEpoch, d.EventsLost = 0, true })
	for _, call := range []string{"p", "q", "r"} { // in each span, A leaves a call that the model lacks
		began := r.Ordinal
		r.Say("A: ConnectionCleared " + call + "/A")
		r.Snapshot("A", began)
	}
	r.Want("status messagesLost A")
	r.WantVerified("A", false)
	r.Snapshot("A", r.Ordinal)
	r.Want(`1 unsynced A connected>null
		1 connectioncleared* A | A=null B=connected
		status messagesLost A`)
	r.WantVerified("A", true)
}

func TestUnreadSnapshotsRunOutOfTriesAfterTheGapIsReported(t *testing.T) {
	r := fsmtest.Connected(t)
	r.Raise(state.LevelUnreadSnapshots)
	r.Change("A", func(d *fsmpb.Device) { d.VerifiedEpoch, d.EventsLost = 0, true })
	for _, call := range []string{"p", "q", "r", "s", "t", "u"} {
		r.WantVerified("A", false)
		began := r.Ordinal
		r.Say("A: ConnectionCleared " + call + "/A")
		r.Snapshot("A", began)
	}
	r.WantVerified("A", true)
}
