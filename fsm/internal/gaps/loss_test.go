package gaps_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestStuckCallIsAGapUnlessItsEndWasOnItsWay(t *testing.T) {
	for name, c := range map[string]struct {
		late, want string
		cleared    uint64
	}{
		"stuck":      {want: "45..105 missed_events 1", cleared: 1},
		"on its way": {late: "A: ConnectionCleared x/A"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newSite(t, fsm.MaxLevel, withJournal()...)
			r.Pass(100_000)
			r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "pbx", Device: "A", Audit: true}}})
			r.Snapshot("A", r.Ordinal).Say(c.late).Pass(5000)
			r.Snapshot("A", r.Ordinal)
			r.Snapshot("A", r.Ordinal).WantCalls("")
			r.want(c.want)
			if n := r.M.View().Counters().AuditCleared; n != c.cleared {
				t.Errorf("%d connections count as stuck, want %d", n, c.cleared)
			}
		})
	}
}
