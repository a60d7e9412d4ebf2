package callgraph

import (
	"cmp"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// SetEndpoint takes the dial string and the registration of a phone or trunk.
func (g *Graph) SetEndpoint(endpoint, dialString string, registered bool) {
	if !g.Dialect.IsEndpoint(dialString) {
		return
	}
	known := g.DialStrings[endpoint] != ""
	if known && registered != g.Unregistered[endpoint] {
		return
	}
	endpoint = strings.Clone(endpoint)
	device := g.Resolve(endpoint)
	was := g.outOfService(device)
	if !known {
		g.DialStrings[endpoint] = strings.Clone(dialString)
	}
	if g.Unregistered[endpoint] = !registered; registered {
		delete(g.Unregistered, endpoint)
	}
	if g.Agents[device] != nil {
		g.reviewAgent(device) // see rests
	}
	if g.outOfService(device) != was && g.Wanted(device) {
		g.Emit(g.ServiceFact(device))
	}
}

// SetEndpointSoon is SetEndpoint once a registration has been stable for meetingWait. A phone that changes
// its contact removes the old one and registers the new one. The endpoint is its own dial string.
func (g *Graph) SetEndpointSoon(endpoint string, registered bool) {
	g.cancel(registerTimer, endpoint, "")
	g.cancel(unregisterTimer, endpoint, "")
	t := timer{kind: unregisterTimer, device: endpoint}
	if registered {
		t.kind = registerTimer
	}
	g.later(meetingWait, t)
}

// EndpointWaits reports whether a change by SetEndpointSoon is still to come.
func (g *Graph) EndpointWaits(endpoint string) bool {
	return g.runs(timer{kind: registerTimer, device: endpoint}) || g.runs(timer{kind: unregisterTimer, device: endpoint})
}

// Endpoints yields the names of the phones and trunks, in no order. A stored checkpoint of an old release
// can have other devices in DialStrings too.
func (g *Graph) Endpoints(yield func(string) bool) {
	for endpoint, dialString := range g.DialStrings {
		if g.Dialect.IsEndpoint(dialString) && !yield(endpoint) {
			return
		}
	}
}

// learn records the dial string of a phone that the PBX's list of endpoints lacks.
func (g *Graph) learn(c *Channel) {
	if c.IsPhone() && g.DN(c.Endpoint) != "" && !g.Dialect.ListsRegistered {
		g.DialStrings[c.Endpoint] = c.parsed.DialString
	}
}

// Endpoint returns the endpoint to call for a DN: the first of its names that is registered, else
// the first that the PBX knows. The DN is in service unless that endpoint is unregistered.
func (g *Graph) Endpoint(dn string) string {
	known := ""
	for _, name := range g.Names(dn) {
		if g.DialStrings[name] != "" && !g.Unregistered[name] {
			return name
		}
		if g.DialStrings[name] != "" {
			known = cmp.Or(known, name)
		}
	}
	return cmp.Or(known, dn)
}

// outOfService reports whether none of a device's endpoints is registered.
func (g *Graph) outOfService(device string) bool {
	endpoint := g.Endpoint(device)
	if g.Dialect.ListsRegistered && g.DialStrings[endpoint] == "" {
		return g.DN(device) != "" && g.Kind(device) == fsmpb.DeviceKind_STATION
	}
	return g.Unregistered[endpoint]
}

// ServiceFact returns the fact with a device's service state.
func (g *Graph) ServiceFact(device string) *fsmpb.Fact {
	typ := fsmpb.EventType_BACK_IN_SERVICE
	if g.outOfService(device) {
		typ = fsmpb.EventType_OUT_OF_SERVICE
	}
	return &fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: typ, Via: device, Device: device}}}
}
