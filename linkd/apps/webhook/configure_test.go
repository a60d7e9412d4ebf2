package webhook

import (
	"net/http"
	"testing"
	"time"
)

func TestChangedWebhookContinuesWithoutLossOrDuplicates(t *testing.T) {
	inBubble(t, func(*Options) {}, func(r *rig) {
		delivered := func() int {
			r.after(time.Minute)
			r.mu.Lock()
			defer r.mu.Unlock()
			return len(r.bodies)
		}
		base := delivered()
		r.call("first")
		perCall := delivered() - base
		want := func(when string, calls int) {
			if got := delivered() - base; got != calls*perCall || got == 0 {
				r.T.Errorf("%s: %d events, want %d calls of %d", when, got, calls, perCall)
			}
		}

		r.mu.Lock()
		r.respond = func(http.ResponseWriter, string) bool { // accepts the event even if the sender gives up
			r.mu.Unlock()
			time.Sleep(2500 * time.Millisecond)
			r.mu.Lock()
			return false
		}
		r.mu.Unlock()
		r.call("during a change")
		o := r.hooks.configured()[0]
		o.Concurrency++
		r.hooks.Configure([]Options{o})
		want("changed", 2)

		r.hooks.Configure(nil)
		r.after(time.Minute)
		r.call("while removed")
		want("removed", 2)
		r.hooks.Configure([]Options{o})
		want("added again", 3)
	})
}
