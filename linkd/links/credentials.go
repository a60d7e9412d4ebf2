package links

import (
	"context"
	"crypto/sha256"
	"errors"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
)

// An open connection never logs in again, so a wrong password would stay unnoticed until the next
// outage. A reload therefore tests a changed password, and a link remembers that the switch has rejected it.

const (
	// firstRetest is the pause before a rejected password is tried again, for an operator who changes the
	// switch's password after the node's. deniedWait follows.
	firstRetest = 30 * time.Second
	// retestLimit bounds one such attempt.
	retestLimit = 30 * time.Second
)

var errUntested = errors.New("no login has reached the switch")

// rejectedLogin is a rejection after which no login has succeeded on a link.
type rejectedLogin struct {
	// retest ends the pause before the next attempt. It has one slot.
	retest chan struct{}
}

// LoginError returns why this node's next login on an enabled link would fail, or nil if no reason is known.
func (m *Manager) LoginError(name string) error {
	l := m.link(name)
	if l == nil || l.config.Load().Disabled {
		return nil
	}
	sw := l.config.Load().sw
	if _, needed := m.o.Drivers.Named(sw.Protocol).Settings.(driver.PasswordSettings); needed {
		if _, err := m.password(sw.Name); err != nil {
			return err
		}
	}
	if l.shown().dialler.lastFailure() == denied || l.rejectedLogin.Load() != nil {
		return driver.ErrDenied
	}
	return nil
}

// noteLogin records the result of a login on a link. An error other than a rejection proves nothing.
func (m *Manager) noteLogin(name string, err error) {
	switch l := m.link(name); {
	case l == nil:
	case err == nil:
		if l.rejectedLogin.Swap(nil) != nil {
			m.retestNow(l.sibling)
		}
	case errors.Is(err, driver.ErrDenied):
		rejected := &rejectedLogin{retest: make(chan struct{}, 1)}
		if l.rejectedLogin.CompareAndSwap(nil, rejected) {
			m.mu.Lock()
			ctx := m.run
			m.mu.Unlock()
			m.wg.Go(func() { l.retestLogin(ctx, rejected) })
		}
	}
}

// retestNow tries the rejected logins of the selected links again.
func (m *Manager) retestNow(selected func(link string) bool) {
	for _, l := range m.all() {
		if rejected := l.rejectedLogin.Load(); rejected != nil && selected(l.name) {
			select {
			case rejected.retest <- struct{}{}:
			default:
			}
		}
	}
}

// retestLogin repeats a rejected login until one succeeds, the link is removed, or ctx ends. The links of
// a switch may lead to one server, so they share the rate at which it tolerates failed logins.
func (l *link) retestLogin(ctx context.Context, rejected *rejectedLogin) {
	for pause := firstRetest; ; {
		select {
		case <-time.After(pause):
		case <-rejected.retest:
		case <-ctx.Done():
			return
		}
		if l.rejectedLogin.Load() != rejected || l.m.link(l.name) != l {
			return
		}
		l.testLogin(ctx)
		pause = deniedWait * time.Duration(len(l.config.Load().siblings))
	}
}

// testLogin logs in beside the link's connection. A link that is down makes its own attempts instead.
func (l *link) testLogin(ctx context.Context) {
	shown := l.shown()
	c := shown.config.Load()
	if c.Disabled || shown.dialler.isFailing() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, retestLimit)
	defer cancel()
	side := l.m.sideLink(c, shown.info().Via)
	side.Password = shown.presentPassword
	result := errUntested
	side.LoggedIn = func(err error) { result = err }
	switch d := l.m.o.Drivers.Named(c.sw.Protocol); {
	case d.TestLogin != nil:
		result = d.TestLogin(ctx, side)
	case d.Discover != nil:
		_, _ = d.Discover(ctx, side, nil) // only its login counts
	}
	if result != nil && !errors.Is(result, driver.ErrDenied) {
		shown.testedPassword.Store(nil)
	}
	l.m.noteLogin(l.name, result)
}

// presentPassword returns the password for a login of the link.
func (l *link) presentPassword() (string, error) {
	password, err := l.m.password(l.config.Load().Switch)
	if err == nil {
		l.testedPassword.Store(new(sha256.Sum256([]byte(password))))
	}
	return password, err
}

// hasUntestedPassword is false after a rejection, because retestLogin then paces the attempts.
func (l *link) hasUntestedPassword() bool {
	sw := l.config.Load().sw
	if _, needed := l.m.o.Drivers.Named(sw.Protocol).Settings.(driver.PasswordSettings); !needed || l.rejectedLogin.Load() != nil {
		return false
	}
	password, err := l.m.password(sw.Name)
	tested := l.shown().testedPassword.Load()
	return err == nil && (tested == nil || *tested != sha256.Sum256([]byte(password)))
}

// checkCredentials tests changed passwords after each reload, and looks for renewed certificates, until ctx ends.
func (m *Manager) checkCredentials(ctx context.Context) {
	for {
		select {
		case <-m.reloaded:
			for _, l := range m.all() {
				if l.hasUntestedPassword() {
					l.testLogin(ctx)
				}
			}
		case <-time.After(recheckEvery):
		case <-ctx.Done():
			return
		}
		for _, l := range m.all() {
			l.recheckCertificate(ctx)
		}
	}
}
