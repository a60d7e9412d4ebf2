package linkd_test

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd"
)

func TestMinorVersionIsTheFeatureLevel(t *testing.T) {
	if want := fmt.Sprintf(`^\d+\.%d\.\d+$`, fsm.MaxLevel); !regexp.MustCompile(want).MatchString(linkd.Version()) {
		t.Errorf("version %s does not match %s: raise release.Version", linkd.Version(), want)
	}
}
