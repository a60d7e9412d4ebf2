package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// The changes of a call that its driver follows have a Course (callmodel/followed.go). The record takes
// its parties from there, so it also has those that CSTA and Cisco clients never see.

// changeOf returns a feed record's change of a call for applications, or nil.
func changeOf(x *fsmpb.Record) *fsmpb.CallChange {
	if ch := cmp.Or(x.GetCall(), x.GetUnmonitored()); !ch.GetCourse().GetSilent() {
		return ch
	}
	return nil
}

// partiesAfter lists the parties of a change. The model knows only some of a followed call's, so a
// change that it has reconstructed leaves the others as they are.
func (r record) partiesAfter(ch *fsmpb.CallChange) []*fsmpb.Hearer {
	if ch.Course == nil {
		return ch.Heard
	}
	if !ch.Reconstructed {
		return ch.Course.Parties
	}
	var list []*fsmpb.Hearer
	for _, p := range presentParties(r.CallRecord) {
		if !slices.ContainsFunc(ch.Heard, func(h *fsmpb.Hearer) bool { return h.Device == p.Device }) {
			list = append(list, &fsmpb.Hearer{Device: p.Device, State: p.State})
		}
	}
	return append(list, ch.Heard...)
}

// prepareCourse takes what a course says about the time before its change.
func (r record) prepareCourse(ch *fsmpb.CallChange) {
	if r.Sequence == 0 {
		r.BeganMs -= max(ch.Course.GetAgeMs(), 0)
	}
	former := r.party(ch.Course.GetFormerCaller())
	if former == nil || r.party(ch.Device) != nil {
		return
	}
	r.Parties = slices.DeleteFunc(slices.Clone(r.Parties), func(p *fsmpb.CallParty) bool { return p == former })
	if r.Calling == former.Device {
		r.Calling = ch.Device
	}
}

// applyCourse corrects what the rules for monitored devices have made of a followed call's change. before
// are the parties without it.
func (r record) applyCourse(ch *fsmpb.CallChange, before []*fsmpb.CallParty) {
	if ch.Course == nil || r.isUnseen(ch) {
		return
	}
	r.takeDirection(ch.Course)
	if r.Outcome == fsmpb.CallRecord_TRANSFERRED && r.talking() > 1 {
		r.Outcome = fsmpb.CallRecord_ANSWERED
	}
	if r.Offered || ch.Reconstructed || ch.Type != fsmpb.EventType_FAILED && ch.Type != fsmpb.EventType_CONNECTION_CLEARED {
		return
	}
	// The call ends without having reached anything.
	prompted := slices.ContainsFunc(before, func(p *fsmpb.CallParty) bool { return p.State == fsmpb.ConnectionState_INITIATED })
	switch dialler := ch.Course.Direction == fsmpb.Course_OUTBOUND; {
	case prompted && !dialler: // the caller's own phone has declined, so the destination was never called
		r.Outcome = fsmpb.CallRecord_FAILED
	case r.Outcome != fsmpb.CallRecord_ABANDONED:
	case prompted:
		r.Outcome = fsmpb.CallRecord_NO_ANSWER
	case r.Direction == fsmpb.CallRecord_INBOUND:
		r.Offered = true // the caller has given up in the dialplan, which counts as abandoned
	}
}

func (r record) takeDirection(course *fsmpb.Course) {
	switch {
	case r.DirectionFinal:
	case course.Direction == fsmpb.Course_OUTBOUND:
		r.Direction = fsmpb.CallRecord_OUTBOUND
	case course.Direction == fsmpb.Course_INTERNAL:
		r.Direction = fsmpb.CallRecord_INTERNAL
	}
}

// foldEnd applies the end of a followed call.
func foldEnd(calls store, ch *fsmpb.CallChange, open func(uint64) record) {
	if calls.get(ch.Call) == nil {
		return
	}
	r := open(ch.Call)
	r.abandonInDialplan(ch.Course.HangUps)
	r.confirmHangUp(ch.Course.HangUps)
	switch {
	case r.Into != 0:
	case calls.get(ch.ResultCall) != nil:
		result := open(ch.ResultCall)
		result.keepWithheld(r.Withheld)
		result.takeVisits(r)
		result.takeReferences(r.CallRecord)
		calls.put(result)
		r.Into, r.Outcome, r.HungUpBy = ch.ResultCall, fsmpb.CallRecord_TRANSFERRED, ""
	case ch.Reconstructed && r.HungUpBy == "":
		r.lost()
	case r.Outcome == fsmpb.CallRecord_TRANSFERRED && r.AnsweredBy != "":
		r.Outcome = fsmpb.CallRecord_ANSWERED // the caller was parked, or sent to a mailbox
	}
	calls.put(r)
}

// foldListed brings a record to the parties with which the driver lists its call, if it differs.
func foldListed(calls store, ch *fsmpb.CallChange, open func(uint64) record) {
	isNew, r := calls.get(ch.Call) == nil, open(ch.Call)
	before := r.Parties
	if r.setParties(ch); slices.Equal(before, r.Parties) {
		return
	}
	r.identify(ch)
	r.takeDirection(ch.Course)
	for _, p := range presentParties(r.CallRecord) {
		if p.State == fsmpb.ConnectionState_QUEUED_STATE { // a queue that is no DN
			r.Queue, r.Offered = p.Device, true
			r.enter(p.Device)
		}
	}
	r.merged(false)
	for _, p := range presentParties(r.CallRecord) {
		if r.talking() > 1 && p.State == fsmpb.ConnectionState_CONNECTED && p.Device != r.Calling {
			r.answer(p.Device)
		}
	}
	if r.Gap = true; !r.waiting() && (isNew || r.Offered) {
		r.lost() // a party may have answered meanwhile
	}
	r.reconcileVisits()
	calls.publish(r, fsmpb.JournalEvent_UPDATED, "")
}
