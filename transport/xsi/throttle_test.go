package xsi

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"
)

const versionsPath = eventsPath + "/versions"

func TestThrottleWithholdsOneClass(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		sent, retryAfter := 0, "12"
		r.serve("xsp:80").replace(versionsPath, func(w http.ResponseWriter, _ *http.Request) {
			sent++
			w.Header().Set("Retry-After", retryAfter)
			w.WriteHeader(http.StatusTooManyRequests)
		})
		throttle, periods := new(Throttle), 0
		c := r.client("http://xsp", func(o *Options) { o.Throttle, o.Throttled = throttle, func(Class, time.Duration) { periods++ } })
		for i := range 12 {
			if _, err := c.Versions(t.Context()); !errors.Is(err, ErrOverload) || !NotObeyed(err) || Withheld(err) != (i > 0) {
				t.Errorf("after %d s: %v", i, err)
			}
			if err := c.User("a").Hold(t.Context(), "1"); Withheld(err) {
				t.Errorf("call control: %v", err)
			}
			time.Sleep(time.Second)
		}
		retryAfter = ""
		for _, ms := range []time.Duration{50, 100, 200, 400, 800, 1600, 3200, 5000, 5000} {
			_, _ = c.Versions(t.Context())
			if got := throttle.Remaining(ClassListing); got != ms*time.Millisecond {
				t.Errorf("pause %v, want %d ms", got, ms)
			}
			time.Sleep(ms * time.Millisecond)
		}
		_, _ = c.Versions(t.Context())
		_, _ = c.Versions(Unthrottled(t.Context()))
		if sent != 12 || periods != 1 {
			t.Errorf("%d requests sent in %d periods, want 12 in 1", sent, periods)
		}
	})
}

// A request is repeated after 401 only if the credentials have changed meanwhile, and only once.
func TestTokenReplacedInFlight(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		var seen []string
		token, next := "a", map[string]string{"a": "b", "b": "c", "c": "c"}
		r.serve("xsp:80").replace(versionsPath, func(w http.ResponseWriter, q *http.Request) {
			seen, token = append(seen, q.Header.Get("Authorization")), next[token]
			w.WriteHeader(http.StatusUnauthorized)
		})
		c := r.client("http://xsp", func(o *Options) { o.Credentials = func(context.Context) (string, error) { return token, nil } })
		for range 2 {
			if _, err := c.Versions(t.Context()); !errors.Is(err, ErrUnauthorized) {
				t.Error(err)
			}
		}
		equal(t, "tokens", seen, []string{"a", "b", "c"})
	})
}
