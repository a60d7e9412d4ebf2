package oracle

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// identities relates a client's call IDs to the switch's calls. The switch's IDs must be unique.
type identities struct {
	mergedInto map[string]string
	// byNumber is the call in which an external party first appeared; empty if it was in unrelated calls.
	byNumber map[string]string
	// sightings holds the events of each family on all monitors.
	sightings map[string][]sighting
	callers   map[string][]string        // of each family, as its events have named them
	numbers   map[string]map[string]bool // the external parties of each family
	began     map[string]time.Time
	lastGap   time.Time // when the client last received messagesLost
}

// sighting is an event of the switch on a device's monitor.
type sighting struct {
	device string
	*message
}

func newIdentities() identities {
	return identities{
		mergedInto: map[string]string{}, byNumber: map[string]string{}, sightings: map[string][]sighting{},
		callers: map[string][]string{}, numbers: map[string]map[string]bool{}, began: map[string]time.Time{},
	}
}

// family names all calls that transfers and conferences have joined with a call.
func (x *identities) family(call string) string {
	for x.mergedInto[call] != "" {
		call = x.mergedInto[call]
	}
	return call
}

// nextOnAnotherMonitor returns how soon after a device's event another monitor had a different one of its family.
func (x *identities) nextOnAnotherMonitor(device string, e *message) (soonest time.Duration, found bool) {
	for _, s := range x.sightings[x.family(e.call)] {
		distance := s.at.Sub(e.at)
		if e.call == "" || s.device == device || distance < 0 || s.summary() == e.summary() {
			continue
		}
		if !found || distance < soonest {
			soonest, found = distance, true
		}
	}
	return soonest, found
}

// lookAlike reports whether only a linkage ID tells a later call from an earlier one: it began before a gap was
// reported, and it has the same caller.
func (x *identities) lookAlike(earlier, later string) bool {
	a, b := x.callers[x.family(earlier)], x.callers[x.family(later)]
	sameCaller := len(a) == 0 || len(b) == 0 || slices.ContainsFunc(a, func(caller string) bool { return slices.Contains(b, caller) })
	return sameCaller && x.began[later].Before(x.lastGap)
}

// learn takes an event of the switch on a device's monitor.
func (x *identities) learn(device string, m *message) {
	family := x.family(m.call)
	if x.numbers[family] == nil {
		x.numbers[family] = map[string]bool{}
	}
	x.sightings[family] = append(x.sightings[family], sighting{device, m})
	if _, known := x.began[m.call]; !known {
		x.began[m.call] = m.at
	}
	if m.name == "ServiceInitiated" {
		x.addCaller(family, m.subject)
	}
	x.addCaller(family, m.calling)
	if m.merger != nil { // afterwards a switch may name any party as the caller
		for party := range m.merger.members {
			x.addCaller(family, party)
		}
	}
	for _, call := range m.calls {
		if from, to := x.family(call), x.family(m.call); from != to {
			x.mergedInto[from] = to
			x.sightings[to] = append(x.sightings[to], x.sightings[from]...)
			maps.Copy(x.numbers[to], x.numbers[from])
			x.callers[to] = append(x.callers[to], x.callers[from]...)
		}
	}
	for _, number := range m.numbers {
		x.numbers[x.family(m.call)][number] = true
		if first, known := x.byNumber[number]; !known {
			x.byNumber[number] = m.call
		} else if x.family(first) != x.family(m.call) {
			x.byNumber[number] = ""
		}
	}
}

func (x *identities) addCaller(family, caller string) {
	if caller != "" && !slices.Contains(x.callers[family], caller) {
		x.callers[family] = append(x.callers[family], caller)
	}
}

// pairing holds the switch's call for each of a client's call IDs.
type pairing map[string]string

// checkIdentity notes which of the switch's calls a received event is about, and requires that its ID has
// stood for no other. The switch's event identifies the call, and so do the external parties.
func (r *review) checkIdentity(e receipt) {
	x, sent := &r.identities, r.matches[e.message]
	if r.mayBeSwapped(e) {
		sent = nil
	}
	if problem := x.checkCaller(r.paired, e.message); problem != "" {
		r.fail(e.at, "%s, in %s", problem, e.message)
		return
	}
	var calls []string
	if sent != nil {
		calls = append(calls, sent.call)
	}
	for _, number := range e.numbers {
		calls = append(calls, x.byNumber[number])
	}
	for _, call := range calls {
		switch first := r.paired[e.call]; {
		case call == "" || e.call == "":
		case first != "" && x.family(first) == x.family(call):
		case first == "", x.lookAlike(first, call) && r.excuses(promise.SimilarCallsDiffer, e.at):
			r.paired[e.call] = call
		default:
			r.fail(e.at, "two calls under one ID: %s stands for the switch's calls %s and %s, in %s", e.call, first, call, e.message)
			return
		}
	}
}

// mayBeSwapped reports whether a received event may be matched with its like of another call. A repair brings a
// device's simultaneous calls in any order, and events that are not relayed are matched by their summaries.
func (r *review) mayBeSwapped(e receipt) bool {
	sent := r.matches[e.message]
	if sent == nil || r.fidelity == Relayed || e.notices == len(r.notices) {
		return false
	}
	x, first := &r.identities, r.paired[e.call]
	return slices.ContainsFunc(r.sent, func(like *message) bool {
		if like.call == sent.call || like.summary() != sent.summary() || !r.lives[like.call].overlaps(r.lives[sent.call]) {
			return false
		}
		return first == "" || x.family(first) == x.family(like.call)
	})
}

// checkCaller returns a contradiction if a received event names a caller that its ID's call never had.
func (x *identities) checkCaller(p pairing, got *message) string {
	first := p[got.call]
	callers := x.callers[x.family(first)]
	if first == "" || len(callers) == 0 || !externalNumber.MatchString(">"+got.calling) || x.numbers[x.family(first)][got.calling[1:]] {
		return ""
	}
	return fmt.Sprintf("another caller under one ID: %s stands for the switch's call %s of %v, and names %s", got.call, first, callers, got.calling)
}

// sameIDs checks that all monitors have one ID for a call, in the events that equal the switch's.
func (rv reviewer) sameIDs(reviews []*review) (problems []string) {
	ids := map[string]string{}
	for _, r := range reviews {
		for _, got := range r.events[len(r.known):] {
			sent := r.matches[got.message]
			if sent == nil || sent.call == "" || sent.merger != nil {
				continue
			}
			if precedesReport := got.notices < len(rv.notices); precedesReport && r.excuses(promise.KeepsID, got.at) {
				continue
			}
			if first, known := ids[sent.call]; known && first != got.call {
				return []string{fmt.Sprintf("%s: two IDs for one call: %s and %s stand for the switch's call %s%s", r.view.device, first, got.call, sent.call, rv.excerpt(r.monitor, got.at))}
			}
			ids[sent.call] = got.call
		}
	}
	return nil
}
