package broadworks

import (
	"context"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// agentStates has BroadWorks' states by RequestedAgentState (ECMA-323).
var agentStates = map[string]xsi.AgentState{
	"loggedOn": xsi.AgentSignIn, "loggedOff": xsi.AgentSignOut, "ready": xsi.AgentAvailable,
	"notReady": xsi.AgentUnavailable, "workingAfterCall": xsi.AgentWrapUp,
}

// forwardServices are the services by the forwardingTypes of ECMA-323; forwarding
// without a type is immediate.
var forwardServices = map[string]xsi.ServiceName{
	"":                 xsi.ServiceCallForwardingAlways,
	"forwardImmediate": xsi.ServiceCallForwardingAlways,
	"forwardBusy":      xsi.ServiceCallForwardingBusy,
	"forwardNoAns":     xsi.ServiceCallForwardingNoAnswer,
}

// feature is action for a request that changes a user's settings. Both results are nil for any other.
func (r *request) feature() (a act, refusal *fsmpb.Outcome) {
	q := r.Params
	service := func(s xsi.Service) act {
		return func(r *request, ctx context.Context) error { return r.user.SetService(ctx, s) }
	}
	switch q.Service {
	case fsmpb.Service_SET_AGENT_STATE:
		state, ok := agentStates[q.Option]
		switch {
		case !ok:
			return nil, refuse("operation", "invalidAgentState")
		case q.Group != "" && !r.o.GenesysConnector && (q.AgentId == "" || q.AgentId == q.Device):
			return nil, explained(refuse("operation", "invalidAgentGroup"), "BroadWorks has one agent state for all queues: omit the group")
		}
		if a = r.hotDesk(state); a != nil {
			return a, nil
		}
		if q.AgentId != "" && q.AgentId != r.users.AgentID(q.Device) {
			return nil, explained(refuse("operation", "invalidAgentIdentifier"), "on BroadWorks the agent is the DN's user: omit the agent ID")
		}
		return func(r *request, ctx context.Context) error { return r.user.SetAgent(ctx, agentSetting(state, q)) }, nil
	case fsmpb.Service_SET_DO_NOT_DISTURB:
		return service(xsi.Service{Name: xsi.ServiceDoNotDisturb, Active: &q.On}), nil
	case fsmpb.Service_SET_FORWARDING:
		s := xsi.Service{Name: forwardServices[q.Option], Active: &q.On}
		if s.Name == "" {
			return nil, refuse("operation", "invalidForwardingType")
		}
		if q.On {
			s.ForwardTo = xsi.Address{URI: q.Destination} // empty: where it went before
		}
		return service(s), nil
	}
	return nil, nil
}

func agentSetting(state xsi.AgentState, q *fsmpb.Request) xsi.CallCenter {
	if state != xsi.AgentUnavailable {
		return xsi.CallCenter{State: state}
	}
	return xsi.CallCenter{State: state, UnavailableCode: q.Reason}
}
