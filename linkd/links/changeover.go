package links

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/selection"
)

// reviewEvery is the period of the review of the spares.
const reviewEvery = 100 * time.Millisecond

// Reasons for leaving an active link that works.
var (
	// errChangeover has the link read until the next one is claimed.
	errChangeover = errors.New("another link is becoming active")
	errRestarted  = errors.New("restarted by an operator")
	errDisabled   = errors.New("the link was disabled")
	errMoved      = errors.New("the link's address has changed")
	errNewTLS     = errors.New("the link's TLS settings have changed")
)

// watchSpares carries out selection.Active.Review until the active link is to be left, and returns why.
func (s *switchLeader) watchSpares(ctx context.Context, active *link) error {
	claimed := time.Now()
	var r selection.Review
	for ctx.Err() == nil {
		changed := s.m.change()
		a := s.describeActive(active, claimed)
		barren := active.examiner().barren()
		a.LeaveAt, a.Barren = r.LeaveAt, len(barren) > 0
		r = a.Review(s.describeSpares(active, barren), time.Now())
		s.keepOpen(r.Open)
		for _, name := range r.Try {
			if l := s.m.link(name); l != nil {
				l.examiner().request(barren)
			}
		}
		switch {
		case r.To != "":
			s.m.log.Info("changing the active link", "switch", s.sw, "from", active.name, "to", r.To, "reason", r.Reason)
			s.target.Store(s.m.link(r.To))
			if a.Barren {
				active.distrust()
			}
			return errChangeover
		case !r.LeaveAt.IsZero() && !time.Now().Before(r.LeaveAt):
			return a.Unwanted
		}
		select {
		case <-changed:
			clock.Sleep(ctx, reviewEvery/10) // bounds the work for a link that flaps
		case <-time.After(reviewEvery):
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}

func (s *switchLeader) describeActive(l *link, claimed time.Time) selection.Active {
	c := l.config.Load()
	a := selection.Active{
		Link:              selection.Link{Name: l.name, Priority: c.Priority, Since: claimed},
		Unwanted:          l.unwanted(),
		Grace:             c.settings.ConnectTimeout,
		PartiallyDisabled: l.status().SystemStatus == fsm.StatusPartiallyDisabled,
		Requested:         nameOf(s.requested.Load()),
		Spares:            c.settings.Spares,
		AutoFailback:      c.settings.Failback == "auto",
		FailbackAfter:     c.settings.FailbackAfter,
		RestartDelay:      c.settings.RestartDelay,
	}
	if errors.Is(a.Unwanted, errCutOff) { // every link takes the same way
		a.Grace = 0
	}
	return a
}

// describeSpares returns none for a switch that allows only one association, or whose links have changed their meaning.
// barren has the devices that the active link cannot monitor, if it has no monitor at all.
func (s *switchLeader) describeSpares(active *link, barren []string) (spares []selection.Spare) {
	if active.cold() || errors.Is(active.unwanted(), errServersChanged) {
		return nil
	}
	for _, l := range s.ranked() {
		if l == active {
			continue
		}
		spare := selection.Spare{Link: l.describe(), OtherServer: strings.HasPrefix(l.status().LastError, driver.DifferentServers)}
		spare.Ready = spare.Availability == selection.Operational && l.unwanted() == nil && l.aligned()
		if spare.Ready {
			spare.Proof = l.examiner().proofFor(barren)
		}
		spares = append(spares, spare)
	}
	return spares
}

// unwanted returns why a link must not be active although it may work, or nil.
func (l *link) unwanted() error {
	c := l.config.Load()
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case c.Disabled:
		return errDisabled
	case l.composite() != nil: // its servers' links follow their own addresses
		return l.astray(c)
	case l.opened != nil && l.opened.Address != c.Address:
		return errMoved
	case l.opened != nil && !l.opened.sameTLS(c):
		return errNewTLS
	case l.conn != nil:
		return l.astray(c)
	}
	return nil
}

// Switch asks the leader to make a link the active one as soon as it is ready. It stays active until it fails.
func (m *Manager) Switch(name string) error {
	l := m.link(name)
	if l == nil {
		return fmt.Errorf("unknown link %s", name)
	}
	c := l.config.Load()
	m.mu.Lock()
	s := m.leaders[c.Switch]
	m.mu.Unlock()
	switch {
	case c.settings.SeparateServers:
		return fmt.Errorf("switch %s has separate servers, which are all read: there is no active link to change", c.Switch)
	case s == nil:
		return errors.New("this node does not hold the switch's active link: send the request to the leader")
	case c.Disabled:
		return fmt.Errorf("link %s is disabled: enable it first", name)
	case l.cold():
		return fmt.Errorf("switch %s permits only one association: disable the active link instead", s.sw)
	}
	s.requested.Store(l)
	l.retryNow()
	m.wake()
	return nil
}

// Restart closes this node's connection of a link and opens it again. If the link is
// active, a spare takes over.
func (m *Manager) Restart(name string) error {
	l := m.link(name)
	if l == nil {
		return fmt.Errorf("unknown link %s", name)
	}
	m.log.Info("link restart requested by an operator", "link", name)
	l = l.shown()
	l.mu.Lock()
	conn := l.conn
	l.mu.Unlock()
	if conn != nil {
		l.close(conn, errRestarted)
	} else {
		l.hurry(despiteLogins)
	}
	return nil
}
