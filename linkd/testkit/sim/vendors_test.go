package sim

import (
	"testing"

	"github.com/holdline/holdline/linkd/testkit/support/short"
)

func TestEachProfileSurvivesAFailover(t *testing.T) {
	for _, vendor := range short.First(VendorTraits()) {
		t.Run(string(vendor), func(t *testing.T) {
			r := mustHold(t, Options{Seed: 1, Traits: []Trait{vendor}, Episodes: []Episode{{{Crash, 0, 0, 5000, 0}}}})
			if r.Events == 0 {
				t.Error("nothing was compared")
			}
		})
	}
}
