package work

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestKeyLocksDelayOnlyCallersThatShareAKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var locks KeyLocks
		began := time.Now()
		callers := [][]string{{"a"}, {"b", "a"}, {"c", "c"}}
		lockedAt := make([]time.Duration, len(callers))
		var all sync.WaitGroup
		for i, keys := range callers {
			all.Go(func() {
				defer locks.Lock(keys...)()
				lockedAt[i] = time.Since(began)
				time.Sleep(time.Second)
			})
			synctest.Wait()
		}
		all.Wait()
		if want := []time.Duration{0, time.Second, 0}; !slices.Equal(lockedAt, want) {
			t.Errorf("the callers have their locks after %v, want %v", lockedAt, want)
		}
	})
}

func TestKeyLocksInOppositeOrdersDoNotDeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var locks KeyLocks
		unlock := locks.Lock("a", "b")
		var all sync.WaitGroup
		finished := 0
		for _, keys := range [][]string{{"c", "a", "d"}, {"d", "b", "c"}} {
			all.Go(func() {
				defer locks.Lock(keys...)()
				finished++
			})
			synctest.Wait()
		}
		unlock()
		all.Wait()
		if finished != 2 {
			t.Errorf("%d callers have finished, want 2", finished)
		}
	})
}
