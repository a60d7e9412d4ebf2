package oracle

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// identities relates a client's call IDs to the switch's calls. The switch's IDs must be unique.
type identities struct {
	mergedInto map[string]string
	// byNumber is the call in which an external party first appeared; empty if it was in unrelated calls.
	byNumber map[string]string
	// monitors holds the devices whose monitors had an event of a family.
	monitors map[string]map[string]bool
	promise  Promise
	callers  map[string][]string        // of each family, as its events have named them
	numbers  map[string]map[string]bool // the external parties of each family
	began    map[string]time.Time
	lastGap  time.Time // when the client last received messagesLost
}

func newIdentities() identities {
	return identities{
		mergedInto: map[string]string{}, byNumber: map[string]string{}, monitors: map[string]map[string]bool{},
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

// isShared reports whether several monitors had events of a call's family.
func (x *identities) isShared(call string) bool {
	return call != "" && len(x.monitors[x.family(call)]) > 1
}

// lookAlike reports whether a later call cannot be told from an earlier one: it began before a gap was
// reported, it has the same caller, and the switch has no linkage IDs.
func (x *identities) lookAlike(earlier, later string) bool {
	a, b := x.callers[x.family(earlier)], x.callers[x.family(later)]
	sameCaller := len(a) == 0 || len(b) == 0 || slices.ContainsFunc(a, func(caller string) bool { return slices.Contains(b, caller) })
	return x.promise.NoLinkage && sameCaller && x.began[later].Before(x.lastGap)
}

// learn takes an event of the switch on a device's monitor.
func (x *identities) learn(device string, m *message) {
	family := x.family(m.call)
	if x.monitors[family] == nil {
		x.monitors[family], x.numbers[family] = map[string]bool{}, map[string]bool{}
	}
	x.monitors[family][device] = true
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
			maps.Copy(x.monitors[to], x.monitors[from])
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

// identify notes which call a received event is about, and returns a contradiction, if any. sent is
// the switch's event, or nil if it is unknown. The external parties identify a call too.
func (x *identities) identify(p pairing, got, sent *message) string {
	if (got.name == "ConnectionCleared" || got.name == "Diverted") && sent == nil {
		return "" // after a gap, nothing can show whether it ends the old call or a later one with that ID
	}
	if got.name == "ServiceInitiated" && !x.lastGap.IsZero() && x.promise.NoLinkage {
		return "" // the call has one party so far, like the device's next one
	}
	if problem := x.checkCaller(p, got); problem != "" {
		return problem
	}
	var calls []string
	if sent != nil {
		calls = append(calls, sent.call)
	}
	for _, number := range got.numbers {
		calls = append(calls, x.byNumber[number])
	}
	for _, call := range calls {
		switch first := p[got.call]; {
		case call == "" || got.call == "":
		case first == "", x.family(first) != x.family(call) && x.lookAlike(first, call):
			p[got.call] = call
		case x.family(first) != x.family(call):
			return fmt.Sprintf("two calls under one ID: %s stands for the switch's calls %s and %s", got.call, first, call)
		}
	}
	return ""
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

// sameIDs checks that all monitors have one ID for a call, in the events that equal the switch's. A gap
// may change the ID of a call without a linkage ID.
func (j *Judge) sameIDs(reviews []*review, p Promise) (problems []string) {
	ids := map[string]string{}
	for _, r := range reviews {
		for _, got := range r.events[len(r.known):] {
			sent := r.matches[got.message]
			if sent == nil || sent.call == "" || sent.merger != nil || got.notices < len(j.notices) && p.NoLinkage {
				continue
			}
			if first, known := ids[sent.call]; known && first != got.call {
				return []string{fmt.Sprintf("%s: two IDs for one call: %s and %s stand for the switch's call %s%s", r.view.device, first, got.call, sent.call, j.excerpt(r.monitor, got.at))}
			}
			ids[sent.call] = got.call
		}
	}
	return nil
}
