package promise

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

func names(needs Needs) string { return strings.Join(slices.Sorted(maps.Keys(needs)), " ") }

func TestExceptionReachesOnlyItsCheckDevicesAndTime(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	allowances := []Allowance{
		{Exception: "restart", Check: NoLoss, From: at(10), To: at(20), Subjects: []string{"1000"}},
		{Exception: "disk", Check: ShortPause, Slack: 2 * time.Second},
		{Exception: "line", Check: ShortPause, Slack: 3 * time.Second},
	}
	for name, c := range map[string]struct {
		deviation Deviation
		needs     string // empty: it is not excused
	}{
		"within reach":         {Deviation{Check: NoLoss, Subject: "1000", At: at(15)}, "restart"},
		"another check":        {Deviation{Check: InOrder, Subject: "1000", At: at(15)}, ""},
		"another device":       {Deviation{Check: NoLoss, Subject: "1001", At: at(15)}, ""},
		"before the cause":     {Deviation{Check: NoLoss, Subject: "1000", At: at(9)}, ""},
		"after the cause":      {Deviation{Check: NoLoss, Subject: "1000", At: at(21)}, ""},
		"lasts into the cause": {Deviation{Check: NoLoss, Subject: "1000", At: at(9), Lasts: time.Second}, "restart"},
		"within one slack":     {Deviation{Check: ShortPause, By: 2 * time.Second}, "disk"},
		"within both":          {Deviation{Check: ShortPause, By: 5 * time.Second}, "disk line"},
		"beyond both":          {Deviation{Check: ShortPause, By: 6 * time.Second}, ""},
		"slack waives nothing": {Deviation{Check: ShortPause}, ""},
	} {
		needs := Needs{}
		excused := NewTerms(needs, allowances...).Excuses(c.deviation)
		if excused != (c.needs != "") || names(needs) != c.needs {
			t.Errorf("%s: excused is %t by %q, want %q", name, excused, names(needs), c.needs)
		}
	}
}

func TestDecideCountsOnlyNeededExceptions(t *testing.T) {
	allowances := []Allowance{{Exception: "order", Check: InOrder}, {Exception: "loss", Check: NoLoss}, {Exception: "end", Check: LegalEnd}}
	for name, c := range map[string]struct {
		passes func(*Terms) bool
		passed bool
		needs  string
	}{
		"strict":           {func(t *Terms) bool { t.Waives(InOrder); return true }, true, ""},
		"one is only read": {func(t *Terms) bool { t.Waives(InOrder); return t.Waives(NoLoss) }, true, "loss"},
		"two":              {func(t *Terms) bool { return t.Waives(NoLoss) && t.Waives(LegalEnd) }, true, "end loss"},
		"not enough":       {func(t *Terms) bool { return t.Waives(NoLoss) && t.Waives(Settles) }, false, ""},
	} {
		needs := Needs{}
		passed := Decide(NewTerms(needs, allowances...), func(t *Terms) (bool, bool) {
			ok := c.passes(t)
			return ok, ok
		})
		if passed != c.passed || names(needs) != c.needs {
			t.Errorf("%s: passed is %t with %q, want %t with %q", name, passed, names(needs), c.passed, c.needs)
		}
	}
}
