package xsiusers

import (
	"slices"
	"testing"
)

func TestSplitReversesJoin(t *testing.T) {
	for _, aliases := range [][]string{nil, {"+4930"}, {"a@b", "xsi:"}} {
		for _, id := range []string{"", "Desk@pbx.example"} {
			if gotAliases, got := Split(Join(aliases, id)); got != id || !slices.Equal(gotAliases, aliases) {
				t.Errorf("%q and %q come back as %q and %q", aliases, id, gotAliases, got)
			}
		}
	}
}

func TestResembles(t *testing.T) {
	for alias, want := range map[string]bool{"Desk_1@pbx.example": true, "sip:a@b": false, "+4930": false, "@b": false, "a@": false, "a@b@c": false} {
		if Resembles(alias) != want {
			t.Errorf("%s: want %v", alias, want)
		}
	}
}
