package oracle

import "fmt"

// identities relates a client's call IDs to the switch's calls. The switch's IDs must be unique.
type identities struct {
	mergedInto map[string]string
	// byNumber is the call in which an external party first appeared; empty if it was in unrelated calls.
	byNumber map[string]string
}

// family names all calls that transfers and conferences have joined with a call.
func (x *identities) family(call string) string {
	for x.mergedInto[call] != "" {
		call = x.mergedInto[call]
	}
	return call
}

// learn takes an event of the switch.
func (x *identities) learn(m *message) {
	for _, call := range m.calls {
		if from, to := x.family(call), x.family(m.call); from != to {
			x.mergedInto[from] = to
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
		case first == "":
			p[got.call] = call
		case x.family(first) != x.family(call):
			return fmt.Sprintf("two calls under one ID: %s stands for the switch's calls %s and %s", got.call, first, call)
		}
	}
	return ""
}
