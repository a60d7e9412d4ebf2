package oracle

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// Comparison compares a client of the cluster under test with one of the same kind on the control
// node. Their streams must be equal under a one-to-one mapping of call IDs.
type Comparison struct {
	tested, control *Transcript
	accepted        progress
	// spread is how much later the switch may deliver an event to the control node.
	spread time.Duration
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
	Reordered  bool // some stream is equal only in the number of each kind of message
	next       progress
}

// NewComparison compares the messages that two Transcripts receive from now on.
func NewComparison(tested, control *Transcript) *Comparison {
	return &Comparison{tested: tested, control: control, accepted: progress{controlID: map[string]string{}, testedID: map[string]string{}, known: map[Stream][]receipt{}}}
}

// WithSpread returns the Comparison for a switch that delivers each node's events up to some time apart.
func (c *Comparison) WithSpread(spread time.Duration) *Comparison {
	c.spread = spread
	return c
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
func (c *Comparison) Compare(terms *promise.Terms) Outcome {
	c.tested.mu.Lock()
	defer c.tested.mu.Unlock()
	c.control.mu.Lock()
	defer c.control.mu.Unlock()
	r := round{Comparison: c, terms: terms, got: c.tested.compared(terms), want: c.control.compared(terms)}
	r.until, r.endsEarly = terms.WaivedFrom(promise.SameMessages)
	outcome := r.run()
	if outcome.Difference != "" && terms.Waives(promise.SameOrder) {
		r.Reordered = true
		outcome = r.run()
	}
	return outcome
}

// run leaves its receiver unchanged, so that a round can be run again.
func (r round) run() Outcome {
	c, was := r.Comparison, r.accepted
	r.matched = make(map[Stream]bool)
	r.next = progress{maps.Clone(was.controlID), maps.Clone(was.testedID), maps.Clone(was.known), was.connection}
	if n := len(c.tested.spans); n > 0 {
		r.next.connection = c.tested.spans[n-1].connection
	}
	// Exact streams come first, because they pair the calls.
	for _, restated := range []bool{false, true} {
		for _, s := range r.got.order {
			if s.Restated == restated && r.Difference == "" {
				r.compareStream(s)
			}
		}
	}
	for _, s := range r.want.order {
		if missing := r.expected(s); !r.matched[s] && len(missing) > 0 && r.Difference == "" {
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
		if want != "" && got != want && !r.endsEarly {
			r.Difference = cmp.Or(r.Difference, fmt.Sprintf("stream %q ends with %s, and on the control node with %s", name, got, want))
		}
	}
}

// round is one call of Compare.
type round struct {
	*Comparison
	Outcome
	terms     *promise.Terms
	got, want excerpt // of the tested client and the control node's
	// If endsEarly is set, only the messages up to until are compared.
	endsEarly bool
	until     time.Time
	matched   map[Stream]bool // the control's streams that have a counterpart
}

// expected returns the messages of one of the control's streams that the tested client must have.
func (r *round) expected(s Stream) []receipt { return r.beforeEnd(r.want.streams[s]) }

func (r *round) beforeEnd(all []receipt) []receipt {
	if i := slices.IndexFunc(all, func(m receipt) bool { return m.at.After(r.until) }); i >= 0 && r.endsEarly {
		return all[:i]
	}
	return all
}

// counterparts lists the control's streams that may correspond to a tested one.
func (r *round) counterparts(s Stream) []Stream {
	if id, paired := r.next.controlID[s.Call]; paired || s.Call == "" {
		return []Stream{{s.Name, id, s.Restated}}
	}
	all := slices.DeleteFunc(slices.Clone(r.want.order), func(o Stream) bool {
		return o.Name != s.Name || o.Call == "" || r.next.testedID[o.Call] != "" || len(r.expected(o)) == 0
	})
	// Those that begin with the same message come first.
	first := r.got.streams[s][0].text
	other := func(o Stream) bool { return r.expected(o)[0].text != first }
	return append(slices.DeleteFunc(slices.Clone(all), other), slices.DeleteFunc(all, func(o Stream) bool { return !other(o) })...)
}

// compareStream finds the counterpart of a tested stream, and a reading of its replays that equals it.
func (r *round) compareStream(s Stream) {
	known, received := withoutExempt(r.accepted.known[s], r.terms), r.got.streams[s]
	isUnpaired := s.Call != "" && r.next.controlID[s.Call] == ""
	if isUnpaired && r.isRestated(s) {
		return // only the opening state has the call
	}
	window := promise.ReplayTime + r.terms.Slack(promise.ShortReplay)
	readings := withoutReplays(known, received, func(connection int) time.Time { return replayFloor(r.tested.spans, connection, window) })
	closest, difference := -1, describeDifference(s, received, nil, 0)
	for _, o := range r.counterparts(s) {
		for all := range readings {
			fresh := all[len(known):]
			got, want := r.align(s, o, fresh)
			pairs := trial{&r.next, map[string]string{}, map[string]string{}}
			equal := r.commonStart(got, want, pairs)
			if r.Reordered && r.agreesInAnyOrder(got, want, fresh, o) && pairs.pair([]string{s.Call}, []string{o.Call}) {
				equal = max(len(got), len(want))
			}
			if equal == max(len(got), len(want)) {
				pairs.accept()
				r.next.known[s], r.matched[o] = all, true
				r.Compared += equal
				r.Duplicates += len(received) - len(fresh)
				return
			}
			if equal > closest {
				closest, difference = equal, describeDifference(s, got, want, equal)
				if r.Reordered {
					difference += describeCounts(got, want)
				}
			}
		}
	}
	if isUnpaired { // a call that began in a gap needs no counterpart, and nor does its replay
		inThisGap := r.endsEarly && !received[0].at.Add(r.spread).Before(r.until)
		for all := range readings {
			if inThisGap || len(all) == len(known) {
				r.next.known[s] = all
				return
			}
		}
	}
	r.Difference = difference + r.describePairs(s)
}

// isRestated reports whether the terms let a new connection begin a stream with the present state.
func (r *round) isRestated(s Stream) bool {
	return s.Restated && r.next.connection != r.accepted.connection && r.terms.Waives(promise.SameCiscoOpening)
}

// align returns the messages of both sides that must be equal.
func (r *round) align(s, counterpart Stream, fresh []receipt) (got, want []receipt) {
	expected := r.expected(counterpart)
	switch {
	case r.isRestated(s) && s.Call != "": // the call's present state may have replaced its first
		return nil, nil
	case r.isRestated(s):
		return containedIn(expected, r.got.streams[s]), expected
	}
	if strings.HasPrefix(s.Name, agentStream) {
		fresh, expected = withoutExcusedStates(fresh, r.want.streams[counterpart], r.terms)
		expected = r.beforeEnd(expected)
	}
	if r.endsEarly {
		fresh = fresh[:min(len(fresh), len(expected))]
	}
	return fresh, expected
}

// commonStart counts the equal messages at the start of both sides, and pairs their calls.
func (r *round) commonStart(got, want []receipt, pairs trial) (n int) {
	for n < min(len(got), len(want)) && r.equal(got[n], want[n]) && pairs.pair(got[n].calls, want[n].calls) {
		n++
	}
	return n
}

// describePairs lists the calls that begin as a stream does, with their counterparts. Identical calls are
// paired in order, so a missing one shows only at the last.
func (r *round) describePairs(s Stream) string {
	var text strings.Builder
	for _, o := range r.got.order {
		if first := r.got.streams[o][0]; s.Call != "" && o.Name == s.Name && first.text == r.got.streams[s][0].text {
			fmt.Fprintf(&text, "\n  call %s of %s on connection %d is the control node's %q", o.Call, first.at.UTC().Format("04:05.000"), first.connection, r.next.controlID[o.Call])
		}
	}
	return text.String()
}

// agreesInAnyOrder compares how many messages of each kind both sides have. If the comparison ends early, that
// may be between two messages that have changed places, so it also tries each later end.
func (r *round) agreesInAnyOrder(got, want, fresh []receipt, counterpart Stream) bool {
	if haveSameKinds(got, want) {
		return true
	}
	all := r.want.streams[counterpart]
	for n := len(r.expected(counterpart)) + 1; n <= min(len(fresh), len(all)); n++ {
		if haveSameKinds(fresh[:n], all[:n]) {
			return true
		}
	}
	return false
}

// haveSameKinds compares the number of messages of each kind.
func haveSameKinds(a, b []receipt) bool { return slices.Equal(sortedKinds(a), sortedKinds(b)) }

// sortedKinds omits exits, because a party that leaves first receives none of the others'.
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
	if got.text != want.text || !slices.EqualFunc(got.times, want.times, r.isSameTime) {
		return false
	}
	return got.detail.Text == want.detail.Text || r.terms.Waives(got.detail.Check)
}

func (r *round) isSameTime(a, b time.Duration) bool {
	excess := (a - b).Abs() - promise.MaxSkew
	return excess <= 0 || r.terms.Excuses(promise.Deviation{Check: promise.SameTimes, By: excess})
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

var sides = [...]string{"the cluster", "the control node"}

// describeDifference shows both sides of a stream around the first message that differs.
func describeDifference(s Stream, got, want []receipt, at int) string {
	var text strings.Builder
	fmt.Fprintf(&text, "stream %q differs from the control node's at message %d", strings.TrimSpace(s.Name+" "+s.Call), at+1)
	for i, side := range [][]receipt{got, want} {
		fmt.Fprintf(&text, "\n  %s has %d:", sides[i], len(side))
		for n := max(0, at-2); n < min(len(side), at+3); n++ {
			m := side[n]
			fmt.Fprintf(&text, "\n    %d. %s, connection %d, calls %v, times %v: %s %s", n+1, m.at.UTC().Format("04:05.000"), m.connection, m.calls, m.times, m.text, m.detail.Text)
		}
	}
	return text.String()
}

// describeCounts lists the messages of each kind whose number differs. In any order, the first difference may be harmless.
func describeCounts(got, want []receipt) string {
	surplus := make(map[string]int)
	for _, kind := range sortedKinds(got) {
		surplus[kind]++
	}
	for _, kind := range sortedKinds(want) {
		surplus[kind]--
	}
	var text strings.Builder
	for i, side := range [][]receipt{got, want} {
		for _, m := range side {
			if surplus[m.name] != 0 {
				fmt.Fprintf(&text, "\n  %s has %s at %s, calls %v", sides[i], m.name, m.at.UTC().Format("04:05.000"), m.calls)
			}
		}
	}
	return text.String()
}
