package replica

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestLateness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const start = 1_800_000_000_000
		var r Replica
		for i, step := range []struct{ wait, entry, want int64 }{
			{0, 0, 0}, {1000, 1000, 0},
			{20_000, 2000, 19_000}, {0, 15_000, 6000}, {0, 21_000, 0}, // a partition heals
			{6000, 25_000, 2000}, {6000, 31_000, 0}, // log time stood still for 2 s
			{1000, 90_000, 0}, {1000, 91_000, 0}, // it catches up
		} {
			time.Sleep(time.Duration(step.wait) * time.Millisecond)
			if r.late.observe(start + step.entry); r.Late().Milliseconds() != step.want {
				t.Errorf("step %d: %s late, want %d ms", i, r.Late(), step.want)
			}
		}
	})
}

func TestLatenessOfANodeThatNeverCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const start, behind = 1_800_000_000_000, 8000
		var r Replica
		for ms := int64(0); ms < 30_000; ms += 1000 {
			r.LeaderTime(start + ms)
			if r.late.observe(start + ms - behind); r.Late().Milliseconds() != behind {
				t.Fatalf("after %d ms: %s late, want %d ms", ms, r.Late(), behind)
			}
			time.Sleep(time.Second)
		}
	})
}
