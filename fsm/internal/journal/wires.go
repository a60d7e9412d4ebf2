package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Two legs with the same dialog and opposite directions are the ends of a wire. The party at the end of a
// wire is not a person: it stands for the segment at the other end.

// wireEnd is a leg in its segment.
type wireEnd struct {
	segment *fsmpb.CallRecord
	leg     *fsmpb.SipDialog
}

// isCaller reports whether the leg has started its segment. Any other incoming leg has joined a call that
// existed before, by a pickup or in a parking space or room.
func (e wireEnd) isCaller() bool { return !e.leg.Outgoing && e.leg.Party == callerOf(e.segment) }

// callerOf returns a record's calling party, even if that withholds its number.
func callerOf(c *fsmpb.CallRecord) string {
	if c.Calling == "" && len(c.Parties) > 0 {
		return c.Parties[0].Device
	}
	return c.Calling
}

// partyOf returns a present or former party, or nil.
func partyOf(c *fsmpb.CallRecord, device string) *fsmpb.CallParty {
	return record{CallRecord: c}.party(device)
}

// wires has the legs of a joined call by dialog. It is never ranged over.
type wires map[uint64][]wireEnd

// maxHops bounds a walk over wires, which can form a loop.
const maxHops = 16

func wiresOf(segments []*fsmpb.CallRecord) wires {
	w := make(wires)
	for _, segment := range segments {
		for _, leg := range segment.Legs {
			if leg.Id != 0 {
				w[leg.Id] = append(w[leg.Id], wireEnd{segment, leg})
			}
		}
	}
	return w
}

// farEnd returns the other end of a leg, which may be nil. If there are several, as after a proxy has forked
// the dialog, it returns the latest that was answered, or else the latest.
func (w wires) farEnd(leg *fsmpb.SipDialog) (far wireEnd, ok bool) {
	for _, e := range w[leg.GetId()] {
		if e.leg.Outgoing != leg.Outgoing && (e.segment.AnsweredBy != "" || far.segment.GetAnsweredBy() == "") {
			far = e
		}
	}
	return far, far.leg != nil
}

// isWire reports whether a party of a segment is the end of a wire. Its last connected leg decides, because
// a number that was dialled over the trunk in vain can be dialled again through a carrier.
func (w wires) isWire(segment *fsmpb.CallRecord, device string) (is bool) {
	for _, leg := range slices.Backward(segment.Legs) {
		if leg.Party != device {
			continue
		}
		_, joined := w.farEnd(leg)
		if leg.Connected {
			return joined
		}
		is = is || joined
	}
	return is
}

// dialler returns the far end of the wire that has started a segment.
func (w wires) dialler(segment *fsmpb.CallRecord) (wireEnd, bool) {
	return w.farEnd(callerLeg(segment))
}

// callerLeg returns the leg that has started a segment, or nil.
func callerLeg(segment *fsmpb.CallRecord) *fsmpb.SipDialog {
	for _, leg := range segment.Legs {
		if (wireEnd{segment, leg}).isCaller() {
			return leg
		}
	}
	return nil
}

// isJoining reports whether a segment has dialled into a call that has taken its wire over, and has not
// connected it yet. A pickup takes two steps.
func (w wires) isJoining(segment *fsmpb.CallRecord) bool {
	return slices.ContainsFunc(segment.Legs, func(leg *fsmpb.SipDialog) bool {
		far, ok := w.farEnd(leg)
		return ok && leg.Outgoing && partyOf(far.segment, far.leg.Party) == nil
	})
}

// root follows the diallers from a segment to the one that has the caller.
func (w wires) root(segment *fsmpb.CallRecord) *fsmpb.CallRecord {
	for range maxHops {
		from, ok := w.dialler(segment)
		if !ok {
			break
		}
		segment = from.segment
	}
	return segment
}

// person returns the device behind a party that has connected at a wall time or later. It is empty if no
// person has answered at the far end. answeredMS is the time of that answer, or 0.
func (w wires) person(segment *fsmpb.CallRecord, party string, sinceMS int64) (device string, answeredMS int64) {
	for range maxHops {
		far, ok := w.farEnd(firstConnectedLeg(segment, party, sinceMS))
		if !ok {
			return party, answeredMS
		}
		segment, sinceMS = far.segment, 0
		party = callerOf(segment)
		if far.isCaller() {
			party, answeredMS = segment.AnsweredBy, segment.AnsweredMs
		}
	}
	return "", 0
}

// firstConnectedLeg returns a party's first leg that was connected at a wall time or later, or nil.
func firstConnectedLeg(segment *fsmpb.CallRecord, party string, sinceMS int64) *fsmpb.SipDialog {
	for _, leg := range segment.Legs {
		if leg.Party == party && leg.Connected && leg.ConnectedMs >= sinceMS {
			return leg
		}
	}
	return nil
}

// hop is a segment on the caller's path.
type hop struct {
	*fsmpb.CallRecord
	entry     string // the party that is the caller here: the caller itself, or the end of a wire
	connected bool   // all wires up to here were answered
}

// path lists the segments from the caller to its present or last counterpart.
func (w wires) path(root *fsmpb.CallRecord) []hop {
	path := []hop{{root, callerOf(root), true}}
	for {
		here := path[len(path)-1]
		leg := w.onwardLeg(here)
		far, ok := w.farEnd(leg)
		if !ok || slices.ContainsFunc(path, func(h hop) bool { return h.Id == far.segment.Id }) {
			return path
		}
		path = append(path, hop{far.segment, far.leg.Party, here.connected && leg.Connected})
	}
}

// onwardLeg returns the wire that is the caller's present or last counterpart in a segment, or nil.
func (w wires) onwardLeg(h hop) (onward *fsmpb.SipDialog) {
	for _, leg := range h.Legs {
		isBetter := leg.Connected || !onward.GetConnected()
		if isBetter && leg.Party != h.entry && w.isWire(h.CallRecord, leg.Party) && h.staysLast(leg.Party) {
			onward = leg
		}
	}
	return onward
}

// staysLast reports whether no party but the caller has stayed in the segment after a device.
func (h hop) staysLast(device string) bool {
	p := partyOf(h.CallRecord, device)
	return p != nil && !slices.ContainsFunc(h.Parties, func(o *fsmpb.CallParty) bool { return o.Device != h.entry && outlasts(o, p) })
}

// outlasts reports whether a party was still in its call after another had left. Either may be nil.
func outlasts(p, other *fsmpb.CallParty) bool {
	return p != nil && other.GetLeft() != 0 && (p.Left == 0 || p.Left > other.Left)
}
