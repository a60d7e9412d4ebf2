package callmodel_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// wantWithheld checks the type, calling party and withheld parties of the new call records.
func wantWithheld(r *fsmtest.Rig, want ...string) {
	r.Helper()
	var got []string
	for _, rec := range r.Seen() {
		if k := rec.GetCall(); k != nil {
			got = append(got, fmt.Sprint(k.Type, " ", k.Calling.GetKind(), " ", k.Withheld))
		}
	}
	if !slices.Equal(got, want) {
		r.Errorf("records %q, want %q", got, want)
	}
}

func sayRestricted(r *fsmtest.Rig, line string) *fsmtest.Rig {
	e := r.Parse(line)
	e.Calling = &fsmpb.Party{Kind: fsmpb.Party_RESTRICTED}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
	return r
}

func monitoredAt(t *testing.T, level uint32) *fsmtest.Rig {
	r := fsmtest.NewRig(t, "100", "200", "300")
	r.Raise(level)
	r.Change("200", func(d *fsmpb.Device) { d.MonitoredEpoch = r.Epoch })
	return r
}

func TestCallersCopiesWaitForTheCalledParty(t *testing.T) {
	ringing := func(level uint32, want ...string) *fsmtest.Rig {
		r := monitoredAt(t, level)
		r.Say(`100: Originated x/100 calling=100 called=200`).Seen()
		wantWithheld(r.Say(`100: Delivered x/200 calling=100 called=200`), want...)
		return r
	}
	const level, presented = state.LevelWithheldParties, "DELIVERED DEVICE []"
	ringing(level-1, presented)
	wantWithheld(ringing(level).Say(`200: Delivered x/200 calling=100 called=200`), presented)
	wantWithheld(ringing(level).Pass(500), presented)
	r := ringing(level).Say(`100: Established x/200 calling=100 called=200`)
	wantWithheld(sayRestricted(r, `200: Delivered x/200 called=200`), "DELIVERED RESTRICTED [100]", "ESTABLISHED RESTRICTED [100]")
}

func TestWithheldPartyStaysWithheldInAConference(t *testing.T) {
	r := sayRestricted(monitoredAt(t, state.LevelWithheldParties), `200: Delivered x/200 called=200`)
	r.Say(`
		100: Originated x/100 calling=100 called=200
		200: Established x/200
		200: Held x/200
		200: Originated y/200 calling=200 called=300
		300: Delivered y/300 calling=200 called=300
		300: Established y/300`).Seen()
	wantWithheld(r.Say(`200: Conferenced y/200 second=x/200 other=300 list=y/100<x/100,y/200<y/200,y/300<y/300`), "CONFERENCED ABSENT [100]")
}

func TestIdentifiedCallerIsWithheld(t *testing.T) {
	r := monitoredAt(t, state.LevelWithheldParties)
	e := r.Parse(`200: Delivered x/200 calling=5550100 called=200`)
	e.Withheld = []string{"5550100"}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
	wantWithheld(r, "DELIVERED RESTRICTED [5550100]")
}
