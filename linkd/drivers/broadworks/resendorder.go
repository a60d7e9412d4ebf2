package broadworks

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// All paused requests wake when a back-off ends, so two for one device could swap. A request that an overload has
// delayed therefore waits for its subject's earlier requests, and delays the later ones. Without an overload, none waits.

// subject is a device, or one call at a queue or route point, whose calls must not wait for each other.
type subject struct{ device, call string }

func (r *request) subject() subject {
	s := subject{device: cmp.Or(r.First.GetDevice(), r.Params.Device)}
	if s.device == "" || !r.users.IsPerson(s.device) {
		s.call = cmp.Or(r.First.GetCall(), r.Params.SwitchRoute)
	}
	return s
}

// resendOrder has the requests that are being carried out. It is safe for concurrent use, and its zero value is ready.
type resendOrder struct {
	// numbers counts the requests in the order of Execute.
	numbers atomic.Uint64

	mu   sync.Mutex
	open map[*ticket]struct{}
}

// ticket is a request's entry in a resendOrder.
type ticket struct {
	subject subject
	number  uint64
	// delayed is true once the request has waited because of an overload.
	delayed atomic.Bool
	// left is closed when later requests no longer wait for this one.
	left chan struct{}
}

// enter adds a request, which is delayed from the start if an earlier one is.
func (o *resendOrder) enter(s subject, number uint64) *ticket {
	o.mu.Lock()
	defer o.mu.Unlock()
	t := &ticket{subject: s, number: number, left: make(chan struct{})}
	for other := range o.open {
		if other.precedes(t) && other.delayed.Load() {
			t.delayed.Store(true)
		}
	}
	if o.open == nil {
		o.open = make(map[*ticket]struct{})
	}
	o.open[t] = struct{}{}
	return t
}

// leave removes a request, unless that has been done.
func (o *resendOrder) leave(t *ticket) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, open := o.open[t]; open {
		delete(o.open, t)
		close(t.left)
	}
}

// awaitEarlier reports whether all of the subject's earlier requests have left before a time.
func (o *resendOrder) awaitEarlier(ctx context.Context, t *ticket, until time.Time) bool {
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	for earlier := o.earlier(t); earlier != nil; earlier = o.earlier(t) {
		select {
		case <-earlier.left:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// earlier returns any request that t must wait for, or nil. One that has left waits for none.
func (o *resendOrder) earlier(t *ticket) *ticket {
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, open := o.open[t]; !open {
		return nil
	}
	for other := range o.open {
		if other.precedes(t) {
			return other
		}
	}
	return nil
}

func (t *ticket) precedes(other *ticket) bool {
	return t.subject == other.subject && t.number < other.number
}
