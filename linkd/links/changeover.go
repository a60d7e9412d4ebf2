package links

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/links/driver"
)

// changeoverGap is how often the links beside the driven one are looked at.
const changeoverGap = 100 * time.Millisecond

var (
	// errChangeover ends the driving of a link for that of another one: the old one is
	// read until the new one is claimed, so that nothing is lost.
	errChangeover = errors.New("another link is becoming active")
	errRestarted  = errors.New("restarted by an operator")
	errDisabled   = errors.New("the link was disabled")
	errMoved      = errors.New("the link's address has changed")
)

// watchSpares looks after a switch's links while one of them is driven: it keeps spares
// open and tries those of a higher priority, and ends the driving, with its cause,
// when another one is to be driven.
func (s *switchLeader) watchSpares(ctx context.Context, active *link, end context.CancelCauseFunc) {
	began := time.Now()
	var due time.Time // when the link is left though no other one works; zero: it stays
	for {
		changed := s.m.change()
		if !active.cold() { // else one association is all that the switch permits
			if to, why := s.changeover(active, time.Since(began)); to != nil {
				s.m.log.Info("changing the active link", "switch", s.sw, "from", active.name, "to", to.name, "reason", why)
				s.preferred.Store(to)
				end(errChangeover)
				return
			}
		}
		if why := active.unwanted(); why == nil || !active.cold() && s.m.otherWorks(active) { // that is waited for
			due = time.Time{}
		} else if due.IsZero() && !active.cold() && why != errCutOff && slices.ContainsFunc(s.ranked(), func(l *link) bool { return l != active }) {
			due = time.Now().Add(active.config.Load().settings.ConnectTimeout) // another one may be on its way
		} else if !time.Now().Before(due) {
			end(why)
			return
		}
		select {
		case <-changed:
			clock.Sleep(ctx, changeoverGap/10) // links that come and go don't hurry it
		case <-time.After(changeoverGap):
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return
		}
	}
}

// changeover decides which links stay open, and whether another one is to be driven than
// the active one, which has been for a time.
func (s *switchLeader) changeover(active *link, driven time.Duration) (to *link, why string) {
	c := active.config.Load()
	requested, unwanted := s.requested.Load(), active.unwanted()
	open := map[string]bool{active.name: true}
	var best, next, back *link // that works; that hears the same, too; and has worked for long enough to go back to
	spares := c.settings.Spares
	if unwanted != nil {
		spares = max(spares, 1)
	}
	for _, l := range s.ranked() { // highest priority first
		if l == active {
			continue
		}
		since, up, _ := l.availability()
		aligned := up && l.unwanted() == nil && l.aligned()
		if up && best == nil {
			best = l
		}
		if aligned && next == nil {
			next = l
		}
		switch {
		case l == requested:
			open[l.name] = true
			if aligned {
				return l, "requested by an operator"
			}
		case l.priority() > c.Priority:
			open[l.name] = true
			if aligned && back == nil && time.Since(since) >= c.settings.FailbackAfter && !l.leadsElsewhere() {
				back = l
			}
		case spares == 0:
		case up:
			open[l.name] = true
			spares--
		case driven >= c.settings.RestartDelay || unwanted != nil:
			// What did not work at the choice is closed, and tried again later: a better
			// spare than those that follow, or the only one.
			open[l.name] = true
		}
	}
	s.keepOpen(open)
	switch {
	case next != nil && unwanted != nil:
		return next, unwanted.Error()
	case best != nil && active.status().SystemStatus == fsm.StatusPartiallyDisabled:
		return best, "the switch reports partiallyDisabled"
	case back != nil && c.settings.Failback == "auto" && requested != active:
		return back, fmt.Sprintf("failback: the higher-priority link has been up for %v", c.settings.FailbackAfter)
	}
	return nil, ""
}

// leadsElsewhere reports whether a link's server is not that of another link. A failback to it would
// clear all calls.
func (l *link) leadsElsewhere() bool {
	return strings.HasPrefix(l.status().LastError, driver.DifferentServers)
}

var errNewTLS = errors.New("the link's TLS settings have changed")

// unwanted says why a link is not to be driven any more, however well it works.
func (l *link) unwanted() error {
	c := l.config.Load()
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case c.Disabled:
		return errDisabled
	case l.opened != nil && l.opened.Address != c.Address:
		return errMoved
	case l.opened != nil && !l.opened.sameTLS(c):
		return errNewTLS
	case l.conn != nil:
		return l.astray(c)
	}
	return nil
}

// Switch has another link of its switch driven, until it fails. The leader does it,
// as soon as the link works; the state then says so.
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
// driven, a spare takes over.
func (m *Manager) Restart(name string) error {
	l := m.link(name)
	if l == nil {
		return fmt.Errorf("unknown link %s", name)
	}
	m.log.Info("link restart requested by an operator", "link", name)
	l.mu.Lock()
	conn := l.conn
	l.mu.Unlock()
	if conn != nil {
		l.close(conn, errRestarted)
	} else {
		l.restarted.Store(true)
		l.retryNow()
	}
	return nil
}
