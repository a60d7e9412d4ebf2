package links

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/placer"
	"github.com/holdline/holdline/linkd/links/selection"
)

// limitFailures is how many attempts must fail, directly and through every tunnel, before the leader
// assumes that the switch limits its associations.
const limitFailures = 3

// failure is the kind of a link's last failure.
type failure int

const (
	// noFailure means that nothing has failed since the link was last wanted, retried or connected.
	noFailure failure = iota
	// unreached means that no TCP connection came about.
	unreached
	// dropped means that a connection ended, during its association or later.
	dropped
	// denied means that the switch rejected the password.
	denied
)

// urgency says how soon the next attempt is wanted.
type urgency int

const (
	// afterPause waits for attempts.notBefore.
	afterPause urgency = iota
	// soon shortens that pause to selection.MinPause.
	soon
	// despiteLogins is an operator's restart, which also skips the wait after rejected logins.
	despiteLogins
)

func kindOf(err error) failure {
	switch {
	case errors.Is(err, driver.ErrDenied):
		return denied
	case errors.Is(err, errNotReached) || errors.As(err, new(passwordError)):
		return unreached
	}
	return dropped
}

// dialler knows whether a link is wanted, and when its next attempt is due. It is safe for concurrent use.
type dialler struct {
	mu  sync.Mutex
	use use
	attempts
	// shown has the state, and the fields about failures.
	shown LinkInfo
}

// attempts describes the attempts since the link was last wanted.
type attempts struct {
	backoff selection.Backoff
	failure failure
	urgency urgency
	// began is the start of the last attempt, and notBefore the end of the pause after its failure.
	began, notBefore time.Time
	// abort cancels the attempt that is under way; nil: there is none.
	abort context.CancelFunc
}

func (a attempts) pauseEnd() time.Time {
	if early := a.began.Add(selection.MinPause); a.urgency != afterPause && early.Before(a.notBefore) {
		return early
	}
	return a.notBefore
}

func (d *dialler) wanted() use {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.use
}

func (d *dialler) want(u use) (changed bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.use == u || d.use == removed {
		return false
	}
	if d.use == keepClosed {
		d.failure = noFailure
	}
	d.use = u
	return true
}

// next returns the link's use, and the time of its next attempt. login is the earliest time for another
// login. It forgets the attempts of a link that is not wanted, but one that takes turns keeps its pause.
func (d *dialler) next(login time.Time, takesTurns bool) (use, time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.use != keepClosed:
	case takesTurns:
		d.failure = noFailure
	default:
		d.attempts = attempts{}
	}
	due := d.pauseEnd()
	if d.urgency != despiteLogins && login.After(due) {
		due = login
	}
	return d.use, due
}

// begin starts an attempt.
func (d *dialler) begin(abort context.CancelFunc) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.attempts = attempts{backoff: d.backoff, failure: d.failure, began: time.Now(), abort: abort}
}

func (d *dialler) connected() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.attempts = attempts{backoff: d.backoff.Connected(), began: d.began}
	d.shown.State = StandingBy
}

// failed records a failed attempt or a lost connection. It sets f.Lasted, and returns the usual pause.
func (d *dialler) failed(err error, f *selection.Failure) (pause time.Duration, first bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f.Lasted = time.Since(d.began)
	d.backoff, pause = d.backoff.Failed(*f)
	d.failure, d.abort = kindOf(err), nil
	if d.urgency == soon && isWrongPassword(err) { // raised during the attempt
		d.urgency = afterPause
	}
	d.shown.LastError, d.shown.Failed = err.Error(), time.Now()
	d.shown.Losses++
	return pause, d.backoff.Failures == 1
}

func (d *dialler) pause(pause time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.notBefore = time.Now().Add(pause)
}

// hurry raises the urgency, and cancels an attempt that has taken at least patience.
func (d *dialler) hurry(u urgency, patience time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.urgency = max(d.urgency, u)
	d.failure = noFailure
	d.backoff.Failures = 0
	if d.abort != nil && time.Since(d.shown.Since) >= patience {
		d.abort()
	}
}

func (d *dialler) lastFailure() failure {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.failure
}

// isFailing reports whether the link has failed, and has not been open since.
func (d *dialler) isFailing() bool { return d.lastFailure() != noFailure }

func (d *dialler) isPausing() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return time.Now().Before(d.pauseEnd())
}

// yieldsTurn reports whether another cold link may be opened instead. An attempt keeps its turn, because the
// switch allows one association. The first retry does not, because it can follow a loss without a pause.
func (d *dialler) yieldsTurn() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.failure != noFailure && (d.abort == nil || d.backoff.Failures <= 1)
}

func (d *dialler) summary() placer.Dialling {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.use == keepClosed:
		return placer.NotWanted
	case d.backoff.Failures < limitFailures:
	case d.failure == dropped:
		return placer.Rejected
	case d.failure == unreached:
		return placer.Unreachable
	}
	return placer.NotFailing
}

func (d *dialler) show(s State) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.shown.State != s {
		d.shown.State, d.shown.Since = s, time.Now()
	}
}

func (d *dialler) info() LinkInfo {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.shown
}
