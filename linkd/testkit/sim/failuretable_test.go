package sim

import (
	"os"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// tableRow is a failure in docs/reference/benchmarks.md.
type tableRow struct {
	name    string
	oneLink bool
	faults  []Fault
}

var failureTable = []tableRow{
	{"pause 8 s", true, []Fault{{SwitchPause, 0, 0, 8000, 0}}},
	{"pause 25 s", true, []Fault{{SwitchPause, 0, 0, 25000, 0}}},
	{"crash", false, []Fault{{Crash, 0, 0, 5000, 0}}},
	{"dead host", false, []Fault{{Isolation, 0, 0, 10000, 0}, {Crash, 0, 1, 10000, 0}}},
	{"lost site", false, []Fault{{SiteSilent, 0, 0, 10000, 0}}},
	{"silent server", false, []Fault{{ServerSilent, 0, 0, 15000, 0}}},
	{"no quorum", false, []Fault{{QuorumLoss, 0, 0, 45000, 1}}},
	{"no quorum or leader", false, []Fault{{QuorumLoss, 1, 0, 45000, 1}}},
}

// options returns the README's layout, with the leader and the active link at the first site.
func (row tableRow) options(p Protocol, run int) Options {
	o := Options{Seed: uint64(1 + 2*run), Protocol: p, Traits: []Trait{Edge}, Delay: betweenSites, Measured: true, Brief: true}
	if !row.oneLink {
		o.Traits = append(o.Traits, Sites)
	}
	o.Traits = p.Supported(append(o.Traits, SlowHeartbeat))
	if p == BroadWorks {
		o.Traits = append(o.Traits, OwnSubscriptions, LeastHelpful)
	}
	o.Settings = `failback_after = "5s"`
	o.Switch = func(s *switchsim.Options) {
		s.Rate, s.Speed = 2, 4
		s.Xsi.AckTimeout = 30 * time.Second // its clock runs during a pause, and no client could acknowledge in time
	}
	var e Episode
	for _, f := range row.faults {
		f.At += 700 + 137*run
		e = append(e, f)
	}
	o.Episodes = []Episode{e}
	return o
}

func (s Service) plus(o Service) Service {
	return Service{s.Events + o.Events, s.Lost + o.Lost, max(s.LongestDelay, o.LongestDelay)}
}

// TestFailureTable runs each failure SIM_FAULTS times. SIM_PROTOCOL selects one kind of switch, also BroadWorks.
func TestFailureTable(t *testing.T) {
	all := short.Or([]Protocol{Asterisk}, []Protocol{XML, Asterisk, FreeSWITCH})
	if p := os.Getenv("SIM_PROTOCOL"); p != "" {
		all = []Protocol{Protocol(p)}
	}
	for _, p := range all {
		for _, row := range short.Or(failureTable[:1], failureTable) {
			t.Run(string(p)+"/"+row.name, func(t *testing.T) {
				var sum Result
				for run := range setting(t, "SIM_FAULTS", 1) {
					r := mustHold(t, row.options(p, run))
					sum.Edge, sum.Plain, sum.Gaps = sum.Edge.plus(r.Edge), sum.Plain.plus(r.Plain), sum.Gaps+r.Gaps
				}
				t.Logf("Holdline %+v, gaps %d; plain client %+v", sum.Edge, sum.Gaps, sum.Plain)
				if sum.Edge.Lost > 0 || sum.Gaps > 0 {
					t.Error("the failure has caused a loss or a gap")
				}
				if sum.Edge.Events == 0 || sum.Plain.Events == 0 && protocols[p].plain != nil {
					t.Error("nothing was measured")
				}
			})
		}
	}
}
