package asterisk

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestFirstDeliveredHasTheCallersPresentation(t *testing.T) {
	for presentation, withheld := range map[string]bool{"prohib_passed_screen": true, "prohib": true, "allowed_not_screened": false, "": false} {
		synctest.Test(t, func(t *testing.T) {
			k := newConsole(t)
			k.values[customer+" "+presentationVariable] = presentation
			events, _, _ := recorded(t, "conference-three-way")
			k.playUntil(events, "DialState", "PJSIP/trunk")
			i := slices.IndexFunc(k.facts, func(f *fsmpb.Fact) bool { return f.GetCall().GetType() == fsmpb.EventType_DELIVERED })
			if e := k.facts[i].GetCall(); slices.Contains(e.Withheld, e.Calling.Id) != withheld || withheld && e.Private != nil {
				t.Errorf("%q: %v", presentation, e)
			}
		})
	}
}
