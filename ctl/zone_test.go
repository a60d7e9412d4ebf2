package ctl

import (
	"strings"
	"testing"
)

func TestTimeZoneIsNamedOnce(t *testing.T) {
	note := new(zoneNote)
	for i, line := range []string{"no time", when(1).local(), when(2).local()} {
		s := new(screen)
		s.linef("%s", line)
		note.addTo(s)
		if got := s.buf.String(); strings.Contains(got, "times are local") != (i == 1) {
			t.Errorf("screen %d: %q", i+1, got)
		}
	}
}
