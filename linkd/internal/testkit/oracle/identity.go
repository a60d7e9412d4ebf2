package oracle

import (
	"fmt"
	"maps"
)

// identities relates a client's call IDs to the switch's calls. The switch's IDs must be unique.
type identities struct {
	mergedInto map[string]string
	// byNumber is the call in which an external party first appeared; empty if it was in unrelated calls.
	byNumber map[string]string
	// monitors holds the devices whose monitors had an event of a family.
	monitors map[string]map[string]bool
	promise  Promise
	gaps     bool // the client has received messagesLost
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

// haveSameParties reports whether two calls cannot be told apart, if a gap hides the end of one and
// the start of the other: they have two devices in common, or one and perhaps the switch's ID, as
// after a transfer.
func (x *identities) haveSameParties(a, b string) bool {
	n := 0
	for device := range x.monitors[x.family(a)] {
		if x.monitors[x.family(b)][device] {
			n++
		}
	}
	return x.gaps && x.promise.NoLinkage && (n >= 2 || n == 1 && x.promise.ReusedIDs && x.isShared(a) && x.isShared(b))
}

// learn takes an event of the switch on a device's monitor.
func (x *identities) learn(device string, m *message) {
	family := x.family(m.call)
	if x.monitors[family] == nil {
		x.monitors[family] = map[string]bool{}
	}
	x.monitors[family][device] = true
	for _, call := range m.calls {
		if from, to := x.family(call), x.family(m.call); from != to {
			x.mergedInto[from] = to
			maps.Copy(x.monitors[to], x.monitors[from])
		}
	}
	for _, number := range m.numbers {
		if first, known := x.byNumber[number]; !known {
			x.byNumber[number] = m.call
		} else if x.family(first) != x.family(m.call) {
			x.byNumber[number] = ""
		}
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
	if got.name == "ServiceInitiated" && x.gaps && x.promise.NoLinkage {
		return "" // the call has one party so far, like the device's next one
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
		case first == "", x.haveSameParties(first, call):
			p[got.call] = call
		case x.family(first) != x.family(call):
			return fmt.Sprintf("two calls under one ID: %s stands for the switch's calls %s and %s", got.call, first, call)
		}
	}
	return ""
}
