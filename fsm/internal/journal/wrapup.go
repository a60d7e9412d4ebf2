package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// BroadWorks reports an agent as available during a call, and its wrap-up in a separate event after the
// call's end. No event announces that wrap-up, and the server may withhold it until the end is acknowledged.
// After a queue's call, applications therefore see the agent as busy until its next state or its next call.
// If neither comes within wrapUpWait, the agent is ready as of the call's end. CSTA and Cisco clients never wait.
//
// Device.HadQueueCall decides whether a wait begins. The deadline WRAP_UP runs while Device.WrapUpWait is set.

// wrapUpWait limits the wait while the switch's link delivers events.
const wrapUpWait = 250 // ms

// awaitsWrapUps reports whether the wait applies to a switch's agents.
func awaitsWrapUps(s *state.Data, sw string) bool {
	return s.Level >= state.LevelWrapUpWait && s.Switches.At(sw).GetProtocol() == "broadworks"
}

// noteDistribution marks the record of a queue's call. Unlike a visit, that needs no monitor on the queue.
func (r record) noteDistribution(ch *fsmpb.CallChange) {
	if ch.Cause == "distributed" && ch.Type == fsmpb.EventType_DELIVERED && awaitsWrapUps(r.s, r.Switch) {
		r.Distributed = true
	}
}

// followWrapUp begins or ends the wait of a device whose calls or agents may have changed, and returns the device.
func (t *Journals) followWrapUp(d *fsmpb.Device) *fsmpb.Device {
	switch {
	case d.GetWrapUpWait() == nil:
		if t.leftQueueCall(d) {
			d = t.runWait(d, t.Now())
		}
	case t.missedWait(d):
		d = t.publishIdle(d)
	case t.onCall(d) || !hasState(d.Agents, fsmpb.AgentState_AGENT_READY):
		d = t.endWait(d)
	}
	return t.setHadQueueCall(d, t.hasQueueCall(d))
}

// hasQueueCall returns the present value of Device.HadQueueCall. A call with a gap may have been distributed unseen.
func (t *Journals) hasQueueCall(d *fsmpb.Device) bool {
	if len(d.GetAgents()) == 0 || !awaitsWrapUps(t.Data, d.Switch) {
		return false
	}
	return slices.ContainsFunc(d.Calls, func(id uint64) bool {
		c := t.get(id)
		return d.HadQueueCall || c.GetDistributed() || c.GetGap()
	})
}

func (t *Journals) setHadQueueCall(d *fsmpb.Device, had bool) *fsmpb.Device {
	if d.GetHadQueueCall() == had {
		return d
	}
	return t.devices.Edit(d, func(d *fsmpb.Device) { d.HadQueueCall = had })
}

// leftQueueCall reports whether a busy agent would now become ready after a queue's call.
func (t *Journals) leftQueueCall(d *fsmpb.Device) bool {
	if !d.GetHadQueueCall() || t.onCall(d) {
		return false
	}
	return hasState(d.JournalAgents, fsmpb.AgentState_AGENT_BUSY) && hasState(d.Agents, fsmpb.AgentState_AGENT_READY)
}

// missedWait reports whether the present fact was received after the wait should have ended. In a standby's
// backlog such a fact precedes the deadline, which counts from the commit of the call's end.
//
// A wrap-up is in time if it was received while the deadline ran, because the server may have held it
// for that commit, or redelivered it after a failover.
func (t *Journals) missedWait(d *fsmpb.Device) bool {
	if t.ReceivedMS <= 0 || t.Now().Since(idleSince(d)) <= wrapUpWait {
		return false
	}
	if !hasState(d.Agents, fsmpb.AgentState_AGENT_WORKING_AFTER_CALL) {
		return true
	}
	deadline := t.Deadlines.At(state.DeadlineKey(fsmpb.DeadlineKind_WRAP_UP, state.DeviceKey(d.Switch, d.Id)))
	return t.ReceiptMS() < deadline.GetDueMs()-wrapUpWait
}

// WrapUpDue handles the deadline of a device's wait. A failover delays the wrap-up, so the wait starts again
// until a link has been active throughout, or the switch is down.
func (t *Journals) WrapUpDue(key string) {
	d := t.Devices.At(key)
	if d.GetWrapUpWait() == nil {
		return // the device or its journal was removed
	}
	if t.isFailingOver(d.Switch) || t.Switches.At(d.Switch).GetEpoch() != d.WrapUpWait.Epoch {
		t.runWait(d, idleSince(d))
		return
	}
	t.publishIdle(d)
}

// isFailingOver reports whether a switch awaits a link's claim, and applications do not see it as down yet.
func (t *Journals) isFailingOver(sw string) bool {
	if !t.LinkUp(sw) {
		return t.Reachable(sw)
	}
	return t.Links.At(t.Switches.At(sw).Link).GetTerm() < t.Term
}

// runWait gives a device's wait its full time on the present link.
func (t *Journals) runWait(d *fsmpb.Device, idle state.Instant) *fsmpb.Device {
	t.SetDeadline(fsmpb.DeadlineKind_WRAP_UP, state.DeviceKey(d.Switch, d.Id), t.TimeMS+wrapUpWait)
	wait := &fsmpb.WrapUpWait{IdleMs: idle.WallMS, SteppedMs: idle.SteppedMS, Epoch: t.Switches.At(d.Switch).GetEpoch()}
	return t.devices.Edit(d, func(d *fsmpb.Device) { d.WrapUpWait = wait })
}

func (t *Journals) endWait(d *fsmpb.Device) *fsmpb.Device {
	t.ClearDeadline(fsmpb.DeadlineKind_WRAP_UP, state.DeviceKey(d.Switch, d.Id))
	return t.devices.Edit(d, func(d *fsmpb.Device) { d.WrapUpWait = nil })
}

// redatedWait returns a wait, which may be nil, after an event of its agent. An archive orders an agent's
// events by their times, so the one that ends the wait must not be dated earlier.
func (t *Journals) redatedWait(wait *fsmpb.WrapUpWait) *fsmpb.WrapUpWait {
	if wait == nil {
		return nil
	}
	now := t.Now()
	return &fsmpb.WrapUpWait{IdleMs: now.WallMS, SteppedMs: now.SteppedMS, Epoch: wait.Epoch}
}

// publishIdle ends a wait that no wrap-up has followed. Its events have the time of the call's end, so that
// the wait adds nothing to the agent's busy time.
func (t *Journals) publishIdle(d *fsmpb.Device) *fsmpb.Device {
	idleMS, idle := d.WrapUpWait.IdleMs, slices.Clone(d.JournalAgents)
	for i, a := range idle {
		if a.State == fsmpb.AgentState_AGENT_BUSY {
			idle[i] = proto.CloneOf(a)
			idle[i].State, idle[i].SinceMs = idleState(a.Unavailable), idleMS
		}
	}
	t.appendAgentChanges(d, idle, idleMS)
	d = t.endWait(d)
	return t.devices.Edit(d, func(d *fsmpb.Device) { d.JournalAgents = idle })
}

func idleSince(d *fsmpb.Device) state.Instant {
	return state.Instant{WallMS: d.WrapUpWait.IdleMs, SteppedMS: d.WrapUpWait.SteppedMs}
}

func hasState(agents []*fsmpb.Agent, s fsmpb.AgentState) bool {
	return slices.ContainsFunc(agents, func(a *fsmpb.Agent) bool { return a.State == s })
}
