package xsilink

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// agentEvents are the events that an agent's states come by. BroadWorks has one state
// for all queues of an agent, and doesn't tell that an agent is busy: calls do.
var agentEvents = map[xsi.AgentState]struct {
	event fsmpb.EventType
	state fsmpb.AgentState
}{
	xsi.AgentSignIn:      {fsmpb.EventType_AGENT_LOGGED_ON, fsmpb.AgentState_AGENT_NOT_READY},
	xsi.AgentAvailable:   {fsmpb.EventType_AGENT_READY_EVENT, fsmpb.AgentState_AGENT_READY},
	xsi.AgentUnavailable: {fsmpb.EventType_AGENT_NOT_READY_EVENT, fsmpb.AgentState_AGENT_NOT_READY},
	xsi.AgentWrapUp:      {fsmpb.EventType_AGENT_WORKING_AFTER_CALL_EVENT, fsmpb.AgentState_AGENT_WORKING_AFTER_CALL},
	xsi.AgentSignOut:     {fsmpb.EventType_AGENT_LOGGED_OFF, fsmpb.AgentState_AGENT_NULL},
}

// agentFacts maps the state of the agent at a device; nil is no state, which is that
// of somebody who isn't signed in.
func (vs *views) agentFacts(device string, info *xsi.AgentStateInfo) []*fsmpb.Fact {
	state := xsi.AgentSignOut
	if info != nil && info.State != "" {
		state = info.State
	}
	to, ok := agentEvents[state]
	if !ok {
		vs.odd("agent state")
		return nil
	}
	v := vs.of(device)
	signedIn := v.agent != nil
	v.agentKnown, v.agent = true, nil
	events := []fsmpb.EventType{to.event}
	if state != xsi.AgentSignOut {
		v.agent = &fsmpb.Agent{AgentId: device, State: to.state, LoggedOn: true, Reason: strings.Clone(info.UnavailableCode)}
		if state != xsi.AgentSignIn && !signedIn {
			// Nobody tells that the agent signed in before this link listened.
			events = []fsmpb.EventType{fsmpb.EventType_AGENT_LOGGED_ON, to.event}
		}
	}
	var facts []*fsmpb.Fact
	for _, t := range events {
		facts = append(facts, &fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: t, Via: device, Device: device, AgentId: device, Reason: v.agent.GetReason()}}})
	}
	return facts
}

// forwardTypes are the forwardingTypes of ECMA-323 for the forwardings.
var forwardTypes = map[xsi.EventType]string{
	xsi.CallForwardingAlways:   "forwardImmediate",
	xsi.CallForwardingBusy:     "forwardBusy",
	xsi.CallForwardingNoAnswer: "forwardNoAns",
}

// serviceFact maps how do not disturb or a forwarding is set; nil: it is neither.
func serviceFact(device string, e *xsi.ServiceEvent) *fsmpb.Fact {
	on := e.Active != nil && *e.Active && !e.Unassigned
	if e.Type == xsi.DoNotDisturb {
		return feature(device, &fsmpb.FeatureEvent{Type: fsmpb.EventType_DO_NOT_DISTURB, On: on})
	}
	kind, ok := forwardTypes[e.Type]
	if !ok {
		return nil
	}
	return feature(device, &fsmpb.FeatureEvent{Type: fsmpb.EventType_FORWARDING, On: on, Forward: &fsmpb.Forward{
		Type: kind, On: on, Destination: number(e.ForwardTo),
	}})
}

func feature(device string, e *fsmpb.FeatureEvent) *fsmpb.Fact {
	e.Via, e.Device = device, device
	return &fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: e}}
}

// How do not disturb and the forwardings were set while nobody listened: the interface's
// public facts don't say whether a subscription or its refresh tells. So each is asked
// for once, behind everything else, when a connection begins to watch a user. An event
// counts for more than the answer, which may be older.

// services are the services by the packages that tell of them.
var services = map[xsi.Package]xsi.ServiceName{
	xsi.PackageDoNotDisturb:           xsi.ServiceDoNotDisturb,
	xsi.PackageCallForwardingAlways:   xsi.ServiceCallForwardingAlways,
	xsi.PackageCallForwardingBusy:     xsi.ServiceCallForwardingBusy,
	xsi.PackageCallForwardingNoAnswer: xsi.ServiceCallForwardingNoAnswer,
}

// serviceOf is one user's service, by the type of its event.
type serviceOf struct {
	device string
	event  xsi.EventType
}

// lookAtServices asks how the services of a device are.
func (vs *views) lookAtServices(device string) {
	for _, p := range vs.subs.packages(device) {
		if name, ok := services[p]; ok {
			vs.lookLater(device, name)
		}
	}
}

func (vs *views) lookLater(device string, name xsi.ServiceName) {
	vs.afterBackOff(driver.Idle, forQuerying, func(ctx context.Context) { vs.lookAt(ctx, device, name) }, nil)
}

func (vs *views) lookAt(ctx context.Context, device string, name xsi.ServiceName) {
	of := serviceOf{device, xsi.EventType(name + "Event")}
	told := false
	if vs.InTurn(func() { told = vs.services[of] }); told {
		return
	}
	began := time.Now()
	s, err := vs.client.User(vs.userID(device)).Service(ctx, name)
	if err = vs.took(began, err); err != nil {
		if errors.Is(err, xsi.ErrOverload) && vs.subs.Watches(device) {
			vs.lookLater(device, name)
		} else if ctx.Err() == nil && !refused(err) { // who lacks the service has it off
			vs.log.Info("can't look at a service: its next change tells", "device", device, "service", name, "error", err)
		}
		return
	}
	vs.InTurn(func() {
		if !vs.services[of] && vs.subs.Watches(device) {
			vs.Tell(serviceFact(device, &xsi.ServiceEvent{Type: of.event, Active: s.Active, ForwardTo: s.ForwardTo}))
		}
	})
}
