package softswitch

import (
	"slices"

	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
)

// RefuseReady returns the reason for which a request cannot make the agent at a device ready, or nil.
// members are those that the request changes.
func RefuseReady(g *callgraph.Graph, device string, members []*callgraph.Member) *Refusal {
	acceptsCalls := func(x *callgraph.Member) bool { return !x.IsBlocked() }
	switch {
	case len(members) == 0:
	case !slices.ContainsFunc(members, acceptsCalls):
		return Refused("stateIncompatibility", "invalidDeviceState", "the agent's phone is unreachable, or has do not disturb")
	case g.InWrapUpTime(device):
		return Refused("stateIncompatibility", "invalidObjectState", "the queue's wrap-up time is running, and no request can end it")
	}
	return nil
}
