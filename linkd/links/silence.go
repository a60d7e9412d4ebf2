package links

import (
	"context"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/placement"
)

// This file shows a silent connection the switch's other connections. Package silence decides when it ends.

// silencePoll is how often a silent connection's state is read.
const silencePoll = 50 * time.Millisecond

// followSilences runs until the connection ends.
func (c *connection) followSilences(ctx context.Context) {
	for {
		select {
		case <-c.silence.Noticed():
			c.followSilence(ctx)
		case <-c.conn.Done():
			return
		}
	}
}

// followSilence logs one silence, and sends scouts once it needs them.
func (c *connection) followSilence(ctx context.Context) {
	m, first := c.link.m, c.silence.State()
	if first.Silent == 0 || c.conn.Err() != nil {
		return
	}
	m.log.Warn("link silent: holding requests until the switch responds", "link", c.link.name)
	m.wake()
	defer m.wake()
	hasResumed := func(s silence.State) bool { return s.Heard.After(first.Heard) }
	s := c.awaitSilenceState(func(s silence.State) bool { return hasResumed(s) || s.NeedsScout })
	if s.NeedsScout {
		scouting, stop := context.WithCancel(ctx)
		defer stop()
		c.silence.NoneResponds()
		m.wg.Go(func() { c.sendScouts(scouting) })
		s = c.awaitSilenceState(hasResumed)
	}
	if hasResumed(s) {
		m.log.Info("link responds again", "link", c.link.name, "after", s.Heard.Sub(first.Heard).Round(time.Millisecond).String())
	}
}

// awaitSilenceState returns the first state that passes a test, or the zero value if the connection ends.
func (c *connection) awaitSilenceState(test func(silence.State) bool) silence.State {
	for {
		if s := c.silence.State(); test(s) {
			return s
		}
		select {
		case <-time.After(silencePoll):
		case <-c.conn.Done():
			return silence.State{}
		}
	}
}

// compareSilence gives a survey's evidence to the connection, or to those of a carrier's servers.
func (c *connection) compareSilence(s placement.Survey) {
	if s.Term == 0 { // it is a single request, whose lack of evidence does not mean that no link responds
		return
	}
	others, works := s.Switches[c.config.Switch]
	c.noteOthers(others, works)
	for name, l := range c.link.serverLinks() {
		if server := l.current.Load(); server != nil {
			heard, works := s.ServersHeard[name]
			server.noteOthers(placement.Activity{Heard: heard}, works)
		}
	}
}

func (c *connection) noteOthers(others placement.Activity, works bool) {
	switch {
	case c.silence == nil:
	case works:
		c.silence.OtherResponded(others.Heard, others.Steady)
	default:
		c.silence.NoneResponds()
	}
}

// Silence implements health.Owner. A carrier has resumed when any of its servers has, and is holding or expected
// while all are.
func (c *connection) Silence() silence.State {
	if c.composite() == nil {
		s := c.silence.State()
		s.Expected = s.Expected && c.receivesEvents()
		return s
	}
	var states []silence.State
	for _, l := range c.link.serverLinks() {
		if server := l.current.Load(); server != nil {
			states = append(states, server.silence.State())
		}
	}
	all := silence.State{Holding: len(states) > 0, Expected: len(states) > 0}
	for _, s := range states {
		all.Holding = all.Holding && s.Holding
		all.Expected = all.Expected && s.Expected
		if s.Resumed.After(all.Resumed) {
			all.Resumed = s.Resumed
		}
	}
	return all
}

// resumedAt is phase.Observation.Resumed.
func (c *connection) resumedAt() time.Time {
	s := c.silence.State()
	if s.Silent > 0 {
		return time.Now()
	}
	return s.Resumed
}

// receivesEvents is false for a standby that needs monitors and has none. Waiting for it could save no event.
func (c *connection) receivesEvents() bool {
	return !c.proof.Traits().OwnMonitors || c.duty.Load().epoch != 0 || c.conn.Info().Monitors > 0
}

// Expected implements placer.Local.
func (m localLinks) Expected() (names []string) {
	for _, l := range m.all() {
		c := l.shown().current.Load()
		if c != nil && c.silence.State().Expected && c.health.Status(health.WithCover).CoversIfResumed {
			names = append(names, l.name)
		}
	}
	return names
}

// linksToAwait lists the links whose silent standbys could have events that this connection will never receive.
func (c *connection) linksToAwait() (names []string) {
	if c.composite() != nil || c.proof.Continues(c.link.m.o.Group.View()) { // each server waits by itself
		return nil
	}
	return c.link.siblingNames()
}

// siblingNames lists the links of the switch, including this one.
func (l *link) siblingNames() (names []string) {
	for _, sibling := range l.config.Load().siblings {
		names = append(names, sibling.Name)
	}
	return names
}
