package sessions

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"

	"github.com/holdline/holdline/fsm/internal/state"
)

// Several clients may have one identity, as two T-Servers on one host do. A client gets a session of
// its identity that no connection holds, or else a new one. Only a holder's own connection can show
// that it is alive. So the first OpenSession that finds held sessions has their holders probed, and
// is refused as Held. The second follows when all have responded or timed out, and lists those that
// have not.

// sameFailureMS is the time within which clients of one identity count as disconnected by the same
// failure. It equals the interval of the heartbeats that commit their positions.
const sameFailureMS = 10 * state.Second

// Candidates splits the sessions of a client's identity into free ones and those that may be held.
// Sessions whose holders have responded to the probe are in neither list.
func Candidates(s *state.Data, c *fsmpb.OpenSession) (free, held []*fsmpb.Session) {
	since := c.Since
	if since == 0 {
		since = s.Index
	}
	all := s.SessionsOf(c.Switch, c.Identity)
	for _, o := range all {
		if o.AttachedMs != 0 && o.Nonce == c.GetAttach().GetNonce() { // proposed again
			return []*fsmpb.Session{o}, nil
		}
	}
	var doubtful []*fsmpb.Session
	for _, o := range all {
		switch gone := slices.Contains(c.Gone, o.Attachment); {
		case o.AttachedMs == 0: // created for an association that has not used it yet
		case o.Attachment != 0 && o.Answered > since && !unconfirmed(s, o):
		case o.Attachment != 0 && o.Answered > since && !gone:
			doubtful = append(doubtful, o)
		case o.Attachment != 0 && !gone:
			held = append(held, o)
		case o.Behind != nil && s.TimeMS-disconnectedMS(s, o) <= sameFailureMS: // its HA peer is back, so both had disconnected
			return []*fsmpb.Session{o}, nil
		default:
			free = append(free, o)
		}
	}
	if len(free) == 0 {
		held = append(held, doubtful...)
	}
	return free, held
}

// unconfirmed reports whether a connection has taken up a session and answered no probe since. Its
// client may have left while its commands were in flight, and be the one that opens a session now.
func unconfirmed(s *state.Data, o *fsmpb.Session) bool {
	return s.Level >= state.LevelHolders && o.Resumed > 0 && o.Answered == o.AttachedAt.GetIndex()
}

// NeedsProbe reports whether one of the Holders attached after they were probed. The next OpenSession
// probes it.
func NeedsProbe(s *state.Data, o *fsmpb.Session) bool {
	return s.Level >= state.LevelHolders && o.Asked < o.Answered
}

// byName finds the session of a client that gives only its identity, or nil if it needs a new one.
// left is an earlier session for s to take up. If end is set, it is the command's result.
func (t *Sessions) byName(c *fsmpb.OpenSession) (s, left *fsmpb.Session, end *state.Result) {
	if s = t.Sessions.At(c.Own); c.Own != 0 && s == nil {
		return nil, nil, &state.Result{} // the session has ended
	}
	if c.Attach == nil || s.GetAttachedMs() != 0 {
		return s, nil, nil
	}
	left, held := t.findVacant(c)
	if held != 0 {
		r := state.Refuse("operation", state.SessionHeld, "open a session for %s: others hold its sessions, and were asked whether they are there", c.Identity)
		r.ID = held
		return nil, nil, &r
	}
	if s == nil {
		s, left = left, nil
	}
	return s, left, nil
}

// findVacant returns the session that a client comes back to, or nil. While a probe is outstanding,
// held is the log index of that probe.
func (t *Sessions) findVacant(c *fsmpb.OpenSession) (s *fsmpb.Session, held uint64) {
	free, holders := Candidates(t.Data, c)
	switch {
	case len(holders) > 0 && c.Since != 0:
		for _, o := range holders {
			if NeedsProbe(t.Data, o) {
				t.table.Edit(o, func(o *fsmpb.Session) { o.Asked = t.Index })
			}
		}
		return nil, c.Since
	case len(holders) > 0:
		for _, o := range holders {
			t.table.Edit(o, func(o *fsmpb.Session) { o.Asked = t.Index })
		}
		return nil, t.Index
	case len(free) == 0:
		return nil, 0
	}
	return t.mostRecentlyLeft(free), 0
}

// mostRecentlyLeft chooses the session that was left last, because its client is the most likely to
// return. HA peers that disconnected together cannot be told apart, so both replay from the earlier
// of their positions.
func (t *Sessions) mostRecentlyLeft(free []*fsmpb.Session) *fsmpb.Session {
	slices.SortStableFunc(free, func(a, b *fsmpb.Session) int {
		return state.PositionOf(b.Delivered).Compare(state.PositionOf(a.Delivered))
	})
	behind, n := t.deliveredTo(free[0]), 1
	for ; n < len(free) && disconnectedMS(t.Data, free[0])-disconnectedMS(t.Data, free[n]) <= sameFailureMS; n++ {
		if p := t.deliveredTo(free[n]); p.Before(behind) {
			behind = p
		}
	}
	ambiguous := t.Level >= state.LevelConfirmed && len(free) > 1 && !t.covers(behind, free)
	if n == 1 && !ambiguous {
		return free[0]
	}
	for i, s := range free[:n] {
		free[i] = t.table.Edit(s, func(s *fsmpb.Session) {
			if s.Ambiguous = s.Ambiguous || ambiguous; n > 1 {
				s.Behind = behind.Proto()
			}
		})
	}
	return free[0]
}

// peerPosition is where a monitor's replay must start for an HA peer that may take its session; nil if
// there is none. It never precedes both peers' monitors of that device, whose snapshots had those events.
func (t *Sessions) peerPosition(s *fsmpb.Session, m *fsmpb.Monitor) *fsmpb.Position {
	if s.Behind == nil || m.Device == "" || t.Level < state.LevelOneReplayRule {
		return s.Behind
	}
	earliest := state.PositionOf(m.ResumeFrom)
	for o := range t.MonitorsOn(m.Switch, m.Device) {
		if from := state.PositionOf(o.ResumeFrom); !o.Pending && t.Sessions.At(o.Session).GetIdentity() == s.Identity && from.Before(earliest) {
			earliest = from
		}
	}
	if state.PositionOf(s.Behind).Before(earliest) {
		return earliest.Proto()
	}
	return s.Behind
}

// covers reports whether a replay from a position is complete for the client of each session.
func (t *Sessions) covers(from state.Position, free []*fsmpb.Session) bool {
	return !slices.ContainsFunc(free, func(s *fsmpb.Session) bool {
		_, proven := ReadUpTo(s)
		return t.MonitorCounts.At(s.Id) > 0 && (!proven || t.deliveredTo(s).Before(from))
	})
}

// disconnectedMS is the time of the first record that a session's client has not received.
func disconnectedMS(s *state.Data, o *fsmpb.Session) int64 {
	ms := s.TimeMS
	if err := s.Feed.After(state.PositionOf(o.Delivered), func(r *fsmpb.Record) bool { ms = r.TimeMs; return false }); err != nil {
		return 0 // no longer in the feed
	}
	return ms
}

// deliveredTo is the position up to which a client has received the events of all its monitors.
// Unclaimed monitors do not count if the client stayed long enough to claim them.
func (t *Sessions) deliveredTo(s *fsmpb.Session) state.Position {
	p, _ := ReadUpTo(s)
	stayed := t.Level >= state.LevelCisco && disconnectedMS(t.Data, s)-s.AttachedMs > sameFailureMS
	for _, m := range t.MonitorsOf(s.Id, 0) {
		if from, _ := MonitorReadUpTo(s, m); !m.Pending && (m.Claimed || !stayed) && from.Before(p) {
			p = from
		}
	}
	return p
}

// takeUp moves the monitors and registrations of an earlier session to an association's new session,
// and ends the earlier one.
func (t *Sessions) takeUp(s, from *fsmpb.Session) {
	for _, m := range t.MonitorsOf(from.Id, 0) {
		t.monitors.table.Edit(m, func(m *fsmpb.Monitor) { m.Session = s.Id })
	}
	for _, r := range t.routers.OfSession(from.Id) {
		t.routers.Transfer(r, s.Id)
	}
	s.Delivered, s.Behind, s.Resumed = from.Delivered, from.Behind, from.Resumed+1
	s.Confirmed, s.Unprobed, s.NodeLost, s.Ambiguous = from.Confirmed, from.Unprobed, from.NodeLost, from.Ambiguous
	s.NeedsConfirmation, s.RecentEvents = from.NeedsConfirmation, from.RecentEvents
	if t.Level >= state.LevelExpiredNamesakes {
		s.Peer = from.Peer // until s is attached
	}
	t.End(from.Id, "taken up by session "+state.Decimal(s.Id))
}

// OldestUnread is the position up to which every client of a switch has read its events.
func OldestUnread(s *state.Data, sw string) state.Position {
	oldest := s.Feed.Last()
	for m := range s.Monitors.Values() {
		if m.Switch != sw || m.Pending {
			continue
		}
		if at, _ := MonitorReadUpTo(s.Sessions.At(m.Session), m); at.Before(oldest) {
			oldest = at
		}
	}
	return oldest
}
