package tracks_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

const (
	holding     = talking + " data=account linkage=L\nA: Held x/A local=hold"
	consulting  = "A: Originated z/A calling=A called=B cause=consultation local=connected"
	listedFirst = "y:hold " + customer + "hold"
	listedNext  = "w:hold calling=+2 called=A parties=+2:connected,A:hold"
	listedOwn   = "z:connected calling=A called=B parties=A:connected"
)

func (r rig) wantConsultation(from uint64, data string) {
	r.Helper()
	r.wantData(2, data)
	if got := r.record(2).GetConsultedFrom(); got != from {
		r.Errorf("the record is consulted from call %d, want %d", got, from)
	}
}

func TestConsultationWaitsForTheSnapshotOfItsDevice(t *testing.T) {
	failure := &fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "A", Error: "generic"}}}
	for name, c := range map[string]struct {
		end  func(rig)
		from uint64
		data string
	}{
		"the same customer": {func(r rig) { r.snapshot("A", listedFirst, listedOwn) }, 1, "account"},
		"the next customer": {func(r rig) { r.snapshot("A", listedNext, listedOwn) }, 3, ""},
		"both":              {func(r rig) { r.snapshot("A", listedFirst, listedNext, listedOwn) }, 3, ""},
		"deadline":          {func(r rig) { r.Pass(5 * state.Second) }, 0, ""},
		"failed snapshot":   {func(r rig) { r.Fact(failure) }, 0, ""},
	} {
		withAndWithoutRelay(t, name, func(r rig) {
			r.Copies(holding).Pass(state.Second).Failover(devices...).Copies(consulting)
			r.want().wantAwaited("A")
			r.M = fsmtest.CheckRestored(r.T, r.M)
			c.end(r)
			r.wantAwaited().wantConsultation(c.from, c.data)
		})
	}
}

func TestTransferContinuesACallThatWasFoundAfterItsConsultation(t *testing.T) {
	r := afterGap(t, holding)
	r.Copies(consulting + "\nA: Delivered z/B calling=A called=B local=connected")
	r.snapshot("A", listedNext, listedOwn+",B:alerting")
	r.Copies("A: Transferred w/A second=z/A other=B list=z/+2<w/+2,z/B<z/B local=null")
	if record := r.record(2); record.Calling != "+2" || record.Direction != fsmpb.CallRecord_INBOUND {
		t.Errorf("the record is %v", record)
	}
}

func TestSecondConsultationOfAColleagueInAGapIsANewCall(t *testing.T) {
	const rings = "B: Delivered z/B calling=A called=B cause=consultation local=alerting"
	r := afterGap(t, rings+" data=account")
	r.Copies(rings)
	r.snapshot("B", "z:alerting calling=A called=B parties=A:connected,B:alerting")
	r.want("B: delivered 2", "B: connectioncleared* 1").wantData(2, "")
}

func TestConsultationAfterAnIdentifiedHoldDoesNotWait(t *testing.T) {
	r := afterGap(t, talking+" data=account linkage=L")
	r.Copies("A: Held y/A local=hold linkage=L\n" + consulting)
	r.want("A: held 1", "A: originated 2").wantConsultation(1, "account")
}

func TestConsultationInheritsAfterAHotFailover(t *testing.T) {
	r := newRig(t, state.MaxLevel, holding)
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, nil)
	r.Copies(consulting)
	r.want("A: originated 2").wantConsultation(1, "account")
}

func TestConsultationInheritsNothingAfterAnUnrepairedGap(t *testing.T) {
	r := afterGap(t, holding)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "A", Unrepaired: true}}})
	r.Copies(consulting).Pass(5 * state.Second)
	r.wantConsultation(0, "")
}

func TestConsultationOnASoftswitchInheritsNothingStale(t *testing.T) {
	r := newRig(t, state.MaxLevel, "")
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "broadworks"}}}})
	r.Say(holding).Pass(state.Minute)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "A", Missed: true}}})
	r.Say(consulting)
	r.wantConsultation(0, "")
}
