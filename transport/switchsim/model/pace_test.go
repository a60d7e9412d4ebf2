package model

import (
	"testing"
	"time"
)

// shortestPause plays traffic, and returns the shortest time between two actions on one call. The events
// of one action have one time.
func shortestPause(t *testing.T, pace time.Duration) time.Duration {
	m := testModel(t, Options{Seed: 3, Agents: 20, Rate: 4, Pace: pace})
	m.until(epoch.Add(10 * time.Minute))
	shortest, mergers, last := time.Hour, 0, map[CallID]time.Time{}
	for _, ev := range m.Events() {
		if ev.Secondary.Call != 0 {
			mergers++
		}
		for _, call := range []CallID{ev.Conn.Call, ev.Secondary.Call} {
			if before, ok := last[call]; ok && call != 0 && ev.At.After(before) {
				shortest = min(shortest, ev.At.Sub(before))
			}
			last[call] = ev.At
		}
	}
	if mergers == 0 {
		t.Errorf("pace %v: the traffic has no transfer or conference", pace)
	}
	return shortest
}

func TestTrafficKeepsItsPace(t *testing.T) {
	const pace = 500 * time.Millisecond
	if got := shortestPause(t, pace); got < pace {
		t.Errorf("two actions on a call are %v apart, want at least %v", got, pace)
	}
	if got := shortestPause(t, 0); got >= pace {
		t.Errorf("without a pace, actions are already %v apart", got)
	}
}
