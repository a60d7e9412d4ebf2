package work

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestMailboxRunsEachFunctionOnceInOrder(t *testing.T) {
	b := NewMailbox()
	var ran []int
	for i := range 3 {
		b.Post(func() { ran = append(ran, i) })
	}
	<-b.Posted
	b.Run()
	b.Run()
	if !slices.Equal(ran, []int{0, 1, 2}) {
		t.Errorf("ran %v", ran)
	}
}

func TestWaitIncludesTasksThatStartMeanwhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tasks Tasks
		began := time.Now()
		tasks.Go(func() {
			time.Sleep(time.Second)
			tasks.Go(func() { time.Sleep(time.Second) })
		})
		tasks.Wait()
		if took := time.Since(began); took != 2*time.Second {
			t.Errorf("Wait returned after %v, want 2s", took)
		}
	})
}
