package links

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/factsink"
	"github.com/holdline/holdline/linkd/links/health"
)

// This file gives a connection's health its node, and acts on its verdicts.

// Reasons why a connection that works may not be active.
var (
	errDisabled = errors.New("the link was disabled")
	errMoved    = errors.New("the link's address has changed")
	errNewTLS   = errors.New("the link's TLS settings have changed")
)

// healthOwner implements health.Owner.
type healthOwner struct{ *connection }

func (o healthOwner) View() *fsm.State        { return o.link.m.o.Group.View() }
func (o healthOwner) Listen(sink driver.Sink) { o.listen(sink) }

func (o healthOwner) Settings() health.Settings {
	s := &o.link.config.Load().settings
	return health.Settings{Hot: s.Standby == Hot, RequestTimeout: s.RequestTimeout}
}

func (o healthOwner) Unwanted() error {
	switch now := o.link.config.Load(); {
	case now.Disabled:
		return errDisabled
	case o.composite() != nil: // its servers' links follow their own addresses
	case o.config.Address != now.Address:
		return errMoved
	case !o.config.sameTLS(now):
		return errNewTLS
	case o.modeChanged():
		return errModeChanged
	}
	return o.wrongPath()
}

func (o healthOwner) Released(device string) bool {
	return !o.link.m.released.end(o.config.Switch, device).IsZero()
}

func (o healthOwner) OtherCovers(since time.Time) (covers, awaited bool) {
	for _, l := range o.link.m.linksTo(o.config.Switch) {
		if s := l.status(health.WithCover); l != o.link && s.May(health.TakeOver) && s.Covers {
			return true, false
		}
	}
	return o.link.m.placer.FollowerCovers(o.config.Switch, since)
}

func (o healthOwner) ExpectsStandby() bool {
	others := slices.DeleteFunc(o.link.siblingNames(), func(name string) bool { return name == o.link.name })
	isOther := func(name string) bool { return slices.Contains(others, name) }
	return slices.ContainsFunc(localLinks{o.link.m}.Expected(), isOther) || o.link.m.placer.Expects(others)
}

func (o healthOwner) Changed() {
	o.link.wake.Raise()
	o.link.m.wake()
}

// selfCloseWait is how long a failed active link has to commit the reason and close its connection itself.
const selfCloseWait = factsink.FlushLimit + 750*time.Millisecond

// examine closes the connection if the switch refuses work on it, which makes it an ordinary lost link.
func (c *connection) examine() {
	err := c.health.Examiner.Run()
	if err == nil {
		return
	}
	if t := c.claimedTenure(); t != nil && c.duty.Load().state == Active {
		t.mailbox.Posted.Raise()
		select {
		case <-time.After(selfCloseWait):
		case <-c.conn.Done():
		}
	}
	c.close(err)
}

func refusesWork(err error) bool { return errors.Is(err, driver.ErrRefusesWork) }

// endedInRefusal reports whether a switch is without a link because its last one refused work.
func endedInRefusal(sw *fsm.Switch) bool {
	return !sw.LinkUp && strings.HasPrefix(sw.DownReason, driver.ErrRefusesWork.Error())
}

// needsExam reports whether a new connection must pass an exam before its use. A link without monitors
// needs one to replace the link in use by its priority alone.
func (l *link) needsExam() bool {
	c, refused := l.config.Load(), l.refusedEpoch.Load()
	if endedInRefusal(c.sw) || refused != 0 && refused >= c.sw.Epoch { // the leader knows of a refusal before the state does
		return true
	}
	failsBack := slices.ContainsFunc(c.siblings, func(p *fsm.Link) bool { return p.Name == c.sw.Link && p.Priority < c.Priority })
	return failsBack && c.settings.Standby != Hot
}

// requireExams puts the open links of a switch under exam, once for an epoch that ended in a refusal.
// The fault may be the switch's own, and a claim of the next link would then only repeat it.
func (m *Manager) requireExams(sw string, epoch uint64) {
	for _, l := range m.linksTo(sw) {
		last := l.refusedEpoch.Swap(epoch)
		if c := l.current.Load(); c != nil && last != epoch {
			c.health.Examiner.RequireExam()
		}
	}
}
