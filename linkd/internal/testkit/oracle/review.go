package oracle

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// review is the result for one monitor's events since the last check.
type review struct {
	*monitor
	events    []receipt // all, without replays
	view      *view
	paired    pairing
	matches   map[*message]*message // the switch's event for a received one, where it is certain
	compared  int
	lost      bool
	problem   string // the first
	problemAt time.Time
}

func (r *review) fail(at time.Time, format string, args ...any) {
	if r.problem == "" {
		r.problem, r.problemAt = fmt.Sprintf(format, args...), at
	}
}

// bestReview reviews the most favourable reading of a monitor's replays.
func (j *Judge) bestReview(m *monitor, p Promise, paired pairing) (best *review) {
	floor := func(connection int) time.Time { return replayFloor(j.spans, connection, p.Replay) }
	for events := range withoutReplays(m.known, m.received, floor) {
		r := &review{monitor: m, events: events, view: m.belief.clone(), paired: maps.Clone(paired), matches: map[*message]*message{}}
		fresh := events[len(m.known):]
		// Holdline reports the service state of its own monitor, which the switch does not send.
		ofSwitch := slices.DeleteFunc(slices.Clone(fresh), func(e receipt) bool { return e.setting == service })
		var at time.Time
		var problem string
		if j.fidelity == Unordered {
			at, problem = j.compareCounts(r, ofSwitch, p)
		} else {
			at, problem = j.compare(r, ofSwitch, p)
		}
		j.follow(r, fresh, p)
		if problem != "" {
			r.fail(at, "%s", problem)
		}
		j.checkListed(r, ofSwitch, p)
		if r.problem == "" && !r.lost {
			return r
		}
		if best == nil || r.betterThan(best) {
			best = r
		}
	}
	return best
}

func (r *review) betterThan(o *review) bool {
	if r.problem == "" && o.problem == "" {
		return r.inStep() && !o.inStep()
	}
	return o.problem != "" && (r.problem == "" || r.problemAt.After(o.problemAt))
}

// inStep reports whether the events lead to the switch's state of the device.
func (r *review) inStep() bool {
	missing, stuck := difference(describe([]*view{r.truth}), describe([]*view{r.view}))
	return len(missing)+len(stuck) == 0
}

func (j *Judge) equal(got, sent *message) bool {
	if j.fidelity == Relayed {
		return got.equals(sent.event)
	}
	return got.summary() == sent.summary()
}

// compare finds where the received events differ from the switch's, and whether the promise allows it.
func (j *Judge) compare(r *review, got []receipt, p Promise) (at time.Time, problem string) {
	sent, head, tail := r.sent, 0, 0
	both := min(len(got), len(sent))
	for head < both && j.equal(got[head].message, sent[head]) {
		head++
	}
	for tail < both && j.equal(got[len(got)-1-tail].message, sent[len(sent)-1-tail]) {
		tail++
	}
	if r.lost = head < max(len(got), len(sent)); !r.lost {
		for i, e := range got {
			r.matches[e.message] = sent[i]
		}
		r.compared = len(got)
		return at, ""
	}
	noticed := len(j.notices) > j.checkedNotices
	if p.NoLoss || !noticed {
		how := valueIf(!noticed, " without messagesLost")
		if head < len(got) {
			return got[head].at, fmt.Sprintf("events were lost, duplicated or altered%s: received %s at %s", how, got[head].message, j.clock(got[head].at))
		}
		return sent[head].at, fmt.Sprintf("events were lost%s, from %s at %s", how, sent[head], j.clock(sent[head].at))
	}
	if head < len(sent) && sent[head].at.Before(p.GapFrom) {
		return sent[head].at, fmt.Sprintf("an event from before the fault was lost or altered: %s at %s", sent[head], j.clock(sent[head].at))
	}
	if head < len(got) && got[head].at.Before(p.GapFrom) {
		return got[head].at, fmt.Sprintf("an event was duplicated or invented before the fault: %s at %s", got[head].message, j.clock(got[head].at))
	}
	if i := len(got) - 1 - tail; i >= 0 && got[i].notices == len(j.notices) && !j.overtaken(got[i].at, p) {
		return got[i].at, fmt.Sprintf("the repair went on after the last messagesLost: %s at %s", got[i].message, j.clock(got[i].at))
	}
	if i := len(sent) - 1 - tail; i >= 0 && sent[i].at.After(j.notices[len(j.notices)-1]) && !j.overtaken(sent[i].at, p) {
		return sent[i].at, fmt.Sprintf("an event was lost after the last messagesLost: %s at %s", sent[i], j.clock(sent[i].at))
	}
	for i := 1; i <= tail && got[len(got)-i].notices == len(j.notices) && !j.overtaken(got[len(got)-i].at, p); i++ {
		r.matches[got[len(got)-i].message] = sent[len(sent)-i]
		r.compared++
	}
	return at, ""
}

// transit is how long an event may take from the switch to the client.
const transit = 500 * time.Millisecond

// followsRepair is overtaken for a device that was repaired long before messagesLost, which awaits all devices.
func (j *Judge) followsRepair(at, repaired time.Time, p Promise) bool {
	return p.Lag > 0 && len(j.notices) > j.checkedNotices && at.Sub(repaired) < p.Lag+transit
}

// overtaken reports whether a repair's snapshot may have been ahead of an event. An event that starts a
// connection's replay may be as old as the last one of the connection before.
func (j *Judge) overtaken(at time.Time, p Promise) bool {
	earliest := at
	if i := slices.IndexFunc(j.spans, func(s span) bool { return s.first.Equal(at) }); i > 0 {
		earliest = j.spans[i-1].last
	}
	return p.Lag > 0 && slices.ContainsFunc(j.notices[j.checkedNotices:], func(notice time.Time) bool {
		return min(at.Sub(notice).Abs(), earliest.Sub(notice).Abs()) < p.Lag+transit
	})
}

// compareCounts is compare for Unordered events.
func (j *Judge) compareCounts(r *review, got []receipt, p Promise) (at time.Time, problem string) {
	own := func(all [][4]string, e *message) [][4]string {
		if e.subject != "" && e.subject != r.view.device {
			return all
		}
		return append(all, e.summary())
	}
	var sent, received, shared [][4]string
	for _, e := range r.sent {
		if sent = own(sent, e); j.identities.isShared(e.call) && transitions[e.name].to != null { // another monitor's later event may overtake it
			shared = own(shared, e)
		}
	}
	for _, e := range got {
		received = own(received, e.message)
	}
	missing, surplus := difference(sent, received)
	missing, _ = difference(missing, shared)
	r.lost, r.compared = len(missing)+len(surplus) > 0, len(sent)-len(missing)
	if noticed := len(j.notices) > j.checkedNotices; r.lost && (p.NoLoss || !noticed) {
		for i, e := range slices.DeleteFunc(slices.Clone(r.sent), func(e *message) bool { return own(nil, e) == nil }) {
			if at = e.at; i == len(received) || received[i] != sent[i] {
				break
			}
		}
		return at, fmt.Sprintf("events were lost or duplicated%s: missing %v, surplus %v", valueIf(!noticed, " without messagesLost"), missing, surplus)
	}
	return at, ""
}

// follow applies the received events to the view, and checks their order and their calls.
func (j *Judge) follow(r *review, fresh []receipt, p Promise) {
	var repaired time.Time // of the last reconstructed event
	for _, e := range fresh {
		sent := r.matches[e.message]
		if sent == nil {
			repaired = e.at
		}
		if j.fidelity != Relayed && (e.name == "ConnectionCleared" || e.name == "Queued") && e.notices < len(j.notices) {
			sent = nil // a repair clears and queues calls in any order, and their summaries are equal
		}
		if problem := j.identities.identify(r.paired, e.message, sent); problem != "" {
			r.fail(e.at, "%s, in %s at %s", problem, e.message, j.clock(e.at))
		}
		if p.Restates && e.leading && e.connection > j.checkedConnection || j.overtaken(e.at, p) || sent != nil && j.followsRepair(e.at, repaired, p) {
			r.view.restate(e.message)
			continue
		}
		if p.KeepsCalls && r.clearsLiveCall(e.message) && !(p.NoLinkage && (r.partiesReplaced(e.call) || r.missedConference(e.call))) {
			r.fail(e.at, "a call that continues was cleared: %s at %s", e.message, j.clock(e.at))
		}
		if illegal := r.view.apply(e.message); illegal != "" && !(r.repeatsLogons && e.setting == agent) {
			r.fail(e.at, "illegal event: %s at %s, but %s", e.message, j.clock(e.at), illegal)
		}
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
