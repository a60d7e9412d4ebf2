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
		cost            time.Duration
		who             *applicant
		demand          int
		window, waiting int
	}{
		{"the first client has the window", 0, &first, 4000, streamLimit, 1},
		{"the second has its own", 0, &second, 4000, ownWindow, 2},
		{"a desktop does not queue", 0, &desk, 1, ownWindow, 2},
		{"a slow node admits less", time.Millisecond, &first, 100, 125, 1},
		{"the second client gets the rest", time.Millisecond, &second, 4000, 25, 1},
		{"the first leaves", time.Millisecond, &first, 0, ownWindow, 1},
		{"the second follows", time.Millisecond, &second, 4000, 125, 1},
		{"and the first returns behind it", time.Millisecond, &first, 4000, ownWindow, 2},
		{"no node is too slow for any", time.Second, &second, 4000, ownWindow, 2},
	} {
		a.setCost(step.cost)
		if got := a.admit(step.who, step.demand); got != step.window || a.waiting() != step.waiting {
			t.Fatalf("%s: window %d with %d waiting, want %d with %d", step.what, got, a.waiting(), step.window, step.waiting)
		}
	}
}

func TestClientThatNeverFinishesLosesItsPlace(t *testing.T) {
	c := &Conn{l: &Listener{d: Deps{Pressure: NewPressure(nil, nil)}}}
	first, second := &Session{c: c}, &Session{c: c}
	for ordinal := range uint64(turnLength) {
		if a, b := first.applyFor(4000), second.applyFor(4000); a != streamLimit || b != ownWindow {
			t.Fatalf("after %d MonitorStarts the windows are %d and %d", ordinal, a, b)
		}
		first.monitorSent(ordinal)
	}
	if a, b := first.applyFor(4000), second.applyFor(4000); a != ownWindow || b != streamLimit {
		t.Errorf("after the first client's turn the windows are %d and %d", a, b)
	}
}

func TestTimeoutsGrowWithTheLag(t *testing.T) {
	for lag, want := range map[time.Duration]time.Duration{0: 3 * time.Second, 900 * time.Millisecond: 3 * time.Second, 4 * time.Second: 15 * time.Second, time.Hour: 18 * time.Second} {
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
