package crash

import (
	"testing"
	"time"
)

func TestStallsAreMeasuredAndForgotten(t *testing.T) {
	var s stalls
	now := time.Unix(1000, 0)
	for _, step := range []struct{ gap, want time.Duration }{
		{0, 0}, {pulse, 0}, {pulse + 400*time.Millisecond, 400 * time.Millisecond}, {pulse + 100*time.Millisecond, 400 * time.Millisecond},
		{spell, spell - pulse}, {pulse, spell - pulse},
	} {
		now = now.Add(step.gap)
		if s.measure(now); s.longest != step.want {
			t.Errorf("after a gap of %v: %v, want %v", step.gap, s.longest, step.want)
		}
	}
	s = stalls{beat: now, longest: time.Second, at: now.Add(-spell - time.Second)}
	if s.measure(now.Add(pulse)); s.longest != 0 {
		t.Errorf("a stall of long ago is remembered: %v", s.longest)
	}
}
