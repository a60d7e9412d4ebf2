package journal

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A record refers to the switch's own records by its IDs, and a consultation to the customer's call.

// Limits of each list of IDs in a record.
const (
	maxReferences     = 16
	maxReferenceBytes = 256
)

// noteReferences takes the references that a change adds. The ID that a call gets on another link is
// left out, so that a failover does not change the record.
func (r record) noteReferences(ch *fsmpb.CallChange) {
	if r.s.Level < state.LevelRecordReferences {
		return
	}
	c := r.s.Calls.At(r.Id)
	r.noteEarlierRecord(c)
	if ch.Named != nil {
		r.SwitchCallIds = withReference(r.SwitchCallIds, r.plainID(ch.Named.Call))
	} else if names := c.GetNames(); r.Sequence == 0 && len(names) > 0 {
		r.SwitchCallIds = withReference(r.SwitchCallIds, r.plainID(names[0].Call))
	}
	switch {
	case ch.Linkage == "":
	case state.SpeaksCSTA(r.s.Switches.At(r.Switch)):
		r.LinkageIds = withReference(r.LinkageIds, textOf(ch.Linkage))
	default: // the drivers of other switches use the call ID
		r.SwitchCallIds = withReference(r.SwitchCallIds, r.plainID(ch.Linkage))
	}
	if r.ConsultedFrom == 0 && r.Sequence == 0 && ch.ResultCall == 0 {
		if r.ConsultedFrom = c.GetConsultedFrom(); r.ConsultedFrom == 0 && originates(ch.Type) {
			r.ConsultedFrom = r.heldBy(ch.Device)
		}
		r.ConsultedFrom = r.s.RecordID(r.ConsultedFrom)
	}
}

// heldBy returns the other call that a device has put on hold last, or 0. A phone that consults by
// itself only holds and dials, so no event has the cause consultation.
func (r record) heldBy(device string) (call uint64) {
	d, _ := r.s.DeviceByID(r.Switch, device)
	var sinceMS int64
	for _, id := range r.s.CallsBeside(d, r.s.Calls.At(r.Id)) {
		c := r.s.Calls.At(id)
		x := state.ConnOf(c, device)
		if id != r.Id && x.GetState() == fsmpb.ConnectionState_HOLD && x.SinceMs >= sinceMS && callmodel.MayInheritFrom(r.s, d, c) {
			call, sinceMS = id, x.SinceMs
		}
	}
	return call
}

// takeReferences adds the IDs and the dialogs of a call that continues as this one.
func (r record) takeReferences(old *fsmpb.CallRecord) {
	r.takeIDs(old)
	r.addDialogs(old.Dialogs...)
	r.takeLegsOf(old)
}

func (r record) takeIDs(old *fsmpb.CallRecord) {
	for _, id := range old.SwitchCallIds {
		r.SwitchCallIds = withReference(r.SwitchCallIds, id)
	}
	for _, id := range old.LinkageIds {
		r.LinkageIds = withReference(r.LinkageIds, id)
	}
	if r.ConsultedFrom == old.Id {
		r.ConsultedFrom = 0
	}
}

func withReference(list []string, id string) []string {
	if id == "" || len(id) > maxReferenceBytes || len(list) >= maxReferences || slices.Contains(list, id) {
		return list
	}
	return append(slices.Clip(list), id)
}

// textOf returns the text in the XML of a linkage ID, which CSTA wraps in the element for its kind.
func textOf(xml string) string {
	for {
		text, rest, hasTag := strings.Cut(xml, "<")
		if text = strings.TrimSpace(text); text != "" || !hasTag {
			return text
		}
		_, xml, _ = strings.Cut(rest, ">")
	}
}
