package english

import "testing"

func TestCountsAndLists(t *testing.T) {
	names := []string{"a", "b", "c"}
	for want, got := range map[string]string{
		"0 rows": Plural(0, "row"), "1 row": Plural(1, "row"), "a, b, c": SomeOf(names, 3), "a and 2 more": SomeOf(names, 1),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
