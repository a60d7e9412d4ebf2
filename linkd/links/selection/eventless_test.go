package selection

import (
	"slices"
	"testing"
	"time"
)

func TestEventlessLinkIsChosenLast(t *testing.T) {
	for name, tc := range map[string]struct {
		other        Availability
		timedOut     bool
		target, want string
	}{
		"another works":        {other: Operational, want: "b"},
		"another is opening":   {other: Pending},
		"that has timed out":   {other: Pending, timedOut: true, want: "a"},
		"no other works":       {other: Unavailable, want: "a"},
		"an operator's choice": {other: Operational, target: "a", want: "a"},
	} {
		candidates := []Candidate{
			{Name: "a", Priority: 2, Availability: Operational, Eventless: true},
			{Name: "b", Priority: 1, Availability: tc.other},
		}
		if got := Choose(candidates, tc.target, tc.timedOut); got != tc.want {
			t.Errorf("%s: chose %q, want %q", name, got, tc.want)
		}
	}
}

func TestEventlessLinkIsNoSpare(t *testing.T) {
	a := Active{Name: "a", Priority: 3, Spares: 1, PartiallyDisabled: true}
	others := []Spare{{Name: "b", Availability: Operational, Eventless: true, Ready: true}, {Name: "c"}}
	if r := a.Review(others, time.Now()); r.To != "" || !slices.Equal(r.Open, []string{"a", "b", "c"}) {
		t.Errorf("got %+v, want no change, and all links open", r)
	}
}
