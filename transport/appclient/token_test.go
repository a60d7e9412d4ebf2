package appclient

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestStreamAsksForTokensWithBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		var asked []time.Duration
		c, _ := New(Config{URLs: []string{"http://a"}, TokenFunc: func(context.Context) (string, error) {
			asked = append(asked, time.Since(began))
			return "", errors.New("the backend is down")
		}})
		ctx, cancel := context.WithTimeout(t.Context(), 40*time.Second)
		defer cancel()
		for _, err := range c.Events(ctx, Subscription{}) {
			t.Errorf("the loop received %v", err)
		}
		if got, want := fmt.Sprint(asked), "[0s 1s 3s 7s 15s 25s 35s]"; got != want {
			t.Errorf("asked at %s, want %s", got, want)
		}
	})
}

func TestRejectionsOfOneTokenShareItsRenewal(t *testing.T) {
	calls := 0
	s, _ := newTokenSource(Config{TokenFunc: func(context.Context) (string, error) {
		calls++
		return "secret", nil
	}})
	rejected, _ := s.get(t.Context())
	var requests sync.WaitGroup
	for range 10 {
		requests.Go(func() {
			s.discard(rejected)
			_, _ = s.get(t.Context())
		})
	}
	requests.Wait()
	if calls != 2 {
		t.Errorf("the function was called %d times, want 2", calls)
	}
}
