package admission

import (
	"strings"
	"testing"
)

// The verdicts are literals here, because data directories of earlier releases hold them.
func TestDiscardReasonsAreRanked(t *testing.T) {
	for _, tc := range []struct {
		verdict Verdict
		defects Defects
		want    string
	}{
		{"", Defects{}, ""},
		{"member", Defects{}, ""},
		{"out", Defects{}, ""},
		{"copy", Defects{Reported: "requested"}, "requested"},
		{"copy", Defects{LostEntries: true}, "outdated copy"},
		{"stray", Defects{LostEntries: true}, "belongs to no cluster"},
		{"member", Defects{LostEntries: true, Outvoted: true}, "lost entries"},
		{"member", Defects{Outvoted: true}, "state hash"},
	} {
		got := DiscardReason(tc.verdict, tc.defects)
		if !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%q with %+v: got %q, want %q", tc.verdict, tc.defects, got, tc.want)
		}
	}
}

func TestStoredVerdictsKeepTheirMeaning(t *testing.T) {
	for v, want := range map[Verdict]bool{"": false, "member": false, "out": true, "copy": true, "stray": true, "of a later release": true} {
		if v.Rejects() != want {
			t.Errorf("verdict %q: Rejects is not %t", v, want)
		}
	}
}
