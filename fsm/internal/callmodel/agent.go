package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// maxAgents bounds the agents that one device may have, over all groups.
const maxAgents = 256

func byGroup(a, b *fsmpb.Agent) int {
	return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.AgentId, b.AgentId))
}

// agentEvents are the events that lead to the states.
var agentEvents = map[fsmpb.AgentState]fsmpb.EventType{
	fsmpb.AgentState_AGENT_READY:              fsmpb.EventType_AGENT_READY_EVENT,
	fsmpb.AgentState_AGENT_NOT_READY:          fsmpb.EventType_AGENT_NOT_READY_EVENT,
	fsmpb.AgentState_AGENT_BUSY:               fsmpb.EventType_AGENT_BUSY_EVENT,
	fsmpb.AgentState_AGENT_WORKING_AFTER_CALL: fsmpb.EventType_AGENT_WORKING_AFTER_CALL_EVENT,
}

// agentState is the state that an agent event leads to; unknown if it says nothing of it.
func agentState(typ fsmpb.EventType) fsmpb.AgentState {
	for state, event := range agentEvents { // one of them at most: their order makes no difference
		if event == typ {
			return state
		}
	}
	return fsmpb.AgentState_AGENT_STATE_UNKNOWN
}

// matchesAgent reports whether an agent has an ID and a group. An empty one matches all.
func matchesAgent(a *fsmpb.Agent, id, group string) bool {
	return (id == "" || a.AgentId == id) && (group == "" || a.Group == group)
}

// AgentEvent applies an agent event. One that changes nothing is a copy and is
// not told again.
func (src *Source) AgentEvent(e *fsmpb.AgentEvent) {
	st := agentState(e.Type)
	hasState, off := st != fsmpb.AgentState_AGENT_STATE_UNKNOWN, e.Type == fsmpb.EventType_AGENT_LOGGED_OFF
	known := hasState || off || e.Type == fsmpb.EventType_AGENT_LOGGED_ON
	if !known || len(e.AgentId) > state.MaxName || len(e.Group) > state.MaxName {
		src.Counters.Illegal++
		return
	}
	d, ok := src.Device(src.Switch, cmp.Or(e.Device, e.Via))
	if !ok || SelfReporting(d) {
		return // nobody watches it, or it isn't the switch's to say
	}
	reason := ""
	if src.Level >= state.LevelControl && len(e.Reason) <= state.MaxName {
		reason = e.Reason
	}
	var agents []*fsmpb.Agent
	changed, found := false, false
	for _, a := range d.Agents {
		if matchesAgent(a, e.AgentId, e.Group) {
			found = true
			if off {
				changed = true
				continue
			}
			next := &fsmpb.Agent{AgentId: a.AgentId, Group: a.Group, State: a.State, LoggedOn: true, Pending: a.Pending, Reason: a.Reason, Cause: a.Cause}
			if hasState {
				next.State, next.Pending, next.Reason, next.Cause = st, e.Pending, reason, e.Cause
			}
			changed = changed || !proto.Equal(a, next)
			a = next
		}
		agents = append(agents, a)
	}
	if !found && !off && len(agents) < maxAgents {
		changed = true
		// Which state an agent logs on in is told by the event that follows.
		a := &fsmpb.Agent{AgentId: e.AgentId, Group: e.Group, State: st, Pending: e.Pending, LoggedOn: true, Cause: e.Cause, Reason: reason}
		i, _ := slices.BinarySearchFunc(agents, a, byGroup)
		agents = slices.Insert(agents, i, a)
	}
	d = touchFeatures(src, d)
	d.Agents = agents
	src.devices.Put(d)
	src.calls.notify.Intents.FeaturesReported(d, FeatureReport{Agents: true, AgentID: e.AgentId, Group: e.Group})
	if !changed {
		src.Counters.Twins++
		return
	}
	src.devices.emitAgent(src.Switch, &fsmpb.AgentChange{Type: e.Type, Device: d.Id, AgentId: e.AgentId, Group: e.Group,
		Cause: e.Cause, Pending: e.Pending, Private: e.Private, Reason: reason})
}

func (t *Devices) emitAgent(sw string, ch *fsmpb.AgentChange) {
	ch.Site = t.SiteAt(sw, ch.Device)
	t.notify.Streams.AgentChanged(sw, ch)
	t.EmitDeviceRecord(&fsmpb.Record{Switch: sw, Kind: &fsmpb.Record_Agent{Agent: ch}})
}

// touchFeatures copies a device and notes that a fact about its agents or
// features came, so that a snapshot asked for before it doesn't undo it.
func touchFeatures(src *Source, d *fsmpb.Device) *fsmpb.Device {
	d = state.CopyDevice(d)
	d.FeatureEpoch, d.FeatureOrdinal = src.Epoch, src.Ordinal
	return d
}

// agents makes a device's agents those of a snapshot; the switch wins.
// An agent is logged off only if the switch says so.
func (r *resync) agents(told []*fsmpb.Agent) {
	var want []*fsmpb.Agent
	for _, a := range told {
		if a.GetLoggedOn() && len(a.AgentId) <= state.MaxName && len(a.Group) <= state.MaxName && len(want) < maxAgents {
			want = append(want, a)
		}
	}
	slices.SortStableFunc(want, byGroup)
	want = slices.CompactFunc(want, func(a, b *fsmpb.Agent) bool { return byGroup(a, b) == 0 })
	d := r.current()
	if SelfReporting(d) {
		return
	}
	changes, same := agentChanges(d, want)
	if same || !r.editFeatures(d, func(d *fsmpb.Device) { d.Agents = want }) {
		return
	}
	for _, ch := range changes {
		ch.Reconstructed = true
		r.devices.emitAgent(r.Switch, ch)
	}
}

// agentChanges is what is to be told if a device's agents become others, which get what is known
// of them. same: nothing changes at all.
func agentChanges(d *fsmpb.Device, want []*fsmpb.Agent) (changes []*fsmpb.AgentChange, same bool) {
	note := func(typ fsmpb.EventType, a *fsmpb.Agent) {
		changes = append(changes, &fsmpb.AgentChange{Type: typ, Device: d.Id, AgentId: a.AgentId, Group: a.Group,
			Cause: a.Cause, Pending: a.Pending})
	}
	for _, a := range d.Agents {
		if _, ok := slices.BinarySearchFunc(want, a, byGroup); !ok {
			note(fsmpb.EventType_AGENT_LOGGED_OFF, &fsmpb.Agent{AgentId: a.AgentId, Group: a.Group})
		}
	}
	same = len(changes) == 0
	for i, w := range want {
		var had *fsmpb.Agent
		if j, ok := slices.BinarySearchFunc(d.Agents, w, byGroup); ok {
			had = d.Agents[j]
		} else {
			note(fsmpb.EventType_AGENT_LOGGED_ON, w)
		}
		if had != nil && had.State == w.State {
			// The switch may not tell again what is pending, or why.
			w = &fsmpb.Agent{AgentId: w.AgentId, Group: w.Group, State: w.State, LoggedOn: true,
				Pending: cmp.Or(w.Pending, had.Pending), Reason: cmp.Or(w.Reason, had.Reason), Cause: cmp.Or(w.Cause, had.Cause), Reported: w.Reported}
			want[i] = w
		}
		if typ, ok := agentEvents[w.State]; ok && (had == nil || had.State != w.State || had.Pending != w.Pending) {
			note(typ, w)
		}
		same = same && had != nil && proto.Equal(had, w)
	}
	return changes, same
}

// SelfReporting tells whether the agent at a device says itself what it does. Then the switch's word on
// agents doesn't count there, until that agent logs off.
func SelfReporting(d *fsmpb.Device) bool { return len(d.Agents) > 0 && d.Agents[0].Reported }

// AgentReport takes in what an agent says of itself. There is one at a DN: whoever reports next
// logs the one before off. One whose DN goes out of service stays logged on.
func (t *Devices) AgentReport(c *fsmpb.AgentReport) state.Result {
	d, ok := t.Device(c.Switch, c.Device)
	var agent *fsmpb.Agent // none: logged off
	if c.State != fsmpb.AgentState_AGENT_NULL {
		agent = &fsmpb.Agent{AgentId: c.AgentId, State: c.State, LoggedOn: true, Reported: true}
	}
	switch {
	case t.Level < state.LevelSites:
		return state.Refuse("operation", "serviceNotSupported", "report of an agent: the cluster is at feature level %d and that needs %d; install the newer release on all nodes first", t.Level, state.LevelSites)
	case !ok:
		return state.Refuse("operation", "invalidDeviceID", "switch %.40q has no DN %.40q", c.Switch, c.Device)
	case d.ServiceFrom != fsmpb.ServiceFrom_FROM_CLIENT:
		return state.Refuse("operation", "requestIncompatibleWithObject", "what the agent at DN %s does is the switch's to say: only with service_from = \"client\" it is the agent's", d.Id)
	case agent != nil && c.State != fsmpb.AgentState_AGENT_READY && c.State != fsmpb.AgentState_AGENT_NOT_READY || len(c.AgentId) > state.MaxName:
		return state.Refuse("operation", "invalidParameterValue", "report of the agent at DN %s: it can be ready, not ready or logged off", d.Id)
	case agent != nil && d.Service != fsmpb.ServiceState_IN_SERVICE:
		return state.Refuse("operation", "invalidObjectState", "DN %s is out of service: sign on for it first", d.Id)
	case agent != nil:
		t.SetAgents(d, []*fsmpb.Agent{agent})
	case SelfReporting(d):
		t.SetAgents(d, nil)
	}
	return state.Result{}
}

// SetPendingAgentState notes what agents will be when their call ends, as the switch answered a request: some switches
// tell that in no event, and it must outlast the client that asked.
func (t *Devices) SetPendingAgentState(sw string, r *fsmpb.Request) {
	d, ok := t.DeviceByID(sw, r.Device)
	next, known := RequestedState(r)
	if !ok || !known || SelfReporting(d) {
		return
	}
	want := slices.Clone(d.Agents)
	for i, a := range want {
		if matchesAgent(a, r.AgentId, r.Group) && a.State != next {
			want[i] = proto.CloneOf(a)
			want[i].Pending = next
		}
	}
	t.SetAgents(d, want)
}

// SetAgents gives a device other agents, and tells what changed.
func (t *Devices) SetAgents(d *fsmpb.Device, want []*fsmpb.Agent) {
	changes, same := agentChanges(d, want)
	if !same {
		t.Edit(d, func(d *fsmpb.Device) { d.Agents = want })
	}
	for _, ch := range changes {
		t.emitAgent(d.Switch, ch)
	}
}

// editFeatures changes a device's agents or features to those of the snapshot, unless a
// fact about them came after that was asked for.
func (r *resync) editFeatures(d *fsmpb.Device, change func(*fsmpb.Device)) bool {
	if d.FeatureEpoch == r.Epoch && d.FeatureOrdinal > r.began {
		r.conflict = true
		return false
	}
	r.devices.Edit(d, change)
	return true
}

// RequestedState is the state that an agent is to have while logged on; false: the request names none.
func RequestedState(r *fsmpb.Request) (s fsmpb.AgentState, known bool) {
	s, known = map[string]fsmpb.AgentState{
		"notReady": fsmpb.AgentState_AGENT_NOT_READY, "ready": fsmpb.AgentState_AGENT_READY,
		"workingAfterCall": fsmpb.AgentState_AGENT_WORKING_AFTER_CALL,
	}[r.Option]
	return s, known
}
