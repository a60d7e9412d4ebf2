package xsilink

import (
	"context"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// While the server throttles a class of requests, package xsi withholds them. Clients' requests
// then fail at once with resourceBusy; the link's own work waits here.

// throttleKey finds a server's xsi.Throttle in driver.Link.Memory.
type throttleKey string

// throttled logs the start of a back-off.
func (l *link) throttled(class xsi.Class, wait time.Duration) {
	l.log.Warn("switch is throttling requests: backing off", "class", class.String(), "pause", wait)
}

// afterBackOff is later for requests that can wait until none of some classes is throttled. They
// take no place in the request window meanwhile.
func (l *link) afterBackOff(class driver.Class, needs []xsi.Class, run func(ctx context.Context), drop func(err error)) {
	l.later(class, func(ctx context.Context) {
		wait := l.backOff(needs...)
		if wait == 0 {
			run(ctx)
			return
		}
		l.Go(func() {
			if l.Pause(wait) {
				l.afterBackOff(class, needs, run, drop)
			} else if drop != nil {
				l.InTurn(func() { drop(driver.ErrNotWritten) })
			}
		})
	}, drop)
}

// backOff returns how long the last of some classes is still throttled.
func (l *link) backOff(classes ...xsi.Class) (wait time.Duration) {
	for _, c := range classes {
		wait = max(wait, l.o.Throttle.Remaining(c))
	}
	return wait
}

// The classes that the link's own work needs. A refresh makes the server send events, which must
// be acknowledged.
var (
	forSubscribing = []xsi.Class{xsi.ClassSubscription}
	forRefreshing  = []xsi.Class{xsi.ClassSubscription, xsi.ClassEventResponse}
	forAuditing    = []xsi.Class{xsi.ClassSubscription, xsi.ClassEventResponse, xsi.ClassQuery}
	forQuerying    = []xsi.Class{xsi.ClassQuery}
)
