package xsisubs

import (
	"context"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/transport/xsi"
)

// renewRetry follows a renewal that has failed.
const renewRetry = 30 * time.Second

// Renewals has the times at which subscriptions have used half of their grants. It is safe for concurrent use.
type Renewals struct {
	changed work.Signal

	mu  sync.Mutex
	due xsi.Renewals
}

// NewRenewals returns an empty schedule.
func NewRenewals() *Renewals { return &Renewals{changed: work.NewSignal()} }

// Granted takes the response to a subscription or a refresh. key is the caller's name for the subscription.
func (r *Renewals) Granted(key string, x *xsi.Subscription) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if x.Expires != nil {
		r.due.Granted(key, *x.Expires, time.Now())
		r.changed.Raise()
	}
}

// Forget ends a subscription's renewals.
func (r *Renewals) Forget(key string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.due.Forget(key)
}

// Run calls renew for each subscription that is due, until ctx ends. It repeats the call unless Granted follows.
func (r *Renewals) Run(ctx context.Context, renew func(key string)) {
	for ctx.Err() == nil {
		key, wait := r.next()
		if wait <= 0 {
			renew(key)
			continue
		}
		select {
		case <-time.After(wait):
		case <-r.changed:
		case <-ctx.Done():
		}
	}
}

// next returns the next subscription and the time until it is due. It postpones one that is due by renewRetry.
func (r *Renewals) next() (key string, wait time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	key, at, ok := r.due.Next()
	if !ok {
		return "", time.Hour
	}
	wait = time.Until(at)
	if wait <= 0 {
		r.due.Retry(key, time.Now().Add(renewRetry))
	}
	return key, wait
}
