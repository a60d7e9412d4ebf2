package clients

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestAdmissionServesClientsInOrder(t *testing.T) {
	var a admission
	var first, second, desk applicant
	for _, step := range []struct {
		what            string
		who             *applicant
		demand, applied int
		lagging         bool
		window, waiting int
	}{
		{"the first client has the window", &first, 4000, 0, false, firstWindow, 1},
		{"the second has its own", &second, 4000, 0, false, ownWindow, 2},
		{"a desktop does not queue", &desk, 1, 0, false, ownWindow, 2},
		{"a round trip doubles the window", &first, 3872, firstWindow, false, 2 * firstWindow, 2},
		{"up to a limit", &first, 1000, 2872, false, mostWindow, 1},
		{"a lag halves it", &first, 900, mostWindow, true, mostWindow / 2, 2},
		{"down to a limit", &first, 10, 4000, true, leastWindow, 1},
		{"the second client gets the rest", &second, 4000, 0, true, leastWindow - 10, 1},
		{"the first leaves", &first, 0, 0, true, ownWindow, 1},
		{"the second follows", &second, 4000, 0, true, leastWindow, 1},
		{"and the first returns behind it", &first, 4000, 0, true, ownWindow, 2},
	} {
		if got := a.admit(step.who, step.demand, step.applied, step.lagging); got != step.window || a.waiting() != step.waiting {
			t.Fatalf("%s: window %d with %d waiting, want %d with %d", step.what, got, a.waiting(), step.window, step.waiting)
		}
	}
}

func TestTimeoutsGrowWithTheLag(t *testing.T) {
	for lag, want := range map[time.Duration]time.Duration{0: 3 * time.Second, 900 * time.Millisecond: 3 * time.Second, 4 * time.Second: 15 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			p, began := NewPressure(nil, nil), time.Now()
			ctx, cancel := p.withTimeout(t.Context(), 3*time.Second)
			defer cancel()
			for _, lag := range []time.Duration{lag, 0} { // the node catches up before the limit
				time.Sleep(time.Second)
				p.note(0, lag, time.Now())
			}
			if <-ctx.Done(); time.Since(began) != want || !errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
				t.Errorf("lag %v: %v after %v, want a timeout after %v", lag, context.Cause(ctx), time.Since(began), want)
			}
		})
	}
}

func TestOverloadNamesItsCause(t *testing.T) {
	p, now := NewPressure(nil, nil), time.Now()
	for i, step := range []struct {
		commit, apply time.Duration
		want          Overload
	}{
		{900 * time.Millisecond, 0, Overload{}},
		{3 * time.Second, time.Second, Overload{Cause: SlowCommit, Lag: 3 * time.Second}},
		{0, 2 * time.Second, Overload{Cause: SlowApply, Lag: 3 * time.Second}},
		{150 * time.Millisecond, 0, Overload{Cause: SlowApply, Lag: 3 * time.Second}},
		{150 * time.Millisecond, 0, Overload{}}, // the round trip to a distant leader
	} {
		if p.note(step.commit, step.apply, now.Add(time.Duration(i)*relievedFor)); p.Overload() != step.want {
			t.Errorf("step %d: %+v, want %+v", i, p.Overload(), step.want)
		}
	}
}
