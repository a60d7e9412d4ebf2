package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A client that says who it is may still be one of several, as two T-Servers on one
// host are. So it gets a session of its name that nobody holds, else one of its own.
// Whether a holder is there only its connection can tell. Therefore the first entry of a
// client that finds sessions held has the holders asked for a sign of life, and is refused
// as Held. The next one comes when all have answered or their time is over, and names
// those that haven't.

// sessionHeld is the value of a refusal that is Held.
const sessionHeld = "sessionHeld"

// Held tells that others hold sessions of a client's name and were asked whether they
// are there. Result.ID is the log index at which they were.
func (r *Refusal) Held() bool { return r.Value == sessionHeld }

// Twins went together if this many ms lie between what the one and the other missed
// first: signs of life, which say how far a client was told, come every 10 s.
const together = 10 * second

// of lists the sessions of the clients of one name, by ID. Before feature level 4 there
// is one at most.
func (t sessions) of(sw, identity string) (list []*Session) {
	for _, id := range under(&t.identities, identityKey(sw, identity)) {
		if o, ok := t.get(id); ok && o.Identity == identity {
			list = append(list, o)
		}
	}
	return list
}

// Asked is the log index at which a session's holder was last asked for a sign of life.
func (s *State) Asked() uint64 { return s.asked }

// Holders are those sessions of the client's name whose clients may be there or not, as
// far as the client that opens one has to know.
func Holders(s *State, c *fsmpb.OpenSession) []*Session {
	_, held := newTxn(s).sessions.ofName(c)
	return held
}

// ofName sorts the sessions of the client's name: those that nobody holds, and those that
// may be held. Those whose clients showed that they are there are neither.
func (t sessions) ofName(c *fsmpb.OpenSession) (free, held []*Session) {
	since := c.Since
	if since == 0 {
		since = t.index
	}
	all := t.of(c.Switch, c.Identity)
	for _, o := range all {
		if o.AttachedMs != 0 && o.Nonce == c.GetAttach().GetNonce() { // the command comes again
			return []*Session{o}, nil
		}
	}
	var doubtful []*Session
	for _, o := range all {
		switch gone := slices.Contains(c.Gone, o.Attachment); {
		case o.AttachedMs == 0: // it was made for an association that has not needed it yet
		case o.Attachment != 0 && o.Answered > since && !t.unconfirmed(o):
		case o.Attachment != 0 && o.Answered > since && !gone:
			doubtful = append(doubtful, o)
		case o.Attachment != 0 && !gone:
			held = append(held, o)
		case o.Behind != nil && t.timeMS-t.leftMS(o) <= together: // its twin is back: both are known to have gone
			return []*Session{o}, nil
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
func (t sessions) unconfirmed(o *Session) bool {
	return t.level >= LevelHolders && o.Resumed > 0 && o.Answered == o.AttachedAt.GetIndex()
}

// NeedsProbe reports whether one of the Holders attached after they were probed. The next OpenSession
// probes it.
func (s *State) NeedsProbe(o *Session) bool { return s.level >= LevelHolders && o.Asked < o.Answered }

// byName finds the session of a client that says who it is and no more; nil if it needs a
// new one. left is another one that the session is to take up. The command ends with end,
// if that is set.
func (t sessions) byName(c *fsmpb.OpenSession) (s, left *Session, end *Result) {
	if s = t.at(c.Own); c.Own != 0 && s == nil {
		return nil, nil, &Result{} // it is over
	}
	if c.Attach == nil || s.GetAttachedMs() != 0 {
		return s, nil, nil
	}
	left, held := t.vacant(c)
	if held != 0 {
		r := refuse("operation", sessionHeld, "open a session for %s: others hold its sessions, and were asked whether they are there", c.Identity)
		r.ID = held
		return nil, nil, &r
	}
	if s == nil {
		s, left = left, nil
	}
	return s, left, nil
}

// vacant finds the session of the client's name that it comes back to; nil if there is
// none. held is the log index at which holders were asked, if that isn't known yet.
func (t sessions) vacant(c *fsmpb.OpenSession) (s *Session, held uint64) {
	free, holders := t.ofName(c)
	switch {
	case len(holders) > 0 && c.Since != 0:
		for _, o := range holders {
			if t.NeedsProbe(o) {
				t.edit(o, func(o *Session) { o.Asked = t.index })
			}
		}
		return nil, c.Since
	case len(holders) > 0:
		for _, o := range holders {
			t.edit(o, func(o *Session) { o.Asked = t.index })
		}
		return nil, t.index
	case len(free) == 0:
		return nil, 0
	}
	return t.lastLeft(free), 0
}

// lastLeft chooses the session that was left last: its client is the likeliest to be
// back. Twins that went together, as when the node under both died, can't be told apart:
// both are told again from where the one that heard less was.
func (t sessions) lastLeft(free []*Session) *Session {
	slices.SortStableFunc(free, func(a, b *Session) int { return PositionOf(b.Delivered).Compare(PositionOf(a.Delivered)) })
	behind, n := t.toldTo(free[0]), 1
	for ; n < len(free) && t.leftMS(free[0])-t.leftMS(free[n]) <= together; n++ {
		if p := t.toldTo(free[n]); p.Before(behind) {
			behind = p
		}
	}
	if n == 1 {
		return free[0]
	}
	for i, s := range free[:n] {
		free[i] = t.edit(s, func(s *Session) { s.Behind = behind.Proto() })
	}
	return free[0]
}

// leftMS is when the first thing happened that a session's client was not told.
func (t sessions) leftMS(o *Session) int64 {
	ms := t.timeMS
	if err := t.feed.After(PositionOf(o.Delivered), func(r *Record) bool { ms = r.TimeMs; return false }); err != nil {
		return 0 // too long ago
	}
	return ms
}

// toldTo is up to where a session's client was told on each of its monitors. One that was there for long had
// taken back what it wants of those that it had before.
func (t sessions) toldTo(s *Session) Position {
	p := PositionOf(s.Delivered)
	stayed := t.level >= LevelCisco && t.leftMS(s)-s.AttachedMs > together
	for _, m := range t.monitors.of(s.Id, 0) {
		if from := resumesFrom(s, m); !m.Pending && (m.Claimed || !stayed) && from.Before(p) {
			p = from
		}
	}
	return p
}

// takeUp gives a session that was made for an association what another one of its
// client's name has, and ends that one.
func (t sessions) takeUp(s, from *Session) {
	for _, m := range t.monitors.of(from.Id, 0) {
		t.monitors.edit(m, func(m *Monitor) { m.Session = s.Id })
	}
	for _, r := range t.routers.of(from.Id) {
		t.registrations.edit(r, func(r *RouteRegistration) { r.Session = s.Id })
	}
	s.Delivered, s.Behind, s.Resumed = from.Delivered, from.Behind, from.Resumed+1
	t.end(from.Id, "taken up by session "+decimal(s.Id))
}
