package iolock

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestVirtualTimePassesWhileOthersWaitInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Mutex
		var all sync.WaitGroup
		var order []int
		began := time.Now()
		for i := range 3 {
			all.Go(func() {
				m.Lock()
				defer m.Unlock()
				time.Sleep(time.Second)
				order = append(order, i)
			})
			synctest.Wait()
		}
		all.Wait()
		if took := time.Since(began); took != 3*time.Second || !slices.Equal(order, []int{0, 1, 2}) {
			t.Errorf("three holders of a second each took %s, in the order %v", took, order)
		}
	})
}
