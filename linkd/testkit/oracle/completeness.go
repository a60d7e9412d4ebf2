package oracle

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// checkCompleteness compares the received events with the switch's. If they differ, the terms must allow a
// loss, the client must have received messagesLost, and the cluster must have listed the gap.
func (r *review) checkCompleteness(got []receipt) {
	sent := r.sent
	if slices.EqualFunc(got, sent, r.equal) {
		r.match(got, sent)
		r.unmatchReordered(got, sent)
		return
	}
	if r.terms.Waives(promise.InOrder) {
		r.compareCounts(got)
		return
	}
	r.lost = true
	head, tail := r.commonEnds(got, sent)
	r.checkFirstDifference(got[head:], sent[head:])
	if r.problem != "" {
		return
	}
	r.checkReportIsLast(got[:len(got)-tail], sent[:len(sent)-tail])
	repaired := 0
	for repaired < tail && r.followsLastReport(got[len(got)-1-repaired]) {
		repaired++
	}
	r.match(got[len(got)-repaired:], sent[len(sent)-repaired:])
	r.checkListed(sent, got)
}

func (r *review) equal(got receipt, sent *message) bool {
	if r.fidelity == Relayed {
		return got.equals(sent.event)
	}
	return got.summary() == sent.summary()
}

// match notes that each received event is the switch's at the same index.
func (r *review) match(got []receipt, sent []*message) {
	for i, e := range got {
		r.matches[e.message] = sent[i]
	}
	r.compared += len(got)
}

// unmatchReordered forgets the matches of neighbours that are alike but for their calls, if the terms let them
// change places.
func (r *review) unmatchReordered(got []receipt, sent []*message) {
	for i := 1; i < len(sent); i++ {
		if sent[i-1].call != sent[i].call && r.equal(got[i], sent[i-1]) && r.terms.Waives(promise.InOrder) {
			delete(r.matches, got[i-1].message)
			delete(r.matches, got[i].message)
		}
	}
}

// commonEnds counts the equal events at the start and at the end of both sides. The two may overlap.
func (r *review) commonEnds(got []receipt, sent []*message) (head, tail int) {
	both := min(len(got), len(sent))
	for head < both && r.equal(got[head], sent[head]) {
		head++
	}
	for tail < both && r.equal(got[len(got)-1-tail], sent[len(sent)-1-tail]) {
		tail++
	}
	return head, tail
}

// checkFirstDifference takes both sides from their first difference on.
func (r *review) checkFirstDifference(got []receipt, sent []*message) {
	if len(sent) > 0 {
		r.checkLoss(sent[0].at, "events were lost or altered", sent[0].String())
	}
	if len(got) > 0 {
		r.checkLoss(got[0].at, "events were lost, duplicated or invented", "the receipt of "+got[0].String())
	}
}

// checkLoss requires a difference that begins at a time to be allowed and reported.
func (r *review) checkLoss(at time.Time, what, first string) {
	switch {
	case len(r.reports()) == 0:
		r.fail(at, "%s without messagesLost, from %s", what, first)
	case !r.excuses(promise.NoLoss, at):
		r.fail(at, "%s under the promise, from %s", what, first)
	}
}

// checkReportIsLast takes both sides up to their last difference.
func (r *review) checkReportIsLast(got []receipt, sent []*message) {
	if len(got) > 0 {
		if last := got[len(got)-1]; r.followsLastReport(last) {
			r.fail(last.at, "the repair went on after the last messagesLost: %s", last.message)
		}
	}
	if len(sent) > 0 {
		last := sent[len(sent)-1]
		if last.at.After(r.notices[len(r.notices)-1]) && !r.isNearReport(promise.ReportIsLast, last.at) {
			r.fail(last.at, "an event was lost after the last messagesLost: %s", last)
		}
	}
}

func (r *review) followsLastReport(e receipt) bool {
	return e.notices == len(r.notices) && !r.isNearReport(promise.ReportIsLast, e.at)
}

// compareCounts compares the events about the monitored device itself, in any order.
func (r *review) compareCounts(got []receipt) {
	isOthers := func(e *message) bool { return e.subject != "" && e.subject != r.view.device }
	var required []*message
	var optional, received []summary
	for _, e := range r.sent {
		switch {
		case isOthers(e):
		case r.mayBeOvertaken(e):
			optional = append(optional, e.summary())
		default:
			required = append(required, e)
		}
	}
	for _, e := range got {
		if !isOthers(e.message) {
			received = append(received, e.summary())
		}
	}
	missing, surplus := difference(summaries(required), received)
	surplus, _ = difference(surplus, optional)
	r.compared = len(required) - len(missing)
	r.lost = len(missing)+len(surplus) > 0
	if !r.lost {
		return
	}
	// Equal events cannot be told apart, so the loss counts from the last that is like a missing one.
	at := time.Now()
	for _, e := range required {
		if slices.Contains(missing, e.summary()) {
			at = e.at
		}
	}
	r.checkLoss(at, "events were lost or duplicated", fmt.Sprintf("missing %v, surplus %v", missing, surplus))
	r.checkListed(required, got)
}

// mayBeOvertaken reports whether the terms let the call model drop an event, because another monitor has had
// a different event of its call so soon afterwards. An event that ends a connection is never dropped.
func (r *review) mayBeOvertaken(e *message) bool {
	if transitions[e.name].to == null {
		return false
	}
	distance, found := r.identities.nextOnAnotherMonitor(r.view.device, e)
	return found && r.isWithinSlack(promise.NoneOvertaken, distance)
}
