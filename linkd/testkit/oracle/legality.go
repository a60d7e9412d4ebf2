package oracle

import (
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// checkLegality applies the received events to the view. Each must name the right call, follow from the earlier
// ones, and end no call that continues.
func (r *review) checkLegality(fresh []receipt) {
	var repaired time.Time // of the last reconstructed event
	for _, e := range fresh {
		if r.matches[e.message] == nil {
			repaired = e.at
		}
		r.checkIdentity(e)
		if r.mayRestate(e, repaired) {
			r.view.restate(e.message)
			continue
		}
		r.checkCallIsOver(e.message)
		r.checkTransition(e.message)
	}
}

// mayRestate reports whether the terms let an event state the present, whatever has preceded it.
func (r *review) mayRestate(e receipt, repaired time.Time) bool {
	if e.leading && e.connection > r.checkedConnection && r.terms.Waives(promise.LegalOnConnecting) {
		return true
	}
	if r.isNearReport(promise.LegalNearRepair, e.at) {
		return true
	}
	// A device can be repaired long before messagesLost, which awaits all devices.
	isGenuine := r.matches[e.message] != nil
	return isGenuine && len(r.reports()) > 0 && r.isWithinSlack(promise.LegalNearRepair, e.at.Sub(repaired))
}

func (r *review) checkTransition(e *message) {
	switch illegal := r.view.apply(e); {
	case illegal == "":
	case illegal == neverSeen && r.excuses(promise.LegalEnd, r.beginningOf(e)):
	case e.setting == agent && r.repeatsLogons && r.excuses(promise.LegalLogon, e.at):
	default:
		r.fail(e.at, "illegal event, because %s: %s", illegal, e)
	}
}

// beginningOf returns when the device's connection to an event's call began at the switch. For a call that is not
// paired with one of the switch's, it returns the event's time.
func (r *review) beginningOf(e *message) time.Time {
	if life := r.lives[r.paired[e.call]]; life != nil {
		return life.from
	}
	return e.at
}

// checkCallIsOver requires that a reconstructed ConnectionCleared ends a connection that the switch has ended.
func (r *review) checkCallIsOver(e *message) {
	if !r.clearsLiveCall(e) {
		return
	}
	wasMerged := r.partiesReplaced(e.call) || r.missedConference(e.call)
	if !wasMerged || !r.excuses(promise.KeepsMergedCalls, e.at) {
		r.fail(e.at, "a call that continues was cleared: %s", e)
	}
}

func (r *review) clearsLiveCall(e *message) bool {
	if e.name != "ConnectionCleared" || e.subject != r.view.device || r.matches[e] != nil {
		return false
	}
	life, began := r.lives[r.paired[e.call]], r.view.began[e.call]
	return life != nil && !life.returned && !life.from.After(began) && (life.to.IsZero() || life.to.After(e.at))
}

// missedConference reports whether a gap has hidden a conference of a call. Nothing but a linkage ID
// shows which of its two calls continues.
func (r *review) missedConference(call string) bool {
	received := slices.Collect(maps.Values(r.matches))
	return slices.ContainsFunc(r.sent, func(e *message) bool {
		return e.name == "Conferenced" && len(e.calls) > 1 && slices.Contains(e.calls, r.paired[call]) && !slices.Contains(received, e)
	})
}

// partiesReplaced reports whether a call was transferred, or lost a party after a conference. If a gap
// hides that, it may have none of the parties by which it was known.
func (r *review) partiesReplaced(call string) bool {
	of := func(name string) func(*message) bool {
		return func(e *message) bool { return e.name == name && slices.Contains(e.calls, r.paired[call]) }
	}
	i := slices.IndexFunc(r.sent, of("Conferenced"))
	return slices.ContainsFunc(r.sent, of("Transfered")) || i >= 0 && slices.ContainsFunc(r.sent[i:], of("ConnectionCleared"))
}
