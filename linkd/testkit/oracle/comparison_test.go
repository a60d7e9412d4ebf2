package oracle

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// transcribe fills a Transcript at one message a second. A word is an event's letter and its call's
// digit, and "|" starts a new connection.
func transcribe(t *Transcript, text string, byCall bool) {
	connection := 1
	for word := range strings.FieldsSeq(text) {
		if word == "|" {
			connection++
			continue
		}
		m := Message{Stream: Stream{Name: "1000"}, Kind: word[:1], Text: word[:1], Calls: []string{word[1:]}}
		m.Check = promise.Check(m.Kind)
		if byCall {
			m.Stream.Call = word[1:]
		}
		t.Add(connection, m)
		time.Sleep(time.Second)
	}
}

func TestComparison(t *testing.T) {
	const control = "a1 b1 a2 c1 d2"
	for name, test := range map[string]struct {
		tested    string
		byCall    bool
		gapAt     time.Duration
		unordered bool
		ignored   string
		equal     bool
	}{
		"other IDs":                     {tested: "a7 b7 a5 c7 d5", equal: true},
		"replay":                        {tested: "a1 b1 a2 | b1 a2 c1 d2", equal: true},
		"replay too long":               {tested: "a1 b1 a2 c1 | a1 b1 a2 c1 d2"},
		"duplicate on one connection":   {tested: "a1 b1 b1 a2 c1 d2"},
		"lost event":                    {tested: "a1 b1 | c1 d2"},
		"invented event":                {tested: "a1 b1 a2 c1 d2 e2"},
		"nothing":                       {},
		"two calls under one ID":        {tested: "a1 b1 a1 c1 d1"},
		"call gets a new ID":            {tested: "a1 b1 a2 c3 d2"},
		"order within a monitor":        {tested: "a1 a2 b1 c1 d2"},
		"order between calls":           {tested: "a5 a7 b7 c7 d5", byCall: true, equal: true},
		"any order":                     {tested: "a1 a2 b1 d2 c1", unordered: true, equal: true},
		"loss in any order":             {tested: "a1 a2 b1 d2", unordered: true},
		"swap at the start of the gap":  {tested: "a1 a2 b1 x3", gapAt: 1500 * time.Millisecond, unordered: true, equal: true},
		"unordered loss before the gap": {tested: "a1 a2 c1 d2", gapAt: 1500 * time.Millisecond, unordered: true},
		"loss of the ignored kind":      {tested: "a1 a2 c1 d2", ignored: "b", equal: true},
		"loss of another kind":          {tested: "a1 b1 a2 d2", ignored: "b"},
		"missing call":                  {tested: "a1 b1 c1", byCall: true},
		"loss in the gap":               {tested: "a1 b1 x3", gapAt: 1500 * time.Millisecond, equal: true},
		"loss before the gap":           {tested: "a1 a2 c1 d2", gapAt: 1500 * time.Millisecond},
		"call lost before the gap":      {tested: "a1 b1 c1", gapAt: 2500 * time.Millisecond, byCall: true},
		"call reconstructed in the gap": {tested: "a1 b1 x3", gapAt: 1500 * time.Millisecond, byCall: true, equal: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var a, b Transcript
			allowances := []promise.Allowance{{Check: promise.Check(test.ignored)}}
			if test.unordered {
				allowances = append(allowances, promise.Allowance{Check: promise.SameOrder})
			}
			if test.gapAt > 0 {
				allowances = append(allowances, promise.Allowance{Check: promise.SameMessages, From: time.Now().Add(test.gapAt)})
			}
			go transcribe(&b, control, test.byCall)
			transcribe(&a, test.tested, test.byCall)
			time.Sleep(time.Minute)
			if o := NewComparison(&a, &b).Compare(promise.NewTerms(promise.Needs{}, allowances...)); (o.Difference == "") != test.equal {
				t.Errorf("%s: difference %q, want equality to be %t", name, o.Difference, test.equal)
			}
		})
	}
}

func TestComparisonBoundsTheSkewOfTimes(t *testing.T) {
	for began, equal := range map[string]bool{"00.900": true, "02.500": false} {
		var a, b Transcript
		a.AddApplicationEvent(`{"id":"x","type":"call.started","call":{"id":"7","began":"2026-01-01T00:00:` + began + `Z"}}`)
		b.AddApplicationEvent(`{"id":"y","type":"call.started","call":{"id":"9","began":"2026-01-01T00:00:00.000Z"}}`)
		if o := NewComparison(&a, &b).Compare(nil); (o.Difference == "") != equal {
			t.Errorf("a call that began at %s: difference %q, want equality to be %t", began, o.Difference, equal)
		}
	}
}

// The control node's client receives b1 between a comparison and the end of its episode.
func TestMessageAfterAComparisonBelongsToTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var a, b Transcript
		c, strict := NewComparison(&a, &b), promise.NewTerms(promise.Needs{})
		transcribe(&a, "a1", false)
		transcribe(&b, "a1", false)
		outcome, compared := c.Compare(strict), time.Now()
		time.Sleep(time.Millisecond)
		transcribe(&b, "b1", false)
		c.Accept(outcome)
		a.Clear(compared)
		b.Clear(compared)
		transcribe(&a, "b1", false)
		if o := c.Compare(strict); o.Difference != "" || o.Compared != 1 {
			t.Errorf("%d messages were compared with the difference %q, want one and none", o.Compared, o.Difference)
		}
	})
}

// Call 3 began in a gap, so it has no counterpart when the next episode replays it.
func TestReplayOfACallThatBeganInAGap(t *testing.T) {
	for tested, equal := range map[string]bool{"| x3 a4": true, "| x3": false, "| x3 y3 a4": false} {
		synctest.Test(t, func(t *testing.T) {
			var a, b Transcript
			c, gap := NewComparison(&a, &b), time.Now()
			time.Sleep(time.Second)
			transcribe(&a, "x3", true)
			c.Accept(c.Compare(promise.NewTerms(promise.Needs{}, promise.Allowance{Check: promise.SameMessages, From: gap})))
			a.Clear(time.Now())
			transcribe(&a, tested, true)
			transcribe(&b, "a5", true)
			terms := promise.NewTerms(promise.Needs{}, promise.Allowance{Check: promise.ShortReplay, Slack: time.Minute})
			if o := c.Compare(terms); (o.Difference == "") != equal {
				t.Errorf("%q: difference %q, want equality to be %t", tested, o.Difference, equal)
			}
		})
	}
}

func TestAgentHasAFurtherReadyOnlyByAnException(t *testing.T) {
	for name, c := range map[string]struct {
		next, nextAt string
		terms        *promise.Terms
		equal        bool
	}{
		"strict":            {"busy", "01.100", nil, false},
		"passing":           {"busy", "01.100", waiving(promise.SamePassingStates), true},
		"for long":          {"busy", "01.900", waiving(promise.SamePassingStates), false},
		"a late wrap-up":    {"wrap_up", "01.900", waiving(promise.BusyUntilWrapUp), true},
		"before other work": {"busy", "01.900", waiving(promise.BusyUntilWrapUp), false},
	} {
		var a, b Transcript
		state := func(t *Transcript, state, at string) {
			t.AddApplicationEvent(`{"type":"agent.changed","time":"2026-01-01T00:00:` + at + `Z","agent":{"dn":"1000","state":"` + state + `"}}`)
		}
		state(&a, "ready", "01.000")
		state(&a, c.next, c.nextAt)
		state(&b, c.next, c.nextAt)
		if o := NewComparison(&a, &b).Compare(c.terms); (o.Difference == "") != c.equal {
			t.Errorf("%s: difference %q, want equality to be %t", name, o.Difference, c.equal)
		}
	}
}

func TestAgentIsReadyBetweenTwoCallsOnlyBriefly(t *testing.T) {
	for name, c := range map[string]struct {
		nextCallAt string
		terms      *promise.Terms
		equal      bool
	}{
		"strict":         {"01.240", nil, false},
		"within a wait":  {"01.240", waiving(promise.BusyUntilWrapUp), true},
		"after the wait": {"01.260", waiving(promise.BusyUntilWrapUp), false},
	} {
		var got, want Transcript
		state := func(t *Transcript, state, at string) {
			t.AddApplicationEvent(`{"type":"agent.changed","time":"2026-01-01T00:00:` + at + `Z","agent":{"dn":"1000","state":"` + state + `"}}`)
		}
		state(&want, "busy", "00.000")
		state(&got, "busy", "00.000")
		state(&got, "ready", "01.000")
		state(&got, "busy", c.nextCallAt)
		if o := NewComparison(&got, &want).Compare(c.terms); (o.Difference == "") != c.equal {
			t.Errorf("%s: difference %q, want equality to be %t", name, o.Difference, c.equal)
		}
	}
}

func TestAgentLacksReadyOnlyAfterACall(t *testing.T) {
	for name, c := range map[string]struct {
		got, want string
		terms     *promise.Terms
		equal     bool
	}{
		"strict":             {"busy not_ready", "busy ready not_ready", nil, false},
		"before a pause":     {"busy not_ready", "busy ready not_ready", waiving(promise.ReadyAfterCall), true},
		"before a call":      {"busy wrap_up", "busy ready busy wrap_up", waiving(promise.ReadyAfterCall), true},
		"after a wrap-up":    {"wrap_up not_ready", "wrap_up ready not_ready", waiving(promise.ReadyAfterCall), false},
		"as the final state": {"busy", "busy ready", waiving(promise.ReadyAfterCall), false},
		"from another state": {"busy", "ready busy", waiving(promise.ReadyAfterCall, promise.SamePassingStates), true},
	} {
		transcript := func(states string) *Transcript {
			t := new(Transcript)
			for state := range strings.FieldsSeq(states) {
				t.AddApplicationEvent(`{"type":"agent.changed","time":"2000-01-01T00:00:00Z","agent":{"dn":"1000","state":"` + state + `"}}`)
			}
			return t
		}
		if o := NewComparison(transcript(c.got), transcript(c.want)).Compare(c.terms); (o.Difference == "") != c.equal {
			t.Errorf("%s: difference %q, want equality to be %t", name, o.Difference, c.equal)
		}
	}
}
