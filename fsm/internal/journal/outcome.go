package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A live call's outcome is the one that it would have if it ended now. So a call that rings or is
// queued is abandoned until something else happens, and the hang-up that ends a call changes nothing.

// causeOutcomes are the ECMA-269 causes that show why a call was not answered.
var causeOutcomes = map[string]fsmpb.CallRecord_Outcome{
	"busy": fsmpb.CallRecord_BUSY, "callForwardBusy": fsmpb.CallRecord_BUSY, "doNotDisturb": fsmpb.CallRecord_BUSY,
	"callRejected": fsmpb.CallRecord_BUSY, "callNotAnswered": fsmpb.CallRecord_NO_ANSWER, "callCancelled": fsmpb.CallRecord_ABANDONED,
	"destNotObtainable": fsmpb.CallRecord_FAILED, "destOutOfOrder": fsmpb.CallRecord_FAILED, "invalidNumberFormat": fsmpb.CallRecord_FAILED,
	"numberUnallocated": fsmpb.CallRecord_FAILED, "networkCongestion": fsmpb.CallRecord_FAILED, "networkOutOfOrder": fsmpb.CallRecord_FAILED,
	"networkNotObtainable": fsmpb.CallRecord_FAILED, "trunksBusy": fsmpb.CallRecord_FAILED,
}

// apply applies a change of the call, and returns its event. ok is false if applications get none.
func (r record) apply(ch *fsmpb.CallChange) (event fsmpb.JournalEvent_Type, ok bool) {
	r.prepareCourse(ch)
	r.Gap = r.Gap || ch.Gap
	before := r.Parties
	event, ok = r.applyToOutcome(ch)
	r.applyCourse(ch, before)
	r.applyToVisits(ch, before, ok && event == fsmpb.JournalEvent_ANSWERED)
	r.creditMember(ch.Device, ch.Course.GetAgent())
	return event, ok
}

func (r record) applyToOutcome(ch *fsmpb.CallChange) (event fsmpb.JournalEvent_Type, ok bool) {
	was := r.party(ch.Device).GetState()
	if ch.Type != fsmpb.EventType_CALL_CLEARED {
		r.setParties(ch)
	}
	r.identify(ch)
	switch ch.Type {
	case fsmpb.EventType_QUEUED:
		r.offer(ch)
		return fsmpb.JournalEvent_QUEUED, true
	case fsmpb.EventType_DELIVERED, fsmpb.EventType_OFFERED:
		r.offer(ch)
		if r.party(ch.Device).GetQueue() {
			return fsmpb.JournalEvent_QUEUED, was == fsmpb.ConnectionState_NULL
		}
		return fsmpb.JournalEvent_RINGING, was != fsmpb.ConnectionState_ALERTING
	case fsmpb.EventType_ESTABLISHED:
		return fsmpb.JournalEvent_ANSWERED, r.answer(ch.Device)
	case fsmpb.EventType_HELD:
		return fsmpb.JournalEvent_HELD, true
	case fsmpb.EventType_RETRIEVED:
		return fsmpb.JournalEvent_RETRIEVED, true
	case fsmpb.EventType_TRANSFERRED:
		r.merged(true)
		return fsmpb.JournalEvent_TRANSFERRED, true
	case fsmpb.EventType_CONFERENCED:
		r.merged(false)
		return fsmpb.JournalEvent_CONFERENCED, true
	case fsmpb.EventType_DIVERTED:
		r.divert(ch)
		return fsmpb.JournalEvent_DIVERTED, true
	case fsmpb.EventType_FAILED:
		return fsmpb.JournalEvent_FAILED, r.fail(ch)
	case fsmpb.EventType_CONNECTION_CLEARED:
		r.clear(ch, was)
		return fsmpb.JournalEvent_LEFT, r.HungUpBy == "" && (r.talking() > 1 || r.waiting())
	}
	return fsmpb.JournalEvent_UPDATED, ch.Type == fsmpb.EventType_CALL_INFORMATION
}

func (r record) talking() int {
	return r.count(fsmpb.ConnectionState_CONNECTED, fsmpb.ConnectionState_HOLD)
}

// queued reports whether the call is in a queue or at a route point.
func (r record) queued() bool {
	return slices.ContainsFunc(r.Parties, func(p *fsmpb.CallParty) bool { return p.Left == 0 && (p.Queue || p.Device == r.Queue) })
}

// waiting reports whether a party may still answer.
func (r record) waiting() bool { return r.queued() || r.count(fsmpb.ConnectionState_ALERTING) > 0 }

// offer handles a call that starts to ring or is queued.
func (r record) offer(ch *fsmpb.CallChange) {
	queue := r.queueOf(ch)
	r.Queue, r.HungUpBy, r.Cause = cmp.Or(queue, r.Queue), "", ""
	r.Offered = r.Offered || ch.Device != r.Calling // MakeCall rings the caller first
	if p := r.party(r.AnsweredBy); p.GetLeft() != 0 && !p.Dn && r.Direction != fsmpb.CallRecord_INBOUND {
		r.voidAnswer()
	}
	switch {
	case r.AnsweredBy == "", r.talking() < 2 && (queue != "" || r.queued()):
		r.Outcome = fsmpb.CallRecord_ABANDONED
	case r.Outcome == fsmpb.CallRecord_TRANSFERRED:
		r.Outcome = fsmpb.CallRecord_ANSWERED
	}
}

// voidAnswer undoes the answer of a party that has passed the call on and is no DN: a menu.
func (r record) voidAnswer() {
	r.AnsweredBy, r.AnsweredMs, r.TalkMs, r.HoldMs = "", 0, 0, 0
	r.setDirection()
}

// answer reports whether a device that answers is a person's.
func (r record) answer(device string) bool {
	p := r.party(device)
	switch {
	case r.isDialplan(device):
		return false
	case p.GetQueue(), device == r.Calling && r.AnsweredBy == "" && !r.DirectionFinal: // a merger may call a former caller
		return false
	case r.kind(device) == fsmpb.DeviceKind_OTHER, r.Outcome == fsmpb.CallRecord_VOICEMAIL && !p.GetDn():
		r.voicemail()
		return false
	}
	if r.AnsweredBy == "" {
		r.AnsweredBy, r.AnsweredMs = device, r.ChangedMs
	}
	r.Agent, r.Outcome, r.HungUpBy, r.Cause = cmp.Or(r.Agent, p.GetAgent()), fsmpb.CallRecord_ANSWERED, "", ""
	return true
}

// voicemail handles the answer of a machine.
func (r record) voicemail() {
	if p := r.party(r.AnsweredBy); p != nil && !p.Dn && p.Left == 0 && r.Direction != fsmpb.CallRecord_INBOUND {
		r.voidAnswer()
	}
	if r.AnsweredBy == "" && !r.queued() {
		r.Outcome = fsmpb.CallRecord_VOICEMAIL
	}
}

// merged handles the result of a transfer or conference.
func (r record) merged(transfer bool) {
	r.HungUpBy, r.Cause = "", ""
	for _, p := range r.Parties {
		switch {
		case p.Left != 0:
		case p.Queue:
			r.Queue, r.Offered = p.Device, true
		case p.State == fsmpb.ConnectionState_ALERTING:
			r.Offered = true
		}
	}
	switch {
	case r.talking() < 2 && r.queued():
		r.Outcome = fsmpb.CallRecord_ABANDONED
	case transfer && (r.talking() < 2 && !r.waiting() || !slices.ContainsFunc(r.Parties, func(p *fsmpb.CallParty) bool { return p.Dn && p.Left == 0 })):
		r.Outcome = fsmpb.CallRecord_TRANSFERRED
	case r.talking() > 1:
		r.Outcome = fsmpb.CallRecord_ANSWERED
	}
}

// divert handles a call that leaves a device and continues.
func (r record) divert(ch *fsmpb.CallChange) {
	if p := r.party(ch.Device); ch.Device == r.AnsweredBy && !p.GetDn() {
		r.voidAnswer()
		r.Outcome = fsmpb.CallRecord_ABANDONED
	}
	switch to := ch.NewDestination; {
	case r.talking() > 1, r.waiting():
	case state.IsDevice(to) && r.kind(to.Id) == fsmpb.DeviceKind_TRUNK:
		r.Outcome = fsmpb.CallRecord_TRANSFERRED
	case state.IsDevice(to): // its next device reports it
	case r.Outcome == fsmpb.CallRecord_ABANDONED && r.Offered:
		r.Outcome = cmp.Or(causeOutcomes[ch.Cause], fsmpb.CallRecord_NO_ANSWER)
	}
}

// fail reports whether a Failed is about a destination. Switches also send it to the party that
// remains after a hang-up.
func (r record) fail(ch *fsmpb.CallChange) bool {
	if r.HungUpBy != "" || ch.Cause == "blocked" {
		return false
	}
	if r.AnsweredBy == "" && !r.waiting() && !r.hasReachedMailbox() {
		r.Outcome, r.Cause = cmp.Or(causeOutcomes[ch.Cause], fsmpb.CallRecord_FAILED), ch.Cause
	}
	return true
}

// clear handles a party that leaves the call, in which it had the state was.
func (r record) clear(ch *fsmpb.CallChange, was fsmpb.ConnectionState) {
	p, offered := r.party(ch.Device), was == fsmpb.ConnectionState_ALERTING || was == fsmpb.ConnectionState_QUEUED_STATE
	switch {
	case r.HungUpBy != "", r.talking() > 1:
		return
	case r.isUnseen(ch):
		r.lost()
		return
	case ch.Reconstructed:
		if ch.Cause == callmodel.CauseTerminated && p.GetDn() {
			r.lost()
		}
		return
	}
	r.Cause = cmp.Or(r.Cause, ch.Cause)
	byCause := causeOutcomes[ch.Cause]
	switch releasing := ch.Subject.GetId(); {
	case releasing != "" && releasing != ch.Device && releasing == r.Calling:
		r.HungUpBy = releasing
	case offered || p.GetQueue() || was == fsmpb.ConnectionState_FAIL && ch.Device != r.Calling:
		if r.Outcome == fsmpb.CallRecord_ABANDONED && !r.waiting() && byCause != 0 && !p.GetQueue() && r.Queue == "" {
			r.Outcome = byCause
		}
	case r.talking() == 0 || !r.waiting():
		r.HungUpBy = ch.Device
		if r.party(releasing) != nil && !r.party(releasing).Queue {
			r.HungUpBy = releasing
		}
		if r.Outcome == fsmpb.CallRecord_ABANDONED && !r.Offered && byCause != 0 {
			r.Outcome = byCause
		}
		if r.Outcome == fsmpb.CallRecord_TRANSFERRED && r.AnsweredBy != "" && p.GetDn() {
			r.Outcome = fsmpb.CallRecord_ANSWERED
		}
	}
}

// abandonInDialplan handles a caller who has hung up after a phone or a queue gave the call up. Only the
// driver's list distinguishes that from a hang-up by the dialplan.
func (r record) abandonInDialplan(shown *fsmpb.HangUps) {
	if r.s.Level < state.LevelDialplanHangUps || r.Direction == fsmpb.CallRecord_OUTBOUND {
		return
	}
	if r.Outcome == fsmpb.CallRecord_NO_ANSWER && r.Offered && slices.Contains(shown.GetDevices(), r.Calling) {
		r.Outcome, r.HungUpBy = fsmpb.CallRecord_ABANDONED, r.Calling
	}
}

// lost handles a call whose end the switch has not reported. It may have been answered meanwhile.
func (r record) lost() {
	r.Gap = true
	if r.Outcome == fsmpb.CallRecord_ABANDONED || r.Outcome == fsmpb.CallRecord_NO_ANSWER {
		r.Outcome = fsmpb.CallRecord_UNKNOWN
	}
}

// release ends a record's visits and connections.
func (r record) release() {
	r.Ended = true
	r.endVisits()
	for _, p := range r.Parties {
		r.setParty(p.Device, fsmpb.ConnectionState_NULL)
	}
}

// end completes the record.
func (r record) end() {
	r.release()
	r.Legs, r.Distributed = nil, false
	switch r.Outcome {
	case fsmpb.CallRecord_BUSY, fsmpb.CallRecord_NO_ANSWER, fsmpb.CallRecord_FAILED:
		r.HungUpBy = "" // the switch clears the caller, which looks like a hang-up
	case fsmpb.CallRecord_ABANDONED:
		r.HungUpBy = cmp.Or(r.HungUpBy, r.Calling) // a switch need not report an external party's connection
		if !r.Offered {
			r.Outcome = fsmpb.CallRecord_UNKNOWN // dial tone, or a feature code
		} else if r.Direction == fsmpb.CallRecord_OUTBOUND && r.AnsweredBy == "" {
			r.Outcome = fsmpb.CallRecord_NO_ANSWER
		}
	}
	if r.HangUpUnknown {
		r.HungUpBy, r.HangUpUnknown = "", false
	}
}
