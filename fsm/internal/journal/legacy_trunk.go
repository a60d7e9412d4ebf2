package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Below state.LevelTrunkJoins:
//
// A call over a trunk between two servers has a record on each: the origin, which has dialled, and the leg.
// They share a SIP dialog. When the first of them ends, the origin takes the leg's result, and the leg ends
// into the origin. An origin can have several legs, as when a queue rings agents on the other server.

// legacyNoteDialog adds a SIP dialog to the record of its call.
func (t *Journals) legacyNoteDialog(src *callmodel.Source, d *fsmpb.SipDialog) {
	c := t.get(t.CallFor(src.Link.Name, d.GetCall()))
	if c == nil || src.Server == "" || !state.ValidName(d.Party) {
		return
	}
	r := edit(t.Data, c, lastChange(c))
	r.addDialogs(&fsmpb.SipDialog{Party: d.Party, Id: d.Id, Outgoing: d.Outgoing})
	t.tables.CallRecords.Put(r.CallRecord)
}

// addDialogs keeps the first dialog, which is usually the caller's, and the latest ones.
func (r record) addDialogs(dialogs ...*fsmpb.SipDialog) {
	for _, d := range dialogs {
		if findDialog(r.CallRecord, d.Id, d.Outgoing) != nil {
			continue
		}
		r.Dialogs = append(slices.Clip(r.Dialogs), d)
		if len(r.Dialogs) > maxParties {
			r.Dialogs = slices.Delete(r.Dialogs, 1, 2)
		}
	}
}

func findDialog(c *fsmpb.CallRecord, id uint64, outgoing bool) *fsmpb.SipDialog {
	for _, d := range c.Dialogs {
		if d.Id == id && d.Outgoing == outgoing {
			return d
		}
	}
	return nil
}

// farEnd returns the live record at the other end of one of a record's dialogs, with its side of it; or nil.
func (t *Journals) farEnd(r record, d *fsmpb.SipDialog) (*fsmpb.CallRecord, *fsmpb.SipDialog) {
	for c := range t.CallRecords.Values() {
		far := findDialog(c, d.Id, !d.Outgoing)
		if far != nil && c.Switch == r.Switch && c.Into == 0 {
			return c, far
		}
	}
	return nil, nil
}

// linkAcrossTrunk precedes the end of a record, which has left the table.
func (t *Journals) linkAcrossTrunk(r record) {
	switch {
	case len(r.Dialogs) == 0:
		return
	case r.Into == 0 && t.Level >= state.LevelTrunkJoins: // its legs have replaced its dialogs
	case r.Into == 0 && t.Tombstones.At(r.Id).GetLingered(): // its end was not seen, and the other call may go on
	case r.Into == 0:
		t.takeLegs(r)
		t.joinOrigin(r)
	case t.get(r.Into) == nil: // its origin has ended first, and has all that counts
		r.Outcome, r.HungUpBy, r.Visits = fsmpb.CallRecord_TRANSFERRED, "", nil
	}
	r.Dialogs = nil
}

// takeLegs links the live legs of an origin that ends.
func (t *Journals) takeLegs(origin record) {
	for _, d := range origin.Dialogs {
		if !d.Outgoing {
			continue
		}
		if c, _ := t.farEnd(origin, d); c != nil {
			leg := edit(t.Data, c, t.Now())
			t.keepStateAtGap(leg)
			origin.takeLeg(leg, d.Party)
			t.tables.CallRecords.Put(leg.CallRecord)
		}
	}
}

// joinOrigin links a leg that ends to its live origin.
func (t *Journals) joinOrigin(leg record) {
	for _, d := range leg.Dialogs {
		if d.Outgoing {
			continue
		}
		if c, far := t.farEnd(leg, d); c != nil {
			origin := edit(t.Data, c, t.Now())
			t.keepStateAtGap(origin)
			origin.takeLeg(leg, far.Party)
			t.tables.CallRecords.Put(origin.CallRecord)
			return
		}
	}
}

// takeLeg gives an origin the DNs, visits and IDs of a leg. trunk is the party that stands for the leg.
func (r record) takeLeg(leg record, trunk string) {
	r.keepWithheld(leg.Withheld)
	leg.keepWithheld(r.Withheld)
	leg.CallingWithheld = leg.CallingWithheld || r.CallingWithheld
	for _, p := range leg.Parties {
		if p.Dn && r.party(p.Device) == nil {
			r.setParty(p.Device, fsmpb.ConnectionState_NULL)
		}
	}
	leg.endVisits()
	r.takeVisits(leg)
	r.takeReferences(leg.CallRecord)
	r.Queue, r.Gap, r.Offered = cmp.Or(leg.Queue, r.Queue), r.Gap || leg.Gap, r.Offered || leg.Offered
	reachedDN := slices.ContainsFunc(leg.Parties, (*fsmpb.CallParty).GetDn)
	if r.Direction == fsmpb.CallRecord_OUTBOUND && cmp.Or(r.AnsweredBy, trunk) == trunk && reachedDN {
		r.Direction = fsmpb.CallRecord_INTERNAL
	}
	if r.AnsweredBy == trunk { // which may only have been the other server's menu or queue
		r.AnsweredBy, r.AnsweredMs, r.Agent, r.Outcome = leg.AnsweredBy, leg.AnsweredMs, leg.Agent, leg.Outcome
		r.WaitMs += max(r.TalkMs-leg.TalkMs, 0)
		r.TalkMs, r.HoldMs = leg.TalkMs, min(r.HoldMs+leg.HoldMs, leg.TalkMs)
	}
	leg.Into, leg.Outcome, leg.HungUpBy = r.Id, fsmpb.CallRecord_TRANSFERRED, ""
}
