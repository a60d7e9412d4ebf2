package streams_test

import (
	"fmt"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

const legacyIdentity = "package tracks has these scenarios for LevelCallIdentity"

// gapRig is a relayed switch whose devices 100, 200 and 300 a client monitors.
type gapRig struct{ *fsmtest.Rig }

func newGapRig(t *testing.T, copies string) gapRig {
	r := gapRig{fsmtest.NewRelayRig(t, "100", "200", "300")}
	if r.Raise(state.LevelContinuity); fsmtest.AtHighest() {
		r.Raise(state.MaxLevel)
	}
	for i, device := range []string{"100", "200", "300"} {
		fsmtest.LayersOf(r.M).Store.Writers().Monitors.Put(&fsmpb.Monitor{Xref: uint64(i + 1), Session: 7, Switch: "pbx", Device: device, Claimed: true})
	}
	if copies != "" {
		r.Copies(copies)
	}
	r.Seen()
	return r
}

// reclaim claims the same link again. The devices' monitors start as m says.
func (r gapRig) reclaim(m *fsmpb.UpstreamMonitor) gapRig {
	r.Inherit(new(fsmpb.Inheritance), nil)
	for _, device := range []string{"100", "200", "300"} {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: device, Up: true, Stood: m.GetStood(), Incomplete: m.GetIncomplete()}}})
	}
	r.Seen()
	return r
}

func (r gapRig) agentEvent(typ string) {
	r.Fact(&fsmpb.Fact{Verbatim: new(fsmpb.Verbatim), Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{
		Type: fsmtest.EventType(r, typ), Via: "100", Device: "100", AgentId: "a",
	}}})
}

// want compares the streams' events and the reports of gaps. An asterisk marks a reconstructed event.
func (r gapRig) want(lines ...string) {
	r.Helper()
	var got []string
	for _, rec := range r.Seen() {
		e := rec.GetRelayed()
		line := e.GetDevice() + ": " + fsmtest.Words(e.GetType().String())
		switch {
		case rec.GetStatus().GetStatus() == state.StatusMessagesLost:
			line = rec.GetStatus().Device + ": messagesLost"
		case e == nil:
			continue
		case e.Rebuilt != nil:
			line += fmt.Sprintf("* %d/%s", e.Rebuilt.Call, e.Rebuilt.Device)
		case e.Agent != nil:
			line += "*"
		case len(e.Verbatim.Ids) > 0:
			line += fmt.Sprintf(" %d/%s", e.Verbatim.Ids[0], e.Verbatim.Text)
		}
		got = append(got, line)
	}
	if diff := gocmp.Diff(strings.Join(lines, "\n"), strings.Join(got, "\n")); diff != "" {
		r.Errorf("streams (-want +got):\n%s", diff)
	}
}

func TestMonitorWithoutProofReportsAGapAfterTheRepair(t *testing.T) {
	for name, c := range map[string]struct {
		monitor *fsmpb.UpstreamMonitor
		want    []string
	}{
		"restarted":  {nil, []string{"200: established* 1/200", "200: messagesLost"}},
		"incomplete": {&fsmpb.UpstreamMonitor{Stood: true, Incomplete: true}, []string{"200: established* 1/200", "200: messagesLost"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newGapRig(t, fsmtest.RelayedRinging).reclaim(c.monitor)
			r.Snapshot("200", r.Ordinal, "x:connected far=100")
			r.want(c.want...)
		})
	}
}

func TestContinuousDeviceThatIsNeverSilentReportsNothing(t *testing.T) {
	r := newGapRig(t, "").reclaim(&fsmpb.UpstreamMonitor{Stood: true})
	var queued []string
	for i := range 3 { // each snapshot is answered just before the next call arrives
		began := r.Ordinal
		r.Copies(fmt.Sprintf("300: Queued q%d/300 calling=+%d local=queued_state", i, i))
		r.Seen()
		r.Snapshot("300", began, queued...)
		r.want()
		queued = append(queued, fmt.Sprintf("q%d:queued_state", i))
	}
	r.WantVerified("300", true)
}

func TestGapIsReportedWhenNoRepairCanFollow(t *testing.T) {
	for name, f := range map[string]*fsmpb.Fact{
		"refused monitor": {Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "100", Category: "operation", Value: "generic"}}},
		"failed snapshot": {Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "100", Unrepaired: true}}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newGapRig(t, "").reclaim(nil)
			r.Fact(f)
			r.want("100: messagesLost")
		})
	}
}

func TestGapIsReportedAgainOnlyAfterALateRepair(t *testing.T) {
	r := newGapRig(t, fsmtest.RelayedRinging).reclaim(nil)
	for _, device := range []string{"200", "300"} {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: device, Unrepaired: true}}})
	}
	r.want("200: messagesLost", "300: messagesLost")
	r.Snapshot("300", r.Ordinal)
	r.want()
	r.Snapshot("200", r.Ordinal, "x:connected far=100")
	if fsmtest.AtHighest() {
		r.want("200: established* 1/200", "200: messagesLost")
	} else {
		r.want("200: established* 1/200")
	}
}

func TestEventAfterAGapIsPrecededByWhatItNeeds(t *testing.T) {
	for name, c := range map[string]struct {
		before, after string
		want          []string
	}{
		"answer of an unknown call": {"", "200: Established y/200 calling=+1 called=200 local=connected",
			[]string{"200: delivered* 1/200", "200: established 1/200"}},
		"hold of a ringing call": {fsmtest.RelayedRinging, "200: Held x/200 calling=100 local=hold",
			[]string{"200: established* 1/200", "200: held 1/200"}},
		"retrieval without its hold": {fsmtest.RelayedTalking, "200: Retrieved x/200 calling=100 local=connected",
			[]string{"200: held* 1/200", "200: retrieved 1/200"}},
		"hold by a party that was ringing": {fsmtest.RelayedRinging, "100: Held x/200 calling=100 local=connected",
			[]string{"100: established* 1/200", "100: held 1/200"}},
		"another party's answer of an unknown call": {"", "100: Established y/200 calling=100 called=200 local=connected",
			[]string{"100: originated* 1/100", "100: delivered* 1/200", "100: established 1/200"}},
		"transfer of unknown calls": {"", "100: Transferred y/100 second=z/100 other=300 list=y/200<y/200,y/300<z/300 local=null",
			[]string{"100: delivered* 1/100", "100: established* 1/100", "100: held* 1/100", "100: delivered* 2/100", "100: established* 2/100", "100: transferred 1/100"}},
		"a copy that the stream is past": {fsmtest.RelayedTalking, "200: Delivered x/200 calling=100 called=200 local=alerting", nil},
	} {
		t.Run(name, func(t *testing.T) {
			if strings.HasPrefix(name, "transfer") || c.want == nil {
				fsmtest.SingleRun(t, legacyIdentity)
			}
			r := newGapRig(t, c.before).reclaim(nil)
			r.Copies(c.after).Pass(5 * state.Second) // no snapshot comes
			r.want(c.want...)
		})
	}
}

func TestEventWithoutAGapPassesAlone(t *testing.T) {
	r := newGapRig(t, "")
	r.Copies("200: Established y/200 calling=+1 called=200 local=connected")
	r.want("200: established 1/200")
}

func TestAgentEventAfterAGapIsPrecededByWhatItNeeds(t *testing.T) {
	r := newGapRig(t, "").reclaim(nil)
	r.agentEvent("AgentReadyEvent")
	r.want("100: agentloggedon*", "100: agentreadyevent")
	r.agentEvent("AgentLoggedOn")
	r.want("100: agentloggedoff*", "100: agentloggedon")
}

func TestRestartedSwitchReusesACallID(t *testing.T) {
	const old = "100: Delivered x/100 calling=+1 called=100 local=alerting\n100: Established x/100 calling=+1 called=100 local=connected"
	for _, linkStays := range []bool{false, true} {
		restart := func(r gapRig) {
			if !linkStays {
				r.reclaim(nil)
				return
			}
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: new(fsmpb.EventsLost)}})
		}
		t.Run(fmt.Sprint("at another device, link stays: ", linkStays), func(t *testing.T) {
			r := newGapRig(t, old)
			restart(r)
			r.Copies("200: Established x/200 calling=+2 called=200 local=connected")
			r.Snapshot("200", r.Ordinal, "x:connected calling=+2 parties=+2:connected,200:connected")
			r.Snapshot("100", r.Ordinal)
			r.want("200: delivered* 2/200", "200: established 2/200", "200: messagesLost", "100: connectioncleared* 1/100", "100: messagesLost")
		})
		t.Run(fmt.Sprint("at the same device, link stays: ", linkStays), func(t *testing.T) {
			r := newGapRig(t, old)
			restart(r)
			r.Copies("100: Held x/100 local=hold")
			r.Snapshot("100", r.Ordinal, "x:hold calling=+2 parties=+2:connected,100:hold")
			r.want("100: delivered* 2/100", "100: established* 2/100", "100: held 2/100", "100: connectioncleared* 1/100", "100: messagesLost")
		})
	}
}

func TestContinuingCallKeepsItsID(t *testing.T) {
	r := newGapRig(t, fsmtest.RelayedTalking).reclaim(nil)
	r.Copies("100: Held x/100 local=hold")
	r.Snapshot("100", r.Ordinal, "x:hold calling=100 parties=200:connected,100:hold")
	r.want("100: held 1/100", "100: messagesLost")
}

func TestCallIDReusedDuringASnapshotAddsNoConnection(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	r := newGapRig(t, "100: Delivered x/100 calling=+1 called=100 local=alerting").reclaim(nil)
	began := r.Ordinal
	r.Copies("100: ConnectionCleared x/100 local=null\n200: Delivered x/200 calling=+2 called=200 cause=newCall local=alerting")
	r.Seen()
	r.Snapshot("100", began, "x:alerting calling=+2 parties=+2:connected,200:alerting")
	r.want()
	if d, _ := r.M.View().Device("pbx", "100"); len(d.Calls) > 0 {
		t.Errorf("the idle device is in the calls %v", d.Calls)
	}
}

func TestOriginationAfterAGapContinuesOnlyACallToTheSameNumber(t *testing.T) {
	fsmtest.SingleRun(t, legacyIdentity)
	for called, want := range map[string]uint64{"+1": 1, "+2": 2} {
		r := newGapRig(t, "")
		r.SetRelay(false).Say("100: ServiceInitiated x/100 called=+1")
		r.reclaim(nil).Say("100: Originated y/100 calling=100 called=" + called).Pass(state.Second)
		if c, _ := r.M.View().CallByName(r.Link, "y"); c.GetId() != want {
			t.Errorf("the call to %s has the ID %d, want %d", called, c.GetId(), want)
		}
	}
}

func TestCallThatReturnedToItsQueueInAGapIsNotQueuedTwice(t *testing.T) {
	const queued = "100: Queued x/100 calling=+1 called=100 local=queued"
	r := newGapRig(t, queued).reclaim(nil)
	r.Copies(queued + "\n" + queued + " cause=remainsInQueue")
	r.Snapshot("100", r.Ordinal, "x:queued calling=+1 parties=+1:connected,100:queued")
	r.want("100: queued 1/100", "100: messagesLost")
}

// Neither call is on hold, so only the parties show that both have become the snapshot's one.
func TestConferenceInAGapContinuesOneOfTwoConnectedCalls(t *testing.T) {
	r := newGapRig(t, inbound+"\n100: Originated y/100 calling=100 called=+2 local=connected\n100: NetworkReached y/+2 local=connected").reclaim(nil)
	r.Snapshot("100", r.Ordinal, "z:connected parties=+1:connected,+2:connected,100:connected")
	r.Snapshot("200", r.Ordinal).Snapshot("300", r.Ordinal).WantCalls("1 +1=connected 100=connected +2=connected")
	if d, _ := r.M.View().Device("pbx", "100"); d.EventsLost {
		t.Error("the gap is not repaired")
	}
}

func TestPendingAgentStateFromBeforeAGapDoesNotHideAnEvent(t *testing.T) {
	r := newGapRig(t, "")
	busy := func() *fsmpb.Fact {
		return &fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{
			Type: fsmpb.EventType_AGENT_BUSY_EVENT, Via: "100", Device: "100", AgentId: "a", Pending: fsmpb.AgentState_AGENT_NOT_READY,
		}}}
	}
	r.SetRelay(false).Fact(busy())
	r.reclaim(nil).Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
		Device: "100", Began: r.Ordinal, CallsKnown: true, AgentsKnown: true,
		Agents: []*fsmpb.Agent{{AgentId: "a", LoggedOn: true, State: fsmpb.AgentState_AGENT_BUSY}},
	}}})
	r.Seen()
	if r.Fact(busy()); len(r.Seen()) != 1 {
		t.Error("the event was taken for a copy")
	}
}

func TestSecondFailoverDoesNotStartAHeldEventsCallAgain(t *testing.T) {
	r := newGapRig(t, inbound+"\n100: Held x/100 local=hold").reclaim(nil)
	r.Copies("100: Retrieved y/100 local=connected")
	r.reclaim(nil).Snapshot("100", r.Ordinal, "z:connected calling=+1 parties=+1:connected,100:connected")
	r.want("100: retrieved* 1/100", "100: messagesLost")
}
