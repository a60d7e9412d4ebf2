package tracks_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

var devices = []string{"A", "B", "Q"}

const (
	ringing   = "A: Delivered x/A calling=+1 called=A local=alerting"
	talking   = ringing + "\nA: Established x/A calling=+1 called=A local=connected"
	customer  = "calling=+1 called=A parties=+1:connected,A:"
	consulted = talking + `
		A: Held x/A local=hold
		A: Originated y/A calling=A called=B local=connected
		A: Delivered y/B calling=A called=B local=connected
		B: Delivered y/B calling=A called=B local=alerting
		A: Established y/B calling=A called=B local=connected
		B: Established y/B calling=A called=B local=connected`
)

// rig is a relayed switch with a journal.
type rig struct{ *fsmtest.Rig }

func newRig(t *testing.T, level uint32, events string) rig {
	r := rig{fsmtest.NewRig(t, devices...)}
	r.Raise(level)
	r.SetRelay(true).Apply(fsmtest.Subscribe("n1", &fsmpb.Subscription{Switch: "pbx"})...)
	for _, device := range devices {
		r.Change(device, func(d *fsmpb.Device) { d.Compared = true })
	}
	r.Copies(events).Seen()
	return r
}

// afterGap has had some events, and then a gap that ended on the other link.
func afterGap(t *testing.T, events string) rig {
	return rig{newRig(t, state.MaxLevel, events).Failover(devices...)}
}

func (r rig) snapshot(device string, calls ...string) rig {
	r.Helper()
	r.Snapshot(device, r.Ordinal, calls...)
	return r
}

// want compares the streams' new events. An asterisk marks a reconstructed one.
func (r rig) want(lines ...string) rig {
	r.Helper()
	var got []string
	for _, rec := range r.Seen() {
		if e := rec.GetRelayed(); e.GetRebuilt() != nil {
			got = append(got, fmt.Sprintf("%s: %s* %d", e.Device, fsmtest.Words(e.Type.String()), e.Rebuilt.Call))
		} else if e != nil {
			got = append(got, fmt.Sprintf("%s: %s %s", e.Device, fsmtest.Words(e.Type.String()), strings.Trim(fmt.Sprint(e.Verbatim.Ids), "[]")))
		}
	}
	if diff := gocmp.Diff(lines, got); diff != "" {
		r.Errorf("streams (-want +got):\n%s", diff)
	}
	return r
}

func (r rig) wantAwaited(want ...string) rig {
	r.Helper()
	var got []string
	for d := range r.M.View().Holding("pbx") {
		got = append(got, d.Id)
	}
	if slices.Sort(got); !slices.Equal(slices.Compact(got), want) {
		r.Errorf("events wait for the snapshots of %v, want %v", got, want)
	}
	return r
}

func TestCustomersCallDoesNotPassToAnInternalOne(t *testing.T) {
	r := afterGap(t, "B: Delivered x/B calling=+1 called=A last=A local=alerting data=account")
	const internal = " calling=B called=A parties=B:connected,A:alerting"
	r.snapshot("A", "x:alerting"+internal).snapshot("B", "x:connected"+internal).snapshot("Q")
	r.want("A: delivered* 2", "B: connectioncleared* 1", "B: originated* 2", "B: delivered* 2").WantCalls("2 B=connected A=alerting")
	if c, _ := r.M.View().Call(2); c.GetData() != nil {
		t.Errorf("the internal call has the data %v", c.Data)
	}
}

func TestDivertedRevivesNoEndedCall(t *testing.T) {
	r := afterGap(t, "A: Originated x/A calling=A called=+1 local=connected\nA: Delivered x/+1 calling=A called=+1 local=connected")
	r.Copies("A: Diverted x/A to=B local=null\nB: Delivered x/B calling=+1 called=A last=A local=alerting")
	r.snapshot("A").snapshot("B", "x:alerting calling=+1 called=A parties=+1:connected,B:alerting").snapshot("Q")
	r.want("B: delivered 2", "A: connectioncleared* 1").WantCalls("2 +1=connected B=alerting")
}

func TestRedialAfterTheResyncIsANewCall(t *testing.T) {
	for _, relay := range []bool{false, true} {
		r := newRig(t, state.MaxLevel, talking)
		r.SetRelay(relay).Claim(r.Link)
		r.snapshot("A").snapshot("B").snapshot("Q").WantCalls("")
		r.Copies(ringing).WantCalls("2 +1=connected A=alerting")
	}
}

func TestHeldCallContinuesTheConnectedOneOfTwoWithItsParties(t *testing.T) {
	r := afterGap(t, `A: Originated x/A calling=A called=B local=connected
		A: Delivered x/B calling=A called=B local=connected
		B: Delivered x/B calling=A called=B local=alerting
		A: Delivered y/A calling=+1 called=A local=alerting
		B: Delivered z/B calling=+1 called=B local=alerting
		B: Transferred y/+1 second=z/+1 other=B list=z/A<y/A,z/B<z/B local=alerting
		A: Transferred y/+1 second=z/+1 other=B list=z/A<y/A,z/B<z/B local=alerting`)
	const held = " calling=A called=B parties=A:hold,B:alerting"
	r.snapshot("A", "z:hold"+held).snapshot("B", "z:alerting"+held).snapshot("Q").WantCalls("1 A=hold B=alerting")
}

func TestOnlyAnEqualIDContinuesACallIfSnapshotsNameNoParties(t *testing.T) {
	afterGap(t, ringing).snapshot("A", "x:alerting").want()
	afterGap(t, ringing).snapshot("A", "y:alerting").want("A: connectioncleared* 1", "A: delivered* 2")
}

func TestEventWaitsForASlowSnapshot(t *testing.T) {
	r := afterGap(t, talking)
	r.Copies("A: Held y/A local=hold").Pass(4 * state.Second)
	r.want().wantAwaited("A")
	r.M = fsmtest.CheckRestored(t, r.M)
	r.snapshot("A", "y:hold "+customer+"hold").want("A: held 1").wantAwaited()
}

func TestEventThatCannotWaitStartsNoCallAgain(t *testing.T) {
	for name, end := range map[string]func(rig){
		"deadline":  func(r rig) { r.Pass(5 * state.Second) },
		"failover":  func(r rig) { r.Failover(devices...) },
		"lost link": func(r rig) { r.Down(); r.wantAwaited().Failover(devices...) },
		"new gap":   func(r rig) { r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "A"}}}) },
	} {
		t.Run(name, func(t *testing.T) {
			r := afterGap(t, talking)
			r.Copies("A: Held y/A local=hold")
			end(r)
			r.want().wantAwaited().snapshot("A", "y:hold "+customer+"hold").want("A: held* 1")
		})
	}
}

func TestDroppedTransferVoidsTheIDOfItsKnownCall(t *testing.T) {
	r := afterGap(t, talking)
	r.Copies(`A: ServiceInitiated y/A local=initiated
		A: Originated y/A calling=A called=B local=connected
		A: Transferred z/A second=y/A local=null
		A: Delivered y/A calling=+2 called=A local=alerting`)
	r.snapshot("A", "y:alerting calling=+2 called=A parties=+2:connected,A:alerting")
	r.want("A: serviceinitiated 2", "A: originated 2", "A: delivered 3", "A: connectioncleared* 1", "A: connectioncleared* 2")
}

// In the gap, the call has left the queue, whose snapshot is still to come when the switch reuses the ID.
func TestStaleConnectionKeepsNoCallIDValid(t *testing.T) {
	withAndWithoutRelay(t, "queue", func(r rig) {
		r.Copies("Q: Queued x/Q calling=+1 called=Q local=queued data=account linkage=L").Failover(devices...)
		r.snapshot("B").Copies(`A: Established x/A calling=+1 called=Q local=connected linkage=L
			A: ConnectionCleared x/A local=null`).Seen()
		r.Copies("B: Delivered x/B calling=+2 called=B local=alerting")
		r.wantRelayed("B: delivered 2")
		r.wantData(2, "")
	})
}

// Both calls have begun in the gap.
func TestStaleCalleeKeepsNoCallIDValid(t *testing.T) {
	r := afterGap(t, "")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "B", Ended: true}}})
	r.Copies(`A: Originated y/A calling=A called=B local=connected data=account
		A: Failed y/B calling=A called=B local=connected
		A: ConnectionCleared y/A local=null
		A: Delivered z/A calling=Q called=A local=alerting
		A: Transferred z/Q second=y/Q other=+2 list=y/A<z/A,y/+2<y/+2 local=alerting`)
	r.snapshot("A", "y:alerting calling=+2 parties=+2:connected,A:alerting").snapshot("Q")
	r.Pass(5 * state.Second)
	r.want("A: originated 1", "A: failed 1", "A: connectioncleared 1", "A: delivered 2", "A: transferred 2 3")
}

func TestCallThatRingsADeviceAgainAfterAGap(t *testing.T) {
	const rang = "B: Delivered x/B calling=+1 called=Q last=Q local=alerting data=account"
	for id, want := range map[string][]string{
		"x": nil, // the queue has offered it again
		"y": {"B: delivered 2", "B: connectioncleared* 1"},
	} {
		r := newRig(t, state.MaxLevel, rang)
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "B"}}})
		r.Copies("B: Delivered " + id + "/B calling=+1 called=Q last=Q local=alerting")
		r.snapshot("B", id+":alerting calling=+1 called=Q parties=+1:connected,B:alerting").want(want...)
	}
}

func TestTransferBeforeTheSnapshotKeepsTheColleaguesCall(t *testing.T) {
	const transfer = ": Transferred x/A second=y/A other=B list=y/+1<x/+1,y/B<y/B local="
	r := afterGap(t, "")
	r.Copies("B: Established y/B calling=A called=B local=connected\nB" + transfer + "connected")
	r.snapshot("A").snapshot("B", "y:connected calling=A called=B parties=+1:connected,B:connected")
	r.want("B: delivered* 1", "B: established 1", "B: transferred 2 1").WantCalls("1 B=connected +1=connected")
}

// The switch still names the transferring device as the caller.
func TestSingleStepTransferBeforeTheSnapshotDoesNotWait(t *testing.T) {
	r := afterGap(t, "")
	r.Copies(`A: Originated x/A calling=A called=+2 local=connected
		A: Established x/+2 calling=A called=+2 local=connected
		A: Transferred x/A other=B list=x/+2<x/+2 local=null`).Seen()
	r.Copies("B: Delivered x/B calling=A called=+2 last=A cause=singleStepTransfer local=alerting")
	r.want("B: delivered 1").WantCalls("1 +2=connected B=alerting")
}

func TestHoldFollowsAConferenceWhoseCopyTheGapTook(t *testing.T) {
	r := newRig(t, state.MaxLevel, consulted)
	r.SetRelay(false)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "A"}}})
	r.Say("B: Conferenced x/A second=y/A other=B list=x/+1<x/+1,x/A<x/A,x/B<y/B local=connected")
	r.snapshot("A", "x:connected "+customer+"connected,B:connected")
	r.Say("A: Held x/A local=hold").WantCalls("1 +1=connected A=hold B=connected")
}

func TestDeadlineDecidesByTheWaitingEvents(t *testing.T) {
	r := afterGap(t, ringing)
	r.Copies("A: Established y/A calling=+1 called=A local=connected").Pass(5 * state.Second)
	r.want("A: established 1")
}

func TestFullBufferForcesTheOldestFact(t *testing.T) {
	r := afterGap(t, ringing)
	r.Copies("A: Established y/A calling=+1 called=A local=connected")
	for range 511 {
		r.Copies("A: DigitsGenerated y/A")
	}
	if r.want().Copies("A: DigitsGenerated y/A"); len(r.Seen()) < 513 || fsmtest.Data(r.M).WaitingFacts.Len() > 0 {
		t.Errorf("%d facts still wait", fsmtest.Data(r.M).WaitingFacts.Len())
	}
}

func TestNewCallsAndLinkageIDsDoNotWait(t *testing.T) {
	r := afterGap(t, "Q: Queued x/Q calling=+1 called=Q local=queued linkage=L")
	r.Copies(`Q: Queued x/Q calling=+2 called=Q local=queued
		B: ServiceInitiated z/B local=initiated
		A: Delivered y/A last=Q local=alerting linkage=L`)
	r.want("Q: queued 2", "B: serviceinitiated 3", "A: delivered 1")
}

func TestFactsKeepTheirOrderWithinADeviceAndACallID(t *testing.T) {
	r := afterGap(t, talking)
	r.Copies(`A: Held y/A local=hold
		A: Originated z/A calling=A called=B local=connected
		B: Delivered z/B calling=A called=B local=alerting
		A: Delivered z/B calling=A called=B local=connected
		Q: Queued q/Q calling=+2 called=Q local=queued`)
	r.want("Q: queued 2")
	r.snapshot("A", "y:hold "+customer+"hold", "z:connected calling=A called=B parties=A:connected,B:alerting")
	r.want("A: held 1", "A: originated 3", "B: delivered 3", "A: delivered 3")
}

func TestSnapshotWaitsForTheDeviceThatHadItsCaller(t *testing.T) {
	const moved = "y:alerting calling=+1 called=Q parties=+1:connected,A:alerting"
	start := func() rig {
		r := afterGap(t, "Q: Queued x/Q calling=+1 called=Q local=queued").snapshot("A", moved).want().wantAwaited("Q")
		if !r.M.View().SnapshotWaits("pbx", "A") {
			t.Error("the link would repeat the snapshot")
		}
		return r
	}
	start().snapshot("Q").want("A: delivered* 1", "Q: connectioncleared* 1")
	start().snapshot("Q", "z:queued calling=+1 called=Q parties=+1:connected,Q:queued").want("A: delivered* 2")
}

func TestRoutingRequestForcesTheDecision(t *testing.T) {
	r := afterGap(t, ringing)
	r.Copies("A: Established y/A calling=+1 called=A local=connected")
	r.want().Fact(&fsmpb.Fact{Body: &fsmpb.Fact_RouteRequested{RouteRequested: &fsmpb.RouteRequested{SwitchRoute: "r", Device: "Q", Call: fsmtest.Conn("y/Q")}}})
	r.want("A: established 1")
}

func TestIndistinguishableCallsAreNewOnes(t *testing.T) {
	r := afterGap(t, "Q: Queued x/Q calling=+1 called=Q local=queued\nQ: Queued y/Q calling=+1 called=Q local=queued")
	r.snapshot("Q", "p:queued far=+1", "q:queued far=+1")
	r.want("Q: connectioncleared* 1", "Q: connectioncleared* 2", "Q: queued* 3", "Q: queued* 4")
}

func TestMonitorWithoutAGapIdentifiesItsCallsAtOnce(t *testing.T) {
	r := newRig(t, state.MaxLevel, consulted)
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, nil) // the new link has other call IDs
	r.Copies("A: Transferred p/A second=q/A other=B list=p/+1<p/+1,p/B<q/B local=null")
	r.want("A: transferred 1 2").WantCalls("1 +1=connected B=connected")
}

func TestLaggingMonitorStartsItsCallUnderTheSameNumber(t *testing.T) {
	r := newRig(t, state.MaxLevel, "B: Delivered x/B calling=A called=B local=alerting")
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, nil)
	r.Copies("A: ServiceInitiated z/A local=initiated\nA: Originated z/A calling=A called=B local=connected")
	r.snapshot("A", "z:connected calling=A called=B parties=A:connected,B:alerting").want("A: serviceinitiated 1", "A: originated 1")
}

func TestLaggingMonitorKeepsTheNumberOfAnEndedCall(t *testing.T) {
	const (
		atCaller = `A: ServiceInitiated x/A local=initiated
			A: Originated x/A calling=A called=B local=connected
			A: Delivered x/B calling=A called=B local=connected
			A: ConnectionCleared x/A local=null`
		atCallee = `B: Delivered x/B calling=A called=B local=alerting
			B: ConnectionCleared x/A local=alerting
			B: ConnectionCleared x/B local=null`
	)
	for _, c := range []struct {
		name, before, after string
		want                uint64
	}{
		{"caller", atCallee, atCaller, 1},
		{"callee", atCaller + "\nA: CallCleared x/", atCallee, 1},
		{"callee under another ID", atCaller + "\nA: CallCleared x/", strings.ReplaceAll(atCallee, "x/", "y/"), 1},
		{"another caller", atCaller + "\nA: CallCleared x/", strings.ReplaceAll(strings.ReplaceAll(atCallee, "=A", "=+2"), "/A", "/+2"), 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRig(t, state.MaxLevel, c.before)
			r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, nil)
			r.snapshot("A").snapshot("B").Seen()
			var got []uint64
			for _, rec := range r.Copies(c.after).Seen() {
				got = append(got, rec.GetRelayed().GetVerbatim().GetIds()...)
			}
			if want := slices.Repeat([]uint64{c.want}, strings.Count(c.after, ":")); !slices.Equal(got, want) {
				t.Errorf("the events have the IDs %v, want %v", got, want)
			}
			r.WantCalls("")
		})
	}
}

func TestLaggingMonitorStartsAnOrphanUnderTheIDOfAnEndedCall(t *testing.T) {
	r := newRig(t, state.MaxLevel, `Q: Queued z/Q calling=+1 called=Q local=queued
		Q: Diverted z/Q to=+2 local=null
		B: Delivered x/B calling=A called=B local=alerting`)
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, nil)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: &fsmpb.Inheritance{RelayedCalls: []*fsmpb.KnownCall{{Call: 1, Name: "z"}}}}})
	r.Copies("A: ServiceInitiated z/A local=initiated\nA: Originated z/A calling=A called=B local=connected")
	r.snapshot("A", "z:connected calling=A called=B parties=A:connected,B:alerting").want("A: serviceinitiated 2", "A: originated 2")
}

func TestMergerInAGapLinksTheRecords(t *testing.T) {
	const transferred, conference = " parties=+1:connected,B:connected", " parties=+1:connected,A:connected,B:connected"
	for name, c := range map[string]struct {
		before, atA, atB string
		ended, live      uint64
	}{
		"the consultation continues":      {consulted, "", "y:connected calling=A called=B" + transferred, 1, 2},
		"the primary call continues":      {consulted, "", "x:connected calling=+1 called=A" + transferred, 2, 1},
		"the consultation was in the gap": {talking, "", "y:connected calling=A called=B" + transferred, 1, 2},
		"conference":                      {consulted, "x:connected calling=+1 called=A" + conference, "x:connected calling=+1 called=A" + conference, 2, 1},
		"conference names the added party": {
			consulted, "x:connected calling=+1 called=B" + conference, "x:connected calling=+1 called=B" + conference, 2, 1,
		},
	} {
		for _, order := range [][]string{{"A", "B", "Q"}, {"Q", "B", "A"}} {
			t.Run(fmt.Sprint(name, order), func(t *testing.T) {
				r := afterGap(t, strings.Replace(c.before, "local=alerting", "local=alerting data=account", 1))
				for _, device := range order {
					r.snapshot(device, slices.DeleteFunc([]string{map[string]string{"A": c.atA, "B": c.atB}[device]}, func(s string) bool { return s == "" })...)
				}
				ended, _ := r.M.View().CallRecord("pbx", c.ended)
				live, _ := r.M.View().CallRecord("pbx", c.live)
				if ended.GetInto() != c.live || !ended.Ended || live.GetCalling() != "+1" || live.Direction != fsmpb.CallRecord_INBOUND {
					t.Errorf("the records are\n%v\n%v", ended, live)
				}
				if call, _ := r.M.View().Call(c.live); string(call.GetData().GetCorrelator()) != "account" {
					t.Errorf("the call has lost the customer's data: %v", call)
				}
			})
		}
	}
}

// The relay holds an event under the earlier rules when the level rises, and the node restarts from a Raft
// snapshot before and after the conversion.
func TestSwitchIsConvertedOnceItHoldsNoEvents(t *testing.T) {
	r := rig{newRig(t, state.LevelCallIdentity-1, talking+"\nB: Delivered b/B calling=+2 called=B local=alerting").Failover(devices...)}
	converted := func(want bool) {
		t.Helper()
		r.M = fsmtest.CheckRestored(t, r.M)
		if s, _ := r.M.View().Switch("pbx"); s.RanksCalls != want {
			t.Errorf("converted: %t, want %t", s.RanksCalls, want)
		}
	}
	r.Copies("A: Held y/A local=hold")
	r.Raise(state.LevelCallIdentity)
	r.snapshot("Q").wantAwaited("A")
	converted(false)
	r.snapshot("A", "y:hold "+customer+"hold").want("A: held 1")
	r.Copies("A: Retrieved y/A local=connected\nB: Established z/B calling=+2 called=B local=connected")
	converted(true)
	r.want("A: retrieved 1").snapshot("B", "z:connected far=+2").want("B: established 2")
}

func TestWaitingFactsEndWithTheirSwitch(t *testing.T) {
	r := afterGap(t, talking)
	r.Copies("A: Held y/A local=hold")
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_DeleteSwitch{DeleteSwitch: &fsmpb.DeleteSwitch{Name: "pbx"}}})
	if r.Pass(5 * state.Second); fsmtest.Data(r.M).WaitingFacts.Len() > 0 {
		t.Error("a fact of the deleted switch still waits")
	}
}

func TestFormerLeadersCommandsForceNoDecision(t *testing.T) {
	r := newRig(t, state.MaxLevel, talking)
	report := &fsmpb.LinkReport{Link: r.Link, Epoch: r.Epoch, Closed: true}
	r.Failover(devices...).Copies("A: Held y/A local=hold")
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: report}},
		&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "one", Node: "n2"}}})
	r.snapshot("A", "y:hold "+customer+"hold").want("A: held 1")
}

func TestResetFollowsASnapshotThatHasWaited(t *testing.T) {
	r := afterGap(t, "Q: Queued x/Q calling=+1 called=Q local=queued")
	r.snapshot("B").snapshot("A", "y:alerting calling=+1 called=Q parties=+1:connected,A:alerting")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "Q", Category: "operation", Value: "generic"}}})
	if r.want("A: delivered* 1").Pass(state.Second); fsmtest.Data(r.M).Journals.At("pbx").LastGap == 0 {
		t.Error("the journal has not reported the gap")
	}
}

// A has called B, and passed a customer to B. Both calls go on.
func TestEventAloneShowsNoMerger(t *testing.T) {
	r := afterGap(t, `A: Originated x/A calling=A called=B local=connected linkage=K
		B: Delivered x/B calling=A called=B local=alerting linkage=K
		A: Delivered y/A calling=+1 called=A local=alerting linkage=L`)
	r.Copies("B: Established q/B calling=+1 called=A local=connected linkage=L")
	r.snapshot("A", "p:connected linkage=K").snapshot("B", "p:alerting linkage=K", "q:connected linkage=L")
	r.WantCalls("1 A=connected B=alerting; 2 +1=connected B=connected")
}

func TestIndistinguishableCallsOnAnotherLinkAreAGap(t *testing.T) {
	r := newRig(t, state.MaxLevel, ringing+"\n"+strings.Replace(ringing, "x/", "y/", 1)+"\nA: Delivered z/A calling=+2 called=A local=alerting")
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch}, nil)
	r.snapshot("A", "p:alerting "+customer+"alerting", "q:alerting "+customer+"alerting", "o:alerting far=+2")
	r.want("A: connectioncleared* 1", "A: connectioncleared* 2", "A: delivered* 4", "A: delivered* 5")
	r.Copies("A: Established o/A local=connected")
	r.want("A: established 3")
}
