package clients

import (
	"crypto/tls"
	"errors"
	"time"

	"github.com/holdline/holdline/fsm"
)

// This file chooses the positions that the Raft log records for a connection. Neither passes the ledger's.

// joinProgress starts to commit the positions, once the attachment is active.
func (s *Session) joinProgress() {
	if s.attachment.IsActive() && s.reports == nil {
		s.reports = s.c.l.d.Progress.Join(s.ID, s.attachment.Number, s.life(), s.inherited, delivery{s.c.acknowledged(), s.c})
	}
}

// reportSent has the positions committed after a batch of n messages. Events alone need no commit for a
// client that confirms: its replay would not start at their delivered position.
func (c *Conn) reportSent(n int, onlyEvents bool) {
	switch r := c.Session.reports; {
	case r == nil:
	case onlyEvents && c.resumesFromConfirmed() && !c.Session.needsPromptPositions():
		r.sentDeferred(n)
	default:
		r.Sent(n)
	}
}

// resumesFromConfirmed reports whether the client has shown that it confirms, and would resume from its
// confirmed position however the connection ended.
func (c *Conn) resumesFromConfirmed() bool {
	return c.probesEvents() && c.confirmations.responds()
}

// needsPromptPositions reports whether more than the start of the events' replay depends on the positions.
// An explicit session also has its responses replayed, and HA peers are told apart by when they left.
func (s *Session) needsPromptPositions() bool {
	if !s.hadPeer {
		s.hadPeer = len(s.c.View().SessionsOf(s.c.l.place.Switch, s.c.client.Identity)) > 1
	}
	return s.Explicit || s.hadPeer
}

// delivery is what Progress records for a connection.
type delivery struct {
	Delivery
	c *Conn
}

// Confirmed implements confirming.
func (d delivery) Confirmed() (at fsm.Position, probed bool) {
	at, _, _ = d.c.confirmations.state()
	return at, d.c.probesEvents() && !d.c.confirmations.neverResponds()
}

// CanConfirm implements confirming.
func (d delivery) CanConfirm() bool { return !d.c.Unasking }

// readingTime is how far behind its events a client without probes is assumed to be at most.
const readingTime = 30 * time.Second

// HasRecentEvents implements confirming.
func (d delivery) HasRecentEvents() bool {
	return d.c.Unasking && d.c.confirmations.sentWithin(readingTime) && d.c.l.d.Replica.View().Level() >= fsm.LevelRecentEvents
}

// finalPositions is what the log records when the connection has ended. acknowledged is the position
// that the client's TCP has acknowledged.
func (c *Conn) finalPositions(why error, acknowledged fsm.Position) positions {
	p, _ := positionsOf(c.Session.reports.delivery)
	_, secured := c.nc.(*tls.Conn)
	_, viaProxy := socketOf(c.nc)
	switch {
	case !c.Unasking || viaProxy:
	case !secured && errors.Is(c.in.err, ErrGone):
		// Without probes, FIN is the only evidence: a host that has unread bytes sends a reset instead.
		// The end of a TLS stream precedes either.
		p.delivered, p.confirmed = acknowledged, acknowledged
	case endsService(why):
		p.confirmed = p.delivered // the replay margin applies
	}
	return p
}
