package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// derivation brings the record of a joined call up to date with its segments. The aim is the record that the
// call would have on one server.
type derivation struct {
	record
	segments []*fsmpb.CallRecord
	wires    wires
	root     *fsmpb.CallRecord // has the caller
	path     []hop
}

func (j *joined) derive() {
	if len(j.segments) == 1 && !callerLeg(j.segments[0]).GetDeclared() {
		return // an ordinary call's record, which only waits for its end
	}
	isMerging := func(c *fsmpb.CallRecord) bool { return c.Into != 0 && !c.Ended && j.indexOf(c.Into) < 0 }
	d := derivation{record: j.record, segments: j.active()}
	if len(d.segments) == 0 || slices.ContainsFunc(j.segments, isMerging) {
		return // the result of the merger takes the call over
	}
	d.wires = wiresOf(slices.Concat(d.segments[:1], slices.DeleteFunc(slices.Clone(d.segments[1:]), wasLostRinging)))
	d.root = d.wires.root(d.segments[0])
	d.path = d.wires.path(d.root)
	j.moveToFront(d.root.Id)

	d.deriveParties()
	d.deriveCaller()
	d.deriveDirection()
	d.deriveAnswer()
	d.deriveOutcome()
	d.deriveHangUp()
	d.deriveVisits()
	d.deriveAgent()
	d.correctTimes()
	d.Suspended = false
	for _, c := range d.segments {
		d.takeIDs(c)
		d.takeWithheld(c)
		d.Gap = d.Gap || c.Gap
		d.Offered = d.Offered || c.Offered
		d.Suspended = d.Suspended || c.Suspended
	}
}

// wasLostRinging reports whether a segment has ended with its server before an answer, outside any queue.
// The dialling server then knows more, so the trunk counts as the called party.
func wasLostRinging(c *fsmpb.CallRecord) bool {
	return c.Ended && c.Outcome == fsmpb.CallRecord_UNKNOWN && c.AnsweredBy == "" && len(c.Visits) == 0
}

// deriveParties takes the parties of all segments, without the ends of wires.
func (d derivation) deriveParties() {
	var present []string
	states := make(map[string]fsmpb.ConnectionState) // never ranged over
	for _, c := range d.segments {
		if c != d.root && d.wires.isJoining(c) {
			continue
		}
		from, isDialled := d.wires.dialler(c)
		for _, p := range c.Parties {
			if d.wires.isWire(c, p.Device) || talks(states[p.Device]) {
				continue
			}
			states[p.Device] = cmp.Or(p.State, states[p.Device])
			if talks(p.State) && isDialled && !from.leg.Connected { // the dialling server has not accepted the answer yet
				states[p.Device] = fsmpb.ConnectionState_ALERTING
			}
			if p.Left == 0 {
				present = append(present, p.Device)
			}
		}
	}
	d.Parties = slices.DeleteFunc(slices.Clone(d.Parties), func(p *fsmpb.CallParty) bool {
		_, isReal := states[p.Device]
		return !isReal && !p.Dn
	})
	for _, p := range d.Parties {
		d.setParty(p.Device, states[p.Device])
	}
	for _, device := range present {
		d.setParty(device, states[device])
	}
}

func talks(s fsmpb.ConnectionState) bool {
	return s == fsmpb.ConnectionState_CONNECTED || s == fsmpb.ConnectionState_HOLD
}

func (d derivation) deriveCaller() {
	caller, _ := d.wires.person(d.root, d.root.Calling, 0) // the PBX may have called it over the trunk
	d.Calling, d.CallingName, d.CallingWithheld = cmp.Or(caller, d.root.Calling), d.root.CallingName, d.root.CallingWithheld
	d.Called = d.root.Called
}

// takeWithheld adds a segment's withheld parties. Only the called server reports that a phone withholds its
// number from a colleague, and it knows that phone as the end of a wire.
func (d derivation) takeWithheld(c *fsmpb.CallRecord) {
	isWire := func(device string) bool { return d.wires.isWire(c, device) }
	d.keepWithheld(slices.DeleteFunc(slices.Clone(c.Withheld), isWire))
	switch wire := callerOf(c); {
	case !isWire(wire) || !withholdsCaller(c):
	case slices.Contains(d.Withheld, wire): // it was taken before, and a transfer may have changed the caller since
	case !slices.ContainsFunc(c.Parties, (*fsmpb.CallParty).GetDn): // an outgoing call hides nothing from the switch's devices
	case callerLeg(c).GetPresumed() && callerLeg(d.root) != nil: // an external caller's own server knows better
	default:
		d.keepWithheld([]string{callerOf(d.root), wire})
	}
}

func withholdsCaller(c *fsmpb.CallRecord) bool {
	return c.CallingWithheld || slices.Contains(c.Withheld, c.Calling)
}

// deriveDirection corrects a server that takes the trunk for a carrier.
func (d derivation) deriveDirection() {
	staysInternal := d.Direction == fsmpb.CallRecord_INTERNAL && d.AnsweredBy != ""
	hasOnlyDNs := len(d.Parties) > 1 && !slices.ContainsFunc(d.Parties, func(p *fsmpb.CallParty) bool { return !p.Dn })
	d.Direction, d.DirectionFinal = d.root.Direction, d.root.DirectionFinal
	isCallBack := len(d.root.Visits) > 0 // its customer is dialled last
	if d.Direction == fsmpb.CallRecord_OUTBOUND && !isCallBack && (hasOnlyDNs || staysInternal) {
		d.Direction = fsmpb.CallRecord_INTERNAL
	}
}

// deriveAnswer finds the first person who has answered. The trunk also answers for a menu or a queue.
func (d derivation) deriveAnswer() {
	if d.party(d.AnsweredBy).GetDn() {
		return
	}
	device, answeredMS := d.wires.person(d.root, d.root.AnsweredBy, 0)
	answeredMS = max(answeredMS, d.root.AnsweredMs)
	if device == "" && d.root.AnsweredBy != "" { // the far menu may have sent the caller back
		device, answeredMS = d.talkingStation(), d.ChangedMs
	}
	if device != "" {
		d.AnsweredBy, d.AnsweredMs = device, answeredMS
		return
	}
	d.WaitMs += d.TalkMs
	d.AnsweredBy, d.AnsweredMs, d.Agent, d.TalkMs, d.HoldMs = "", 0, "", 0, 0
}

// talkingStation returns the first station that talks to the caller, or "".
func (d derivation) talkingStation() string {
	for _, p := range d.Parties {
		if talks(p.State) && p.Device != callerOf(d.CallRecord) && d.kind(p.Device) == fsmpb.DeviceKind_STATION {
			return p.Device
		}
	}
	return ""
}

// deriveOutcome takes the outcome of the farthest segment that has decided it.
func (d derivation) deriveOutcome() {
	decisive := d.root
	for _, far := range d.path[1:] {
		passedOn := far.connected && (decisive.Outcome == fsmpb.CallRecord_ANSWERED || decisive.Outcome == fsmpb.CallRecord_TRANSFERRED)
		if !passedOn && !(isFailure(decisive.Outcome) && isFailure(far.Outcome)) {
			break
		}
		decisive = far.CallRecord
	}
	d.Outcome, d.Cause = decisive.Outcome, decisive.Cause
	switch {
	case d.AnsweredBy == "":
	case d.talking() < 2 && (d.Outcome == fsmpb.CallRecord_TRANSFERRED || endsInQueue(decisive)):
	default:
		d.Outcome, d.Cause = fsmpb.CallRecord_ANSWERED, d.root.Cause
	}
}

func isFailure(o fsmpb.CallRecord_Outcome) bool {
	return o == fsmpb.CallRecord_BUSY || o == fsmpb.CallRecord_NO_ANSWER || o == fsmpb.CallRecord_FAILED
}

// endsInQueue reports whether a record's last visit has had no answer.
func endsInQueue(c *fsmpb.CallRecord) bool {
	return len(c.Visits) > 0 && c.Visits[len(c.Visits)-1].Result != fsmpb.Visit_ANSWERED
}

// deriveHangUp takes the first person on the path who has ended a segment. If a conference has continued
// beyond a wire, the person who has ended that counts.
func (d derivation) deriveHangUp() {
	d.HungUpBy, d.HangUpUnknown = "", false
	if d.talking() > 1 {
		return
	}
	for _, h := range d.path {
		switch by := partyOf(h.CallRecord, h.HungUpBy); {
		case !h.connected:
		case h.HangUpUnknown || d.wires.isWire(h.CallRecord, h.HungUpBy):
			d.HangUpUnknown = d.HungUpBy == ""
		case h.HungUpBy != "" && (d.HungUpBy == "" || outlasts(by, partyOf(h.CallRecord, h.entry))):
			d.HungUpBy, d.HangUpUnknown = h.HungUpBy, false
		}
	}
}

// deriveVisits takes the segments' visits. Once a visit has its person, the record keeps its own copy: the
// talk ends when that person leaves, which the queue's server does not see.
func (d derivation) deriveVisits() {
	visits := slices.Clone(d.Visits)
	for _, c := range d.segments {
		for _, v := range d.presentVisits(c) {
			i := indexOfVisit(visits, v)
			if i < 0 {
				visits = append(visits, v)
				continue
			}
			own := visits[i]
			v.Joined = own.Joined
			if own.AnsweredBy != "" && own.AnsweredBy == v.AnsweredBy {
				v.TalkMs, v.Talking = own.TalkMs, own.Talking && v.Talking
			}
			visits[i] = v
		}
	}
	slices.SortStableFunc(visits, byEntry)
	d.setVisits(visits)
	d.endTalks()
	d.Queue = cmp.Or(d.root.Queue, d.Queue)
	if len(visits) > 0 {
		d.Queue = visits[len(visits)-1].Queue
	}
}

// atPresent returns a copy of a segment whose durations count up to the record's time, or to its own end.
func (d derivation) atPresent(c *fsmpb.CallRecord) record {
	if c.Ended {
		return edit(d.s, c, lastChange(c))
	}
	return edit(d.s, c, lastChange(d.CallRecord))
}

// presentVisits returns copies of a segment's visits at the record's time, with persons in place of wires.
func (d derivation) presentVisits(c *fsmpb.CallRecord) []*fsmpb.Visit {
	if len(c.Visits) == 0 {
		return nil
	}
	r := d.atPresent(c)
	r.editVisits(func(*fsmpb.Visit) bool { return true }, func(v *fsmpb.Visit) {
		v.AnsweredBy, _ = d.wires.person(c, v.AnsweredBy, v.EnteredMs)
		v.Agent = cmp.Or(v.Agent, d.party(v.AnsweredBy).GetAgent())
		v.Joined = d.Sequence + 1
	})
	return r.Visits
}

func indexOfVisit(visits []*fsmpb.Visit, v *fsmpb.Visit) int {
	return slices.IndexFunc(visits, func(o *fsmpb.Visit) bool { return o.Queue == v.Queue && o.EnteredMs == v.EnteredMs })
}

// deriveAgent keeps the first agent who has answered. A queue may name the member for which a phone did.
func (d derivation) deriveAgent() {
	if d.AnsweredBy == "" {
		return
	}
	for _, v := range d.Visits {
		if v.Talking && v.Agent != d.party(v.AnsweredBy).GetAgent() {
			d.creditMember(v.AnsweredBy, v.Agent)
		}
	}
	d.Agent = cmp.Or(d.Agent, d.party(d.AnsweredBy).GetAgent(), d.party(d.talkingStation()).GetAgent(), d.root.Agent)
}

// correctTimes restores the durations that were missed while one server's events were behind the other's.
// The call has talked for at least as long as the shortest segment on its path, and waited as long as its root.
func (d derivation) correctTimes() {
	if d.root.Id != d.Id {
		return // an earlier record has a part of the root's times
	}
	shortest := d.ChangedMs - d.AnsweredMs
	for _, h := range d.path {
		shortest = min(shortest, d.atPresent(h.CallRecord).TalkMs)
	}
	if missed := shortest - d.TalkMs; d.AnsweredBy != "" && missed > 0 {
		d.TalkMs += missed
		d.WaitMs -= missed
	}
	d.WaitMs = max(d.WaitMs, d.root.WaitMs)
}
