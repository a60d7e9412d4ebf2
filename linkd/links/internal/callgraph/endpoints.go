package callgraph

import (
	"cmp"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// SetEndpoint takes the dial string and the registration of a phone or trunk.
func (g *Graph) SetEndpoint(endpoint, dialString string, registered bool) {
	if g.corrects() && !g.Dialect.IsEndpoint(dialString) {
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
	if g.outOfService(device) != was && g.Wanted(device) {
		g.Emit(g.ServiceFact(device))
	}
}

// Endpoints yields the names of the phones and trunks, in no order. Below level 13, DialStrings also has
// other devices, and it keeps them through the upgrade.
func (g *Graph) Endpoints(yield func(string) bool) {
	for endpoint, dialString := range g.DialStrings {
		if g.Dialect.IsEndpoint(dialString) && !yield(endpoint) {
			return
		}
	}
}

// learn records the dial string of a phone that the PBX's list of endpoints lacks.
func (g *Graph) learn(c *Channel) {
	if c.Phone && g.DN(c.Endpoint) != "" {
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
func (g *Graph) outOfService(device string) bool { return g.Unregistered[g.Endpoint(device)] }

// ServiceFact returns the fact with a device's service state.
func (g *Graph) ServiceFact(device string) *fsmpb.Fact {
	typ := fsmpb.EventType_BACK_IN_SERVICE
	if g.outOfService(device) {
		typ = fsmpb.EventType_OUT_OF_SERVICE
	}
	return &fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: typ, Via: device, Device: device}}}
}
