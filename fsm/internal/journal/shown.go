package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// From state.LevelShownRecords on, a softswitch's record states only what the switch has shown.

// dialplanDevice is a driver's party for an application without a number, such as a feature code's prompt.
const dialplanDevice = "dialplan"

// isDialplan reports whether a party is such an application. Its answer shows neither a person nor a mailbox.
func (r record) isDialplan(device string) bool {
	return device == dialplanDevice && r.s.RecordsOnlyShown(r.Switch)
}

// hasReachedMailbox reports whether a mailbox has the call. A dial's failure can be reported after that.
func (r record) hasReachedMailbox() bool {
	return r.Outcome == fsmpb.CallRecord_VOICEMAIL && r.s.RecordsOnlyShown(r.Switch)
}

// isUnseen reports whether a change clears a call that was lost in a restart of its switch.
func (r record) isUnseen(ch *fsmpb.CallChange) bool {
	return ch.Course.GetUnseen() && r.s.RecordsOnlyShown(r.Switch)
}

// returnToQueue ends the talk of an earlier visit, so that a new one can begin. Asterisk can report the
// agent's transfer only after the caller is back in the queue.
func (r record) returnToQueue(queue string) {
	if r.s.RecordsOnlyShown(r.Switch) {
		r.editVisits(func(v *fsmpb.Visit) bool { return v.Talking && v.Queue == queue }, func(v *fsmpb.Visit) { v.Talking = false })
	}
}

// confirmHangUp checks HungUpBy against the driver's list. Until then it is only the party that was
// cleared first, and a switch can report the two ends of a call in either order.
func (r record) confirmHangUp(shown *fsmpb.HangUps) {
	if shown == nil || slices.Contains(shown.Devices, r.HungUpBy) {
		return
	}
	first := r.party(r.HungUpBy)
	for _, device := range shown.Devices {
		if first != nil && r.party(device).GetLeft() >= first.Left {
			r.HungUpBy = device
			return
		}
	}
	r.HangUpUnknown = true
}
