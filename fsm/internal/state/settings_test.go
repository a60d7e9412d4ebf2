package state

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestSettingsRanges(t *testing.T) {
	for i, f := range settings(new(fsmpb.Settings)) {
		for _, x := range []struct {
			v  int64
			ok bool
		}{{0, true}, {f.least, true}, {f.top, true}, {f.def, true}, {f.top + 1, false}, {-1, false}} {
			s := new(fsmpb.Settings)
			settings(s)[i].set(x.v)
			if _, err := WithDefaults(s); (err == nil) != x.ok {
				t.Errorf("%s = %d: %v", f.name, x.v, err)
			} else if err != nil && !strings.Contains(err.Error(), f.name) {
				t.Errorf("%q doesn't name %s", err, f.name)
			}
		}
	}
	full := DefaultSettings()
	if n, want := full.ProtoReflect().Descriptor().Fields().Len()-1, len(settings(full)); n != want { // but for the list Fixed
		t.Errorf("%d settings have a range, the schema has %d", want, n)
	}
}
