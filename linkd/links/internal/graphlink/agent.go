package graphlink

import (
	"slices"

	"github.com/holdline/holdline/linkd/links/internal/callgraph"
)

// RefuseReady returns the reason for which a request cannot make the agent at a device ready, or nil.
// members are those that the request changes.
func RefuseReady(g *callgraph.Graph, device string, members []*callgraph.Member) *Refusal {
	acceptsCalls := func(x *callgraph.Member) bool { return !x.IsBlocked() }
	switch {
	case len(members) == 0:
	case !slices.ContainsFunc(members, acceptsCalls):
		return &Refusal{"stateIncompatibility", "invalidDeviceState"}
	case g.InWrapUpTime(device):
		return &Refusal{"stateIncompatibility", "invalidObjectState"}
	}
	return nil
}
