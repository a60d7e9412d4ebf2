package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A switch's agent state is about its queues' calls alone. Applications want to know whether the agent
// can take a call, so theirs also follows the device's other calls and its service. Device.JournalAgents
// has that state, and each difference after a command is one event.

type deviceRef struct{ sw, id string }

// touchDevices notes the devices whose agents a feed record may change.
func (t *Journals) touchDevices(x *fsmpb.Record) {
	if t.Level < state.LevelJournalAgents {
		return
	}
	touch := func(id string) { t.touchedDevices = append(t.touchedDevices, deviceRef{x.Switch, id}) }
	switch k := x.Kind.(type) {
	case *fsmpb.Record_Agent:
		touch(k.Agent.Device)
	case *fsmpb.Record_Feature:
		touch(k.Feature.Device)
	case *fsmpb.Record_Call:
		for _, h := range k.Call.Heard {
			touch(h.Device)
		}
	}
}

func (t *Journals) publishTouchedAgents() {
	for _, ref := range t.touchedDevices {
		t.publishAgents(ref.sw, ref.id)
	}
	t.touchedDevices = t.touchedDevices[:0]
}

// followFact publishes what a fact changes without a record in the feed: queues, and reasons in a snapshot.
func (t *Journals) followFact(sw string, f *fsmpb.Fact) {
	device := cmp.Or(f.GetDeviceSnapshot().GetDevice(), f.GetAgent().GetDevice(), f.GetAgent().GetVia())
	if device != "" && t.Level >= state.LevelJournalAgents && t.HasJournal(sw) {
		t.publishAgents(sw, t.DeviceID(sw, device))
	}
}

// publishAgents brings a device's agents up to date, with an event for each that has changed.
func (t *Journals) publishAgents(sw, device string) {
	d, _ := t.DeviceByID(sw, device)
	d = t.followWrapUp(d)
	now := t.deriveAgents(d)
	if slices.Equal(d.GetJournalAgents(), now) {
		return
	}
	t.devices.Edit(d, func(d *fsmpb.Device) { d.JournalAgents, d.WrapUpWait = now, t.redatedWait(d.WrapUpWait) })
	t.appendAgentChanges(d, now, t.Now().WallMS)
}

// DeviceRemoved implements callmodel.Observers. The switch reports nothing more of the device, so its
// agents are logged off.
func (t *Journals) DeviceRemoved(d *fsmpb.Device) {
	if t.Level >= state.LevelRemovedAgents && t.HasJournal(d.Switch) {
		t.appendAgentChanges(d, nil, t.Now().WallMS)
	}
}

// appendAgentChanges appends an event for each of a device's agents that has left or changed. d has the
// agents before the change, and timeMS is its wall time.
func (t *Journals) appendAgentChanges(d *fsmpb.Device, now []*fsmpb.Agent, timeMS int64) {
	was := d.JournalAgents
	before := &fsmpb.Before{Kind: &fsmpb.Before_Agents{Agents: &fsmpb.DeviceAgents{Device: d.Id, Agents: was}}}
	publish := func(a *fsmpb.Agent) {
		t.append(d.Switch, &fsmpb.JournalEvent{Type: fsmpb.JournalEvent_AGENT, Device: d.Id, Agent: a, TimeMs: timeMS}, before)
		before = nil // a reader needs only the first
	}
	for _, a := range was {
		if findAgent(now, a) == nil {
			publish(&fsmpb.Agent{AgentId: a.AgentId, Group: a.Group, SinceMs: timeMS})
		}
	}
	for _, a := range now {
		if !slices.Contains(was, a) {
			publish(a)
		}
	}
}

// publishAllAgents is publishAgents for each device of a switch.
func (t *Journals) publishAllAgents(sw string) {
	if t.Level >= state.LevelJournalAgents {
		for _, d := range slices.Collect(t.DevicesOf(sw)) {
			t.publishAgents(sw, d.Id)
		}
	}
}

// adoptAgents brings a switch's agents up to date without events.
func (t *Journals) adoptAgents(sw string) {
	if t.Level >= state.LevelJournalAgents {
		outdated := func(d *fsmpb.Device) bool { return !slices.Equal(d.JournalAgents, t.deriveAgents(d)) }
		t.devices.EditEach(sw, outdated, func(d *fsmpb.Device) { d.JournalAgents = t.deriveAgents(d) })
	}
}

// publishCorrectedAgents follows adoptAgents when the feature level rises, which no reset does. Readers
// have the switch's states so far. An event for every agent could flush the journal.
func (t *Journals) publishCorrectedAgents(sw string) {
	for d := range t.DevicesOf(sw) {
		for _, a := range d.JournalAgents {
			if a.Unavailable || a.State != findAgent(d.Agents, a).GetState() {
				t.append(sw, &fsmpb.JournalEvent{Type: fsmpb.JournalEvent_AGENT, Device: d.Id, Agent: a}, nil)
			}
		}
	}
}

// requestQueues has the link report the queues that a lower feature level did not store. CSTA's are
// the agents' groups.
func (t *Journals) requestQueues(sw string) {
	if !state.SpeaksCSTA(t.Switches.At(sw)) {
		t.devices.EditEach(sw, func(d *fsmpb.Device) bool { return len(d.Agents) > 0 }, callmodel.MarkForResync)
	}
}

// deriveAgents returns the agents of a device, which may be nil. One that has not changed is the stored object.
func (t *Journals) deriveAgents(d *fsmpb.Device) (all []*fsmpb.Agent) {
	if len(d.GetAgents()) == 0 {
		return nil
	}
	busy, unavailable := t.onCall(d) || d.WrapUpWait != nil, isUnavailable(d)
	for _, a := range d.Agents {
		all = append(all, t.deriveAgent(d, a, busy, unavailable))
	}
	return all
}

// deriveAgent returns one of a device's agents as applications see it.
func (t *Journals) deriveAgent(d *fsmpb.Device, a *fsmpb.Agent, busy, unavailable bool) *fsmpb.Agent {
	st := a.State
	switch {
	case st != fsmpb.AgentState_AGENT_READY:
	case busy:
		st = fsmpb.AgentState_AGENT_BUSY
	default:
		st = idleState(unavailable)
	}
	queues, sinceMS := t.queuesOf(d, a), t.Now().WallMS
	old := findAgent(d.JournalAgents, a)
	if old != nil && old.State == st && old.Reason == a.Reason && old.Unavailable == unavailable {
		if old.Pending == a.Pending && slices.EqualFunc(old.Queues, queues, callmodel.SameMembership) {
			return old
		}
		sinceMS = old.SinceMs
	}
	return &fsmpb.Agent{
		AgentId: a.AgentId, Group: a.Group, State: st, Pending: a.Pending, LoggedOn: true, Reason: a.Reason,
		Unavailable: unavailable, Queues: queues, SinceMs: sinceMS,
	}
}

// idleState is the state of a ready agent without a call.
func idleState(unavailable bool) fsmpb.AgentState {
	if unavailable {
		return fsmpb.AgentState_AGENT_NOT_READY
	}
	return fsmpb.AgentState_AGENT_READY
}

// onCall reports whether a device is in a call that does not merely ring there. A queue may ring all
// its agents for each call, which would reset their idle times.
func (t *Journals) onCall(d *fsmpb.Device) bool {
	return slices.ContainsFunc(d.Calls, func(id uint64) bool {
		switch state.ConnOf(t.Calls.At(id), d.Id).GetState() {
		case fsmpb.ConnectionState_INITIATED, fsmpb.ConnectionState_CONNECTED, fsmpb.ConnectionState_HOLD:
			return !t.OnLostServer(t.Calls.At(id))
		}
		return false
	})
}

// queuesOf returns the queues to which an agent's state applies: its group, or else the device's.
func (t *Journals) queuesOf(d *fsmpb.Device, a *fsmpb.Agent) []*fsmpb.Membership {
	queues := d.Queues
	if a.Group != "" {
		queues = []*fsmpb.Membership{{Queue: t.DeviceID(d.Switch, a.Group)}}
	}
	if a.State != fsmpb.AgentState_AGENT_NOT_READY {
		return queues
	}
	paused := make([]*fsmpb.Membership, len(queues))
	for i, m := range queues {
		paused[i] = &fsmpb.Membership{Queue: m.Queue, Paused: true, Reason: cmp.Or(m.Reason, a.Reason)}
	}
	return paused
}

// findAgent returns the agent of a list that has another's ID and group, or nil.
func findAgent(list []*fsmpb.Agent, a *fsmpb.Agent) *fsmpb.Agent {
	for _, x := range list {
		if x.AgentId == a.AgentId && x.Group == a.Group {
			return x
		}
	}
	return nil
}
