package ownset

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

var errOverload = &xsi.StatusError{Status: http.StatusServiceUnavailable}

// admitted counts the single requests that a pace permits within a time, up to a limit.
func admitted(p *pace, within time.Duration, limit int) (n int) {
	for end := time.Now().Add(within); n < limit && time.Now().Before(end); n++ {
		p.wait(context.Background(), 1)
	}
	return n
}

func TestOverloadHalvesTheRateOnceASecondAndItRecovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPace()
		want := func(least, most int) {
			t.Helper()
			if n := admitted(p, time.Second, 10000); n < least || n > most {
				t.Errorf("%d requests in a second, want %d to %d", n, least, most)
			}
		}
		admitted(p, time.Second, 200)
		p.note(errOverload)
		p.note(errOverload)
		want(100, 105)
		p.note(errOverload)
		want(50, 55)
		time.Sleep(doubleEvery)
		want(105, 120)
		time.Sleep(6 * doubleEvery)
		want(10000, 10000)
	})
}

func TestOverloadOfOtherWorkDoesNotSlowAnIdleStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPace()
		admitted(p, time.Second, 10)
		time.Sleep(2 * paceWindow)
		p.note(errOverload)
		if n := admitted(p, time.Millisecond, 1000); n != 1000 {
			t.Errorf("only %d requests were permitted", n)
		}
	})
}

func TestActiveLinksRefreshDoesNotWaitForThePace(t *testing.T) {
	withCover(t, func(r *rig) {
		feed := r.claim()
		r.set.pace.wait(r.Context(), 2*minRate)
		r.set.pace.note(errOverload)
		began := time.Now()
		r.must(feed.Refresh(r.Context(), target.User))
		r.wantItems(feed, "Subscription")
		if waited := time.Since(began); waited > 0 {
			r.Errorf("the refresh waited for %v", waited)
		}
	})
}

func TestNodeWithTheFeedIsNotPaced(t *testing.T) {
	withCover(t, func(r *rig) {
		p := r.set.pace
		p.wait(r.Context(), 2*minRate)
		p.note(errOverload)
		feed := r.claim()
		if n := admitted(p, time.Millisecond, 1000); n != 1000 {
			r.Errorf("with the feed, only %d requests were permitted", n)
		}
		feed.Close()
		if n := admitted(p, time.Second, 1000); n > 2*minRate {
			r.Errorf("without the feed, %d requests were permitted", n)
		}
	})
}
