package ownset

import (
	"encoding/json"
	"hash/crc32"
	"slices"

	"github.com/holdline/holdline/transport/xsi"
)

// The values of Fact.TextSum that are no checksum.
const (
	// unpairable, on a fact with a target, ends the cover of that device.
	unpairable = 0
	// uncounted marks an event that other subscriptions do not receive.
	uncounted = 1
)

// Sum returns the Fact.TextSum of an event's facts. It covers the decoded fields, because the text of
// two copies can differ. Nodes of different releases compare it, so a change needs a feature level. That
// includes a new field in one of package xsi's events.
func Sum(data xsi.EventData) uint32 {
	switch kind := data.EventType(); {
	case kind == xsi.SubscriptionTerminated:
		return unpairable
	case kind.IsSnapshot(), kind == xsi.CallForwardingAlwaysSecondary: // each refresh repeats that setting, which has no facts
		return uncounted
	}
	if _, unknown := data.(*xsi.UnknownEvent); unknown { // it has no facts, and may be a package's snapshot
		return uncounted
	}
	fields, _ := json.Marshal(comparablePart(data)) // events have only strings, numbers and booleans
	return max(crc32.ChecksumIEEE(append(fields, data.EventType()...)), uncounted+1)
}

// comparablePart omits the running totals, which the server may compute for each copy. It also omits
// collected digits, which a checksum would give away.
func comparablePart(data xsi.EventData) any {
	switch e := data.(type) {
	case *xsi.CallEvent:
		part := *e
		part.Call.TotalHeldTime = 0
		return part
	case *xsi.CallsRedirected:
		calls := slices.Clone(e.Calls)
		for i := range calls {
			calls[i].TotalHeldTime = 0
		}
		return calls
	case *xsi.AgentStateEvent:
		part := e.Info
		part.TotalAvailableTime = nil
		return part
	case *xsi.RoutePointEvent:
		part := *e
		if e.Result != nil {
			part.Result = new(*e.Result)
			part.Result.Digits = ""
		}
		return part
	}
	return data
}
