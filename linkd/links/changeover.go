package links

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/selection"
)

// reviewEvery is the period of the review of the spares.
const reviewEvery = 100 * time.Millisecond

// Reasons for leaving an active link that works.
var (
	// errChangeover has the link read until the next one is claimed.
	errChangeover = errors.New("another link is becoming active")
	errRestarted  = errors.New("restarted by an operator")
)

// watchSpares carries out selection.Active.Review until the active link is to be left, and returns why.
func (s *switchLeader) watchSpares(ctx context.Context, c *connection) error {
	claimed := time.Now()
	defer s.spares.Store(nil)
	var r selection.Review
	for ctx.Err() == nil {
		changed := s.m.change()
		status := c.health.Status(health.Brief)
		a := s.describeActive(c, status, claimed)
		a.LeaveAt, a.ForceAt = r.LeaveAt, r.ForceAt
		now := time.Now()
		spares := s.describeSpares(c.link, a, now)
		s.spares.Store(&spares)
		r = a.Review(spares, now)
		s.keepOpen(r.Open)
		for _, name := range r.Try {
			if spare := s.m.connection(name); spare != nil {
				spare.health.Examiner.RequestExam(status.Unmonitorable)
			}
		}
		for _, name := range r.TestHeadroom {
			if spare := s.m.connection(name); spare != nil {
				spare.health.Examiner.TestHeadroom()
			}
		}
		switch {
		case r.To != "":
			s.m.log.Info("changing the active link", "switch", s.sw, "from", a.Name, "to", r.To, "reason", r.Reason)
			s.target.Store(s.m.link(r.To))
			if a.LacksMonitors {
				c.link.history.Distrust()
			}
			return errChangeover
		case !r.LeaveAt.IsZero() && !now.Before(r.LeaveAt):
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

func (s *switchLeader) describeActive(inUse *connection, status health.Status, claimed time.Time) selection.Active {
	c := inUse.link.config.Load()
	a := selection.Active{
		Name: c.Name, Priority: c.Priority, Since: claimed,
		Unwanted:          status.Unwanted,
		LacksMonitors:     len(status.Unmonitorable) > 0,
		Grace:             c.settings.ConnectTimeout,
		PartiallyDisabled: inUse.conn.Status() == fsm.StatusPartiallyDisabled,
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
func (s *switchLeader) describeSpares(inUse *link, a selection.Active, now time.Time) (spares []selection.Spare) {
	if inUse.cold() || errors.Is(a.Unwanted, errServersChanged) {
		return nil
	}
	for _, l := range s.ranked() {
		if l == inUse {
			continue
		}
		status := l.status(health.Brief)
		spare := selection.Spare{
			Link:        l.describe(status),
			Ready:       status.May(health.ChangeOver),
			Proof:       status.Exam,
			OtherServer: strings.HasPrefix(l.info().LastError, driver.DifferentServers),
		}
		if a.FailbackDue(spare, now) {
			full := l.status(health.WithBacklog)
			spare.NoFailback, spare.Limited = full.Obstacle(health.FailBack), full.Path.Limited && full.Path.AwaitsCover
		}
		if l.name == a.Requested {
			spare.ExpectsCover = l.status(health.WithBacklog).ExpectsCover()
		}
		if a.LacksMonitors {
			spare.Proof = status.ExamOfUnmonitorable
		}
		spares = append(spares, spare)
	}
	return spares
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
	case m.share(c.sw) < 2 && c.sw.Link != name:
		return fmt.Errorf("the trial of switch %s leaves the leader only one association: disable the active link instead", s.sw)
	}
	s.requested.Store(l)
	l.hurry(soon)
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
	if c := l.current.Load(); c != nil {
		c.close(errRestarted)
	} else {
		l.hurry(despiteLogins)
	}
	return nil
}
