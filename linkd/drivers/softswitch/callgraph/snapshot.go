package callgraph

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Snapshot returns a device's calls and agent.
func (g *Graph) Snapshot(device string) *fsmpb.DeviceSnapshot {
	g.claim(device)
	s := &fsmpb.DeviceSnapshot{Device: device, CallsKnown: true, AgentsKnown: true, Queues: g.memberships(device)}
	calls := slices.SortedFunc(slices.Values(g.byParty[device]), func(a, b *Call) int { return strings.Compare(a.Name, b.Name) })
	for _, c := range slices.Compact(calls) {
		if isForeign(device) {
			continue
		}
		told := &fsmpb.SnapshotCall{
			Call: c.Name, Linkage: c.Name, State: c.Part(device).State, Detailed: true, Calling: c.callingParty(), Called: partyOr(c.Called),
			Withheld: g.withheldIn(c),
		}
		for _, y := range c.shownParts() {
			told.Parties = append(told.Parties, &fsmpb.SnapshotParty{Device: y.Device, State: y.State, Connection: y.Device})
		}
		s.Calls = append(s.Calls, told)
	}
	s.Members = g.unmonitoredMembers(device)
	if a := g.Agents[device]; a != nil {
		state, reason := a.State()
		s.Agents = []*fsmpb.Agent{{AgentId: g.AgentID(device), State: state, LoggedOn: true, Reason: printable(reason)}}
	}
	return s
}

// OmitUnmonitored leaves the states of unmonitored parties open. No event has reported one that entered
// its call before any monitored party did, such as a queue. Without a gap, the snapshot must not either.
func (g *Graph) OmitUnmonitored(s *fsmpb.DeviceSnapshot) {
	for _, c := range s.Calls {
		if slices.ContainsFunc(g.Calls[c.Call].Members(), func(x *Channel) bool { return x.IsListed() }) {
			continue // the lists have corrected it
		}
		for _, x := range c.Parties {
			if x.Device != s.Device && !g.Wanted(x.Device) {
				x.State = fsmpb.ConnectionState_STATE_UNKNOWN
			}
		}
	}
}
