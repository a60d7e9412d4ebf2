package links

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/selection"
)

// deniedWait is the pause after a wrong password. FreePBX bans a host after eight failed logins in ten
// minutes, and there are three nodes.
const deniedWait = 4 * time.Minute

// refusalPause is the pause between two attempts on a link that refuses work, while the switch has no other.
const refusalPause = 2 * time.Second

// budgetPoll is how often a link asks for one of a trial's associations.
const budgetPoll = 50 * time.Millisecond

var errAborted = errors.New("the connection attempt was cancelled by a link restart")

// run opens one connection after the other, until the link is removed or ctx ends.
func (l *link) run(ctx context.Context) {
	for ctx.Err() == nil {
		c := l.config.Load()
		wanted, due := l.dialler.next(l.loginDue(), l.cold() && !c.Disabled)
		if l.cold() && l.status(health.Brief).RefusedWork { // each selection would shorten its pause
			if earliest := l.dialler.info().Failed.Add(refusalPause); due.Before(earliest) {
				due = earliest
			}
		}
		account := l.m.budgets.Of(c.Switch)
		var timer <-chan time.Time
		switch {
		case wanted == removed:
			return
		case wanted == keepClosed && c.Disabled:
			l.show(Disabled)
		case wanted == keepClosed:
			l.show(Idle)
		case time.Now().Before(due):
			timer = time.After(time.Until(due))
		case account.Open():
			l.connect(ctx, c)
			account.Close()
			l.m.rationed.Raise()
			continue
		default:
			timer = time.After(budgetPoll)
		}
		select {
		case <-timer:
		case <-l.wake:
		case <-ctx.Done():
		}
	}
}

// connect makes one attempt, and holds its connection to the end.
func (l *link) connect(ctx context.Context, c *config) {
	began := time.Now()
	conn, err := l.attempt(ctx, c)
	if err == nil {
		err = l.hold(ctx, conn)
	}
	l.noteAttempt(err, time.Since(began))
	if err != nil && !errors.Is(err, errAborted) && ctx.Err() == nil {
		l.failed(ctx, err, c.settings)
	}
}

// attempt opens a connection. It returns errAborted if hurry has cancelled it.
func (l *link) attempt(ctx context.Context, c *config) (*connection, error) {
	trying, abort := context.WithCancel(ctx)
	defer abort()
	l.dialler.begin(abort)
	conn, err := l.open(trying, c)
	if err != nil && trying.Err() != nil {
		return nil, errAborted
	}
	return conn, err
}

// failed records a failed attempt or a lost connection, and sets the pause.
func (l *link) failed(ctx context.Context, err error, s Settings) {
	f := selection.Failure{OtherWorks: !l.isServer && l.m.otherWorks(l), Jitter: rand.Float64(), RestartDelay: s.RestartDelay, ReconnectMax: s.ReconnectMax}
	pause, first := l.dialler.failed(err, &f)
	l.show(Down)

	retryLogin := l.countRejection(ctx, err)
	switch {
	case retryLogin:
		pause = max(time.Until(l.loginDue()), loginRetries[0])
	case errors.Is(err, driver.ErrDenied):
		pause = l.noteDenial(err, f.Lasted > s.ConnectTimeout)
	case refusesWork(err) && !l.config.Load().sw.LinkUp:
		pause = min(pause, refusalPause)
	case errors.Is(err, errYielded), errors.Is(err, errNotReadyOnTrial):
		pause = s.ReconnectMax
	case l.isServer && (errors.Is(err, errNotReached) || f.Lasted < serverRetry): // a proxy accepts, and closes at once
		pause = min(pause, serverRetry)
	}
	l.dialler.pause(pause)

	l.m.metrics.losses.WithLabelValues(l.name).Inc()
	log := l.m.log.Debug
	if first {
		log = l.m.log.Warn
	}
	log("link down", "link", l.name, "reason", err, "again_in", pause.Round(time.Millisecond).String())
}

// hurry raises the urgency of a link that is not open. An attempt that has taken a while starts again.
func (l *link) hurry(u urgency) {
	for _, server := range l.serverLinks() {
		server.hurry(u)
	}
	if l.current.Load() == nil && (u == despiteLogins || !l.wasJustDenied()) {
		l.dialler.hurry(u, l.config.Load().settings.ConnectTimeout/8)
		l.wake.Raise()
	}
}
