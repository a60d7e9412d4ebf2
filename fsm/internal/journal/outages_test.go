package journal_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

// outages lists the journal's, in ms from a time. An open one ends at 0.
func outages(r *fsmtest.Rig, fromMS int64) (text string) {
	for _, o := range journalOf(r).Outages {
		text += fmt.Sprintf("%d..%d ", o.FromMs-fromMS, max(o.ToMs-fromMS, 0))
	}
	return text
}

func relink(r *fsmtest.Rig) {
	r.Claim(r.Link)
	must(r, &fsmpb.Command{Kind: &fsmpb.Command_SwitchReady{SwitchReady: &fsmpb.SwitchReady{Switch: "pbx", Epoch: r.Epoch}}})
}

func TestOutageLastsFromTheLastEventUntilTheLinkIsBack(t *testing.T) {
	r := subscribed(t)
	relink(r.Down()) // a failover
	missCalls(r, 1)
	lastEvent := r.Now
	r.Pass(3000).Down().Pass(5000)
	during := outages(r, lastEvent)
	relink(r)
	if after := outages(r, lastEvent); during != "0..0 " || after != "0..8000 " {
		t.Errorf("outages %q, and then %q", during, after)
	}
}

func TestManyOutagesMergeAndNoneIsForgotten(t *testing.T) {
	r := subscribed(t)
	first := r.Now + 2000
	for range 70 {
		missCalls(r, 1)
		relink(r.Down().Pass(2000))
	}
	if all := journalOf(r).Outages; len(all) != 64 || all[0].FromMs != first || all[63].ToMs != r.Now {
		t.Errorf("outages %s", outages(r, first))
	}
}
