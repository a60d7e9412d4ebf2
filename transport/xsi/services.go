package xsi

import (
	"context"
	"net/http"
)

// Settings of a user's services (Xsi-Actions, user/{userId}/services). A service's
// document is named like the service, and so is the last part of its path; clients in
// the field write that with capitals or without.

// ServiceName is a service whose settings are one document.
type ServiceName string

// The values of ServiceName.
const (
	ServiceDoNotDisturb           ServiceName = "DoNotDisturb"
	ServiceCallForwardingAlways   ServiceName = "CallForwardingAlways"
	ServiceCallForwardingBusy     ServiceName = "CallForwardingBusy"
	ServiceCallForwardingNoAnswer ServiceName = "CallForwardingNoAnswer"
)

// Service is how a service is set. In a request, what isn't set stays as it is.
type Service struct {
	Name       ServiceName
	Active     *bool   `xsi:"active"`
	ForwardTo  Address `xsi:"forwardToPhoneNumber?"` // of the forwardings
	RingSplash *bool   `xsi:"ringSplash?"`           // not of CallForwardingBusy and CallForwardingNoAnswer
	Rings      *int    `xsi:"numberOfRings?"`        // of CallForwardingNoAnswer: 0, or 2 to 20
}

// CallCenter is how a user is set as an agent: one state for all queues. Settings of
// its other elements stay as they are.
type CallCenter struct {
	State           AgentState `xsi:"agentACDState"`
	UnavailableCode string     `xsi:"agentUnavailableCode"`
}

// Service returns how a service of the user is set.
func (u User) Service(ctx context.Context, name ServiceName) (*Service, error) {
	return ask[*Service](ctx, u.server, request{method: http.MethodGet, path: u.services + string(name)})
}

// SetService changes how a service of the user is set.
func (u User) SetService(ctx context.Context, s Service) error {
	return u.server.tell(ctx, request{method: http.MethodPut, path: u.services + string(s.Name), body: &s, setsState: true})
}

// SetAgent changes the state of the agent that the user is.
func (u User) SetAgent(ctx context.Context, to CallCenter) error {
	return u.server.tell(ctx, request{method: http.MethodPut, path: u.services + rootOf(&to), body: &to, setsState: true})
}
