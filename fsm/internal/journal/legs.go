package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A leg is one channel of an external party, on a switch with separate servers. Several legs can have the
// same party, as when a queue rings two phones over one trunk. A leg's SIP dialog can be reported later.

// NoteDialog applies a driver's report of a leg, or of the dialog of a known leg.
func (t *Journals) NoteDialog(src *callmodel.Source, d *fsmpb.SipDialog) {
	if t.Level < state.LevelTrunkJoins {
		t.legacyNoteDialog(src, d)
		return
	}
	calls := []uint64{t.CallFor(src.Link.Name, d.GetCall())}
	if d.GetCall() == "" {
		calls = slices.Collect(t.CallsWithChannel(src.Switch, d.GetChannel()))
	}
	for _, id := range calls {
		c := t.segment(id)
		if c == nil {
			continue
		}
		r := edit(t.Data, c, lastChange(c))
		r.noteLegs(d)
		if !slices.Equal(r.Legs, c.Legs) && !t.putSegment(r, noEvent) {
			t.tables.CallRecords.Put(r.CallRecord)
		}
	}
}

// noteLegs adds legs to a record, and completes those that it has.
func (r record) noteLegs(reports ...*fsmpb.SipDialog) {
	if r.s.Level < state.LevelTrunkJoins {
		return
	}
	for _, report := range reports {
		known := legWithChannel(r.CallRecord, report.GetChannel())
		switch {
		case known != nil:
			r.updateLeg(known, report)
		case report.GetChannel() != 0 && state.ValidName(report.Party):
			r.updateLeg(r.addLeg(report), report)
		}
	}
}

// addLeg makes room by dropping the oldest leg that was never connected. The first, the caller's, stays.
func (r record) addLeg(report *fsmpb.SipDialog) *fsmpb.SipDialog {
	leg := &fsmpb.SipDialog{Channel: report.Channel, Outgoing: report.Outgoing, NotedMs: cmp.Or(report.NotedMs, r.s.TimeMS)}
	r.Legs = slices.Clone(r.Legs)
	if len(r.Legs) >= maxParties {
		oldest := max(slices.IndexFunc(r.Legs, func(l *fsmpb.SipDialog) bool { return !l.Connected }), 1)
		r.Legs = slices.Delete(r.Legs, oldest, oldest+1)
	}
	r.Legs = append(r.Legs, leg)
	return leg
}

// updateLeg takes a leg's new name, its dialog and its answer. Its direction never changes.
func (r record) updateLeg(known, report *fsmpb.SipDialog) {
	leg := &fsmpb.SipDialog{
		Channel: known.Channel, Outgoing: known.Outgoing, NotedMs: known.NotedMs, Party: known.Party,
		Id: cmp.Or(known.Id, report.Id), Connected: known.Connected || report.Connected,
		Declared: known.Declared || report.Declared, Presumed: known.Presumed,
	}
	if state.ValidName(report.Party) {
		leg.Party, leg.Presumed = report.Party, report.Presumed
	}
	if leg.Connected {
		leg.ConnectedMs = cmp.Or(known.ConnectedMs, report.ConnectedMs, r.ChangedMs)
	}
	if proto.Equal(leg, known) {
		return
	}
	r.Legs = slices.Clone(r.Legs)
	r.Legs[slices.Index(r.Legs, known)] = leg
}

// takeLegsOf adds the legs of a call that continues as this one. Those that it has keep their names.
func (r record) takeLegsOf(old *fsmpb.CallRecord) {
	for _, leg := range old.Legs {
		if legWithChannel(r.CallRecord, leg.Channel) != nil {
			leg = &fsmpb.SipDialog{Channel: leg.Channel, Id: leg.Id}
		}
		r.noteLegs(leg)
	}
}

func legWithChannel(c *fsmpb.CallRecord, channel uint64) *fsmpb.SipDialog {
	for _, leg := range c.Legs {
		if leg.Channel == channel {
			return leg
		}
	}
	return nil
}

// withoutLegs returns a record as the journal's events have it.
func (r record) withoutLegs() *fsmpb.CallRecord {
	if len(r.Legs) == 0 {
		return r.CallRecord
	}
	c := edit(r.s, r.CallRecord, lastChange(r.CallRecord)).CallRecord
	c.Legs = nil
	return c
}
