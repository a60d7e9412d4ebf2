package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// The trait Regulars aims at call identity. Random traffic has a new caller for each call, and rarely
// changes a call twice in a gap. Here three stations and three customers meet again and again.

var (
	regularStations  = []string{"1910", "1911", "1912"}
	regularCustomers = []string{"+15557770001", "+15557770002", "+15557770003"}
)

// playRegulars makes moves until ctx ends: many while the switch has no leader's link or is being
// resynced, and few otherwise.
func (d *domain) playRegulars(ctx context.Context) {
	rnd := rand.New(rand.NewPCG(d.o.Seed, 7))
	for n := 0; ctx.Err() == nil; n++ {
		clock.Sleep(ctx, time.Duration(10+rnd.IntN(140))*time.Millisecond)
		if d.paused() || rnd.IntN(8) > 0 && (d.w.settled.Load() != nil || !d.mayHaveGap()) {
			continue
		}
		var moves []model.Move
		d.pbx.Locked(func() { moves = regularMoves(d.pbx.Model, rnd) })
		for _, move := range moves {
			move.Correlator = fmt.Sprint("call ", n)
			d.do(move)
		}
	}
}

// mayHaveGap reports whether the switch lacks a link, a monitor or a snapshot.
func (d *domain) mayHaveGap() bool {
	leader := d.w.leader()
	if leader == nil {
		return true
	}
	n := leader.running()
	if n == nil {
		return true
	}
	v := n.Replica().View()
	sw, _ := v.Switch(d.name)
	return !sw.GetReady() || v.Census(d.name).Unverified > 0
}

// regularMoves draws what one station does next. The switch refuses what does not fit.
func regularMoves(m *model.Model, rnd *rand.Rand) []model.Move {
	i := rnd.IntN(len(regularStations))
	station, colleague := regularStations[i], regularStations[(i+1+rnd.IntN(2))%len(regularStations)]
	customer := regularCustomers[rnd.IntN(len(regularCustomers))]
	act := func(action, to string) model.Move { return model.Move{Action: action, Device: station, To: to} }
	start := []model.Move{{Action: "inbound", Device: customer, To: station}, act("dial", customer), act("dial", colleague)}[max(0, rnd.IntN(5)-2)]
	if len(m.Calls.At(customer)) > 0 { // two simultaneous calls of the same parties cannot be told apart
		start = act("dial", colleague)
	}
	calls := m.Calls.At(station)
	if len(calls) == 0 {
		return []model.Move{start}
	}
	if paceLeft(m, calls) > 0 {
		return nil
	}
	c := calls[len(calls)-1]
	hangUp := model.Move{Action: "clearcall", Call: c.ID.String()}
	choices := [][]model.Move{{hangUp}, {hangUp, start}}
	if i := slices.IndexFunc(regularCustomers, func(number string) bool { return c.At(number) != nil }); i >= 0 {
		choices = append(choices, []model.Move{hangUp, {Action: "inbound", Device: regularCustomers[i], To: station}})
	}
	switch {
	case len(calls) > 1:
		choices = append(choices, []model.Move{act("transfer", "")}, []model.Move{act("conference", "")}, []model.Move{act("alternate", "")})
	case c.State(station) == model.Alerting:
		choices = append(choices, []model.Move{act("answer", "")}, []model.Move{act("answer", "")}, []model.Move{act("deflect", colleague)})
	case c.State(station) == model.Hold:
		choices = append(choices, []model.Move{act("retrieve", "")})
	case c.At(colleague) != nil: // a consultation would have the same parties
		choices = append(choices, []model.Move{act("hold", "")})
	default:
		choices = append(choices, []model.Move{act("hold", "")}, []model.Move{act("consult", colleague)}, []model.Move{act("consult", colleague)})
	}
	return choices[rnd.IntN(len(choices))]
}

// identityDisagreement says where the leader's call model has other call IDs than the relayed streams, or
// other call data than the switch.
func (d *domain) identityDisagreement() string {
	leader := d.w.leader()
	if leader == nil || leader.running() == nil || !d.protocol.csta {
		return ""
	}
	v := leader.running().Replica().View()
	for _, id := range d.devices {
		device, ok := v.Device(d.name, d.dn(id))
		if !ok {
			continue
		}
		var streams []uint64
		for c := range v.Stream(d.name, device.Id) {
			streams = append(streams, c.Id)
		}
		if sw, _ := v.Switch(d.name); sw.GetRelayed() && !slices.Equal(streams, device.Calls) {
			return fmt.Sprintf("the stream of %s has the calls %v, and the call model %v", id, streams, device.Calls)
		}
		if !slices.Contains(regularStations, id) {
			continue
		}
		var want, got []string
		d.pbx.Look(func() {
			for _, c := range d.pbx.Model.Calls.At(id) {
				want = append(want, string(c.Data.Correlator))
			}
		})
		for _, number := range device.Calls {
			c, _ := v.Call(number)
			got = append(got, string(c.GetData().GetCorrelator()))
		}
		if slices.Sort(want); !slices.Equal(want, slices.Sorted(slices.Values(got))) {
			return fmt.Sprintf("the calls of %s have the data %q, and at the switch %q", id, got, want)
		}
	}
	return ""
}
