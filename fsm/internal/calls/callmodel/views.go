package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Each of a switch's separate servers has its own view of a device. The device's service, agent and queues
// are a function of the reachable servers' views, so they do not depend on the order of the servers' events.

var serviceEvents = map[fsmpb.EventType]fsmpb.ServiceState{
	fsmpb.EventType_BACK_IN_SERVICE: fsmpb.ServiceState_IN_SERVICE,
	fsmpb.EventType_OUT_OF_SERVICE:  fsmpb.ServiceState_SERVICE_OUT,
}

// agentRanks orders the states. An agent has the highest that any deciding view has.
var agentRanks = map[fsmpb.AgentState]int{
	fsmpb.AgentState_AGENT_NOT_READY:          1,
	fsmpb.AgentState_AGENT_READY:              2,
	fsmpb.AgentState_AGENT_WORKING_AFTER_CALL: 3,
	fsmpb.AgentState_AGENT_BUSY:               4,
}

// viewAgent applies a server's agent event. A softswitch has one agent at a device.
func (src *Source) viewAgent(e *fsmpb.AgentEvent) {
	d, ok := src.Device(src.Switch, cmp.Or(e.Device, e.Via))
	if !ok || len(e.AgentId) > state.MaxName {
		return
	}
	src.editView(d, false, func(v *fsmpb.ServerView) {
		if e.Queues != nil {
			v.Queues = src.storedQueues(e.Queues)
		}
		if e.Member != nil {
			v.Members = putMember(slices.Clone(v.Members), e.Member)
		}
		switch e.Type {
		case fsmpb.EventType_EVENT_UNKNOWN:
		case fsmpb.EventType_AGENT_LOGGED_OFF:
			v.Agent = nil
		default:
			v.Agent = viewedAgent(e.AgentId, agentState(e.Type), e.Reason)
		}
	})
}

// viewSnapshot takes the agent and the queues of a server's snapshot.
func (src *Source) viewSnapshot(d *fsmpb.Device, s *fsmpb.DeviceSnapshot) {
	src.editView(d, true, func(v *fsmpb.ServerView) {
		v.Agent = nil
		if a := firstAgent(loggedOn(s.Agents)); a != nil {
			v.Agent = viewedAgent(a.AgentId, a.State, a.Reason)
		}
		if s.Queues != nil {
			v.Queues, v.Members = src.storedQueues(s.Queues), nil
		}
		for _, m := range s.Members {
			v.Members = putMember(slices.Clone(v.Members), m)
		}
	})
}

func viewedAgent(id string, st fsmpb.AgentState, reason string) *fsmpb.Agent {
	if len(reason) > state.MaxName {
		reason = ""
	}
	return &fsmpb.Agent{AgentId: id, State: st, Reason: reason, LoggedOn: true}
}

func firstAgent(agents []*fsmpb.Agent) *fsmpb.Agent {
	if len(agents) == 0 {
		return nil
	}
	return agents[0]
}

// editView changes the view of the fact's server, and emits the resulting changes of the device.
func (src *Source) editView(d *fsmpb.Device, reconstructed bool, change func(*fsmpb.ServerView)) {
	d = state.CopyDevice(d)
	d.Views = slices.Clone(d.Views)
	i, found := slices.BinarySearchFunc(d.Views, src.Server, func(v *fsmpb.ServerView, server string) int { return cmp.Compare(v.Server, server) })
	if !found {
		d.Views = slices.Insert(d.Views, i, nil)
	}
	was := d.Views[i]
	d.Views[i] = &fsmpb.ServerView{Server: src.Server, Service: was.GetService(), Agent: was.GetAgent(), Queues: was.GetQueues(), Members: was.GetMembers()}
	change(d.Views[i])
	src.devices.Put(d)
	d = src.devices.combineViews(d, reconstructed)
	src.calls.notify.Intents.FeaturesReported(d, FeatureReport{Agents: true})
}

// CombineAllViews follows a change of the reachable servers or of the feature level.
func (t *Devices) CombineAllViews(sw string) {
	for _, d := range slices.Collect(t.DevicesOf(sw)) {
		t.combineViews(d, true)
	}
}

// combineViews brings a device to the state of its reachable servers' views. Without any, it stays as it is.
func (t *Devices) combineViews(d *fsmpb.Device, reconstructed bool) *fsmpb.Device {
	views := countedViews(t.Switches.At(d.Switch), d)
	if len(views) == 0 {
		return d
	}
	next := state.CopyDevice(d)
	next.Service, _ = serviceOf(d, cmp.Or(combinedService(views), d.Service))
	deciding := views
	if t.Level >= state.LevelAgentReach {
		deciding = decidingViews(views)
	}
	queues, pausesDiffer := combinedQueues(deciding)
	next.Queues, next.Members, next.PauseDiffersMs = queues, combinedMembers(views), 0
	if pausesDiffer {
		next.PauseDiffersMs = cmp.Or(d.PauseDiffersMs, t.TimeMS)
	}
	if !SelfReporting(d) {
		next.Agents = combinedAgents(slices.Concat(deciding, viewsWhere(views, hasBusyAgent))) // a call outlasts a registration
	}
	changes := agentSteps(firstAgent(d.Agents), firstAgent(next.Agents))
	if len(changes) == 0 && d.Service == next.Service && sameQueues(d, next) {
		return d
	}
	t.Put(next)
	if d.Service != next.Service {
		typ := fsmpb.EventType_OUT_OF_SERVICE
		if next.Service == fsmpb.ServiceState_IN_SERVICE {
			typ = fsmpb.EventType_BACK_IN_SERVICE
		}
		t.EmitFeature(d.Switch, &fsmpb.FeatureChange{Type: typ, Device: d.Id, Reconstructed: reconstructed})
	}
	for _, ch := range changes {
		ch.Device, ch.Reconstructed = d.Id, reconstructed
		t.emitAgent(d.Switch, ch)
	}
	return next
}

// countedViews returns the views of the reachable servers. That of a returning server waits until the agent's
// requests have been repeated there, or a paused agent would be ready for a moment.
func countedViews(sw *fsmpb.Switch, d *fsmpb.Device) []*fsmpb.ServerView {
	var counted, returning []*fsmpb.ServerView
	for _, v := range d.Views {
		switch s := state.ServerNamed(sw, v.Server); {
		case !s.GetReachable():
		case s.LostMs != 0 && len(d.AgentRequests) > 0:
			returning = append(returning, v)
		default:
			counted = append(counted, v)
		}
	}
	if len(counted) == 0 {
		return returning
	}
	return counted
}

// combinedService is in service if any view is.
func combinedService(views []*fsmpb.ServerView) (service fsmpb.ServiceState) {
	for _, v := range views {
		if v.Service == fsmpb.ServiceState_IN_SERVICE {
			return v.Service
		}
		service = cmp.Or(service, v.Service)
	}
	return service
}

// missedCall is the reason of a short pause that one server's queue imposes. The others are not expected to have it.
const missedCall = "missed-call"

// combinedQueues returns the queues of all views. Each has its most available membership.
func combinedQueues(views []*fsmpb.ServerView) (all []*fsmpb.Membership, pausesDiffer bool) {
	for _, v := range views {
		for _, m := range v.Queues {
			i, found := slices.BinarySearchFunc(all, m, func(a, b *fsmpb.Membership) int { return cmp.Compare(a.Queue, b.Queue) })
			if !found {
				all = slices.Insert(all, i, m)
			}
			pausesDiffer = pausesDiffer || all[i].Paused != m.Paused && cmp.Or(all[i].Reason, m.Reason) != missedCall
			if availability(m) > availability(all[i]) {
				all[i] = m
			}
		}
	}
	return all, pausesDiffer
}

// combinedMembers returns a queue's members in all views, each with its highest state.
func combinedMembers(views []*fsmpb.ServerView) (all []*fsmpb.QueueMember) {
	for _, v := range views {
		all = append(all, v.Members...)
	}
	slices.SortStableFunc(all, func(a, b *fsmpb.QueueMember) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), agentRanks[b.State]-agentRanks[a.State])
	})
	return slices.CompactFunc(all, func(a, b *fsmpb.QueueMember) bool { return a.Name == b.Name })
}

func sameQueues(a, b *fsmpb.Device) bool {
	return slices.EqualFunc(a.Queues, b.Queues, SameMembership) && slices.EqualFunc(a.Members, b.Members, sameMember) && a.PauseDiffersMs == b.PauseDiffersMs
}

// combinedAgents returns one agent, or none. It has the ID of the first view, so that a call does not change that.
func combinedAgents(views []*fsmpb.ServerView) []*fsmpb.Agent {
	var first, highest *fsmpb.Agent
	for _, v := range views {
		first = cmp.Or(first, v.Agent)
		if highest == nil || agentRanks[v.Agent.GetState()] > agentRanks[highest.State] {
			highest = v.Agent
		}
	}
	if first == nil {
		return nil
	}
	return []*fsmpb.Agent{viewedAgent(first.AgentId, highest.State, highest.Reason)}
}

// agentSteps lists the events that lead from one agent to another. Either may be nil.
func agentSteps(was, is *fsmpb.Agent) (changes []*fsmpb.AgentChange) {
	if was != nil && (is == nil || is.AgentId != was.AgentId) {
		changes = append(changes, &fsmpb.AgentChange{Type: fsmpb.EventType_AGENT_LOGGED_OFF, AgentId: was.AgentId})
		was = nil
	}
	if is == nil {
		return changes
	}
	if was == nil {
		changes = append(changes, &fsmpb.AgentChange{Type: fsmpb.EventType_AGENT_LOGGED_ON, AgentId: is.AgentId})
	}
	if typ, ok := agentEvents[is.State]; ok && (is.State != was.GetState() || is.Reason != was.GetReason()) {
		changes = append(changes, &fsmpb.AgentChange{Type: typ, AgentId: is.AgentId, Reason: is.Reason})
	}
	return changes
}

// DropViews removes a server's views.
func (t *Devices) DropViews(sw, server string) {
	isOwn := func(v *fsmpb.ServerView) bool { return v.Server == server }
	t.EditEach(sw, func(d *fsmpb.Device) bool { return slices.ContainsFunc(d.Views, isOwn) }, func(d *fsmpb.Device) {
		d.Views = slices.DeleteFunc(slices.Clone(d.Views), isOwn)
	})
}

// StartViews makes the devices' present states the views of a switch's first server.
func (t *Devices) StartViews(sw, server string) {
	t.EditEach(sw, func(d *fsmpb.Device) bool { return d.Compared && !SelfReporting(d) }, func(d *fsmpb.Device) {
		d.Views = []*fsmpb.ServerView{{Server: server, Service: d.Service, Agent: firstAgent(d.Agents), Queues: d.Queues, Members: d.Members}}
	})
}

// ForgetServers removes all that the devices have for separate servers.
func (t *Devices) ForgetServers(sw string) {
	t.EditEach(sw, func(d *fsmpb.Device) bool { return len(d.Views)+len(d.AgentRequests) > 0 }, func(d *fsmpb.Device) {
		d.Views, d.AgentRequests, d.PauseDiffersMs = nil, nil, 0
	})
}

// NoteAgentRequest keeps a successful agent request, for a server that has missed it or will forget it.
func (t *Devices) NoteAgentRequest(sw string, r *fsmpb.Request) {
	if r.GetService() != fsmpb.Service_SET_AGENT_STATE || !t.Switches.At(sw).GetHasServers() {
		return
	}
	d, ok := t.DeviceByID(sw, r.Device)
	if !ok {
		return
	}
	r = &fsmpb.Request{Service: r.Service, Device: d.Id, Option: r.Option, AgentId: r.AgentId, Group: t.DeviceID(sw, r.Group), Reason: r.Reason}
	kept := slices.DeleteFunc(slices.Clone(d.AgentRequests), func(old *fsmpb.Request) bool { return supersedes(r, old) })
	t.Edit(d, func(d *fsmpb.Device) { d.AgentRequests = append(kept[max(0, len(kept)+1-maxAgents):], r) })
}

// supersedes reports whether an agent request leaves no effect of an older one. A pause does not undo a log-on.
func supersedes(r, old *fsmpb.Request) bool {
	_, setsState := RequestedState(r)
	_, hadSetState := RequestedState(old)
	return (r.Group == "" || r.Group == old.Group) && (!setsState || hadSetState)
}
