package clock

import (
	"testing"
	"testing/synctest"
	"time"
)

// A new leader applies its predecessor's last entry after the election, which takes its clock back.
func TestLogTimeRunsFromANewLeadersFirstEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewLogClock(Monotonic())
		l.Observe(1000)
		time.Sleep(3 * time.Second)
		l.NowMS()
		l.Observe(1010)
		first := l.StampMS()
		time.Sleep(time.Second)
		if passed := l.StampMS() - first; passed != 1000 {
			t.Errorf("log time advanced by %d ms in a second", passed)
		}
	})
}
