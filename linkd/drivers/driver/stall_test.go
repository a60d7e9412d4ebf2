package driver

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestStuckLinkEndsAlthoughTheLogMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, began := NewBase(Limits{Stall: 10 * time.Second}), time.Now()
		defer l.Wait()
		l.SetProgress(func() uint64 { return uint64(time.Since(began)) })
		l.HandleMessage(func() { <-l.Done() })
		if !errors.Is(l.Err(), ErrStalled) || time.Since(began).Round(time.Second) != time.Minute {
			t.Errorf("%v after %v, want a stall after a minute", l.Err(), time.Since(began))
		}
	})
}
