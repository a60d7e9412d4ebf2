package journal_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

const (
	queueCall  = "A: Delivered x/A calling=55 called=Q last=Q cause=distributed\nA: Established x/A"
	callEnds   = "A: ConnectionCleared x/A"
	directCall = "A: Delivered y/A calling=66 called=A\nA: Established y/A"
	directEnds = "A: ConnectionCleared y/A"
)

// agentRig follows the events of the agent at A. Their times are in milliseconds from startMS.
type agentRig struct {
	*fsmtest.Rig
	startMS int64
	seen    uint64
}

// newAgentRig returns a rig whose ready agent has been in some calls for a second.
func newAgentRig(t *testing.T, protocol string, level uint32, calls string) *agentRig {
	t.Helper()
	r := &agentRig{Rig: subscribed(t)}
	r.Raise(level)
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: protocol}}}})
	r.report("AgentReady")
	r.Say(calls).Pass(1000)
	r.startMS = r.Now
	r.events()
	return r
}

func inCalls(t *testing.T, calls string) *agentRig {
	t.Helper()
	return newAgentRig(t, "broadworks", fsm.MaxLevel, calls)
}

// afterQueueCall returns a rig whose agent's wait has just begun.
func afterQueueCall(t *testing.T) *agentRig {
	t.Helper()
	r := inCalls(t, queueCall)
	r.Say(callEnds)
	r.want()
	return r
}

func (r *agentRig) report(event string) { r.Agent(event, "ada", "") }

func (r *agentRig) events() (all []string) {
	for x := range r.M.View().JournalAfter("pbx", r.seen) {
		r.seen = x.Number
		if e := fsm.EventOf(x); e.Agent != nil {
			name := strings.TrimPrefix(e.Agent.State.String(), "AGENT_")
			if !e.Agent.LoggedOn {
				name = "LOGGED_OFF"
			}
			text := fmt.Sprintf("%s at %d", name, e.TimeMs-r.startMS)
			if e.Agent.SinceMs != e.TimeMs {
				text += fmt.Sprintf(" since %d", e.Agent.SinceMs-r.startMS)
			}
			all = append(all, text)
		}
	}
	return all
}

// want compares the events since its last call.
func (r *agentRig) want(events ...string) {
	r.Helper()
	if got := r.events(); !slices.Equal(got, events) {
		r.Errorf("after %d ms: events %q, want %q", r.Now-r.startMS, got, events)
	}
}

// wantLast is want, and checks that no wait remains.
func (r *agentRig) wantLast(events ...string) {
	r.Helper()
	r.want(events...)
	r.Pass(1000)
	r.want()
	if d, _ := r.M.View().Device("pbx", "A"); d.GetWrapUpWait() != nil {
		r.Errorf("the wait remains: %v", d.WrapUpWait)
	}
}

// receivedAt dates the next facts.
func (r *agentRig) receivedAt(ms int64) { r.Received = r.startMS + ms }

func TestAgentIsBusyUntilItsNextState(t *testing.T) {
	for event, want := range map[string]string{
		"AgentWorkingAfterCall": "WORKING_AFTER_CALL at 249",
		"AgentNotReady":         "NOT_READY at 249",
		"AgentLoggedOff":        "LOGGED_OFF at 249",
	} {
		r := afterQueueCall(t)
		r.Pass(249)
		r.report(event)
		r.wantLast(want)
	}
}

func TestAgentWithoutWrapUpIsReadyAsOfTheCallsEnd(t *testing.T) {
	r := afterQueueCall(t)
	r.Pass(249)
	r.want()
	r.Pass(1)
	r.wantLast("READY at 0")
}

func TestOnlyBroadWorksQueueCallsAwaitAWrapUp(t *testing.T) {
	for name, r := range map[string]*agentRig{
		"a direct call":    inCalls(t, strings.ReplaceAll(directCall, "y/A", "x/A")),
		"after a bounce":   inCalls(t, "A: Delivered z/A calling=77 called=Q cause=distributed\nA: ConnectionCleared z/A\nA: Originated x/A calling=A called=55"),
		"another protocol": newAgentRig(t, "asterisk", fsm.MaxLevel, queueCall),
		"a lower level":    newAgentRig(t, "broadworks", state.LevelWrapUpWait-1, queueCall),
	} {
		r.Say(callEnds)
		if got := r.events(); !slices.Equal(got, []string{"READY at 0"}) {
			t.Errorf("%s: events %q, want READY at once", name, got)
		}
	}
}

func TestQueuesCallAwaitsAWrapUpWhereverItGoes(t *testing.T) {
	const atColleague = "B: Delivered w/B calling=55 called=7000 last=7000 cause=distributed\nB: Established w/B\n"
	for name, calls := range map[string]string{
		"from an unknown queue": "A: Delivered x/A calling=55 called=7000 last=7000 cause=distributed\nA: Established x/A",
		"from a colleague": atColleague + `B: Held w/B
			B: Originated x/B calling=B called=A
			A: Delivered x/A calling=B called=A
			B: Transferred w/B second=x/B other=A list=x/55<w/55,x/A<x/A
			A: Established x/A`,
	} {
		r := inCalls(t, calls)
		r.Say(callEnds)
		if got := r.events(); len(got) > 0 {
			t.Errorf("%s: events %q, want none before the wrap-up", name, got)
		}
	}
}

func TestCallFoundInProgressAwaitsAWrapUp(t *testing.T) {
	r := inCalls(t, "")
	r.Claim("two")
	r.Snapshot("A", r.Ordinal, "x:connected far=55 calling=55 called=A")
	r.want("BUSY at 0")
	r.Say(callEnds).Pass(100)
	r.report("AgentWorkingAfterCall")
	r.wantLast("WORKING_AFTER_CALL at 100")
}

func TestWrapUpBeforeTheCallsEndStartsNoWait(t *testing.T) {
	r := inCalls(t, queueCall)
	r.report("AgentWorkingAfterCall")
	r.Say(callEnds).Pass(100)
	r.report("AgentReady")
	r.wantLast("WORKING_AFTER_CALL at 0", "READY at 100")
}

func TestWrapUpWaitFollowsTheLastOfSeveralCalls(t *testing.T) {
	r := inCalls(t, queueCall+"\nA: Held x/A\n"+directCall)
	r.Say(callEnds).Pass(1000)
	r.Say(directEnds).Pass(100)
	r.report("AgentWorkingAfterCall")
	r.wantLast("WORKING_AFTER_CALL at 1100")
}

func TestRingingCallLeavesTheWrapUpWait(t *testing.T) {
	r := afterQueueCall(t)
	r.Pass(100).Say("A: Delivered y/A calling=66 called=A")
	r.want()
	r.Pass(150)
	r.want("READY at 0")
	r.Say(directEnds)
	r.wantLast()
}

func TestNextCallInTheWrapUpWaitKeepsTheAgentBusy(t *testing.T) {
	r := afterQueueCall(t)
	r.Pass(100).Say(directCall).Pass(900)
	r.want()
	r.Say(directEnds)
	r.wantLast("READY at 1000")
}

func TestEventInTheWrapUpWaitKeepsTheOrderOfTimes(t *testing.T) {
	r := afterQueueCall(t)
	r.Pass(100)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: fsmpb.EventType_OUT_OF_SERVICE, Device: "A"}}})
	r.Pass(150)
	r.wantLast("BUSY at 100", "NOT_READY at 100")
}

func TestBacklogGivesTheEventsOfALiveLink(t *testing.T) {
	wrapUp := func(r *agentRig) { r.report("AgentWorkingAfterCall") }
	answer := func(r *agentRig) { r.Say(directCall) }
	for _, c := range []struct {
		next       func(*agentRig)
		receivedMS int64
		want       []string
	}{
		{wrapUp, 250, []string{"WORKING_AFTER_CALL at 250"}},
		{wrapUp, 251, []string{"READY at 0", "WORKING_AFTER_CALL at 251"}},
		{answer, 250, nil},
		{answer, 251, []string{"READY at 0", "BUSY at 251"}},
	} {
		r := inCalls(t, queueCall)
		r.Pass(5000)
		r.receivedAt(0)
		r.Say(callEnds)
		r.receivedAt(c.receivedMS)
		c.next(r)
		r.wantLast(c.want...)
	}
}

func TestWrapUpThatAwaitedALateCommitIsInTime(t *testing.T) {
	r := inCalls(t, queueCall)
	r.Pass(2000)
	r.receivedAt(0)
	r.Say(callEnds).Pass(100)
	r.receivedAt(2100)
	r.report("AgentWorkingAfterCall")
	r.wantLast("WORKING_AFTER_CALL at 2100")
}

func TestWrapUpWaitOutlastsAFailover(t *testing.T) {
	for _, fail := range []func(*agentRig){
		func(r *agentRig) { r.Term++ },
		func(r *agentRig) { r.Down() },
	} {
		for _, wrapsUp := range []bool{true, false} {
			r := afterQueueCall(t)
			r.M = fsmtest.CheckRestored(t, r.M)
			fail(r)
			r.Pass(250).Pass(250).Pass(240)
			r.Claim("two")
			r.Pass(10).Pass(249)
			r.want()
			if wrapsUp {
				r.receivedAt(5)
				r.report("AgentWorkingAfterCall")
				r.wantLast("WORKING_AFTER_CALL at 5")
			} else {
				r.Pass(1)
				r.wantLast("READY at 0")
			}
		}
	}
}

func TestWrapUpWaitEndsWhenTheSwitchIsDown(t *testing.T) {
	r := afterQueueCall(t)
	r.Down().Pass(1000).Pass(250)
	r.wantLast("READY at 0")
}

func TestSnapshotSuppliesTheWrapUp(t *testing.T) {
	r := inCalls(t, queueCall)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "A", Missed: true}}})
	r.Snapshot("A", r.Ordinal).Pass(100)
	r.want()
	wrapsUp := &fsmpb.Agent{AgentId: "ada", LoggedOn: true, State: fsmpb.AgentState_AGENT_WORKING_AFTER_CALL}
	s := r.ParseSnapshot("A", r.Ordinal)
	s.AgentsKnown, s.Agents = true, []*fsmpb.Agent{wrapsUp}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: s}})
	r.wantLast("WORKING_AFTER_CALL at 100")
}

func TestDeviceRemovedInTheWrapUpWaitOnlyLogsOff(t *testing.T) {
	r := afterQueueCall(t)
	r.Change("A", func(d *fsmpb.Device) { d.Monitors = 0 })
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_DeleteDevices{DeleteDevices: &fsmpb.DeleteDevices{Switch: "pbx", Devices: []string{"A"}}}})
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "A"}}})
	r.wantLast("LOGGED_OFF at 0")
}
