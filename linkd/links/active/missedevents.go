package active

import (
	"context"
	"errors"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/standbyproof"
)

// A switch may stop an association's events without notice, and go on responding. Only the hot standbys
// can see that. They commit a report, which the active link confirms or denies.

const (
	// MonitorsLost is the reason of that LinkReport. Other releases compare it, so it never changes.
	MonitorsLost = "a hot standby hears events that this link doesn't bring"
	// confirmedAfter is how long the link must have had no event for that report to be true. The standby has
	// waited for longer.
	confirmedAfter = time.Second
	// copiesWait is how long after its claim a link may deliver the copies of the previous link's events. A gap
	// removes the standbys' anchors, so their report must have time to come first.
	copiesWait = standbyproof.LeaveLateAfter + 5*time.Second
)

// ErrMissesEvents ends an active link that has confirmed the report.
var ErrMissesEvents = errors.New("the link no longer delivers events that other links receive")

// missedEvents checks the standbys' reports. A standby can be wrong, if its node was behind.
type missedEvents struct {
	link *Link
	// denied is true once this node has denied the state's present report.
	denied bool
	// clearedAt is when this node last proposed to clear the link's mark.
	clearedAt time.Time
	// copiesDue is the end of copiesWait; zero: the copies have been checked.
	copiesDue time.Time
}

// step returns ErrMissesEvents if the state has a true report.
func (m *missedEvents) step(ctx context.Context, v *fsm.State) error {
	l := m.link
	stored, _ := v.Link(l.c.Name)
	m.clearMark(ctx, stored)
	m.checkCopies()
	switch {
	case stored.GetReason() != MonitorsLost:
		m.denied = false
	case m.confirms(v):
		if v.Level() >= fsm.LevelStoppedLinks {
			l.c.Sink.FactIfOpen(standbyproof.LeavingFact(v, l.c.Name))
		}
		return ErrMissesEvents
	case !m.denied:
		m.denied = true
		m.report(ctx, &fsmpb.LinkReport{Link: l.c.Name, Epoch: l.epoch, Up: true})
	}
	return nil
}

// confirms reports whether the link has had no event for long enough. One that is not being read proves nothing.
func (m *missedEvents) confirms(v *fsm.State) bool {
	sink, least := m.link.c.Sink, confirmedAfter
	if v.Level() < fsm.LevelStoppedLinks {
		least = MissedAfter
	}
	return sink.Quiet() >= least && !sink.Backlogged()
}

// clearMark commits that a link which was the last resort delivers events again.
func (m *missedEvents) clearMark(ctx context.Context, stored *fsm.Link) {
	if stored.GetEventless() == nil || time.Since(m.clearedAt) < jobRetry {
		return
	}
	if time.Since(m.link.c.Sink.LastEvent()) < jobRetry {
		m.clearedAt = time.Now()
		m.report(ctx, &fsmpb.LinkReport{Link: stored.Name, Delivers: true})
	}
}

// checkCopies reports a gap if the link had stopped its events just before its claim.
func (m *missedEvents) checkCopies() {
	c := &m.link.c
	if m.copiesDue.IsZero() {
		return
	}
	if time.Now().Before(m.copiesDue) {
		m.link.wakeAt(m.copiesDue)
		return
	}
	m.copiesDue = time.Time{}
	if len(c.Proof.Missing()) == 0 {
		return
	}
	c.Conn.RequestStatus(func() { // the copies may be unread
		if c.Conn.Err() != nil {
			return
		}
		for _, gap := range c.Proof.Missing() {
			c.Sink.FactIfOpen(gap)
		}
	})
}

func (m *missedEvents) report(ctx context.Context, r *fsmpb.LinkReport) {
	m.link.term.propose(ctx, "link report", &fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: r}})
}
