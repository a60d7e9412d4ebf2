package evidence

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// Device returns the monitored device of an event; empty if the fact is no event.
func Device(f *fsmpb.Fact) string {
	switch b := f.Body.(type) {
	case *fsmpb.Fact_Call:
		return b.Call.Via
	case *fsmpb.Fact_Agent:
		return b.Agent.Via
	case *fsmpb.Fact_Feature:
		return b.Feature.Via
	case *fsmpb.Fact_Private:
		return b.Private.Via
	case *fsmpb.Fact_Other:
		return b.Other.Via
	}
	return ""
}

// Same reports whether two events are equal apart from their call IDs and from private data,
// which may hold timestamps and identifiers that differ between links.
func Same(a, b *fsmpb.Fact) bool {
	x, y := a.GetCall(), b.GetCall()
	if x == nil || y == nil {
		return x == y && sameAgentEvent(a.GetAgent(), b.GetAgent()) && proto.Equal(a.GetFeature(), b.GetFeature()) &&
			a.GetOther().GetName() == b.GetOther().GetName()
	}
	state := x.Type == y.Type && x.Cause == y.Cause && x.HasLocal == y.HasLocal && x.Local == y.Local
	parties := x.Subject.GetDevice() == y.Subject.GetDevice() && sameParty(x.Calling, y.Calling) && sameParty(x.Called, y.Called)
	return state && parties && (x.Linkage == "" || y.Linkage == "" || x.Linkage == y.Linkage)
}

func sameAgentEvent(a, b *fsmpb.AgentEvent) bool {
	agent := a.GetDevice() == b.GetDevice() && a.GetAgentId() == b.GetAgentId() && a.GetGroup() == b.GetGroup()
	return agent && a.GetType() == b.GetType() && a.GetCause() == b.GetCause() && a.GetPending() == b.GetPending()
}

// sameParty is proto.Equal without reflection, which would double the cost of a comparison.
func sameParty(a, b *fsmpb.Party) bool {
	return (a == nil) == (b == nil) && a.GetKind() == b.GetKind() && a.GetId() == b.GetId() && a.GetTypeOfNumber() == b.GetTypeOfNumber()
}
