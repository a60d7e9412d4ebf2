package tracks_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

const (
	offered  = "A: Delivered x/A calling=+1 called=7000 last=7000 local=alerting data=account\n"
	answered = offered + "A: Established x/A calling=+1 called=7000 local=connected\n"
	diverted = offered + "A: Diverted x/A to=7000 local=null"
	returned = "B: Delivered x/B calling=+1 called=7000 local=alerting"
)

// withAndWithoutRelay runs a test on two new rigs.
func withAndWithoutRelay(t *testing.T, name string, test func(rig)) {
	for _, relay := range []bool{true, false} {
		t.Run(fmt.Sprint(name, ", relay ", relay), func(t *testing.T) {
			test(rig{newRig(t, state.MaxLevel, "").SetRelay(relay)})
		})
	}
}

func (r rig) record(call uint64) *fsmpb.CallRecord {
	record, _ := r.M.View().CallRecord("pbx", call)
	return record
}

func (r rig) wantData(call uint64, want string) {
	r.Helper()
	c, live := r.M.View().Call(call)
	if got := string(c.GetData().GetCorrelator()); !live || got != want {
		r.Errorf("call %d: live %t with the data %q, want %q", call, live, got, want)
	}
}

// wantRelayed is want if the relay is on.
func (r rig) wantRelayed(lines ...string) {
	r.Helper()
	if fsmtest.Data(r.M).Relayed("pbx") {
		r.want(lines...)
	}
}

func TestCallReturnsFromAnUnmonitoredQueue(t *testing.T) {
	for name, exit := range map[string]string{
		"diverted":             diverted,
		"taken back":           offered + "A: ConnectionCleared x/A cause=callNotAnswered local=null",
		"single-step transfer": answered + "A: Transferred x/A other=7000 list=x/+1<x/+1 local=null",
		"consultation": answered + `A: Held x/A local=hold
			A: Originated y/A calling=A called=7001 local=connected
			A: Queued y/7001 calling=A called=7001 local=connected
			A: Transferred x/A second=y/A other=7001 list=x/+1<x/+1,x/7001<y/7001 local=null`,
	} {
		withAndWithoutRelay(t, name, func(r rig) {
			r.Copies(exit).Pass(14 * state.Minute).Seen()
			r.Copies(returned + "\nB: Established x/B calling=+1 called=7000 local=connected")
			r.wantRelayed("B: delivered 1", "B: established 1")
			r.Pass(state.Hour).WantCalls("1 +1=connected B=connected")
			r.wantData(1, "account")
			if record := r.record(1); record.Ended || record.Outcome != fsmpb.CallRecord_ANSWERED {
				r.Errorf("the record is %v", record)
			}
		})
	}
}

func TestCallAtAnUnmonitoredQueueOutlastsAGap(t *testing.T) {
	withAndWithoutRelay(t, "other link", func(r rig) {
		r.Copies(diverted).Pass(2 * state.Minute).Failover(devices...)
		r.snapshot("A").snapshot("B").snapshot("Q").Pass(2 * state.Minute)
		r.Copies("B: Delivered y/B calling=+1 called=7000 local=alerting").WantCalls("1 +1=connected B=alerting")
		r.wantRelayed("B: delivered 1")
	})
}

func TestReusedIDTakesNothingFromACallAtAnUnmonitoredQueue(t *testing.T) {
	for name, c := range map[string]struct{ event, want string }{
		"another caller":   {"B: Delivered x/B calling=+2 called=7000 last=7001 local=alerting", "B: delivered 2"},
		"an unknown one":   {"B: Delivered x/B calling=? called=7000 last=7001 local=alerting", "B: delivered 2"},
		"a redial":         {"B: Delivered x/B calling=+1 called=B cause=newCall local=alerting", "B: delivered 2"},
		"a pickup":         {"B: Established x/B calling=+2 called=900 local=connected", "B: established 2"},
		"an outbound call": {"A: ServiceInitiated x/A local=initiated", "A: serviceinitiated 2"},
	} {
		withAndWithoutRelay(t, name, func(r rig) {
			r.Copies(diverted).Pass(2 * state.Minute).Seen()
			r.Copies(c.event)
			r.wantRelayed(c.want)
			r.wantData(2, "")
			if !r.record(1).Ended {
				r.Error("the first record is still open")
			}
		})
	}
}

func TestRecordOfACallThatNeverReturnsEndsWhenItLeft(t *testing.T) {
	for destination, waitMS := range map[string]int64{
		"7000": 15 * state.Minute, "7001": state.Minute, "+2": state.Minute, "01715550123": state.Minute, "7001 cause=distributed": state.Minute,
	} {
		r := newRig(t, state.MaxLevel, offered+"A: Diverted x/A local=null to="+destination)
		leftMS := r.record(1).ChangedMs
		r.Pass(waitMS - 1).WantCalls("1 +1=connected").Pass(1).WantCalls("")
		if record := r.record(1); !record.Ended || record.ChangedMs != leftMS || record.Outcome != fsmpb.CallRecord_TRANSFERRED {
			t.Errorf("diverted to %s at %d, the record is %v", destination, leftMS, record)
		}
	}
}

func TestUnknownExtensionCountsAsAQueueBelowLevelDepartures(t *testing.T) {
	for destination, waitMS := range map[string]int64{
		"7001": 15 * state.Minute, "+2": state.Minute, "01715550123": state.Minute, "7001 cause=distributed": state.Minute,
	} {
		r := newRig(t, state.LevelDepartures-1, offered+"A: Diverted x/A local=null to="+destination)
		r.Pass(waitMS - 1).WantCalls("1 +1=connected").Pass(1).WantCalls("")
	}
}

func TestCallWhoseIDIsTakenStopsWaitingAtItsQueue(t *testing.T) {
	r := newRig(t, state.MaxLevel, diverted)
	r.Copies("B: ServiceInitiated x/B local=initiated").Pass(state.Minute).WantCalls("2 B=initiated")
}

func TestTransferToAnUnmonitoredColleagueEndsTheCall(t *testing.T) {
	newRig(t, state.MaxLevel, answered+"A: Transferred x/A other=900 list=x/+1<x/+1 local=null").WantCalls("")
}

// Only linger may clear a call while there is no link. Its record is then suspended, which costs applications a reset.
func TestWaitAtAnUnmonitoredQueueEndsDuringAChangeOfLink(t *testing.T) {
	const queueWait = 15 * state.Minute
	for name, returns := range map[string]bool{"it has returned": true, "it never returns": false} {
		withAndWithoutRelay(t, name, func(r rig) {
			r.Lingering("forever").Copies(diverted).Pass(queueWait - state.Second)
			r.Down().Pass(2 * state.Second).WantCalls("1 +1=connected")
			r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch, NameEpoch: r.Epoch}, func() {})
			if returns {
				r.Copies(returned)
			}
			r.Pass(5 * state.Minute)
			if record := r.record(1); record.Ended == returns || record.Gap {
				r.Errorf("the record is %v", record)
			}
			if last := fsmtest.Data(r.M).Journals.At("pbx").LastGap; last != 0 {
				r.Errorf("journal event %d is a reset", last)
			}
		})
	}
}
