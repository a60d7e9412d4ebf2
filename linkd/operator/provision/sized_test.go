package provision

import "testing"

func TestOnlyAnUnsetLimitGrows(t *testing.T) {
	for limits, want := range map[string]struct{ exported, effective int }{
		"":                             {0, 24_000},
		"monitors_per_session = 20000": {20_000, 20_000},
		"monitors_per_session = 500":   {500, 500},
	} {
		v := newCluster(t, "limits {\n"+limits+"\n}\n"+pbxWith("", "dn_range {\nfrom = \"10000\"\nto = \"21999\"\n}")).View()
		if exported := Of(v).Limits.MonitorsPerSession; exported != want.exported || int(v.MaxMonitors()) != want.effective {
			t.Errorf("%q: exported %d and effective %d, want %+v", limits, exported, v.MaxMonitors(), want)
		}
	}
}
