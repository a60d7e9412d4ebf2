package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// talkingPhone has a call at A, whose events have had no gap.
func talkingPhone(t *testing.T, level uint32) *fsmtest.Rig {
	r := fsmtest.NewRig(t, "A")
	r.Raise(level)
	r.Change("A", func(d *fsmpb.Device) { d.Compared = true })
	return r.Say("A: Delivered x/A calling=55 called=A\nA: Established x/A calling=55 called=A")
}

func flap(r *fsmtest.Rig) {
	for _, typ := range []fsmpb.EventType{fsmpb.EventType_OUT_OF_SERVICE, fsmpb.EventType_BACK_IN_SERVICE} {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: typ, Device: "A", Via: "A"}}})
	}
}

// serveSnapshots lets seconds pass in which the link takes the snapshots that are due, and counts them.
func serveSnapshots(r *fsmtest.Rig, seconds int, calls ...string) (n int) {
	for range seconds {
		for d := range r.M.View().Unverified("pbx") {
			r.Snapshot(d.Id, r.Ordinal, calls...)
			n++
		}
		r.Pass(state.Second)
	}
	return n
}

func TestReturnToServiceClearsACallThatEndedMeanwhile(t *testing.T) {
	for level, want := range map[uint32]string{state.LevelServiceReturns - 1: "1 55=connected A=connected", state.LevelServiceReturns: ""} {
		r := talkingPhone(t, level)
		flap(r)
		serveSnapshots(r, 8)
		r.WantCalls(want)
	}
}

func TestReturnToServiceKeepsALiveCall(t *testing.T) {
	r := talkingPhone(t, state.LevelServiceReturns)
	flap(r)
	r.Seen()
	if n := serveSnapshots(r, 30, "x:connected"); n != 1 {
		t.Errorf("%d snapshots, want 1", n)
	}
	r.Want("")
}

func TestLateClearingAfterAReturnIsNotDuplicated(t *testing.T) {
	r := talkingPhone(t, state.LevelServiceReturns)
	flap(r)
	r.Seen()
	serveSnapshots(r, 1)
	r.Want("").Say("A: ConnectionCleared x/A").WantCalls("").Seen()
	serveSnapshots(r, 30)
	r.Want("")
}

func TestFlappingPhoneGetsFewSnapshotsAndOneAfterItsLastReturn(t *testing.T) {
	r := talkingPhone(t, state.LevelServiceReturns)
	n := 0
	for range 25 {
		flap(r)
		n += serveSnapshots(r, 1, "x:connected")
	}
	if n != 3 {
		t.Errorf("%d snapshots in 25 s, want 3", n)
	}
	serveSnapshots(r, 15)
	r.WantCalls("")
}

func TestSnapshotFromBeforeAReturnIsRepeated(t *testing.T) {
	r := talkingPhone(t, state.LevelServiceReturns)
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "pbx", Device: "A", ForClient: true}}})
	began := r.Ordinal
	flap(r)
	r.Snapshot("A", began, "x:connected")
	serveSnapshots(r, 8)
	r.WantCalls("")
}

func TestSnapshotForAReturnSurvivesAFailover(t *testing.T) {
	r := talkingPhone(t, state.LevelServiceReturns)
	flap(r)
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch, NameEpoch: r.Epoch}, nil)
	serveSnapshots(r, 8)
	r.WantCalls("")
}

func TestRegistrationAfterAnOutageChecksThePhonesCalls(t *testing.T) {
	r := talkingPhone(t, state.LevelServiceReturns)
	r.Change("A", func(d *fsmpb.Device) { d.ServiceFrom, d.Service = fsmpb.ServiceFrom_FROM_REGISTER, fsmtest.Out })
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Site: "east"}}}},
		&fsmpb.Command{Kind: &fsmpb.Command_SignOns{SignOns: &fsmpb.SignOns{Items: []*fsmpb.SignOns_Item{
			{Switch: "pbx", Device: "A", By: "phone", Site: "east", LifeMs: state.Hour, From: fsmpb.ServiceFrom_FROM_REGISTER},
		}}}})
	serveSnapshots(r, 8)
	r.WantCalls("")
}
