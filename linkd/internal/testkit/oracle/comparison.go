package oracle

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Tolerance is how a client may differ from its counterpart on the control node.
type Tolerance struct {
	// Replay is how long before the last message of a lost connection a duplicate may first have arrived.
	Replay time.Duration
	// Skew bounds the difference of two times or durations in a message.
	Skew time.Duration
	// GapFrom is the start of a gap that the injected fault allows and the client knows of. Only the
	// messages before it are compared. Zero: there is none.
	GapFrom time.Time
	// Unordered compares only how many messages of each kind a stream has. Exits do not count, because a
	// party that leaves first receives none of the others'.
	Unordered bool
	// Ignored is the name of a stream that is not compared.
	Ignored string
	// IgnoredKind is a kind of message that is not compared.
	IgnoredKind string
}

// Comparison compares a client of the cluster under test with one of the same kind on the control
// node. Their streams must be equal under a one-to-one mapping of call IDs.
type Comparison struct {
	tested, control *Transcript
	accepted        progress
}

// progress is what a Comparison has accepted.
type progress struct {
	controlID, testedID map[string]string    // each side's call ID by the other's
	known               map[Stream][]receipt // of the tested client, without duplicates
	connection          int                  // of its last message
}

// Outcome is the result of one comparison.
type Outcome struct {
	Difference string // the first; empty if there is none
	Compared   int    // equal messages
	Duplicates int
	next       progress
}

// NewComparison compares the messages that two Transcripts receive from now on.
func NewComparison(tested, control *Transcript) *Comparison {
	return &Comparison{tested, control, progress{controlID: map[string]string{}, testedID: map[string]string{}, known: map[Stream][]receipt{}}}
}

// Accept makes an outcome the start of the next comparison. The caller clears both Transcripts.
func (c *Comparison) Accept(o Outcome) { c.accepted = o.next }

// Skip accepts the tested client's messages without comparing them, before both Transcripts restart.
// Those that concern no call may still be replayed.
func (c *Comparison) Skip() {
	c.tested.mu.Lock()
	defer c.tested.mu.Unlock()
	for s, received := range c.tested.streams {
		c.accepted.known[s] = slices.Concat(c.accepted.known[s], received)
	}
	for s, known := range c.accepted.known {
		c.accepted.known[s] = slices.DeleteFunc(slices.Clone(known), func(m receipt) bool { return len(m.calls) > 0 })
	}
}

// Compare compares the messages since the Transcripts were cleared. None may be in flight.
func (c *Comparison) Compare(t Tolerance) Outcome {
	c.tested.mu.Lock()
	defer c.tested.mu.Unlock()
	c.control.mu.Lock()
	defer c.control.mu.Unlock()
	was := c.accepted
	r := &round{Comparison: c, Tolerance: t, matched: map[Stream]bool{}}
	r.next = progress{maps.Clone(was.controlID), maps.Clone(was.testedID), maps.Clone(was.known), was.connection}
	if n := len(c.tested.spans); n > 0 {
		r.next.connection = c.tested.spans[n-1].connection
	}
	// Exact streams come first, because they pair the calls.
	for _, restated := range []bool{false, true} {
		for _, s := range c.tested.order {
			if s.Restated == restated && s.Name != t.Ignored && r.Difference == "" {
				r.compareStream(s)
			}
		}
	}
	for _, s := range c.control.order {
		if missing := r.expected(s); !r.matched[s] && len(missing) > 0 && s.Name != t.Ignored && r.Difference == "" {
			r.Difference = describeDifference(s, nil, missing, 0)
		}
	}
	r.compareAgents()
	return r.Outcome
}

// compareAgents compares the final states under Transcript.PerCall. A passing state may have reached only one side.
func (r *round) compareAgents() {
	for _, name := range slices.Sorted(maps.Keys(r.tested.agents)) {
		got, want := r.tested.agents[name], r.control.agents[name]
		if want != "" && got != want && r.GapFrom.IsZero() {
			r.Difference = cmp.Or(r.Difference, fmt.Sprintf("stream %q ends with %s, and on the control node with %s", name, got, want))
		}
	}
}

// round is one call of Compare.
type round struct {
	*Comparison
	Tolerance
	Outcome
	matched map[Stream]bool // the control's streams that have a counterpart
}

// expected returns the messages of one of the control's streams that the tested client must have.
func (r *round) expected(s Stream) []receipt {
	all := r.withoutIgnoredKind(r.control.streams[s])
	if i := slices.IndexFunc(all, func(m receipt) bool { return m.at.After(r.GapFrom) }); i >= 0 && !r.GapFrom.IsZero() {
		return all[:i]
	}
	return all
}

func (t Tolerance) withoutIgnoredKind(all []receipt) []receipt {
	if t.IgnoredKind == "" {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(m receipt) bool { return m.name == t.IgnoredKind })
}

// counterparts lists the control's streams that may correspond to a tested one.
func (r *round) counterparts(s Stream) []Stream {
	if id, paired := r.next.controlID[s.Call]; paired || s.Call == "" {
		return []Stream{{s.Name, id, s.Restated}}
	}
	all := slices.DeleteFunc(slices.Clone(r.control.order), func(o Stream) bool {
		return o.Name != s.Name || o.Call == "" || r.next.testedID[o.Call] != "" || len(r.expected(o)) == 0
	})
	// Those that begin with the same message come first.
	first := r.tested.streams[s][0].text
	other := func(o Stream) bool { return r.expected(o)[0].text != first }
	return append(slices.DeleteFunc(slices.Clone(all), other), slices.DeleteFunc(all, func(o Stream) bool { return !other(o) })...)
}

// compareStream finds the counterpart of a tested stream, and a reading of its replays that equals it.
func (r *round) compareStream(s Stream) {
	known, received := r.accepted.known[s], r.tested.streams[s]
	restated := s.Restated && r.next.connection != r.accepted.connection
	floor := func(connection int) time.Time { return replayFloor(r.tested.spans, connection, r.Replay) }
	if restated && s.Call != "" && r.next.controlID[s.Call] == "" {
		return // only the opening state has the call
	}
	closest, difference := -1, describeDifference(s, received, nil, 0)
	for _, o := range r.counterparts(s) {
		want := r.expected(o)
		for all := range withoutReplays(known, received, floor) {
			got := r.withoutIgnoredKind(all[len(known):])
			if restated && s.Call != "" { // the call's present state may have replaced its first
				got, want = nil, nil
			} else if restated {
				got = containedIn(want, received)
			} else if !r.GapFrom.IsZero() {
				got = got[:min(len(got), len(want))]
			}
			trial := trial{&r.next, map[string]string{}, map[string]string{}}
			equal := 0
			for equal < min(len(got), len(want)) && r.equal(got[equal], want[equal]) && trial.pair(got[equal].calls, want[equal].calls) {
				equal++
			}
			sameKinds := r.Unordered && (haveSameKinds(got, want) || r.agreesAfterGapStart(all[len(known):], o))
			if sameKinds && trial.pair([]string{s.Call}, []string{o.Call}) {
				equal = max(len(got), len(want))
			}
			if equal == max(len(got), len(want)) {
				trial.accept()
				r.next.known[s], r.matched[o] = all, true
				r.Compared, r.Duplicates = r.Compared+equal, r.Duplicates+len(known)+len(received)-len(all)
				return
			}
			if equal > closest {
				closest, difference = equal, describeDifference(s, got, want, equal)
			}
		}
	}
	if s.Call != "" && r.next.controlID[s.Call] == "" { // a call that began in a gap needs no counterpart
		inThisGap := !r.GapFrom.IsZero() && !received[0].at.Before(r.GapFrom)
		for all := range withoutReplays(known, received, floor) {
			if onlyReplayed := len(all) == len(known); inThisGap || onlyReplayed {
				r.next.known[s] = all
				return
			}
		}
	}
	r.Difference = difference + r.describePairs(s)
}

// describePairs lists the calls that begin as a stream does, with their counterparts. Identical calls are
// paired in order, so a missing one shows only at the last.
func (r *round) describePairs(s Stream) string {
	var text strings.Builder
	for _, o := range r.tested.order {
		if first := r.tested.streams[o][0]; s.Call != "" && o.Name == s.Name && first.text == r.tested.streams[s][0].text {
			fmt.Fprintf(&text, "\n  call %s of %s on connection %d is the control node's %q", o.Call, first.at.UTC().Format("04:05.000"), first.connection, r.next.controlID[o.Call])
		}
	}
	return text.String()
}

// agreesAfterGapStart compares beyond GapFrom, which may lie between two messages that have changed places.
func (r *round) agreesAfterGapStart(got []receipt, counterpart Stream) bool {
	want := r.control.streams[counterpart]
	for n := len(r.expected(counterpart)) + 1; n <= min(len(got), len(want)); n++ {
		if haveSameKinds(got[:n], want[:n]) {
			return true
		}
	}
	return false
}

func haveSameKinds(a, b []receipt) bool { return slices.Equal(sortedKinds(a), sortedKinds(b)) }

func sortedKinds(messages []receipt) (kinds []string) {
	for _, m := range messages {
		if m.name != "<ConnectionClearedEvent>" && m.name != "CALL_CONNECTION_CLEARED_EVENT" {
			kinds = append(kinds, m.name)
		}
	}
	slices.Sort(kinds)
	return kinds
}

// containedIn returns the messages of received that match the longest start of want, in order.
func containedIn(want, received []receipt) (got []receipt) {
	for _, m := range received {
		if len(got) < len(want) && m.text == want[len(got)].text {
			got = append(got, m)
		}
	}
	return got
}

func (r *round) equal(got, want receipt) bool {
	return got.text == want.text && slices.EqualFunc(got.times, want.times, func(a, b time.Duration) bool { return (a - b).Abs() <= r.Skew })
}

// trial holds the pairs of call IDs that one reading of a stream would add to a progress.
type trial struct {
	base                *progress
	controlID, testedID map[string]string
}

// pair maps call IDs to each other, and reports whether the mapping is still one to one.
func (t trial) pair(tested, control []string) bool {
	for i, id := range tested {
		switch paired := cmp.Or(t.base.controlID[id], t.controlID[id]); {
		case paired == "" && cmp.Or(t.base.testedID[control[i]], t.testedID[control[i]]) == "":
			t.controlID[id], t.testedID[control[i]] = control[i], id
		case paired != control[i]:
			return false
		}
	}
	return true
}

func (t trial) accept() {
	maps.Copy(t.base.controlID, t.controlID)
	maps.Copy(t.base.testedID, t.testedID)
}

// describeDifference shows both sides of a stream around the first message that differs.
func describeDifference(s Stream, got, want []receipt, at int) string {
	var text strings.Builder
	fmt.Fprintf(&text, "stream %q differs from the control node's at message %d", strings.TrimSpace(s.Name+" "+s.Call), at+1)
	for i, side := range [][]receipt{got, want} {
		fmt.Fprintf(&text, "\n  %s has %d:", []string{"the cluster", "the control node"}[i], len(side))
		for n := max(0, at-2); n < min(len(side), at+3); n++ {
			m := side[n]
			fmt.Fprintf(&text, "\n    %d. %s, connection %d, calls %v, times %v: %s", n+1, m.at.UTC().Format("04:05.000"), m.connection, m.calls, m.times, m.text)
		}
	}
	return text.String()
}
