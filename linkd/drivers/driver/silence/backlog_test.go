package silence

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestBacklogReachesBackToTheSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := New(Tolerance{})
		respond := func() { w.Responded(time.Now()) }
		for _, s := range []struct {
			name       string
			do         func()
			wait, want time.Duration
		}{
			{"probed", w.Probed, time.Second, 0},
			{"silent", w.Probed, 9 * time.Second, 11 * time.Second},
			{"just resumed", respond, time.Second, 12 * time.Second},
			{"silent again", w.Probed, 10 * time.Second, 22 * time.Second},
			{"resumed again", respond, time.Second, 23 * time.Second},
			{"caught up", respond, catchUp, 0},
		} {
			s.do()
			time.Sleep(s.wait)
			if got := w.BacklogAge(); got != s.want {
				t.Errorf("%s: the backlog's age is %s, want %s", s.name, got, s.want)
			}
		}
	})
}
