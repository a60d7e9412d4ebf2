package xsiviews

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// This file has every change that a client's request makes to the views.

// NoteRefusal takes a request on a connection that the server has forbidden. It reports whether the call is from
// before an Application Server's failover. The call is then beyond control, if the refusal can have no other cause.
func (vs *Views) NoteRefusal(x *fsmpb.SwitchConn, service fsmpb.Service) (isOld bool) {
	for _, h := range vs.of(x.Device).of(x.Call) {
		if h.old {
			isOld = true
			h.noControl = h.noControl || alwaysAllowed(service, h)
		}
	}
	return isOld
}

// alwaysAllowed reports whether a server that controls a half accepts a service on it.
func alwaysAllowed(service fsmpb.Service, h *half) bool {
	clears := service == fsmpb.Service_CLEAR_CONNECTION || service == fsmpb.Service_CLEAR_CALL
	return clears || service == fsmpb.Service_HOLD_CALL && h.state == xsi.CallActive
}

// ExpectSupervisor names the supervisor who is about to join an agent's call; "": none is.
func (vs *Views) ExpectSupervisor(agent, supervisor string) { vs.of(agent).expected = supervisor }

// LogOff returns the fact that the agent at a device has logged off, and forgets the device.
func (vs *Views) LogOff(device string) *fsmpb.Fact {
	f := vs.agentFact(fsmpb.EventType_AGENT_LOGGED_OFF, device, "")
	vs.Forget(device)
	return f
}

// Rebind returns the first facts of a host that now stands for another user. state is that of its new guest, or
// nil if it has none.
func (vs *Views) Rebind(host string, state *xsi.AgentStateInfo) []*fsmpb.Fact {
	facts := vs.serviceFacts(host, &xsi.ServiceEvent{Type: xsi.CallForwardingAlways})
	if state == nil {
		return facts
	}
	return append(facts, vs.agentFacts(host, state)...)
}

// Offer follows the offer of a route point's call, even after that call has left. Its methods count as those of Views.
type Offer struct{ o *offer }

// Offer returns that of a queue entry.
func (vs *Views) Offer(point, callID string) Offer { return Offer{vs.of(point).offer(callID)} }

// State also returns the agent to whom the call is or may be offered, or "".
func (x Offer) State() (state OfferState, agent string) { return x.o.state, x.o.agent }

// Distribute precedes a request to offer a call to an agent. finish takes the request's result.
func (x Offer) Distribute(agent string, hasBounced bool) (finish func(result error)) {
	o, before := x.o, x.o.state
	o.state, o.agent = OfferUnknown, agent
	return func(result error) {
		switch {
		case o.state != OfferUnknown: // an event has overtaken the response
		case result == nil:
			o.state, o.bounced = Offered, hasBounced
		case xsi.NotObeyed(result):
			o.state, o.agent = before, ""
		}
	}
}
