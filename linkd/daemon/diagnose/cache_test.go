package diagnose

import (
	"slices"
	"testing"
)

func TestCheckRunsOncePerSwitchAndConfiguration(t *testing.T) {
	var c switchCache[int]
	runs := 0
	check := func() int {
		runs++
		return runs
	}
	before, after := configVersion{provisioned: 1}, configVersion{provisioned: 2}
	got := []int{c.get(before, "a", check), c.get(before, "b", check), c.get(before, "a", check), c.get(after, "a", check)}
	if want := []int{1, 2, 1, 3}; !slices.Equal(got, want) {
		t.Errorf("got the results of runs %v, want %v", got, want)
	}
}
