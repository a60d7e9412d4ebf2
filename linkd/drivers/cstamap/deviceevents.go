package cstamap

import (
	"cmp"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/csta"
)

// Fact turns an event that came for the monitor on the device via into a fact; nil if m is
// no event.
func Fact(m csta.Message, via string) *fsmpb.Fact {
	if e := readCallEvent(m); e != nil {
		e.Via = via
		return &fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}}
	}
	if e := readAgentEvent(m); e != nil {
		e.Via, e.Device = via, cmp.Or(e.Device, via)
		return &fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: e}}
	}
	if e := readFeatureEvent(m); e != nil {
		e.Via, e.Device = via, cmp.Or(e.Device, via)
		return &fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: e}}
	}
	if p, ok := m.(*csta.PrivateEvent); ok {
		e := &fsmpb.PrivateEvent{Via: via, Private: PackData(p.PrivateData)}
		if e.Private == nil {
			e.Private = Pack(p.Extensions)
		}
		return &fsmpb.Fact{Body: &fsmpb.Fact_Private{Private: e}}
	}
	return nil
}

// Event gives a record as CSTA's event; nil if it has none for it.
func Event(r *fsmpb.Record) csta.Message {
	switch k := r.Kind.(type) {
	case *fsmpb.Record_Call:
		return CallEvent(k.Call)
	case *fsmpb.Record_Agent:
		return agentEvent(k.Agent)
	case *fsmpb.Record_Feature:
		return featureEvent(k.Feature)
	case *fsmpb.Record_Private:
		return privateEvent(k.Private)
	}
	return nil
}

func readAgentEvent(m csta.Message) *fsmpb.AgentEvent {
	event := func(t fsmpb.EventType, e *csta.AgentEvent, pending csta.AgentState) *fsmpb.AgentEvent {
		return &fsmpb.AgentEvent{
			Type: t, Device: numberOf(e.AgentDevice), AgentId: strings.Clone(e.AgentID), Group: Number(e.AcdGroup),
			Cause: strings.Clone(string(e.Cause)), Pending: ReadAgentState(pending), Private: Pack(e.Extensions),
		}
	}
	switch m := m.(type) {
	case *csta.AgentLoggedOnEvent: // its password stays behind
		return event(fsmpb.EventType_AGENT_LOGGED_ON, &m.AgentEvent, "")
	case *csta.AgentLoggedOffEvent:
		return event(fsmpb.EventType_AGENT_LOGGED_OFF, &m.AgentEvent, "")
	case *csta.AgentReadyEvent:
		return event(fsmpb.EventType_AGENT_READY_EVENT, &m.AgentEvent, "")
	case *csta.AgentNotReadyEvent:
		return event(fsmpb.EventType_AGENT_NOT_READY_EVENT, &m.AgentEvent, "")
	case *csta.AgentBusyEvent:
		return event(fsmpb.EventType_AGENT_BUSY_EVENT, &m.AgentEvent, m.PendingAgentState)
	case *csta.AgentWorkingAfterCallEvent:
		return event(fsmpb.EventType_AGENT_WORKING_AFTER_CALL_EVENT, &m.AgentEvent, m.PendingAgentState)
	}
	return nil
}

func readFeatureEvent(m csta.Message) *fsmpb.FeatureEvent {
	event := func(t fsmpb.EventType, d csta.SubjectDeviceID, cause csta.EventCause) *fsmpb.FeatureEvent {
		return &fsmpb.FeatureEvent{Type: t, Device: numberOf(d), Cause: strings.Clone(string(cause))}
	}
	switch m := m.(type) {
	case *csta.DoNotDisturbEvent:
		return &fsmpb.FeatureEvent{Type: fsmpb.EventType_DO_NOT_DISTURB, Device: numberOf(m.Device), On: m.DoNotDisturbOn}
	case *csta.ForwardingEvent:
		return &fsmpb.FeatureEvent{
			Type: fsmpb.EventType_FORWARDING, Device: numberOf(m.Device), On: m.ForwardStatus, Forward: Forward(m.ForwardingType, m.ForwardStatus, m.ForwardTo),
		}
	case *csta.BackInServiceEvent:
		return event(fsmpb.EventType_BACK_IN_SERVICE, m.Device, m.Cause)
	case *csta.OutOfServiceEvent:
		return event(fsmpb.EventType_OUT_OF_SERVICE, m.Device, m.Cause)
	case *csta.PartiallyInServiceEvent:
		return event(fsmpb.EventType_PARTIALLY_IN_SERVICE, m.Device, m.Cause)
	}
	return nil
}

// Forward reads a forwarding.
func Forward(t csta.ForwardingType, on bool, to csta.DeviceID) *fsmpb.Forward {
	return &fsmpb.Forward{Type: strings.Clone(string(t)), On: on, Destination: Number(to)}
}

// agentEvent gives a change of an agent as a CSTA event; nil if there is none
// for it.
func agentEvent(a *fsmpb.AgentChange) csta.Message {
	e := csta.AgentEvent{AgentDevice: csta.Subject(a.Device), AgentID: a.AgentId, AcdGroup: csta.DeviceID{Value: a.Group},
		Cause: csta.EventCause(a.Cause), Extensions: Extensions(a.Private)}
	if a.Reason != "" {
		e.Extensions = addOwn(e.Extensions, "reason", "", a.Reason)
	}
	switch a.Type {
	case fsmpb.EventType_AGENT_LOGGED_ON:
		return &csta.AgentLoggedOnEvent{AgentEvent: e}
	case fsmpb.EventType_AGENT_LOGGED_OFF:
		return &csta.AgentLoggedOffEvent{AgentEvent: e}
	case fsmpb.EventType_AGENT_READY_EVENT:
		return &csta.AgentReadyEvent{AgentEvent: e}
	case fsmpb.EventType_AGENT_NOT_READY_EVENT:
		return &csta.AgentNotReadyEvent{AgentEvent: e}
	case fsmpb.EventType_AGENT_BUSY_EVENT:
		return &csta.AgentBusyEvent{AgentEvent: e, PendingAgentState: AgentState(a.Pending)}
	case fsmpb.EventType_AGENT_WORKING_AFTER_CALL_EVENT:
		return &csta.AgentWorkingAfterCallEvent{AgentEvent: e, PendingAgentState: AgentState(a.Pending)}
	}
	return nil
}

// featureEvent gives a change of a device's features or service as a CSTA
// event; nil if there is none for it.
func featureEvent(f *fsmpb.FeatureChange) csta.Message {
	device, cause := csta.Subject(f.Device), csta.EventCause(f.Cause)
	switch f.Type {
	case fsmpb.EventType_DO_NOT_DISTURB:
		return &csta.DoNotDisturbEvent{Device: device, DoNotDisturbOn: f.On}
	case fsmpb.EventType_FORWARDING:
		return &csta.ForwardingEvent{Device: device, ForwardingType: csta.ForwardingType(f.Forward.GetType()),
			ForwardStatus: f.Forward.GetOn(), ForwardTo: csta.DeviceID{Value: f.Forward.GetDestination()}}
	case fsmpb.EventType_BACK_IN_SERVICE:
		return &csta.BackInServiceEvent{Device: device, Cause: cause}
	case fsmpb.EventType_OUT_OF_SERVICE:
		return &csta.OutOfServiceEvent{Device: device, Cause: cause}
	case fsmpb.EventType_PARTIALLY_IN_SERVICE:
		return &csta.PartiallyInServiceEvent{Device: device, Cause: cause}
	}
	return nil
}

// privateEvent passes on what a switch said of a device beyond the standard.
func privateEvent(p *fsmpb.PrivateEvent) csta.Message {
	ev := &csta.PrivateEvent{}
	if e := Extensions(p.Private); e != nil {
		ev.PrivateData = e.PrivateData
		if e.Other != "" {
			ev.Extensions = &csta.Extensions{Other: e.Other}
		}
	}
	return ev
}
