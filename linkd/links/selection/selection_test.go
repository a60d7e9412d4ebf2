package selection

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

var now = time.Unix(1000, 0)

func operational(name string, priority int32, age time.Duration) Link {
	return Link{Name: name, Priority: priority, Availability: Operational, Since: now.Add(-age)}
}

func TestChoose(t *testing.T) {
	a, b := Candidate{Link: operational("a", 2, 0)}, Candidate{Link: operational("b", 1, 0)}
	pending := Candidate{Name: "a", Priority: 2, Availability: Pending}
	proved := Candidate{Link: b.Link, Continues: true}
	late := Candidate{Link: a.Link, Continues: true, Unresponsive: true}
	for name, test := range map[string]struct {
		candidates   []Candidate
		target, want string
		timedOut     bool
	}{
		"highest priority":            {candidates: []Candidate{a, b}, want: "a"},
		"first among equals":          {candidates: []Candidate{a, {Link: operational("c", 2, time.Second)}}, want: "c"},
		"a better link is awaited":    {candidates: []Candidate{pending, b}},
		"until the timeout":           {candidates: []Candidate{pending, b}, timedOut: true, want: "b"},
		"a proved standby at once":    {candidates: []Candidate{pending, proved}, want: "b"},
		"also before a better link":   {candidates: []Candidate{a, proved}, want: "b"},
		"the target of a changeover":  {candidates: []Candidate{a, b}, target: "b", want: "b"},
		"a proved link that responds": {candidates: []Candidate{late, proved}, want: "b"},
		"a late link before a gap":    {candidates: []Candidate{late, b}, want: "a"},
		"a late target":               {candidates: []Candidate{late, proved}, target: "a", want: "a"},
		"the smaller gap":             {candidates: []Candidate{a, {Link: b.Link, Covered: 399}}, want: "b"},
		"partial cover at once":       {candidates: []Candidate{pending, {Link: b.Link, Covered: 399}}, want: "b"},
		"equal gaps":                  {candidates: []Candidate{{Link: a.Link, Covered: 9}, {Link: b.Link, Covered: 9}}, want: "a"},
		"late with partial cover":     {candidates: []Candidate{a, {Link: b.Link, Covered: 9, Unresponsive: true}}, want: "a"},
		"none works":                  {candidates: []Candidate{pending}, target: "a", timedOut: true},
	} {
		if got := Choose(test.candidates, test.target, test.timedOut); got != test.want {
			t.Errorf("%s: chose %q, want %q", name, got, test.want)
		}
	}
}

// Link b is active. The better link a has worked for a minute, as have the lesser ones c and d.
func TestReview(t *testing.T) {
	for name, test := range map[string]struct {
		change   func(*Active, []Spare)
		open, to string
	}{
		"failback":           {func(*Active, []Spare) {}, "bac", "a"},
		"too early":          {func(_ *Active, s []Spare) { s[0].Since = now }, "bac", ""},
		"manual":             {func(a *Active, _ []Spare) { a.AutoFailback = false }, "bac", ""},
		"another server":     {func(_ *Active, s []Spare) { s[0].OtherServer = true }, "bac", ""},
		"active by request":  {func(a *Active, _ []Spare) { a.Requested = "b" }, "bac", ""},
		"request":            {func(a *Active, _ []Spare) { a.Requested = "d" }, "bacd", "d"},
		"disabled, no spare": {func(a *Active, s []Spare) { a.Unwanted, a.Spares, s[0].Ready = errors.New("disabled"), 0, false }, "bac", "c"},
		"partially disabled": {func(a *Active, s []Spare) { a.PartiallyDisabled, s[0].Ready = true, false }, "bac", "a"},
		"failed spare":       {func(_ *Active, s []Spare) { s[1].Availability = Unavailable }, "bad", "a"},
		"it is retried":      {func(a *Active, s []Spare) { s[1].Availability, a.RestartDelay = Unavailable, 0 }, "bacd", "a"},
	} {
		active := Active{Link: operational("b", 2, 0), Spares: 1, AutoFailback: true, FailbackAfter: time.Minute, RestartDelay: time.Second}
		others := []Spare{
			{Link: operational("a", 3, time.Minute), Ready: true},
			{Link: operational("c", 1, time.Minute), Ready: true},
			{Link: operational("d", 1, time.Minute), Ready: true},
		}
		test.change(&active, others)
		if r := active.Review(others, now); strings.Join(r.Open, "") != test.open || r.To != test.to {
			t.Errorf("%s: %+v, want %s open and a change to %q", name, r, test.open, test.to)
		}
	}
}

func TestUnwantedLinkWaitsForAnother(t *testing.T) {
	a := Active{Link: operational("a", 2, 0), Unwanted: errors.New("disabled"), Grace: time.Second}
	if r := a.Review(nil, now); !r.LeaveAt.Equal(now) {
		t.Errorf("the only link is left at %v, want at once", r.LeaveAt)
	}
	down := []Spare{{Name: "b"}}
	a.LeaveAt = a.Review(down, now).LeaveAt
	if r := a.Review(down, now.Add(time.Minute)); !r.LeaveAt.Equal(now.Add(a.Grace)) {
		t.Errorf("beside a failed link it is left at %v, want after its grace", r.LeaveAt)
	}
	if r := a.Review([]Spare{{Link: operational("b", 1, 0)}}, now); !r.LeaveAt.IsZero() || r.To != "" {
		t.Errorf("beside a link that is starting its monitors: %+v, want it to stay", r)
	}
}

// In a history, f is a failed attempt, d a connection that drops at once, and L one that lasts.
func TestBackoff(t *testing.T) {
	for _, test := range []struct {
		history    string
		otherWorks bool
		wantMS     []int64
	}{
		{"fffff", false, []int64{125, 250, 500, 1000, 1000}},
		{"fffdd", false, []int64{125, 250, 500, 125, 250}},
		{"dddLd", false, []int64{125, 250, 500, 0, 250}},
		{"Lff", true, []int64{1000, 2000, 2000}},
	} {
		var b Backoff
		var got []int64
		for _, event := range test.history {
			f := Failure{OtherWorks: test.otherWorks, RestartDelay: time.Second, ReconnectMax: 2 * time.Second}
			if event != 'f' {
				b = b.Connected()
			}
			if event == 'L' {
				f.Lasted = time.Minute
			}
			var pause time.Duration
			b, pause = b.Failed(f)
			got = append(got, pause.Milliseconds())
		}
		if !slices.Equal(got, test.wantMS) {
			t.Errorf("%s: the pauses are %v ms, want %v", test.history, got, test.wantMS)
		}
	}
}
