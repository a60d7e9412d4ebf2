package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// maxAgents bounds the agents of one device, over all groups.
const maxAgents = 256

func byGroup(a, b *fsmpb.Agent) int {
	return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.AgentId, b.AgentId))
}

// agentEvents maps each state to the event that leads to it.
var agentEvents = map[fsmpb.AgentState]fsmpb.EventType{
	fsmpb.AgentState_AGENT_READY:              fsmpb.EventType_AGENT_READY_EVENT,
	fsmpb.AgentState_AGENT_NOT_READY:          fsmpb.EventType_AGENT_NOT_READY_EVENT,
	fsmpb.AgentState_AGENT_BUSY:               fsmpb.EventType_AGENT_BUSY_EVENT,
	fsmpb.AgentState_AGENT_WORKING_AFTER_CALL: fsmpb.EventType_AGENT_WORKING_AFTER_CALL_EVENT,
}

// agentState is the state that an agent event leads to, or unknown.
func agentState(typ fsmpb.EventType) fsmpb.AgentState {
	switch typ {
	case fsmpb.EventType_AGENT_READY_EVENT:
		return fsmpb.AgentState_AGENT_READY
	case fsmpb.EventType_AGENT_NOT_READY_EVENT:
		return fsmpb.AgentState_AGENT_NOT_READY
	case fsmpb.EventType_AGENT_BUSY_EVENT:
		return fsmpb.AgentState_AGENT_BUSY
	case fsmpb.EventType_AGENT_WORKING_AFTER_CALL_EVENT:
		return fsmpb.AgentState_AGENT_WORKING_AFTER_CALL
	}
	return fsmpb.AgentState_AGENT_STATE_UNKNOWN
}

// matchesAgent reports whether an agent has an ID and a group. An empty one matches all.
func matchesAgent(a *fsmpb.Agent, id, group string) bool {
	return (id == "" || a.AgentId == id) && (group == "" || a.Group == group)
}

// AgentEvent applies an agent event. One that changes nothing is a copy, and is not emitted.
func (src *Source) AgentEvent(e *fsmpb.AgentEvent) {
	if src.Server != "" {
		src.viewAgent(e)
		return
	}
	if e.Member != nil && src.Level >= state.LevelQueueMembers {
		src.reportMember(e.Device, e.Member)
		return
	}
	if e.Queues != nil && src.Level >= state.LevelJournalAgents {
		if src.reportQueues(cmp.Or(e.Device, e.Via), e.Queues); e.Type == fsmpb.EventType_EVENT_UNKNOWN {
			return
		}
	}
	st := agentState(e.Type)
	hasState, off := st != fsmpb.AgentState_AGENT_STATE_UNKNOWN, e.Type == fsmpb.EventType_AGENT_LOGGED_OFF
	known := hasState || off || e.Type == fsmpb.EventType_AGENT_LOGGED_ON
	if !known || len(e.AgentId) > state.MaxName || len(e.Group) > state.MaxName {
		src.Counters.Illegal++
		return
	}
	d, ok := src.Device(src.Switch, cmp.Or(e.Device, e.Via))
	if !ok || SelfReporting(d) {
		return // unknown device, or its agent reports its own state
	}
	d = src.reconstructLogOn(d, e)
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
			changed = changed || a.State != next.State || !proto.Equal(a, next)
			a = next
		}
		agents = append(agents, a)
	}
	if !found && !off && len(agents) < maxAgents {
		changed = true
		// A log-on has no state; the next event supplies it.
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
	src.devices.emitAgent(d.Switch, &fsmpb.AgentChange{Type: e.Type, Device: d.Id, AgentId: e.AgentId, Group: e.Group,
		Cause: e.Cause, Pending: e.Pending, Private: e.Private, Reason: reason})
}

// emitAgent emits a change of an agent.
func (t *Devices) emitAgent(sw string, ch *fsmpb.AgentChange) {
	ch.Site = t.SiteAt(sw, ch.Device)
	t.notify.Streams.AgentChanged(sw, ch)
	t.EmitDeviceRecord(&fsmpb.Record{Switch: sw, Kind: &fsmpb.Record_Agent{Agent: ch}})
}

// touchFeatures copies a device and stamps it with the fact, so that an earlier snapshot cannot undo
// the fact.
func touchFeatures(src *Source, d *fsmpb.Device) *fsmpb.Device {
	d = state.CopyDevice(d)
	d.FeatureEpoch, d.FeatureOrdinal = src.Epoch, src.Ordinal
	return d
}

// loggedOn returns a snapshot's agents as a device stores them.
func loggedOn(reported []*fsmpb.Agent) (want []*fsmpb.Agent) {
	for _, a := range reported {
		if a.GetLoggedOn() && len(a.AgentId) <= state.MaxName && len(a.Group) <= state.MaxName && len(want) < maxAgents {
			want = append(want, a)
		}
	}
	slices.SortStableFunc(want, byGroup)
	return slices.CompactFunc(want, func(a, b *fsmpb.Agent) bool { return byGroup(a, b) == 0 })
}

// agents replaces a device's agents by those of a snapshot.
func (r *resync) agents(reported []*fsmpb.Agent) {
	d, want := r.current(), loggedOn(reported)
	if SelfReporting(d) {
		return
	}
	changes, same := agentChanges(d, want, !r.InGap(d.Id))
	if same || !r.editFeatures(d, func(d *fsmpb.Device) { d.Agents = want }) {
		return
	}
	for _, ch := range changes {
		ch.Reconstructed = true
		r.devices.emitAgent(d.Switch, ch)
	}
}

// agentChanges lists the events that lead from a device's agents to want, and completes want with
// the details that are already known. A gap may have hidden the end of a pending state, so only
// keepPending keeps that. same means that nothing changes.
func agentChanges(d *fsmpb.Device, want []*fsmpb.Agent, keepPending bool) (changes []*fsmpb.AgentChange, same bool) {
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
			// A snapshot may omit the pending state and the reason.
			w = &fsmpb.Agent{AgentId: w.AgentId, Group: w.Group, State: w.State, LoggedOn: true,
				Pending: w.Pending, Reason: cmp.Or(w.Reason, had.Reason), Cause: cmp.Or(w.Cause, had.Cause), Reported: w.Reported}
			if keepPending {
				w.Pending = cmp.Or(w.Pending, had.Pending)
			}
			want[i] = w
		}
		if typ, ok := agentEvents[w.State]; ok && (had == nil || had.State != w.State || had.Pending != w.Pending) {
			note(typ, w)
		}
		same = same && had != nil && proto.Equal(had, w)
	}
	return changes, same
}

// SelfReporting reports whether the agent at a device reports its own state. The switch's agent
// events for that device are then ignored until the agent logs off.
func SelfReporting(d *fsmpb.Device) bool { return len(d.Agents) > 0 && d.Agents[0].Reported }

// AgentReport applies an agent's report of its own state. A DN has one such agent, so a new one logs
// off the previous one. An agent stays logged on when its DN goes out of service.
func (t *Devices) AgentReport(c *fsmpb.AgentReport) state.Result {
	d, ok := t.Device(c.Switch, c.Device)
	var agent *fsmpb.Agent // nil: logged off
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

// SetPendingAgentState stores the state that agents will enter after their call, from the switch's
// response. Some switches send no event for it, and it must outlast the requesting client.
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

// SetAgents replaces a device's agents and emits the changes.
func (t *Devices) SetAgents(d *fsmpb.Device, want []*fsmpb.Agent) {
	changes, same := agentChanges(d, want, true)
	if !same {
		t.Edit(d, func(d *fsmpb.Device) { d.Agents = want })
	}
	for _, ch := range changes {
		t.emitAgent(d.Switch, ch)
	}
}

// editFeatures applies a snapshot's agents or features, unless an event about them arrived after the
// snapshot was requested.
func (r *resync) editFeatures(d *fsmpb.Device, change func(*fsmpb.Device)) bool {
	if r.featuresTouched(d) {
		r.conflict = true
		return false
	}
	r.devices.Edit(d, change)
	return true
}

// featuresTouched reports whether an agent or feature event arrived inside the snapshot's span.
func (r *resync) featuresTouched(d *fsmpb.Device) bool {
	return d.FeatureEpoch == r.Epoch && d.FeatureOrdinal > r.began
}

// RequestedState is the logged-on state that a request asks for, if any.
func RequestedState(r *fsmpb.Request) (s fsmpb.AgentState, known bool) {
	s, known = map[string]fsmpb.AgentState{
		"notReady": fsmpb.AgentState_AGENT_NOT_READY, "ready": fsmpb.AgentState_AGENT_READY,
		"workingAfterCall": fsmpb.AgentState_AGENT_WORKING_AFTER_CALL,
	}[r.Option]
	return s, known
}

// reconstructLogOn emits the log-on or log-off that an agent event in a gap presupposes.
func (src *Source) reconstructLogOn(d *fsmpb.Device, e *fsmpb.AgentEvent) *fsmpb.Device {
	if !d.EventsLost || !src.TracksGaps() || src.DeviceID(src.Switch, e.Via) != d.Id || len(d.Owed) > 0 {
		return d
	}
	same := func(a *fsmpb.Agent) bool { return e.AgentId == "" || a.AgentId == "" || a.AgentId == e.AgentId }
	sameGroup := func(a *fsmpb.Agent) bool { return same(a) && a.Group == e.Group }
	ch := &fsmpb.AgentChange{Device: d.Id, AgentId: e.AgentId, Group: e.Group, Reconstructed: true}
	agents := slices.Clone(d.Agents)
	switch logsOn := e.Type == fsmpb.EventType_AGENT_LOGGED_ON; {
	case logsOn && slices.ContainsFunc(agents, sameGroup):
		ch.Type, agents = fsmpb.EventType_AGENT_LOGGED_OFF, slices.DeleteFunc(agents, sameGroup)
	case !logsOn && !slices.ContainsFunc(agents, same) && len(agents) < maxAgents:
		ch.Type, agents = fsmpb.EventType_AGENT_LOGGED_ON, append(agents, &fsmpb.Agent{AgentId: e.AgentId, Group: e.Group, LoggedOn: true})
		slices.SortFunc(agents, byGroup)
	default:
		return d
	}
	src.devices.Edit(d, func(d *fsmpb.Device) { d.Agents = agents })
	src.devices.emitAgent(d.Switch, ch)
	d, _ = src.DeviceByID(src.Switch, d.Id) // the relay has noted the event
	return d
}

// AgentAfter is an agent's state according to one of its records.
func AgentAfter(ch *fsmpb.AgentChange) *fsmpb.Agent {
	return &fsmpb.Agent{
		AgentId: ch.AgentId, Group: ch.Group, State: agentState(ch.Type), Pending: ch.Pending, Reason: ch.Reason,
		LoggedOn: ch.Type != fsmpb.EventType_AGENT_LOGGED_OFF,
	}
}
