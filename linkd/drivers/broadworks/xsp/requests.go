package xsp

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// While the server throttles a class of requests, package xsi withholds them. These are the classes that the
// link's own work waits for. A refresh makes the server send events, which must be acknowledged.
var (
	ForSubscribing = []xsi.Class{xsi.ClassSubscription}
	ForRefreshing  = []xsi.Class{xsi.ClassSubscription, xsi.ClassEventResponse}
	ForAuditing    = []xsi.Class{xsi.ClassSubscription, xsi.ClassEventResponse, xsi.ClassQuery}
	ForQuerying    = []xsi.Class{xsi.ClassQuery}
)

// Later calls run when it is its turn. run may send several requests, one after the other. If its turn never
// comes, drop is called instead, unless that is nil.
func (c *Conn) Later(class driver.Priority, run func(ctx context.Context), drop func(err error)) {
	c.Enqueue(class, func() {
		c.Go(func() {
			run(c.Context())
			c.Release(class)
		})
	}, drop)
}

// AfterBackOff is Later for requests that can wait until none of some classes is throttled. They
// take no place in the request window meanwhile.
func (c *Conn) AfterBackOff(class driver.Priority, needs []xsi.Class, run func(ctx context.Context), drop func(err error)) {
	c.Later(class, func(ctx context.Context) {
		wait := c.BackOff(needs...)
		if wait == 0 {
			run(ctx)
			return
		}
		c.Go(func() {
			if c.Sleep(wait) {
				c.AfterBackOff(class, needs, run, drop)
			} else if drop != nil {
				c.WithEventLock(func() { drop(driver.ErrNotSent) })
			}
		})
	}, drop)
}

// BackOff returns how long the last of some classes is still throttled.
func (c *Conn) BackOff(classes ...xsi.Class) (wait time.Duration) {
	for _, class := range classes {
		wait = max(wait, c.o.Throttle.Remaining(class))
	}
	return wait
}

// logBackOff logs the start of a back-off.
func (c *Conn) logBackOff(class xsi.Class, wait time.Duration) {
	c.Log.Warn("switch is throttling requests: backing off", "class", class.String(), "pause", wait)
}

// Await is AfterBackOff for a caller that waits. If the wait ends early, it withdraws the request, or returns
// ErrNoResponse because send has begun. send may then still be running.
func (c *Conn) Await(ctx context.Context, class driver.Priority, send func(context.Context) error) error {
	result := make(chan error, 1)
	var decided atomic.Bool // by sending or by withdrawing, whichever comes first
	sendUnlessWithdrawn := func(ctx context.Context) {
		if !decided.Swap(true) {
			result <- send(ctx)
		}
	}
	c.AfterBackOff(class, ForRefreshing, sendUnlessWithdrawn, func(err error) { result <- err })
	var cause error
	select {
	case err := <-result:
		return err
	case <-c.Done():
		cause = driver.ErrClosed
	case <-ctx.Done():
		cause = ctx.Err()
	}
	if sent := decided.Swap(true); sent {
		return fmt.Errorf("%w: %w", ErrNoResponse, cause)
	}
	return cause
}

// Observe takes the start and the result of a request, and returns the result. If the server has lost the channel
// set, the connection ends, however alive its channels seem.
func (c *Conn) Observe(began time.Time, err error) error {
	if errors.Is(err, xsi.ErrChannelSetGone) {
		c.End(err)
	}
	c.NoteResponse(err)
	if !xsi.Withheld(err) {
		c.CountRequest()
		c.RecordRTT(time.Since(began))
	}
	return err
}
