package anchor_test

import (
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// The standby monitors 1000 and 1001. A monitor that only it has makes up for none that it lacks.
func TestCoverageCountsTheActiveLinksMonitors(t *testing.T) {
	for name, test := range map[string]struct {
		active        []string
		anchored      bool
		covered, gaps int
	}{
		"same monitors":          {[]string{"1000", "1001"}, true, 2, 0},
		"same without an anchor": {[]string{"1000", "1001"}, false, 0, 2},
		"one more":               {[]string{"1000"}, true, 1, 0},
		"one more and one less":  {[]string{"1000", "1002"}, true, 1, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newStandby(t, "b")
				if test.anchored {
					s.rounds(anchor.MinAgreement)
				}
				earlier, _ := activeState(t, "1003")
				s.Coverage(earlier) // its monitors must not be remembered
				v, _ := activeState(t, test.active...)
				if covered, gaps := s.Coverage(v); covered != test.covered || gaps != test.gaps {
					t.Errorf("Coverage is %d with %d gaps, want %d with %d", covered, gaps, test.covered, test.gaps)
				}
			})
		})
	}
}
