package sessions

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A client that says who it is may still be one of several, as two T-Servers on one
// host are. So it gets a session of its name that nobody holds, else one of its own.
// Whether a holder is there only its connection can tell. Therefore the first entry of a
// client that finds sessions held has the holders asked for a sign of life, and is refused
// as Held. The next one comes when all have answered or their time is over, and names
// those that haven't.

// Twins went together if this many ms lie between what the one and the other missed
// first: signs of life, which say how far a client was told, come every 10 s.
const sameFailureMS = 10 * state.Second

// Candidates sorts the sessions of the client's name: those that nobody holds, and those that
// may be held. Those whose clients showed that they are there are neither.
func Candidates(s *state.Data, c *fsmpb.OpenSession) (free, held []*fsmpb.Session) {
	since := c.Since
	if since == 0 {
		since = s.Index
	}
	all := s.SessionsOf(c.Switch, c.Identity)
	for _, o := range all {
		if o.AttachedMs != 0 && o.Nonce == c.GetAttach().GetNonce() { // the command comes again
			return []*fsmpb.Session{o}, nil
		}
	}
	var doubtful []*fsmpb.Session
	for _, o := range all {
		switch gone := slices.Contains(c.Gone, o.Attachment); {
		case o.AttachedMs == 0: // it was made for an association that has not needed it yet
		case o.Attachment != 0 && o.Answered > since && !unconfirmed(s, o):
		case o.Attachment != 0 && o.Answered > since && !gone:
			doubtful = append(doubtful, o)
		case o.Attachment != 0 && !gone:
			held = append(held, o)
		case o.Behind != nil && s.TimeMS-disconnectedMS(s, o) <= sameFailureMS: // its twin is back: both are known to have gone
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

// byName finds the session of a client that says who it is and no more; nil if it needs a
// new one. left is another one that the session is to take up. The command ends with end,
// if that is set.
func (t *Sessions) byName(c *fsmpb.OpenSession) (s, left *fsmpb.Session, end *state.Result) {
	if s = t.Sessions.At(c.Own); c.Own != 0 && s == nil {
		return nil, nil, &state.Result{} // it is over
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

// findVacant finds the session of the client's name that it comes back to; nil if there is
// none. held is the log index at which holders were asked, if that isn't known yet.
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

// mostRecentlyLeft chooses the session that was left last: its client is the likeliest to be
// back. Twins that went together, as when the node under both died, can't be told apart:
// both are told again from where the one that heard less was.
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
	if n == 1 {
		return free[0]
	}
	for i, s := range free[:n] {
		free[i] = t.table.Edit(s, func(s *fsmpb.Session) { s.Behind = behind.Proto() })
	}
	return free[0]
}

// disconnectedMS is when the first thing happened that a session's client was not told.
func disconnectedMS(s *state.Data, o *fsmpb.Session) int64 {
	ms := s.TimeMS
	if err := s.Feed.After(state.PositionOf(o.Delivered), func(r *fsmpb.Record) bool { ms = r.TimeMs; return false }); err != nil {
		return 0 // too long ago
	}
	return ms
}

// deliveredTo is up to where a session's client was told on each of its monitors. One that was there for long had
// taken back what it wants of those that it had before.
func (t *Sessions) deliveredTo(s *fsmpb.Session) state.Position {
	p := state.PositionOf(s.Delivered)
	stayed := t.Level >= state.LevelCisco && disconnectedMS(t.Data, s)-s.AttachedMs > sameFailureMS
	for _, m := range t.MonitorsOf(s.Id, 0) {
		if from := resumesFrom(s, m); !m.Pending && (m.Claimed || !stayed) && from.Before(p) {
			p = from
		}
	}
	return p
}

// takeUp gives a session that was made for an association what another one of its
// client's name has, and ends that one.
func (t *Sessions) takeUp(s, from *fsmpb.Session) {
	for _, m := range t.MonitorsOf(from.Id, 0) {
		t.monitors.table.Edit(m, func(m *fsmpb.Monitor) { m.Session = s.Id })
	}
	for _, r := range t.routers.OfSession(from.Id) {
		t.routers.Transfer(r, s.Id)
	}
	s.Delivered, s.Behind, s.Resumed = from.Delivered, from.Behind, from.Resumed+1
	t.End(from.Id, "taken up by session "+state.Decimal(s.Id))
}
