package links

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/selection"
)

// deniedWait is the pause after a wrong password. FreePBX bans a host after eight failed logins in ten
// minutes, and there are three nodes.
const deniedWait = 4 * time.Minute

// refusalPause is the pause between two attempts on a link that refuses work, while the switch has no other.
const refusalPause = 2 * time.Second

var errAborted = errors.New("the connection attempt was cancelled by a link restart")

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
	// afterPause waits for dialling.notBefore.
	afterPause urgency = iota
	// soon shortens that pause to selection.MinPause.
	soon
	// despiteLogins is an operator's restart, which also skips the wait after rejected logins.
	despiteLogins
)

// dialling is a link's state between its connections. The link's lock guards it.
type dialling struct {
	backoff selection.Backoff
	failure failure
	urgency urgency
	// began is the start of the last attempt, and notBefore the end of the pause after its failure.
	began, notBefore time.Time
	// abort cancels the attempt that is under way; nil: there is none.
	abort context.CancelFunc
}

// due returns the time of the next attempt. login is the earliest time for another login.
func (d *dialling) due(login time.Time) time.Time {
	due := d.notBefore
	if early := d.began.Add(selection.MinPause); d.urgency != afterPause && early.Before(due) {
		due = early
	}
	if d.urgency != despiteLogins && login.After(due) {
		return login
	}
	return due
}

func (d *dialling) connected() {
	*d = dialling{backoff: d.backoff.Connected(), began: d.began}
}

// run opens one connection after the other, until the link is removed or ctx ends.
func (l *link) run(ctx context.Context) {
	for ctx.Err() == nil {
		c, login := l.config.Load(), l.loginDue()
		l.mu.Lock()
		if l.use == keepClosed {
			l.dial = dialling{}
		}
		wanted, due := l.use, l.dial.due(login)
		if l.refusals.failed && l.cold() && due.Before(l.info.Failed.Add(refusalPause)) { // cold links take turns without a backoff
			due = l.info.Failed.Add(refusalPause)
		}
		l.mu.Unlock()
		var timer <-chan time.Time
		switch {
		case wanted == removed:
			return
		case wanted == keepClosed && c.Disabled:
			l.set(Disabled, 0)
		case wanted == keepClosed:
			l.set(Idle, 0)
		case time.Now().Before(due):
			timer = time.After(time.Until(due))
		default:
			l.connect(ctx, c)
			continue
		}
		select {
		case <-timer:
		case <-l.turn:
		case <-ctx.Done():
		}
	}
}

// connect makes one attempt, and holds its connection to the end.
func (l *link) connect(ctx context.Context, c *config) {
	conn, err := l.attempt(ctx, c)
	if err == nil {
		err = l.hold(ctx, conn, c)
	}
	if err != nil && !errors.Is(err, errAborted) && ctx.Err() == nil {
		l.failed(ctx, err, c.settings)
	}
}

// attempt opens a connection. It returns errAborted if retryNow has cancelled it.
func (l *link) attempt(ctx context.Context, c *config) (driver.Conn, error) {
	trying, abort := context.WithCancel(ctx)
	defer abort()
	l.mu.Lock()
	l.dial = dialling{backoff: l.dial.backoff, failure: l.dial.failure, began: time.Now(), abort: abort}
	l.mu.Unlock()
	conn, err := l.open(trying, c)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dial.abort = nil
	if err != nil && trying.Err() != nil {
		return nil, errAborted
	}
	return conn, err
}

// failed records a failed attempt or a lost connection, and sets the pause.
func (l *link) failed(ctx context.Context, err error, s Settings) {
	f := selection.Failure{OtherWorks: !l.isServer && l.m.otherWorks(l), Jitter: rand.Float64(), RestartDelay: s.RestartDelay, ReconnectMax: s.ReconnectMax}
	l.mu.Lock()
	f.Lasted = time.Since(l.dial.began)
	backoff, pause := l.dial.backoff.Failed(f)
	l.dial.backoff, l.dial.failure = backoff, kindOf(err)
	l.info.LastError, l.info.Failed = err.Error(), time.Now()
	l.info.Losses++
	l.mu.Unlock()
	l.set(Down, 0)

	retryLogin := l.countRejection(ctx, err)
	switch {
	case retryLogin:
		pause = max(time.Until(l.loginDue()), loginRetries[0])
	case errors.Is(err, driver.ErrDenied):
		pause = deniedWait + rand.N(deniedWait/4)
	case refusesWork(err) && !l.config.Load().sw.LinkUp:
		pause = min(pause, refusalPause)
	case errors.Is(err, errYielded):
		pause = s.ReconnectMax
	case l.isServer && (errors.Is(err, errNotReached) || f.Lasted < serverRetry): // a proxy accepts, and closes at once
		pause = min(pause, serverRetry)
	}
	l.mu.Lock()
	l.dial.notBefore = time.Now().Add(pause)
	l.mu.Unlock()

	l.m.metrics.losses.WithLabelValues(l.name).Inc()
	log := l.m.log.Debug
	if backoff.Failures == 1 {
		log = l.m.log.Warn
	}
	log("link down", "link", l.name, "reason", err, "again_in", pause.Round(time.Millisecond).String())
}

func kindOf(err error) failure {
	switch {
	case errors.Is(err, driver.ErrDenied):
		return denied
	case errors.Is(err, errNotReached) || errors.As(err, new(passwordError)):
		return unreached
	}
	return dropped
}

// retryNow ends the pause of a link that is not open.
func (l *link) retryNow() { l.hurry(soon) }

// hurry raises the urgency of a link that is not open. An attempt that has taken a while starts again.
func (l *link) hurry(u urgency) {
	for _, server := range l.serverLinks() {
		server.hurry(u)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conn != nil {
		return
	}
	l.dial.urgency = max(l.dial.urgency, u)
	l.dial.failure = noFailure
	l.dial.backoff.Failures = 0
	if l.dial.abort != nil && time.Since(l.info.Since) >= l.config.Load().settings.ConnectTimeout/8 {
		l.dial.abort()
	}
	l.poke()
}

func (l *link) lastFailure() failure {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.dial.failure
}

// failedNow reports whether the link has failed, and has not been open since.
func (l *link) failedNow() bool { return l.lastFailure() != noFailure }
