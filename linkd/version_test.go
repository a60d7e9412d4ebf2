package linkd_test

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/api"
)

func TestMinorVersionIsTheFeatureLevel(t *testing.T) {
	if want := fmt.Sprintf(`^\d+\.%d\.\d+$`, fsm.MaxLevel); !regexp.MustCompile(want).MatchString(api.Version()) {
		t.Errorf("version %s does not match %s: raise release.Version", api.Version(), want)
	}
}
