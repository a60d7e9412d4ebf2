package xsi

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

func TestCallControlKeepsItsAttemptsWhileOtherWorkBacksOff(t *testing.T) {
	for class, want := range map[Class]time.Duration{ClassControl: 400 * time.Millisecond, ClassSubscription: retryDefault} {
		synctest.Test(t, func(t *testing.T) {
			var throttle Throttle
			for range 10 {
				time.Sleep(throttle.Remaining(class))
				throttle.note(class, &http.Response{StatusCode: http.StatusServiceUnavailable})
			}
			if got := throttle.Remaining(class); got != want {
				t.Errorf("%v: the pause is %v, want %v", class, got, want)
			}
		})
	}
}
