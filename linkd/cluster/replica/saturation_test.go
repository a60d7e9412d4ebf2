package replica

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestSaturationNeedsMostOfTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s saturation
		run := func(apply, idle time.Duration) time.Duration {
			for range 100 {
				time.Sleep(idle)
				s.begin()
				time.Sleep(apply)
				s.end(4)
			}
			return s.lasted()
		}
		if got := run(4*time.Millisecond, 6*time.Millisecond); got != 4*time.Millisecond {
			t.Errorf("applying for 40 %% of a second: saturated for %v, want only the last batch", got)
		}
		if got := run(9*time.Millisecond, time.Millisecond); got < time.Second {
			t.Errorf("applying for 90 %% of a second: saturated for %v", got)
		}
		if got := s.cost(); got < 2*time.Millisecond || got > 2250*time.Microsecond {
			t.Errorf("a command costs %v, want nearly a quarter of the latest batches' 9 ms", got)
		}
		if time.Sleep(maxIdle); s.lasted() != 0 {
			t.Errorf("idle: saturated for %v", s.lasted())
		}
	})
}
