package links

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// A switch with one link may reject a login without a reason while it still counts a dead association.
// That cannot be told from a wrong password, which locks the account if it is repeated. So the leader
// counts such rejections in the state, and every node waits according to that count.

// loginRetries are the waits after the first rejections since a link last worked. They end within a
// minute. deniedWait follows.
var loginRetries = [...]time.Duration{4 * time.Second, 12 * time.Second, 35 * time.Second}

// deadAssociationLife is how long after the loss of a link the switch may still count its association.
const deadAssociationLife = 5 * time.Minute

// rejection is a link's last counted rejection. Only link.run uses it.
type rejection struct {
	logMS int64
	at    time.Time // by this node's clock
}

// countRejection commits an unexplained rejection of the leader's login while its switch has no working
// link, and reports whether the login is to be retried. It is only if a link has worked lately.
func (l *link) countRejection(ctx context.Context, err error) bool {
	v := l.m.o.Group.View()
	sw, _ := v.Switch(l.config.Load().Switch)
	if !errors.Is(err, driver.ErrDeniedWithoutReason) || sw.GetEpoch() == 0 || !l.m.leads() || l.m.otherWorks(l) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, loginRetries[0])
	defer cancel()
	_, err = l.m.propose(ctx, "rejected login", &fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: l.name, Rejected: true}}})
	now := l.m.o.Group.View().TimeMS() // the commit has advanced the log time
	return err == nil && (sw.LinkUp || now-sw.SinceMs < deadAssociationLife.Milliseconds())
}

// loginDue is the earliest time for the link's next login, by the rejections of all its switch's links.
// Those from before this process do not count, so that a restart tries a new password at once.
func (l *link) loginDue() time.Time {
	v := l.m.o.Group.View()
	own, _ := v.Link(l.name)
	if own.GetRejections() == 0 {
		return l.revokedLoginDue()
	}
	if r := &l.rejection; r.logMS != own.RejectedMs {
		r.logMS, r.at = own.RejectedMs, time.Now().Add(-time.Duration(v.TimeMS()-own.RejectedMs)*time.Millisecond)
	}
	count := 0
	for o := range v.Links() {
		if o.Switch == own.Switch {
			count += int(o.Rejections)
		}
	}
	switch {
	case l.rejection.at.Before(l.created):
		return time.Time{}
	case count > len(loginRetries):
		return l.rejection.at.Add(deniedWait)
	}
	return l.rejection.at.Add(loginRetries[count-1])
}

// denial is the rejection of a password as wrong.
type denial struct {
	at time.Time
	// revoked is true if it ended an open connection, as it can where each request is a login.
	revoked bool
}

func isWrongPassword(err error) bool {
	return errors.Is(err, driver.ErrDenied) && !errors.Is(err, driver.ErrDeniedWithoutReason)
}

// noteDenial records a rejected login that countRejection does not retry, and returns the pause after it.
// A revoked login gets one early retry, because a switch can reject a valid password for a moment.
func (l *link) noteDenial(err error, revoked bool) time.Duration {
	if isWrongPassword(err) {
		l.denial.Store(&denial{time.Now(), revoked})
	}
	if revoked {
		return firstRetest
	}
	return deniedWait + rand.N(deniedWait/4)
}

// standingDenial returns the denial that was the link's last failure, or nil.
func (l *link) standingDenial() *denial {
	if l.dialler.lastFailure() != denied {
		return nil
	}
	return l.denial.Load()
}

// wasJustDenied reports whether an election or a selection must not repeat the link's rejected login yet.
func (l *link) wasJustDenied() bool {
	d := l.standingDenial()
	return d != nil && time.Since(d.at) < firstRetest
}

// revokedLoginDue leaves the early retry to the leader while no link of the switch works.
func (l *link) revokedLoginDue() time.Time {
	d := l.standingDenial()
	if d == nil || !d.revoked || l.m.leads() || l.config.Load().sw.LinkUp {
		return time.Time{}
	}
	return d.at.Add(deniedWait)
}

// RetryFailed has the links that are down log in at once, because the node's credentials may have changed.
// The others test a changed password.
func (m *Manager) RetryFailed() {
	m.reloaded.Raise()
	m.retestNow(func(string) bool { return true })
	for _, l := range m.all() {
		if l.dialler.isFailing() || l.dialler.isPausing() {
			l.hurry(despiteLogins)
		}
	}
}
