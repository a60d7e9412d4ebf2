package streams_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

const inbound = "100: Delivered x/100 calling=+1 called=100 local=alerting\n100: Established x/100 calling=+1 called=100 local=connected"

// hotFailover continues all monitors and call IDs in a new epoch.
func (r gapRig) hotFailover() gapRig {
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch, NameEpoch: r.Epoch}, nil)
	r.Seen()
	return r
}

func TestSnapshotThatOvertookEventsChangesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		snapshot   []string
		late, want string
	}{
		"a new state": {[]string{"x:hold"}, "100: Held x/100 local=hold", "100: held 1/100"},
		"an end":      {nil, "100: ConnectionCleared x/100 local=null", "100: connectioncleared 1/100"},
		"a new call":  {[]string{"x:connected", "y:alerting"}, "100: Delivered y/100 calling=+2 local=alerting", "100: delivered 2/100"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newGapRig(t, inbound).hotFailover()
			r.Snapshot("100", r.Ordinal, c.snapshot...).WantVerified("100", true)
			r.Pass(3*state.Second).Copies(c.late).Pass(2*state.Second).WantVerified("100", false)
			r.Snapshot("100", r.Ordinal, c.snapshot...).WantVerified("100", true)
			r.want(c.want)
		})
	}
}

func TestDifferenceThatOutlastsAnyLagIsAGap(t *testing.T) {
	r := newGapRig(t, inbound).hotFailover()
	r.Snapshot("100", r.Ordinal).Pass(5 * state.Second)
	r.Snapshot("100", r.Ordinal).WantVerified("100", false)
	r.want()
	r.Snapshot("100", r.Ordinal).WantVerified("100", true)
	r.want("100: connectioncleared* 1/100", "100: messagesLost")
}

// The device's other clients have not seen that snapshot.
func TestClientsSnapshotDoesNotReplaceTheRepairOfAGap(t *testing.T) {
	r := newGapRig(t, "")
	request := r.Client()
	r.reclaim(nil).Change("100", func(d *fsmpb.Device) { d.Compared = false }) // as after a refused monitor
	intent := request(&fsmpb.Request{Service: fsmpb.Service_RELAYED, Device: "100", Relay: &fsmpb.Relay{Name: "SnapshotDevice", Query: true}})
	r.Fact(&fsmpb.Fact{Verbatim: &fsmpb.Verbatim{Calls: []string{"x"}}, Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{
		Intent: intent, Result: fsmpb.OutcomeResult_DONE,
		Reported: &fsmpb.DeviceSnapshot{Device: "100", CallsKnown: true, Calls: []*fsmpb.SnapshotCall{{Call: "x", State: fsmpb.ConnectionState_CONNECTED}}},
	}}})
	r.Snapshot("100", r.Ordinal, "x:connected calling=900 called=100 parties=900:connected,100:connected")
	r.want("100: delivered* 1/100", "100: established* 1/100", "100: messagesLost")
}

func TestStuckCallEndsWithTheNextLeadersResync(t *testing.T) {
	r := newGapRig(t, "100: Delivered x/100 calling=+1 called=100 local=alerting").reclaim(nil)
	r.Snapshot("100", r.Ordinal).WantCalls("1 +1=connected") // it may have moved to another device
	r.reclaim(nil)
	for _, device := range []string{"100", "200", "300"} {
		r.Snapshot(device, r.Ordinal)
	}
	r.WantCalls("")
}

func TestControllersLateEventsDoNotUndoItsConference(t *testing.T) {
	const (
		conferenced = ": Conferenced x/100 second=y/100 other=200 local=connected list=x/+1<x/+1,x/100<x/100,x/200<y/200"
		want        = "1 +1=connected 100=connected 200=connected"
	)
	r := newGapRig(t, inbound+`
		200: Delivered y/200 calling=100 called=200 local=alerting
		200: Established y/200 calling=100 called=200 local=connected
		200`+conferenced)
	r.Copies("100: Held x/100 local=hold").WantCalls(want)
	r.Copies("100" + conferenced).WantCalls(want)
	r.Copies("100: Held x/100 local=hold").WantCalls("1 +1=connected 100=hold 200=connected")
}

func TestReusedCallIDIsANewCall(t *testing.T) {
	const next = "200: Delivered x/200 calling=+2 called=200 cause=distributed local=alerting"
	for name, c := range map[string]struct{ end, start, want string }{
		"after the end":              {"100: ConnectionCleared x/100 local=null", next, "200: delivered 2/200"},
		"after a diversion":          {"100: Diverted x/100 local=null", next, "200: delivered 2/200"},
		"by the device that it left": {"100: Diverted x/100 local=null", "100: ServiceInitiated x/100 local=initiated", "100: serviceinitiated 2/100"},
		"but not by the same caller": {"100: Diverted x/100 local=null", "200: Delivered x/200 calling=+1 called=100 local=alerting", "200: delivered 1/200"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newGapRig(t, "100: Delivered x/100 calling=+1 called=100 local=alerting\n"+c.end)
			r.Copies(c.start)
			r.want(c.want)
		})
	}
}

func TestCallThatBeganAndEndedAroundAGapIsNotTheOldOne(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := newGapRig(t, inbound).reclaim(nil)
	r.Copies("100: Retrieved y/100 local=connected\n100: ConnectionCleared y/100 local=null")
	r.Snapshot("100", r.Ordinal)
	r.want("100: delivered* 2/100", "100: established* 2/100", "100: held* 2/100", "100: retrieved 2/100", "100: connectioncleared 2/100",
		"100: connectioncleared* 1/100", "100: messagesLost")
}

func TestHeldEventsPrecedeTheReuseOfTheirCallID(t *testing.T) {
	r := newGapRig(t, "").reclaim(nil)
	r.Copies("100: Established y/100 calling=+1 local=connected\n100: ConnectionCleared y/100 local=null")
	r.Copies("200: Delivered y/200 calling=+2 called=200 local=alerting")
	r.want("100: delivered* 1/100", "100: established 1/100", "100: connectioncleared 1/100", "200: delivered 2/200")
}

func TestIDOfACallThatEndedBeforeAGapIsVoid(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := newGapRig(t, inbound+"\n100: ConnectionCleared x/100 local=null").reclaim(nil)
	r.Copies("200: Held x/200 local=hold").Pass(state.Second)
	r.want("200: delivered* 2/200", "200: established* 2/200", "200: held 2/200")
}

func TestRestartBehindALinkVoidsTheIDOfAnEndedCall(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := newGapRig(t, inbound+"\n100: ConnectionCleared x/100 local=null")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: state.StatusEnabled}}})
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "200", Up: true}}})
	r.Copies("200: Diverted x/300 local=connected").Pass(state.Second)
	r.want("200: delivered* 2/200", "200: established* 2/200", "200: diverted 2/300")
}

func TestCallersNextCallUnderTheSameIDIsAnother(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := newGapRig(t, "100: Originated x/100 calling=100 called=+1 local=connected\n100: Established x/+1 calling=100 called=+1 local=connected").reclaim(nil)
	r.Snapshot("200", r.Ordinal, "x:alerting calling=100 called=200 parties=100:connected,200:alerting")
	r.want("200: delivered* 2/200", "200: messagesLost")
}

func TestAnswerThatCannotWaitForTheSnapshotKeepsTheCallersID(t *testing.T) {
	r := newGapRig(t, "100: Delivered x/100 calling=+1 called=100 local=alerting").reclaim(nil)
	r.Copies("100: Established y/100 calling=+1 called=100 local=connected").Pass(state.Second)
	r.Snapshot("100", r.Ordinal, "y:connected calling=+1 parties=+1:connected,100:connected")
	r.want("100: established 1/100", "100: messagesLost")
}

// 100 was busy for one caller, and has since answered 200 under the same switch ID.
func TestFailedPartyIdentifiesNoCall(t *testing.T) {
	r := newGapRig(t, "100: Delivered x/100 calling=+1 called=100 local=alerting\n100: Failed x/100 calling=+1 called=100 local=fail").reclaim(nil)
	r.Snapshot("200", r.Ordinal, "x:connected calling=200 called=100 parties=200:connected,100:connected")
	r.WantCalls("1 +1=connected 100=fail; 2 200=connected 100=connected")
}

func TestDiallingStationHasLeftItsEarlierCall(t *testing.T) {
	r := newGapRig(t, "100: Originated x/100 calling=100 called=+1 local=connected\n100: Established x/+1 calling=100 called=+1 local=connected").reclaim(nil)
	r.Snapshot("100", r.Ordinal, "y:initiated calling=100 parties=100:initiated")
	r.WantCalls("1 +1=connected; 2 100=initiated") // the first ends when all devices are resynced
}

func TestCallKeepsItsIDWhenAnotherTakesItsOldSwitchID(t *testing.T) {
	r := newGapRig(t, inbound).reclaim(nil)
	r.Copies("200: Delivered x/200 calling=+2 called=200 local=alerting").Seen()
	r.Snapshot("100", r.Ordinal, "z:connected far=+1")
	r.Copies("100: Held z/100 local=hold")
	r.want("100: messagesLost", "100: held 1/100")
}

// The switch's snapshots have only call IDs and states.
func TestCallUnderAnotherIDWithoutParties(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	replaced := []string{"100: connectioncleared* 1/100", "100: delivered* 5/100", "100: established* 5/100", "100: messagesLost"}
	for name, c := range map[string]struct {
		outageMS int64
		queue    []string
		want     []string
	}{
		"continues after a failover":           {0, nil, []string{"100: messagesLost"}},
		"is new after an outage":               {2 * state.Second, nil, replaced},
		"is new if other calls keep their IDs": {0, []string{"a:queued", "b:queued", "c:queued"}, replaced},
	} {
		t.Run(name, func(t *testing.T) {
			r := newGapRig(t, inbound+`
				300: Queued a/300 calling=+3 local=queued
				300: Queued b/300 calling=+4 local=queued
				300: Queued c/300 calling=+5 local=queued`)
			r.Down().Pass(c.outageMS)
			r.reclaim(nil).Snapshot("300", r.Ordinal, c.queue...).Snapshot("200", r.Ordinal).Seen()
			r.Snapshot("100", r.Ordinal, "y:connected")
			r.want(c.want...)
		})
	}
}

func TestPartyThatAMergerListsWithoutANewConnectionIsCleared(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B", "C")
	r.Raise(state.LevelDroppedParties)
	r.Say(`A: Originated x/A calling=A called=B
		B: Delivered x/B calling=A called=B
		B: Established x/B
		A: Held x/A
		A: Originated y/A calling=A called=C
		C: Delivered y/C calling=A called=C`).Seen()
	e := r.Parse("A: Conferenced x/A second=y/A other=C list=x/A<x/A,x/C<y/C")
	e.Connections = append(e.Connections, &fsmpb.ListItem{OldConnection: fsmtest.Conn("x/B")})
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
	r.Want(`1 unsynced B connected>null
		1 connectioncleared* B | A=hold B=null
		1 conferenced A +2=1 | A=connected C=alerting`)
}

func TestCompleteStreamIsRepairedOnlyByALastingDifference(t *testing.T) {
	r := newGapRig(t, inbound)
	r.Change("100", func(d *fsmpb.Device) { // the model has deferred an event
		d.Compared, d.VerifiedEpoch, d.DeferredEpoch, d.DeferredOrdinal = true, 0, r.Epoch, r.Ordinal
	})
	r.Snapshot("100", r.Ordinal, "x:hold").Pass(4 * state.Second)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "100", Began: r.Ordinal, DndKnown: true}}})
	r.want()
	r.Pass(state.Second).WantVerified("100", false).Snapshot("100", r.Ordinal, "x:hold")
	r.want("100: held* 1/100")
}

func TestGapOfABusyQueueEndsAlthoughSnapshotsAreSlow(t *testing.T) {
	r := newGapRig(t, "").reclaim(nil)
	var queued []string
	for _, id := range []string{"a", "b", "c"} {
		began := r.Ordinal
		r.Copies("300: Queued " + id + "/300 calling=+1 local=queued").Pass(2 * state.Second).Seen()
		r.Snapshot("300", began, queued...)
		queued = append(queued, id+":queued")
	}
	r.want("300: messagesLost")
}

func TestExitOfAnotherPartyRevivesNoCall(t *testing.T) {
	r := newGapRig(t, inbound).reclaim(nil)
	r.Snapshot("100", r.Ordinal, "x:connected far=+1").Seen()
	r.Copies("100: ConnectionCleared x/100 local=null\n100: ConnectionCleared x/+1 local=connected")
	r.want("100: connectioncleared 1/100", "100: connectioncleared 1/+1")
}

func TestCallShowsThatADeviceIsBackInServiceAfterAGap(t *testing.T) {
	r := newGapRig(t, "")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: fsmpb.EventType_OUT_OF_SERVICE, Via: "100"}}})
	r.reclaim(nil).Snapshot("100", r.Ordinal).Seen()
	if d, _ := r.M.View().Device("pbx", "100"); d.Service != fsmpb.ServiceState_SERVICE_UNKNOWN {
		t.Errorf("after the gap the service state is %v", d.Service)
	}
	first := r.Copies("100: ServiceInitiated x/100 local=initiated").Seen()[0]
	if first.GetFeature().GetType() != fsmpb.EventType_BACK_IN_SERVICE || first.ModelOnly {
		t.Errorf("the call's event is preceded by %v", first)
	}
}

func TestClientOfAWholeSwitchLearnsOfAMonitorThatEndedAndWasRefused(t *testing.T) {
	for _, resync := range []bool{false, true} {
		r := gapRig{fsmtest.NewRelayRig(t, "100")}
		r.Raise(state.LevelContinuity)
		fsmtest.LayersOf(r.M).Store.Writers().Monitors.Put(&fsmpb.Monitor{Xref: 1, Session: 7, Switch: "pbx", Claimed: true})
		for _, m := range []*fsmpb.UpstreamMonitor{{Ended: true}, {Category: "operation", Value: "generic"}, {Up: true}} {
			if m.Device = "100"; m.Up && resync {
				r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "pbx"}}})
			}
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: m}})
		}
		r.Snapshot("100", r.Ordinal)
		r.want("100: messagesLost", "100: messagesLost") // at the refusal, and after the repair
	}
}

func TestModelIdentifiesACallByContinuity(t *testing.T) {
	r := gapRig{fsmtest.NewRig(t, "100")}
	r.Raise(state.LevelContinuity)
	r.Say(inbound)
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, nil) // the new link has other call IDs
	r.Seen()
	r.Say("100: ConnectionCleared y/+1").Want("1 renamed x>y\n1 connectioncleared +1 | +1=null 100=connected")
}

func TestStartThatTheModelCannotAssignIsAGap(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := newGapRig(t, "")
	r.SetRelay(false).Say("100: Originated x/100 calling=100")
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, nil) // the new link has other call IDs
	r.Say("200: Delivered y/200 calling=100 called=200").Seen()
	r.Snapshot("100", r.Ordinal, "y:connected calling=100 parties=100:connected,200:alerting")
	r.Snapshot("200", r.Ordinal, "y:alerting calling=100 parties=100:connected,200:alerting")
	r.want("200: messagesLost")
}

func TestSnapshotOvertakesTheEndOfACallWithoutAnID(t *testing.T) {
	overtaken := func() gapRig {
		r := gapRig{fsmtest.NewRig(t, "100")}
		r.Raise(state.LevelContinuity)
		fsmtest.LayersOf(r.M).Store.Writers().Monitors.Put(&fsmpb.Monitor{Xref: 1, Session: 7, Switch: "pbx", Device: "100", Claimed: true})
		r.Snapshot("100", r.Ordinal).Say(inbound)
		r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, nil) // the new link has other call IDs
		r.Seen()
		r.Snapshot("100", r.Ordinal).Want("")
		return r
	}
	overtaken().Say("100: ConnectionCleared y/+1").Want("1 renamed x>y\n1 connectioncleared +1 | +1=null 100=connected")

	r := overtaken()
	r.Pass(5*state.Second).Snapshot("100", r.Ordinal).WantCalls("")
	r.want("100: messagesLost")
}

func TestLaggingEventsFindTheirCallAfterASnapshotWithoutIt(t *testing.T) {
	r := newGapRig(t, "100: Delivered x/100 calling=+1 called=100 local=alerting linkage=L\n100: Established x/100 local=connected linkage=L")
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, nil)
	r.Seen()
	r.Snapshot("100", r.Ordinal).Copies("100: Held y/100 local=hold linkage=L")
	r.want("100: held 1/100")
}

func TestOutboundCallRingsUnderAnotherIDAfterAGap(t *testing.T) {
	r := gapRig{fsmtest.NewRig(t, "100")}
	r.Raise(state.LevelContinuity)
	r.Say("100: Originated x/100 calling=100 called=+1\n100: NetworkReached x/+1 calling=100 called=+1")
	r.reclaim(nil).Say("100: Delivered y/+1 calling=100 called=+1")
	r.WantCalls("1 100=connected +1=alerting")
}

func TestExitFromALaterCallConfirmsNoOldID(t *testing.T) {
	r := newGapRig(t, `300: Queued x/300 calling=+1 called=300 local=queued
		300: Diverted x/300 local=null
		100: Delivered x/100 calling=+1 called=300 local=alerting`).reclaim(nil)
	r.Copies("300: Diverted x/300 local=null")
	r.Snapshot("100", r.Ordinal, "x:alerting far=+2 calling=+2")
	r.want("100: connectioncleared* 1/100", "100: delivered* 2/100", "100: messagesLost")
}

func TestSnapshotDoesNotJoinACallThatReusedItsID(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := newGapRig(t, "").reclaim(nil)
	began := r.Ordinal
	r.Copies("100: ConnectionCleared y/100 local=null")
	r.Copies("300: Queued y/300 calling=+2 local=queued\n300: ConnectionCleared y/+2 local=queued\n300: ConnectionCleared y/300 local=null").Seen()
	r.Snapshot("100", began, "y:connected far=+1")
	r.want()
}

func TestCallerIdentifiesACallBeforeItsIDOnAnotherLink(t *testing.T) {
	r := gapRig{fsmtest.NewRig(t, "100")}
	r.Raise(state.LevelContinuity)
	r.Say("100: Delivered x/100 calling=+1 called=100\n100: Delivered y/100 calling=+2 called=100")
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, nil)
	r.Seen()
	r.Say("100: Established y/100 calling=+1 called=100").Want("1 renamed x>y\n1 established 100 | +1=connected 100=connected")
}

func TestTransferOfACallThatHasEndedIsRepairedByClearing(t *testing.T) {
	r := newGapRig(t, inbound+`
		100: Held x/100 local=hold
		100: Originated y/100 calling=100 called=200 local=connected
		200: Delivered y/200 calling=100 called=200 local=alerting
		200: Transferred x/100 second=y/100 other=200 list=x/+1<x/+1,x/200<y/200 local=alerting
		200: ConnectionCleared x/200 local=null`).reclaim(nil)
	r.Snapshot("100", r.Ordinal)
	r.want("100: connectioncleared* 2/100", "100: connectioncleared* 1/100", "100: messagesLost")
}

func TestModelledMergerAroundAGap(t *testing.T) {
	start := func(t *testing.T) gapRig {
		r := gapRig{fsmtest.NewRig(t, "100", "200", "300")}
		r.Raise(state.LevelContinuity)
		r.Say("100: Delivered x/100 calling=+1 called=100\n100: Established x/100")
		return r
	}
	t.Run("names no ended call of others", func(t *testing.T) {
		r := start(t)
		r.Say("100: ConnectionCleared x/100\n200: Delivered y/200 calling=400 called=200").Seen()
		for _, rec := range r.Say("200: Transferred x/400 second=y/400 other=200 list=y/+2<x/+2,y/200<y/200").Seen() {
			if rec.GetCall().GetCall() == 1 {
				t.Errorf("the ended call is named in %v", rec)
			}
		}
	})
	t.Run("takes no old call of a controller in a gap", func(t *testing.T) {
		r := start(t)
		r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, nil)
		r.Change("100", func(d *fsmpb.Device) { d.MonitoredEpoch, d.EventsLost = 0, true }) // its monitor is refused
		r.Say("200: Delivered y/200 calling=100 called=200").Seen()
		for _, rec := range r.Say("200: Transferred x/100 second=y/100 other=200 list=y/+2<x/+2,y/200<y/200").Seen() {
			if rec.GetCall().GetCall() == 1 {
				t.Errorf("the call from before the gap is named in %v", rec)
			}
		}
	})
	t.Run("keeps the call for a party in a gap", func(t *testing.T) {
		r := start(t)
		r.Change("200", func(d *fsmpb.Device) { d.EventsLost = true })
		r.Say("100: Transferred y/100 second=x/100 other=+1 list=x/200<y/200,x/+1<x/+1")
		r.Snapshot("200", r.Ordinal, "x:connected far=+1")
		if c, _ := r.M.View().Call(1); state.ConnOf(c, "200") == nil {
			t.Errorf("200 is not in the transferred call: %v", c)
		}
	})
	t.Run("leaves a party without a monitor to its snapshot", func(t *testing.T) {
		r := start(t)
		r.Change("300", func(d *fsmpb.Device) { d.MonitoredEpoch = 0 })
		r.Say("100: Conferenced x/300 other=100 list=x/+1<x/+1,x/100<x/100,x/300<x/300")
		if c, _ := r.M.View().Call(1); state.ConnOf(c, "300") != nil {
			t.Errorf("300 has joined without an event of its own: %v", c)
		}
	})
	t.Run("rings a party without a monitor before its answer", func(t *testing.T) {
		r := start(t)
		r.Change("300", func(d *fsmpb.Device) { d.MonitoredEpoch = 0 })
		r.Say("100: Transferred x/+1 second=y/+1 other=300 list=x/100<x/100,x/300<y/300").Seen()
		var got []fsmpb.EventType
		for _, rec := range r.Say("100: Established x/300").Seen() {
			if ch := rec.GetCall(); ch != nil {
				got = append(got, ch.Type)
			}
		}
		if len(got) != 2 || got[0] != fsmpb.EventType_DELIVERED {
			t.Errorf("events %v, want Delivered and Established", got)
		}
	})
	for _, merger := range []string{"Transferred", "Conferenced"} {
		t.Run("leaves a consulted party with a gap to its snapshot: "+merger, func(t *testing.T) {
			r := start(t)
			r.Change("300", func(d *fsmpb.Device) { d.MonitoredEpoch = 0 })
			r.Say("100: " + merger + " x/100 second=y/100 other=300 list=x/+1<x/+1,x/300<y/300")
			if c, _ := r.M.View().Call(1); c == nil || state.ConnOf(c, "300") != nil {
				t.Errorf("the call must wait for 300, whose clients have had no event of it: %v", c)
			}
		})
	}
}

func TestDeviceThatReturnedInAGapRejoinsBeforeAnotherPartyLeaves(t *testing.T) {
	r := newGapRig(t, fsmtest.RelayedRinging+"\n200: ConnectionCleared x/200 local=null").reclaim(nil)
	r.Snapshot("100", r.Ordinal, "x:connected calling=100 called=200 parties=100:connected,200:connected").Seen()
	r.Copies("200: ConnectionCleared x/100 local=connected")
	r.want("200: delivered* 1/200", "200: established* 1/200", "200: connectioncleared 1/100")
}

func TestOwnEventAfterAGapIsNotOfAFollowedCall(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := newGapRig(t, "100: Delivered x/+2 calling=+1 called=+2").reclaim(nil)
	r.Copies("200: Held x/200 local=hold").Pass(state.Second)
	r.want("200: delivered* 2/200", "200: established* 2/200", "200: held 2/200")
}

func TestIDIsReusedBeforeTheModelLearnsOfTheEnd(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := newGapRig(t, "100: Originated x/100 calling=100 called=+1 local=connected").reclaim(nil)
	r.Snapshot("200", r.Ordinal).Seen()
	r.Copies("100: ConnectionCleared x/100 local=null\n200: Failed x/200 calling=+2 called=200 cause=busy local=fail")
	r.want("100: connectioncleared 1/100", "200: failed 2/200")
}

func TestCallThatOnlyAStreamHasSurvivesASecondGap(t *testing.T) {
	r := newGapRig(t, "").reclaim(nil)
	r.Copies("100: Established x/100 calling=+1 called=100 local=connected")
	r.reclaim(nil).Snapshot("100", r.Ordinal, "y:connected calling=+1 called=100 parties=100:connected,+1:connected")
	r.Copies("100: Held y/100 local=hold")
	r.want("100: messagesLost", "100: held 1/100")
}

// The queue's Diverted is lost, so the retired call still expects that monitor's copies.
func TestIDThatAMergerHasFreedAfterAGapStartsANewCall(t *testing.T) {
	r := gapRig{fsmtest.NewRig(t, "100", "200", "300")}
	r.Raise(state.LevelContinuity)
	r.Say("300: Queued x/300 calling=+1 called=300")
	r.reclaim(nil).Snapshot("300", r.Ordinal).Snapshot("200", r.Ordinal)
	r.Snapshot("100", r.Ordinal, "x:hold calling=+1 called=300 parties=100:hold,+1:connected")
	r.Say(`100: Originated y/100 calling=100 called=200
		200: Delivered y/200 calling=100 called=200
		100: Transferred x/100 second=y/100 other=200 list=y/+1<x/+1,y/200<y/200`).Seen()
	r.Say("300: Queued x/300 calling=+2 called=300").Want("3 queued 300 | +2=connected 300=queued")
}

func TestLaggingStreamKnowsTheNewPartyOfItsTransfer(t *testing.T) {
	const transfer = ": Transferred x/100 second=y/100 other=300 list=x/200<x/200,x/300<y/300"
	r := newGapRig(t, fsmtest.RelayedTalking).reclaim(nil)
	r.Snapshot("100", r.Ordinal, "x:connected far=200").Snapshot("200", r.Ordinal, "x:connected far=100").Snapshot("300", r.Ordinal)
	r.Copies(`100: Held x/100 local=hold
		100: Originated y/100 calling=100 called=300 local=connected
		300: Delivered y/300 calling=100 called=300 local=alerting
		100` + transfer + ` local=null
		300` + transfer + ` local=alerting
		300: Established x/300 local=connected
		300: ConnectionCleared x/300 local=null
		200` + transfer + ` local=connected`).Seen()
	r.Copies("200: Established x/300 local=connected")
	r.want("200: established 1/300")
}

func TestCallInAnUnmonitoredQueueKeepsItsIDAcrossAGap(t *testing.T) {
	r := newGapRig(t, "100: Delivered x/100 calling=+1 called=700 local=alerting\n100: Diverted x/100 local=null").reclaim(nil)
	for _, device := range []string{"100", "200", "300"} {
		r.Snapshot(device, r.Ordinal).Seen()
	}
	r.Copies("200: Delivered y/200 calling=+1 called=700 local=alerting")
	r.Snapshot("200", r.Ordinal, "y:alerting calling=+1 called=700 parties=+1:connected,200:alerting")
	r.want("200: delivered 1/200")
}

func TestCallThatMovesAndEndsBeforeAnySnapshotKeepsItsID(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := newGapRig(t, "")
	r.Claim("two") // whose IDs mean nothing on the next link
	r.Copies("100: Delivered x/100 calling=+1 called=700 local=alerting")
	r.reclaim(nil).Copies("100: Diverted x/100 local=null")
	r.Copies("200: Delivered x/200 calling=+1 called=700 local=alerting\n200: ConnectionCleared x/200 local=null").Pass(state.Second)
	r.want("100: diverted 1/100", "200: delivered 1/200", "200: connectioncleared 1/200")
}

func TestSnapshotsDataWaitsForTheEventsThatItOvertook(t *testing.T) {
	r := newGapRig(t, inbound).hotFailover()
	correlator := func() string { c, _ := r.M.View().Call(1); return string(c.Data.GetCorrelator()) }
	r.Snapshot("100", r.Ordinal, "x:connected data=gold")
	if got := correlator(); got != "" {
		t.Errorf("correlator %q after the first snapshot, want none", got)
	}
	r.Copies("100: CallInformation x/100 data=gold")
	r.Pass(5*state.Second).Snapshot("100", r.Ordinal, "x:connected data=silver")
	if got := correlator(); got != "gold" {
		t.Errorf("correlator %q after a new difference, want gold", got)
	}
	r.Pass(5*state.Second).Snapshot("100", r.Ordinal, "x:connected data=silver")
	if got := correlator(); got != "silver" {
		t.Errorf("correlator %q after the difference has lasted, want silver", got)
	}
}

func TestOnlyAnOperatorsResyncIsAppliedAtOnce(t *testing.T) {
	for by, want := range map[string][]string{"client": nil, "operator": {"100: connectioncleared* 1/100"}} {
		t.Run(by, func(t *testing.T) {
			r := newGapRig(t, inbound).hotFailover()
			r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "pbx", Device: "100", ForClient: by == "client"}}})
			r.Snapshot("100", r.Ordinal).WantVerified("100", true)
			r.want(want...)
		})
	}
}

func TestDiallingCallDoesNotContinueUnderAnotherIDAfterAnOutage(t *testing.T) {
	r := newGapRig(t, "100: ServiceInitiated x/100 local=initiated")
	r.Down().Pass(5 * state.Second)
	r.reclaim(nil).Snapshot("100", r.Ordinal, "y:connected calling=100 called=+2 parties=100:connected,+2:alerting")
	if _, live := r.M.View().Call(1); live {
		t.Errorf("the call has taken a later one's parties: %s", r.Calls())
	}
}

func TestSnapshotFromBeforeALossDoesNotEndItsGap(t *testing.T) {
	r := newGapRig(t, "")
	began := r.Ordinal
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: state.StatusMessagesLost}}})
	r.Snapshot("100", began).WantVerified("100", false)
	r.Snapshot("100", r.Ordinal, "x:alerting calling=+1 called=100")
	r.want("100: delivered* 1/100", "100: messagesLost")
}

func TestPartyThatHasLeftDoesNotIdentifyACallAfterAGap(t *testing.T) {
	r := newGapRig(t, `100: Originated x/100 calling=100 called=+1 local=connected
		100: Established x/+1 calling=100 called=+1 local=connected
		200: Conferenced x/100 other=200 local=connected list=x/100<x/100,x/+1<x/+1,x/200
		100: Conferenced x/100 other=200 local=connected list=x/100<x/100,x/+1<x/+1,x/200
		100: ConnectionCleared x/100 local=null
		200: ConnectionCleared x/100 local=connected`).reclaim(nil)
	r.Snapshot("200", r.Ordinal, "y:connected calling=100 called=200 parties=100:connected,200:connected")
	r.want("200: connectioncleared* 1/200", "200: delivered* 2/200", "200: established* 2/200", "200: messagesLost")
}
