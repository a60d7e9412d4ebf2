package survival

import (
	"strings"
	"testing"
)

func TestShortfallIsOnlyWhatTheConfigurationWouldSurvive(t *testing.T) {
	type change = func(*Layout, *Switch)
	steps := map[string]change{
		"no-standby": func(_ *Layout, sw *Switch) { sw.Standbys = nil },
		"only-on-a":  func(_ *Layout, sw *Switch) { sw.Standbys = sw.Standbys[1:2] },
		"incomplete": func(_ *Layout, sw *Switch) { sw.Standbys[0].Uncovered = 1 },
		"moved-to-b": func(_ *Layout, sw *Switch) { sw.Standbys[0].Link = "b" },
		"one-link":   func(_ *Layout, sw *Switch) { sw.Links = sw.Links[:1] },
		"no-sites":   func(_ *Layout, sw *Switch) { forgetLinkSites(sw) },
		"cold":       func(_ *Layout, sw *Switch) { sw.Recovery = NoRecovery },
		"island":     func(_ *Layout, sw *Switch) { sw.Island = "n1" },
		"budget-1":   func(_ *Layout, sw *Switch) { sw.Budget = 1 },
		"budget-2":   func(_ *Layout, sw *Switch) { sw.Budget = 2 },
		"outage":     func(_ *Layout, sw *Switch) { sw.Active = Connection{} },
		"one-node":   func(l *Layout, _ *Switch) { l.Nodes = l.Nodes[:1] },
		"two-nodes":  func(l *Layout, _ *Switch) { l.Nodes = l.Nodes[:2] },
		"two-sites":  func(l *Layout, _ *Switch) { l.Nodes[2].Site = "east" },
		"witness":    func(l *Layout, _ *Switch) { l.Nodes[2].Drained = true },
		"n3-down":    func(l *Layout, _ *Switch) { l.Nodes[2].Up = false },
	}
	for changes, want := range map[string]string{
		"":                                      "",
		"no-standby":                            "n1",
		"n3-down":                               "n1",
		"only-on-a":                             "a",
		"only-on-a one-link":                    "",
		"only-on-a one-link incomplete":         "n1",
		"only-on-a witness moved-to-b":          "",
		"only-on-a witness moved-to-b no-sites": "",
		"only-on-a two-nodes one-link":          "",
		"only-on-a budget-2":                    "",
		"two-sites":                             "",
		"no-standby budget-2":                   "n1",
		"no-standby budget-1":                   "",
		"no-standby cold n3-down":               "",
		"no-standby island":                     "",
		"no-standby outage":                     "",
		"no-standby one-node":                   "",
	} {
		l := threeSites()
		for name := range strings.FieldsSeq(changes) {
			steps[name](l, &l.Switches[0])
		}
		if o, short := l.Shortfall(); o.Name != want || short != (want != "") {
			t.Errorf("%s: the loss of %q falls short, want %q", changes, o.Name, want)
		}
	}
}
