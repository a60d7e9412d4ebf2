package links_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestEventlessMarkLastsUntilAnEventOrANewAddress(t *testing.T) {
	report := func(r *fsmpb.LinkReport) *fsmpb.Command {
		return &fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: r}}
	}
	for name, end := range map[string]*fsmpb.Command{
		"an event":      report(&fsmpb.LinkReport{Link: "one", Delivers: true}),
		"a new address": {Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "one", Switch: "pbx", Address: "new:1040"}}}},
	} {
		r := fsmtest.NewRig(t, "A")
		r.Raise(state.LevelEventlessLinks)
		r.Apply(report(&fsmpb.LinkReport{Link: "one", Eventless: &fsmpb.FactPosition{Epoch: 1, Ordinal: 7}}))
		r.Claim("two")
		r.Claim("one")
		if l, _ := r.M.View().Link("one"); l.Eventless.GetOrdinal() != 7 {
			t.Errorf("after two claims: %v", l)
		}
		r.Apply(end)
		if l, _ := r.M.View().Link("one"); l.Eventless != nil || !l.Up {
			t.Errorf("after %s: %v", name, l)
		}
	}
}
