package driver

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnceWaitsForTheFirstCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var once Once
		var callers sync.WaitGroup
		calls := 0
		for range 3 {
			callers.Go(func() {
				once.Do(func() { time.Sleep(time.Second); calls++ })
				if calls != 1 {
					t.Errorf("Do returned after %d calls, want 1", calls)
				}
			})
		}
		callers.Wait()
	})
}
