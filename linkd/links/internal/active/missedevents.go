package active

import (
	"context"
	"errors"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// A switch may stop an association's events without notice, and go on responding. Only the hot standbys
// can see that. They commit a report, which the active link confirms or denies.

const (
	// MonitorsLost is the reason of that LinkReport. Other releases compare it, so it never changes.
	MonitorsLost = "a hot standby hears events that this link doesn't bring"
	// MissedAfter is the age from which a standby's event counts as missed by the active link.
	MissedAfter = 10 * time.Second
)

// ErrMissesEvents ends an active link that has confirmed the report.
var ErrMissesEvents = errors.New("the link no longer delivers events that other links receive")

// missedEvents checks the standbys' reports. A standby can be wrong, if its node was behind.
type missedEvents struct {
	link *Link
	// denied is true once this node has denied the state's present report.
	denied bool
}

// step returns ErrMissesEvents if the state has a true report.
func (m *missedEvents) step(ctx context.Context, v *fsm.State) error {
	l := m.link
	stored, _ := v.Link(l.c.Name)
	switch {
	case stored.GetReason() != MonitorsLost:
		m.denied = false
	case l.c.Sink.Quiet() >= MissedAfter && !l.c.Sink.Backlogged(): // a link that is not being read proves nothing
		return ErrMissesEvents
	case !m.denied:
		m.denied = true
		m.report(ctx, &fsmpb.LinkReport{Link: l.c.Name, Epoch: l.epoch, Up: true})
	}
	return nil
}

func (m *missedEvents) report(ctx context.Context, r *fsmpb.LinkReport) {
	m.link.term.propose(ctx, "link report", &fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: r}})
}
