package links_test

import (
	"cmp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

func TestBrokenAssumptionsAreReported(t *testing.T) {
	late := cstaface.Variety{LateMonitors: 1500 * time.Millisecond}
	for name, test := range map[string]struct {
		variety  cstaface.Variety
		settings []string
		level    uint32
		lose     bool
		want     map[string]string // a part of the remedy, by assumption
	}{
		"none":                   {},
		"a lag within the limit": {variety: cstaface.Variety{LateMonitors: 100 * time.Millisecond}},
		"a link that lags":       {variety: cstaface.Variety{LinkLag: 400 * time.Millisecond}},
		"late monitors":          {variety: late, want: map[string]string{"monitor_lag": "set relay = true"}},
		"late monitors, level 18": {variety: late, level: fsm.LevelStoppedLinks - 1, want: map[string]string{
			"monitor_lag": `monitor_lag = "2s" and relay = true`, "response_order": "set monitor_lag",
		}},
		"late monitors, relayed":  {variety: late, settings: []string{"relay", "true"}},
		"late monitors, declared": {variety: late, settings: []string{"monitor_lag", "2s"}, want: map[string]string{"monitor_lag": "set relay = true"}},
		"late monitors, remedied": {variety: late, settings: []string{"monitor_lag", "2s", "relay", "true"}},
		"links that differ":       {lose: true, want: map[string]string{"event_order": "linkctl trace"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstartedAt(t, cmp.Or(test.level, fsm.MaxLevel), func(o *switchsim.Options) { o.Agents, o.CSTA.Variety = 2, test.variety }, "a", "b")
				defer r.Close()
				for i := 0; i < len(test.settings); i += 2 {
					r.Configure(test.settings[i], test.settings[i+1])
				}
				r.Nodes["a"].Start()
				r.Begin("a")
				r.Nodes["b"].Start()
				time.Sleep(100 * time.Millisecond)
				for i := range 6 {
					if test.lose && i == 4 {
						r.Fault(switchsim.Fault{Kind: "lose", Link: 2, Next: 3})
					}
					for _, pair := range [][2]string{{"1900", "1901"}, {"1902", "1903"}, {"1904", "1905"}} {
						call := r.Do(switchsim.Move{Action: "dial", Device: pair[0], To: pair[1]})
						r.Do(switchsim.Move{Action: "clearcall", Call: call})
					}
					time.Sleep(4 * time.Second)
				}
				remedies := func() map[string]string {
					found := make(map[string]string)
					for _, n := range r.Nodes {
						for _, b := range append(n.Links.BrokenAssumptions("l1"), n.Links.BrokenAssumptions("l2")...) {
							found[b.Name] = b.Remedy
						}
					}
					return found
				}
				got := remedies()
				for name, remedy := range test.want {
					if !strings.Contains(got[name], remedy) {
						t.Errorf("the remedy for %s is %q, want %q in it", name, got[name], remedy)
					}
				}
				if len(got) != len(test.want) {
					t.Errorf("reported %q, want %q", got, test.want)
				}
			})
		})
	}
}
