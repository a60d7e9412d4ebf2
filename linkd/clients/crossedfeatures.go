package clients

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// featureSet is what a client may believe to be on at a device, from before a crossing.
type featureSet struct {
	agents   []agentID
	forwards []string // by type
	dnd      bool
}

type agentID struct{ id, group string }

func (f featureSet) any() bool { return f.dnd || len(f.agents)+len(f.forwards) > 0 }

// with adds what is on at d. The receiver's slices are not changed.
func (f featureSet) with(d *fsm.Device) featureSet {
	for _, a := range d.Agents {
		f.agents = including(f.agents, agentID{a.AgentId, a.Group})
	}
	for _, forward := range d.Forwarding {
		f.forwards = including(f.forwards, forward.Type)
	}
	f.dnd = f.dnd || d.Dnd
	return f
}

// including adds x to a copy of list, which keeps its newest maxCrossed elements.
func including[T comparable](list []T, x T) []T {
	if slices.Contains(list, x) {
		return list
	}
	return append(slices.Clone(list[max(0, len(list)+1-maxCrossed):]), x)
}

var agentEvents = map[fsmpb.AgentState]fsmpb.EventType{
	fsmpb.AgentState_AGENT_READY:              fsmpb.EventType_AGENT_READY_EVENT,
	fsmpb.AgentState_AGENT_NOT_READY:          fsmpb.EventType_AGENT_NOT_READY_EVENT,
	fsmpb.AgentState_AGENT_BUSY:               fsmpb.EventType_AGENT_BUSY_EVENT,
	fsmpb.AgentState_AGENT_WORKING_AFTER_CALL: fsmpb.EventType_AGENT_WORKING_AFTER_CALL_EVENT,
}

// corrections are the events that turn off what d no longer has, and report what it has.
func (f featureSet) corrections(d *fsm.Device, site string) (records []*fsm.Record) {
	if d == nil {
		return nil
	}
	agent := func(typ fsmpb.EventType, a *fsmpb.Agent) {
		records = append(records, &fsm.Record{Kind: &fsmpb.Record_Agent{Agent: &fsmpb.AgentChange{
			Type: typ, Device: d.Id, AgentId: a.AgentId, Group: a.Group, Pending: a.Pending, Reason: a.Reason, Site: site, Reconstructed: true,
		}}})
	}
	feature := func(typ fsmpb.EventType, on bool, forward *fsmpb.Forward) {
		records = append(records, &fsm.Record{Kind: &fsmpb.Record_Feature{Feature: &fsmpb.FeatureChange{
			Type: typ, Device: d.Id, On: on, Forward: forward, Site: site, Reconstructed: true,
		}}})
	}
	for _, was := range f.agents {
		if !slices.ContainsFunc(d.Agents, func(a *fsmpb.Agent) bool { return was == agentID{a.AgentId, a.Group} }) {
			agent(fsmpb.EventType_AGENT_LOGGED_OFF, &fsmpb.Agent{AgentId: was.id, Group: was.group})
		}
	}
	for _, a := range d.Agents {
		agent(fsmpb.EventType_AGENT_LOGGED_ON, a)
		if typ, ok := agentEvents[a.State]; ok {
			agent(typ, a)
		}
	}
	if f.dnd || d.Dnd {
		feature(fsmpb.EventType_DO_NOT_DISTURB, d.Dnd, nil)
	}
	for _, typ := range f.forwards {
		if !slices.ContainsFunc(d.Forwarding, func(o *fsmpb.Forward) bool { return o.Type == typ }) {
			feature(fsmpb.EventType_FORWARDING, false, &fsmpb.Forward{Type: typ})
		}
	}
	for _, forward := range d.Forwarding {
		feature(fsmpb.EventType_FORWARDING, true, forward)
	}
	return records
}
