package auth

import (
	"strings"
	"testing"
)

func TestNarrows(t *testing.T) {
	for _, test := range []struct {
		from, to string
		want     bool
	}{
		{"", "", false},
		{"", "*", false},
		{"", "1*", true},
		{"1000", "", false},
		{"1000", "1000-1099", false},
		{"1000 2000", "1000-1099", true},
		{"1000-1099", "1000-1199", false},
		{"1000-1099", "1000-1098", true},
		{"1000-1099", "1000 1099", true},
		{"1000-1099", "10*", false},
		{"1000-1199", "10*", true},
		{"10*", "1*", false},
		{"1*", "10*", true},
		{"10*", "10-99", true},
		{"pbx-east", "pbx-west pbx-east", false},
		{"pbx-east", "pbx-west", true},
	} {
		if got := narrows(strings.Fields(test.from), strings.Fields(test.to)); got != test.want {
			t.Errorf("%q to %q: got %v, want %v", test.from, test.to, got, test.want)
		}
	}
}
