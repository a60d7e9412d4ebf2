package xsi

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"
)

// Class is a kind of request. A server may throttle one class and serve the others.
type Class int

// The classes.
const (
	ClassHeartbeat     Class = iota
	ClassEventResponse       // EventChannel.Respond
	ClassChannel             // opening, renewing and deleting channels; application controllers
	ClassSubscription        // creating, refreshing and deleting subscriptions
	ClassListing             // reading channel sets and subscriptions
	ClassQuery               // reading a user's calls and services
	ClassControl             // call control, at queues and route points too, and changes to services
	classes
)

func (c Class) String() string {
	return [classes]string{"heartbeats", "event responses", "channels", "subscriptions", "listings", "queries", "call control"}[c]
}

func (q request) class(ctx context.Context) Class {
	switch user := strings.HasPrefix(q.path, actionsPath+"/user/"); {
	case strings.HasPrefix(q.path, actionsPath+"/routepoint/"), strings.HasPrefix(q.path, actionsPath+"/callcenter/"), user && ctx.Value(control{}) != nil:
		return ClassControl
	case user && q.method == http.MethodGet:
		return ClassQuery
	case user:
		return ClassControl
	case q.method == http.MethodGet:
		return ClassListing
	case q.path == eventsPath+"/channel/eventresponse":
		return ClassEventResponse
	case strings.HasPrefix(q.path, eventsPath+"/channel/") && strings.HasSuffix(q.path, "/heartbeat"):
		return ClassHeartbeat
	case q.path == asyncPath, strings.HasPrefix(q.path, eventsPath+"/channel/"), strings.HasPrefix(q.path, actionsPath):
		return ClassChannel
	}
	return ClassSubscription
}

// firstBackOff is the pause after a refusal without Retry-After. It doubles with each further
// refusal, up to longestBackOff.
const firstBackOff = 50 * time.Millisecond

// longestBackOff is short for call control, which has a deadline and shares the account's limit with work
// that can wait. Longer pauses would leave it too few attempts.
func (c Class) longestBackOff() time.Duration {
	if c == ClassControl {
		return 400 * time.Millisecond
	}
	return retryDefault
}

// Throttle holds the back-off from one server. After a 429 or 503, requests of that class are
// withheld until Retry-After has passed, for at most 5 minutes. The zero value is ready for use,
// and the clients of one server should share it. A nil Throttle withholds nothing.
type Throttle struct {
	mu      sync.Mutex
	classes [classes]backOff
}

type backOff struct {
	until  time.Time
	step   time.Duration // the last pause without Retry-After; 0: none since the last success
	status int           // of the last refusal; 0: none since the last success
}

// Remaining returns how long requests of a class are still withheld.
func (t *Throttle) Remaining(c Class) time.Duration {
	wait, _ := t.remaining(c)
	return wait
}

func (t *Throttle) remaining(c Class) (wait time.Duration, status int) {
	if t == nil {
		return 0, 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return max(0, time.Until(t.classes[c].until)), t.classes[c].status
}

// note records a response. If the response starts a period of throttling, it returns the pause.
func (t *Throttle) note(c Class, r *http.Response) (first time.Duration) {
	if t == nil {
		return 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	b, now := &t.classes[c], time.Now()
	paused := now.Before(b.until) // then the request was sent before the pause began
	if r.StatusCode != http.StatusTooManyRequests && r.StatusCode != http.StatusServiceUnavailable {
		if !paused {
			*b = backOff{}
		}
		return 0
	}
	wait := min(parseRetryAfter(r.Header.Get("Retry-After")), retryMost)
	if wait == 0 && !paused {
		b.step = min(max(2*b.step, firstBackOff), c.longestBackOff())
		wait = b.step
	}
	if b.status == 0 {
		first = wait
	}
	if b.status = r.StatusCode; now.Add(wait).After(b.until) {
		b.until = now.Add(wait)
	}
	return first
}

// admit returns the error of a request that must be withheld.
func (t *Throttle) admit(ctx context.Context, q request) error {
	wait, status := t.remaining(q.class(ctx))
	if wait == 0 || ctx.Value(exempt{}) != nil {
		return nil
	}
	return &StatusError{Method: q.method, Path: q.path, Status: status, RetryAfter: wait, withheld: true}
}

type (
	exempt  struct{}
	control struct{}
	resend  struct{}
	obeyed  struct{}
)

// ForCallControl returns a context whose queries count as call control, because they are a step of
// it. A back-off from other queries then does not withhold them.
func ForCallControl(ctx context.Context) context.Context {
	return context.WithValue(ctx, control{}, true)
}

// Unthrottled returns a context whose requests are sent even during a back-off. It is for the
// single request that undoes the first half of a refused operation.
func Unthrottled(ctx context.Context) context.Context { return context.WithValue(ctx, exempt{}, true) }

// WithResend returns a context whose requests are sent again after an ErrOverload. If that error leaves open whether
// the request was carried out (NotObeyed), only a query or a request that sets a state is repeated. again receives
// the error. It must wait for the back-off, or return false.
func WithResend(ctx context.Context, again func(overload error) bool) context.Context {
	return context.WithValue(ctx, resend{}, again)
}

// WithObeyed returns a context that calls note after each request that has succeeded and is not a query.
func WithObeyed(ctx context.Context, note func()) context.Context {
	return context.WithValue(ctx, obeyed{}, note)
}

// Withheld reports whether a Throttle kept a request from being sent. Such an error is also an
// ErrOverload.
func Withheld(err error) bool {
	status, ok := errors.AsType[*StatusError](err)
	return ok && status.withheld
}
