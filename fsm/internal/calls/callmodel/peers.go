package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A device's peers are the other parties of its calls. Their clients' events are derived from the same calls,
// so the device's gap is reported to them too.

// peersOf lists a device's peers. It may list one twice.
func (src *Source) peersOf(d *fsmpb.Device) (peers []string) {
	if src.Level < state.LevelPartyGaps {
		return nil
	}
	for _, id := range d.Calls {
		for _, x := range src.Calls.At(id).GetConnections() {
			if x.Device != d.Id {
				peers = append(peers, x.Device)
			}
		}
	}
	return peers
}

// reportToPeers follows the report of the device's repaired gap. It omits the peers that this gap includes
// already, because they have a report of their own.
func (r *resync) reportToPeers() {
	peers := append(r.peers, r.peersOf(r.current())...)
	slices.Sort(peers)
	for _, id := range slices.Compact(peers) {
		d, ok := r.DeviceByID(r.Switch, id)
		if ok && !d.EventsLost && r.HasClients(d) && !r.isInOpenGap(d) {
			r.EmitGap("the events of device "+r.device+" had a gap during a call with device "+id, id)
		}
	}
}

// isInOpenGap reports whether the switch's list counts a device in its open gap.
func (src *Source) isInOpenGap(d *fsmpb.Device) bool {
	l := src.GapLists.At(d.Switch)
	if len(l.GetGaps()) == 0 {
		return false
	}
	last := l.Gaps[len(l.Gaps)-1]
	return last.ToMs == 0 && (d.CountedGap == l.Opened || int(last.Devices) >= int(src.Demand(d.Switch).Count))
}

// noteGapOfPeer notes a loss of a BroadWorks user that leaves a call while a peer or the called user has a gap.
// Only that user's events would have shown its ringing and answer, and its repair no longer finds the call.
func (src *Source) noteGapOfPeer(e *fsmpb.CallEvent) {
	if src.Level < state.LevelPartyGaps || !src.Sequenced || !Clears(e.GetType()) {
		return
	}
	c := src.Calls.At(src.CallFor(src.Link.Name, e.Subject.GetCall()))
	hasGap := func(device string) bool {
		d, _ := src.Device(src.Switch, device)
		return d.GetEventsLost() && d.RefusedEpoch == 0 // A user that cannot be monitored never sends events.
	}
	isPartyInGap := slices.ContainsFunc(c.GetConnections(), func(x *fsmpb.Connection) bool { return hasGap(x.Device) })
	if isPartyInGap || hasGap(c.GetCalled().GetId()) {
		src.noteLoss(src.via)
	}
}
