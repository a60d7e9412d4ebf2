package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Two calls become one when a wire connects them, or when a server merges a segment of one into the other.

// newWire is a wire from a changed record to another call.
type newWire struct{ near, far wireEnd }

// partnersOf finds the wires that connect a record to other calls.
func (t *Journals) partnersOf(r record) (found []newWire) {
	for _, leg := range r.Legs {
		if leg.Id == 0 || r.Into != 0 {
			continue
		}
		for id := range t.CallsWithDialog(r.Switch, leg.Id) {
			other := t.segment(id)
			if other.Into != 0 || t.RecordID(id) == t.RecordID(r.Id) {
				continue
			}
			far, ok := wiresOf([]*fsmpb.CallRecord{other}).farEnd(leg)
			if ok && !keepsChannel(t.JoinedCallOf(id).GetSegments(), leg.Channel) {
				found = append(found, newWire{wireEnd{r.CallRecord, leg}, far})
			}
		}
	}
	return found
}

// keepsChannel reports whether a channel belongs to one of some segments for good. A wire joins only the
// first call of its channel: an agent's standing line over the trunk must not make its callers one call.
// A segment gives the channel up if it was lost with its server, or if its last party has just moved on.
func keepsChannel(segments []*fsmpb.CallRecord, channel uint64) bool {
	return slices.ContainsFunc(segments, func(c *fsmpb.CallRecord) bool {
		switch {
		case legWithChannel(c, channel) == nil:
			return false
		case c.Ended:
			return !c.Gap
		}
		return len(presentParties(c)) > 0
	})
}

// join makes one call of those at the ends of a wire, and returns it. The other's record ends into it.
func (t *Journals) join(near *joined, wire newWire) *joined {
	if near.indexOf(wire.far.segment.Id) >= 0 || keepsChannel(near.segments, wire.far.leg.Channel) {
		return near
	}
	t.noteTrunk(near.Switch)
	dialling, called, incoming := near, t.loadJoined(wire.far.segment), wire.far
	if !wire.near.leg.Outgoing {
		dialling, called, incoming = called, dialling, wire.near
	}
	survivor, other := called, dialling
	if incoming.isCaller() || dialling.Direction == fsmpb.CallRecord_INBOUND && called.Direction != fsmpb.CallRecord_INBOUND {
		survivor, other = dialling, called
		other.CallingWithheld = other.CallingWithheld || withholdsCaller(survivor.CallRecord)
	}
	survivor.elapse(lastChange(other.CallRecord))
	survivor.setData(t.calls.UniteData(survivor.Data, other.Data))
	for _, p := range other.Parties {
		survivor.addFormer(p)
	}
	other.keepWithheld(survivor.Withheld)
	other.Outcome = fsmpb.CallRecord_TRANSFERRED
	t.absorb(survivor, other)
	if other.Sequence == 0 {
		t.keepUnannounced(other.record)
		return survivor
	}
	t.start(survivor.record)
	t.finish(other.record)
	return survivor
}

// keepUnannounced ends a record that has had no event, without one. Its call's ID still leads to the survivor.
func (t *Journals) keepUnannounced(r record) {
	r.end()
	r.Sequence, r.FirstEvent = 1, t.Journals.At(r.Switch).Events.Last+1
	t.keep(r.CallRecord)
}

// mergedInto finds the segments that a server has merged into a record, which has taken their legs.
func (t *Journals) mergedInto(r record) (found []*fsmpb.CallRecord) {
	for _, leg := range r.Legs {
		for id := range t.CallsWithChannel(r.Switch, leg.Channel) {
			if old := t.get(id); old.GetInto() == r.Id && t.JoinedCallOf(id) != nil && !slices.Contains(found, old) {
				found = append(found, old)
			}
		}
	}
	return found
}

// takeMerged gives a call the joined calls of the segments that have merged into it. It returns their
// records, which must end after the event of the merger.
func (t *Journals) takeMerged(j *joined, merged []*fsmpb.CallRecord) (superseded []record) {
	for _, old := range merged {
		if j.indexOf(old.Id) < 0 {
			other := t.loadJoined(old)
			if old.Outcome == fsmpb.CallRecord_TRANSFERRED || other.AnsweredBy == "" {
				other.Outcome = fsmpb.CallRecord_TRANSFERRED
			}
			j.keepWithheld(other.Withheld)
			j.addFormer(other.party(other.AnsweredBy)) // its server's events may be ahead of the merger
			t.absorb(j, other)
			if old.Suspended { // the same call, found again after an outage
				j.continueFrom(other.CallRecord)
				j.moveToFront(other.segments[0].Id)
			}
			superseded = append(superseded, other.record)
		}
		if j.segments[0].Id == old.Id {
			j.moveToFront(old.Into)
		}
	}
	return superseded
}

func (j *joined) moveToFront(segment uint64) {
	i := j.indexOf(segment)
	j.segments = slices.Concat(j.segments[i:i+1], j.segments[:i], j.segments[i+1:])
}

// absorb moves the segments, visits and IDs of another call into j.
func (t *Journals) absorb(j, other *joined) {
	t.deleteJoined(other.Id)
	j.segments = append(j.segments, other.segments...)
	j.Visits = slices.DeleteFunc(slices.Clone(j.Visits), func(v *fsmpb.Visit) bool { return indexOfVisit(other.Visits, v) >= 0 })
	j.takeVisits(other.record)
	j.takeIDs(other.CallRecord)
	other.Into, other.HungUpBy, other.Suspended = j.Id, "", false
}

// addFormer adds a party that has already left, unless the record has it. p may be nil.
func (j *joined) addFormer(p *fsmpb.CallParty) {
	if p.GetLeft() != 0 && j.party(p.Device) == nil {
		j.setParty(p.Device, fsmpb.ConnectionState_NULL)
	}
}
