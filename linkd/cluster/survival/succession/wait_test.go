package succession

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/cluster/survival"
)

// restarted is a cluster whose follower n2 covers none of 100 devices, and whose n3 has no standby.
func restarted() *survival.Layout {
	l := &survival.Layout{Leader: "n1", Switches: []survival.Switch{{
		Name: "pbx", Devices: 100,
		Active:   survival.Connection{Node: "n1", Link: "a"},
		Standbys: []survival.Connection{{Node: "n2", Link: "a", Uncovered: 100}},
	}}}
	for _, id := range []string{"n1", "n2", "n3"} {
		l.Nodes = append(l.Nodes, survival.Node{ID: id, Voter: true, Up: true})
	}
	return l
}

func TestAwaitStop(t *testing.T) {
	const limit = time.Minute
	uncovered := func(l *survival.Layout, n int) { l.Switches[0].Standbys[0].Uncovered = n }
	for name, test := range map[string]struct {
		at     func(l *survival.Layout, second int)
		ending Ending
		waits  time.Duration
	}{
		"coverage grows":      {func(l *survival.Layout, s int) { uncovered(l, 100-2*s) }, Done, 50 * time.Second},
		"it grows too slowly": {func(l *survival.Layout, s int) { uncovered(l, 100-s) }, Growing, limit},
		"it meets a limit":    {func(l *survival.Layout, s int) { uncovered(l, max(100-s, 90)) }, Stalled, 10*time.Second + Patience},
		"the standby reconnects": {func(l *survival.Layout, s int) {
			if s >= 30 {
				s -= 10
			}
			uncovered(l, max(100-3*s, 0))
		}, Done, 44 * time.Second},
		"it only fluctuates": {func(l *survival.Layout, s int) { uncovered(l, 50+s%2) }, Stalled, Patience},
		"n2 catches up":      {func(l *survival.Layout, s int) { l.Nodes[1].Behind = max(20-s, 0) * 500 }, Stalled, 20*time.Second + Patience},
		"no quorum remains":  {func(l *survival.Layout, _ int) { l.Nodes[2].Up = false }, Done, 0},
		"n1 is a follower":   {func(l *survival.Layout, _ int) { l.Leader = "n3" }, Done, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			began := time.Now()
			r := AwaitStop(ctx, func(context.Context) *survival.Layout {
				l := restarted()
				test.at(l, int(time.Since(began).Seconds()))
				return l
			}, "n1")
			if waited := time.Since(began); r.Ending != test.ending || waited != test.waits {
				t.Errorf("%s: ending %d after %s, want %d after %s", name, r.Ending, waited, test.ending, test.waits)
			}
			if test.waits > 0 && slices.Index(r.Successors, "n2") != 0 {
				t.Errorf("%s: the successors are %v, want n2 first", name, r.Successors)
			}
		})
	}
}

func TestSwitchoverReportsOnlyGrowth(t *testing.T) {
	for name, test := range map[string]struct {
		secondsPerDevice int
		ending           Ending
		waits            time.Duration
	}{
		"fast":    {1, Growing, 2 * time.Second},
		"slow":    {5, Growing, 5 * time.Second},
		"stalled": {60, Stalled, Patience},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			r := AwaitSwitchover(t.Context(), func(context.Context) *survival.Layout {
				l := restarted()
				l.Switches[0].Standbys[0].Uncovered -= int(time.Since(began).Seconds()) / test.secondsPerDevice
				return l
			}, "", 2*time.Second)
			if waited := time.Since(began); r.Ending != test.ending || waited != test.waits {
				t.Errorf("%s: ending %d after %s, want %d after %s", name, r.Ending, waited, test.ending, test.waits)
			}
		})
	}
}

func TestWitnessAwaitsNoStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := restarted()
		look := func(context.Context) *survival.Layout { return l }
		if r := AwaitNode(t.Context(), look, "n3"); r.Ending != Stalled || r.Uncovered != 100 {
			t.Errorf("a voter without a standby: %+v", r)
		}
		l.Nodes[2].Drained = true
		if r := AwaitNode(t.Context(), look, "n3"); r.Ending != Done {
			t.Errorf("a witness: %+v", r)
		}
	})
}
