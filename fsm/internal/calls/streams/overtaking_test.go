package streams_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestMergerWaitsForTheControllersLaggingMonitor(t *testing.T) {
	const transfer = ": Transferred x/100 second=y/100 other=300 list=y/200<x/200,y/300<y/300"
	r := gapRig{fsmtest.NewRig(t, "100", "200", "300")}
	r.Raise(state.LevelContinuity)
	r.Say("100: Delivered x/100 calling=200 called=100\n100: Established x/100").Seen()
	r.Say("200" + transfer + "\n200: Established y/300").Want("")
	r.Snapshot("200", r.Ordinal, "y:connected parties=200:connected,300:connected").Want("")
	r.Say("100: Held x/100\n100: Originated y/100 calling=100 called=300\n100: Delivered y/300 calling=100 called=300").Seen()
	r.Say("100" + transfer).Want(`2 delivered 300 | 100=connected 300=alerting
		1 transferred 100 +2=2 | 200=connected 100=null 300=alerting
		2 established 300 | 200=connected 300=connected`)
}

func TestMergerWaitsAlthoughAnEndedCallHadTheConsultationsID(t *testing.T) {
	r := gapRig{fsmtest.NewRig(t, "100", "200", "300")}
	r.Raise(state.LevelContinuity)
	r.Say("300: Delivered y/300 calling=+1 called=300\n300: ConnectionCleared y/300")
	r.Say("100: Delivered x/100 calling=200 called=100\n100: Established x/100").Seen()
	r.Say("200: Transferred x/100 second=y/100 other=300 list=y/200<x/200,y/300<y/300").Want("")
}

func TestLaggingMergerDoesNotBringBackAPartyThatLeft(t *testing.T) {
	const transfer = ": Transferred x/100 second=y/100 other=300 list=y/200<x/200,y/300<y/300"
	r := gapRig{fsmtest.NewRig(t, "100", "200", "300")}
	r.Raise(state.LevelContinuity)
	r.Say("100: Delivered x/100 calling=200 called=100\n100: Established x/100").Seen()
	r.Say("200" + transfer + "\n200: ConnectionCleared y/200").Want("")
	r.Snapshot("200", r.Ordinal).Want("")
	r.Say("100: Held x/100\n100: Originated y/100 calling=100 called=300\n100: Delivered y/300 calling=100 called=300").Seen()
	r.Say("100" + transfer).Want(`2 delivered 300 | 100=connected 300=alerting
		1 transferred 100 +2=2 | 200=connected 100=null 300=alerting
		2 connectioncleared 200 | 200=null 300=alerting`)
}

func TestEventsWaitForAMergerOnlyUntilASnapshotIsApplied(t *testing.T) {
	r := gapRig{fsmtest.NewRig(t, "100", "200")}
	r.Raise(state.LevelContinuity)
	r.Say("100: Delivered x/100 calling=200 called=100\n100: Established x/100").Seen()
	r.Say("200: Transferred x/100 second=y/100 other=+2 list=x/200<x/200,x/+2<y/+2\n200: Held x/200").Want("")
	r.Change("200", callmodel.MarkForResync)
	r.Snapshot("200", r.Ordinal, "x:hold").Want("1 held 200 | 200=hold 100=connected")
}

func TestLateCopyDoesNotRingADeviceThatHasLeft(t *testing.T) {
	r := gapRig{fsmtest.NewRig(t, "100", "200", "300")}
	r.Raise(state.LevelContinuity)
	r.Say(`100: Delivered x/100 calling=200 called=100
		100: Established x/100
		300: Delivered x/300 calling=200 called=300
		300: ConnectionCleared x/200
		300: ConnectionCleared x/300
		200: Transferred x/100 other=300 list=x/200<x/200`).Seen()
	r.Say("200: Delivered x/300 calling=200 called=300").Pass(state.Second).Want("")
}

func TestEventsThatWaitForAMergerAreReportedIfSnapshotsFail(t *testing.T) {
	r := gapRig{fsmtest.NewRig(t, "100", "200")}
	r.Raise(state.LevelContinuity)
	fsmtest.LayersOf(r.M).Store.Writers().Monitors.Put(&fsmpb.Monitor{Xref: 1, Session: 7, Switch: "pbx", Device: "200", Claimed: true})
	r.Say("100: Delivered x/100 calling=200 called=100\n100: Established x/100").Seen()
	r.Say("200: Transferred x/100 second=y/100 other=+2 list=x/200<x/200,x/+2<y/+2\n200: Held x/200").Want("")
	for range fsmtest.Data(r.M).Settings.SnapshotTries {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "200", Began: r.Ordinal, Error: "serviceNotSupported"}}})
	}
	r.want("200: messagesLost")
	r.WantCalls("1 200=hold 100=connected")
}

func TestTurningTheRelayOnRepairsADeviceWhoseEventsWait(t *testing.T) {
	r := newGapRig(t, "")
	r.SetRelay(false).Say("100: Delivered x/100 calling=200 called=100\n100: Established x/100").Seen()
	r.Say("200: Transferred x/100 second=y/100 other=300 list=y/200<x/200,y/300<y/300\n200: ConnectionCleared y/200").Want("")
	r.SetRelay(true)
	r.Snapshot("200", r.Ordinal)
	want := []string{"200: connectioncleared* 1/200", "200: messagesLost"}
	if fsmtest.AtHighest() {
		want = append(want, "100: messagesLost") // the other party of its call
	}
	r.want(want...)
	if d, _ := r.M.View().Device("pbx", "200"); len(d.HeldEvents) > 0 {
		t.Errorf("%d events still wait", len(d.HeldEvents))
	}
}

func TestLateStartOfATransferredConsultationIsNoNewCall(t *testing.T) {
	r := gapRig{fsmtest.NewRig(t, "100", "200")}
	r.Raise(state.LevelContinuity)
	r.Say("100: Delivered x/100 calling=+1 called=100\n100: Established x/100")
	r.Say(`200: Delivered y/200 calling=100 called=200
		200: Transferred x/100 second=y/100 other=200 list=y/+1<x/+1,y/200<y/200
		200: ConnectionCleared y/+1
		200: ConnectionCleared y/200`).Seen()
	r.Say("100: Held x/100\n100: ServiceInitiated y/100\n100: Originated y/100 calling=100 called=200").Want("")
}

func TestLateCopyOfASingleStepTransferIsNotTheExitOfItsMonitor(t *testing.T) {
	const transfer, delivered = ": Transferred x/100 other=300 list=x/200<x/200", ": Delivered x/300 calling=200 called=300"
	r := gapRig{fsmtest.NewRig(t, "100", "200", "300")}
	r.Raise(state.LevelContinuity)
	r.Say("200: Delivered x/200 calling=100 called=200\n200: Established x/200")
	r.Say("100" + transfer + "\n300" + delivered + "\n300: ConnectionCleared x/200\n300: ConnectionCleared x/300").Seen()
	r.Say("200" + transfer + "\n200" + delivered).Want("")
}
