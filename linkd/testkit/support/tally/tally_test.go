package tally

import "testing"

func TestSumPrintsEveryRowAndBothCountsOfFaults(t *testing.T) {
	first, second := Tally{Promised: 5, Unpromised: 1, Takeovers: 2}, Tally{Promised: 1, Unpromised: 1, Takeovers: 1}
	first.Count("exception", "island", "applied", 2)
	first.Count("exception", "island", "needed", 1)
	second.Count("exception", "island", "applied", 3)
	second.Count("exception", "cold", "applied", 0)
	var sum Tally
	sum.Add(first)
	sum.Add(second)
	const want = `exception  applied  needed
  cold     0        0
  island   5        1

6 faults under the promise (75 %) with 3 takeovers, and 2 faults that may cause a reported loss`
	if got := sum.String(); got != want {
		t.Errorf("the sum is\n%s\nwant\n%s", got, want)
	}
}
