package webhook

import (
	"math/rand/v2"
	"net/http"
	"time"
)

const (
	firstPause    = 500 * time.Millisecond
	outagePause   = 30 * time.Second // the longest while the receiver is unavailable
	rejectedPause = 5 * time.Minute  // the longest for a message that it rejects
	// outageLanes is how many lanes in a row must find the receiver unavailable until it counts as down.
	outageLanes = 16
)

// pause is the wait after a number of failures. It doubles up to longest.
func pause(failures int, longest time.Duration) time.Duration {
	d := min(firstPause<<min(failures-1, 10), longest)
	return d - jitter(d)
}

// jitter is a random part of d, up to a fifth, which spreads the retries of messages that failed together.
func jitter(d time.Duration) time.Duration { return rand.N(d/5 + 1) }

// breaker limits the requests to a receiver that is down to one probe at a time.
type breaker struct {
	lanes     int // that have found the receiver unavailable since its last other response
	probes    int // that have failed
	nextProbe time.Time
	deferred  time.Time // the end of the receiver's Retry-After
}

func (b *breaker) open() bool { return b.lanes >= outageLanes }

// resume is the earliest time for the next request.
func (b *breaker) resume() time.Time { return latest(b.nextProbe, b.deferred) }

// close follows a response that shows the receiver to be up.
func (b *breaker) close() { *b = breaker{deferred: b.deferred} }

// fail takes a lane's latest failure. One that the receiver singles out is no sign of an outage.
func (b *breaker) fail(f *failure, now time.Time) {
	if !f.last.unavailable() {
		b.close()
		return
	}
	overloaded := f.last.status == http.StatusTooManyRequests
	if overloaded || !f.singledOut {
		b.deferred = latest(b.deferred, now.Add(f.last.retryAfter+jitter(f.last.retryAfter)))
	}
	if !f.unavailable {
		f.unavailable = true
		if b.lanes++; overloaded {
			b.lanes = outageLanes
		}
	}
	if b.open() && !now.Before(b.nextProbe) {
		b.probes++
		b.nextProbe = now.Add(pause(b.probes, outagePause))
	}
}
