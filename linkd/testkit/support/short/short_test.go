package short

import (
	"maps"
	"testing"
)

func TestOnlyAShortRunDropsVariants(t *testing.T) {
	all := map[string]int{"b": 2, "a": 1}
	want := all
	if testing.Short() {
		want = map[string]int{"a": 1}
	}
	if got := FirstNamed(all); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
