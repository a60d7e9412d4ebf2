package sessions

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"

	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/clients/signon"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A session outlives its client's connections. At most one connection is its attachment at a time.
// That attachment claims the session's monitors one by one with MonitorStarts, or all at once if it
// resumed the session by its ID.

// How long a session lives without a heartbeat, in ms.
const (
	defaultLife = state.Minute
	minLife     = state.Second
	maxLife     = 24 * state.Hour
)

// Sessions changes the clients' sessions.
type Sessions struct {
	*state.Txn
	table    state.Writer[uint64, *fsmpb.Session]
	monitors *Monitors
	signOns  *signon.SignOns
	intents  *requests.Intents
	routes   *requests.Routes
	routers  *requests.Routers
}

// fewSessions is how many sessions a client keeps even when the table is full.
const fewSessions = 8

// Open finds a client's session, by its ID if the client resumes an explicit one and otherwise by
// its identity, or creates one.
func (t *Sessions) Open(c *fsmpb.OpenSession) state.Result {
	if t.Switches.At(c.Switch) == nil {
		return state.Refuse("operation", "objectNotKnown", "open a session: no switch %.40q", c.Switch)
	}
	t.noteLostNodes(c)
	s, ok := t.Sessions.Get(c.Resume)
	resuming := c.Resume != 0 && ok && s.Explicit && s.Switch == c.Switch
	var left *fsmpb.Session // an earlier session for s to take up
	switch {
	case resuming:
	case c.Identity == "" || len(c.Identity) > state.MaxName:
		return state.Refuse("operation", "invalidParameterValue", "open a session: the identity has %d bytes; give 1 to %d", len(c.Identity), state.MaxName)
	case t.Level < state.LevelSharedIdentity:
		s = nil
		if known := t.SessionsOf(c.Switch, c.Identity); len(known) > 0 {
			s = known[0]
		}
	default:
		var end *state.Result
		if s, left, end = t.byName(c); end != nil {
			return *end
		}
	}
	if s == nil && t.Level >= state.LevelCisco && t.Sessions.Len() >= int(t.Settings.Sessions) {
		t.makeRoom(c)
	}
	switch {
	case s != nil:
		s = proto.CloneOf(s)
	case t.Sessions.Len() >= int(t.Settings.Sessions):
		return state.Refuse("systemResourceAvailibility", "resourceLimitExceeded", "open a session for %s: the limit of %d sessions is reached (setting sessions)", c.Identity, t.Settings.Sessions)
	default:
		t.Counters.Session++
		s = &fsmpb.Session{Id: t.Counters.Session, Switch: c.Switch, Identity: c.Identity, OpenedMs: t.TimeMS, Delivered: t.Feed.Last().Proto()}
	}
	s.Name, s.Explicit, s.SnapshotResume, s.Resuming = c.Name, c.Explicit, c.SnapshotResume, resuming
	s.Edition, s.LifeMs = cmp.Or(c.Edition, s.Edition), defaultLife
	if t.Level >= state.LevelSites {
		s.Site = c.Site
	}
	if c.LifeMs > 0 {
		s.LifeMs = min(max(c.LifeMs, minLife), maxLife)
	}
	if left != nil {
		t.takeUp(s, left)
	}
	t.renew(s)
	t.table.Put(s)
	if c.Attach != nil && t.Level >= state.LevelSharedIdentity {
		attach := proto.CloneOf(c.Attach)
		attach.Session = s.Id
		if r := t.Attach(attach); r.Err != nil {
			return r
		}
	}
	return state.Result{ID: s.Id}
}

// noteLostNodes records which sessions of a returning client were attached to a node that is lost.
func (t *Sessions) noteLostNodes(c *fsmpb.OpenSession) {
	if t.Level < state.LevelConfirmed || len(c.NodeLost) == 0 {
		return
	}
	for _, s := range t.SessionsOf(c.Switch, c.Identity) {
		if s.Attachment != 0 && slices.Contains(c.NodeLost, s.Attachment) {
			t.table.Edit(s, func(s *fsmpb.Session) {
				s.NodeLost = true
				if slices.Contains(c.Dismissed, s.Attachment) { // An orderly close discards nothing.
					s.RecentEvents = false
				}
			})
		}
	}
}

// makeRoom ends one session when the table is full: the same client's longest-detached one, or else
// one of a client that has far more. So no client can exclude the others.
func (t *Sessions) makeRoom(c *fsmpb.OpenSession) {
	name := func(s *fsmpb.Session) string { return s.Switch + state.Sep + t.ClientOf(s.Identity) }
	own, count, most := c.Switch+state.Sep+t.ClientOf(c.Identity), make(map[string]int), ""
	var away *fsmpb.Session
	for s := range t.Sessions.Values() {
		if n := name(s); s.Identity != "" {
			if count[n]++; count[n] > count[most] {
				most = n
			}
			if n == own && s.Attachment == 0 && (away == nil || s.DueMs < away.DueMs) {
				away = s
			}
		}
	}
	if away != nil {
		t.End(away.Id, "nobody is connected to it, and another session of its client needs the place")
		return
	}
	if count[most] < 2*(count[own]+1)+fewSessions {
		return
	}
	var last *fsmpb.Session // preferably a detached one
	for s := range t.Sessions.Values() {
		if name(s) == most && (last == nil || s.Attachment == 0 || last.Attachment != 0) {
			last = s
		}
	}
	t.End(last.Id, "its client has the most sessions of all, and another client needs one")
}

// renew restarts the life of a session, which the caller owns and stores.
func (t *Sessions) renew(s *fsmpb.Session) {
	s.DueMs = t.TimeMS + s.LifeMs
	t.SetDeadline(fsmpb.DeadlineKind_SESSION, state.Decimal(s.Id), s.DueMs)
}

// Attach binds a session to one connection, which leaves its monitors unclaimed. A client that
// resumes the session by ID still has its cross-reference IDs, so all its monitors are claimed, and
// each replays from its own resume_from.
func (t *Sessions) Attach(c *fsmpb.AttachSession) state.Result {
	s, ok := t.Sessions.Get(c.Session)
	switch {
	case !ok || s.Identity == "":
		return state.Refuse("operation", "objectNotKnown", "attach session %d: it is over; open it again", c.Session)
	case c.Nonce == "":
		return state.Refuse("operation", "invalidParameterValue", "attach session %d: no nonce", c.Session)
	case s.Nonce == c.Nonce && s.Attachment != 0:
		return state.Result{ID: s.Attachment}
	case s.Nonce == c.Nonce:
		return state.Refuse("operation", "requestIncompatibleWithObject", "attach session %d: this connection was detached already", c.Session)
	}
	if s.Attachment != 0 {
		t.emit(s, fsmpb.SessionChange_DETACHED, "attached elsewhere")
	}
	was := s
	s = proto.CloneOf(s)
	if s.AttachedMs != 0 {
		s.Resumed++
	}
	t.Counters.Attachment++
	s.Attachment, s.LastOrdinal = t.Counters.Attachment, 0
	s.Node, s.Nonce, s.Peer, s.AttachedMs = c.Node, c.Nonce, c.Peer, t.TimeMS
	s.Behind, s.Edition, s.AttachedAt = nil, cmp.Or(c.Edition, s.Edition), t.NextPosition()
	if t.Level >= state.LevelSharedIdentity {
		s.Answered = t.Index
	}
	if t.Level >= state.LevelConfirmed {
		read, _ := ReadUpTo(was)
		s.Delivered, s.Confirmed = read.Proto(), read.Proto()
		s.Unprobed, s.NodeLost, s.Ambiguous = false, false, false
		s.RecentEvents, s.FollowsNodeLoss = false, was.NodeLost && was.RecentEvents
	}
	t.emit(s, fsmpb.SessionChange_ATTACHED, "")
	t.renew(s)
	t.table.Put(s)

	unclaimed := t.reattachMonitors(s, was)
	if t.routers.Reattach(s) || unclaimed {
		t.SetDeadline(fsmpb.DeadlineKind_UNCLAIMED_MONITORS, state.Decimal(s.Id), t.TimeMS+t.Settings.UnclaimedMs)
	} else {
		t.ClearDeadline(fsmpb.DeadlineKind_UNCLAIMED_MONITORS, state.Decimal(s.Id))
	}
	return state.Result{ID: s.Attachment}
}

// reattachMonitors gives a session's monitors to its new attachment, and reports whether some wait
// to be claimed. was is the session before that. Pending monitors end, because their client repeats
// the request.
func (t *Sessions) reattachMonitors(s, was *fsmpb.Session) (unclaimed bool) {
	all := t.MonitorsOf(s.Id, 0)
	for _, m := range all {
		if m.Pending {
			t.monitors.end(m)
		}
	}
	for _, m := range all {
		m, ok := t.Monitors.Get(m.Xref)
		if !ok {
			continue // it was pending, or its call ended with a pending one
		}
		unclaimed = !s.Resuming
		t.monitors.table.Edit(m, func(m *fsmpb.Monitor) {
			from, verdict := Resume(was, m, t.peerPosition(was, m), t.Feed.Floor())
			if from != state.PositionOf(m.ResumeFrom) {
				m.ResumeFrom = from.Proto()
			}
			m.Gap = verdict != Continued && t.Level >= state.LevelConfirmed
			if t.mayBeExpiredNamesake(s, was, m) {
				m.Gap = true
			}
			if m.Claimed = s.Resuming; s.Resuming {
				m.Started = s.AttachedAt
			}
		})
		if s.Resuming {
			t.signOns.MonitorStarted(m)
		}
	}
	return unclaimed
}

func (t *Sessions) emit(s *fsmpb.Session, kind fsmpb.SessionChange_Kind, reason string) {
	t.Emit(&fsmpb.Record{Switch: s.Switch, Kind: &fsmpb.Record_Session{Session: &fsmpb.SessionChange{
		Kind: kind, Session: s.Id, Attachment: s.Attachment, Node: s.Node, Nonce: s.Nonce, Reason: reason,
	}}})
}

// Detach records that a session's connection has closed. An earlier attachment changes nothing.
func (t *Sessions) Detach(c *fsmpb.DetachSession) state.Result {
	s, ok := t.Sessions.Get(c.Session)
	if ok && c.Attachment == 0 && s.AttachedMs == 0 && t.Level >= state.LevelSharedIdentity {
		return t.End(c.Session, c.Reason) // never attached, so no client can resume it
	}
	if !ok || c.Attachment == 0 || s.Attachment != c.Attachment {
		return state.Result{}
	}
	if t.Level >= state.LevelCisco && !s.Explicit && s.Resumed == 0 && s.LastOrdinal == 0 {
		return t.End(c.Session, c.Reason) // unused: its client must not return to it instead of its real session
	}
	t.emit(s, fsmpb.SessionChange_DETACHED, c.Reason)
	t.table.Edit(s, func(s *fsmpb.Session) {
		s.Attachment = 0
		t.renew(s)
	})
	t.ClearDeadline(fsmpb.DeadlineKind_UNCLAIMED_MONITORS, state.Decimal(s.Id))
	t.signOns.ClientLeft(s)
	t.routes.RouterLeft(s.Id, 0)
	return state.Result{}
}

// NodeRestarted detaches the sessions that were attached to a node's previous process.
func (t *Sessions) NodeRestarted(node string) {
	t.EndIslandSessions(node)
	for _, s := range slices.Collect(t.Sessions.Values()) {
		if s.Node == node && s.Attachment != 0 {
			t.table.Edit(s, func(s *fsmpb.Session) { s.NodeLost = t.Level >= state.LevelConfirmed })
			t.Detach(&fsmpb.DetachSession{Session: s.Id, Attachment: s.Attachment, Reason: "its node was started anew"})
		}
	}
}

// Progress advances the delivered positions. It is also the sessions' heartbeat, so the sessions of
// a dead node expire.
func (t *Sessions) Progress(c *fsmpb.SessionProgress) state.Result {
	for _, i := range c.Items {
		s, ok := t.Sessions.Get(i.GetSession())
		if !ok || i.Attachment == 0 || s.Attachment != i.Attachment {
			continue
		}
		t.table.Edit(s, func(s *fsmpb.Session) {
			s.Delivered = t.advance(s, s.Delivered, i.Position)
			if t.Level >= state.LevelConfirmed && i.Confirmed != nil {
				s.Confirmed, s.Unprobed, s.NodeLost = t.advance(s, s.Confirmed, i.Confirmed), i.Unprobed, false
				s.NeedsConfirmation = i.NeedsConfirmation && t.Level >= state.LevelOneReplayRule
				s.RecentEvents = i.RecentEvents && t.Level >= state.LevelRecentEvents
			}
			if i.Answered {
				s.Answered = t.Index
			}
			t.renew(s)
		})
	}
	return state.Result{}
}

// advance moves one of a session's positions forward to a reported one. A connection passes the
// records before its attachment without delivering them.
func (t *Sessions) advance(s *fsmpb.Session, have, reported *fsmpb.Position) *fsmpb.Position {
	p := state.PositionOf(reported)
	early := t.Level >= state.LevelConfirmed && p.Before(state.PositionOf(s.AttachedAt))
	if early || !state.PositionOf(have).Before(p) || t.Feed.Last().Before(p) {
		return have
	}
	return p.Proto()
}

// End closes a session without its client's request.
func (t *Sessions) End(id uint64, reason string) state.Result {
	return t.Close(&fsmpb.EndSession{Session: id, Reason: reason})
}

// Close ends a session with its monitors and registrations. Its pending requests continue without a
// reply. Monitors beyond one batch stay in a session without an identity, which expires at once.
func (t *Sessions) Close(c *fsmpb.EndSession) state.Result {
	id := c.Session
	s, ok := t.Sessions.Get(id)
	if !ok {
		return state.Result{}
	}
	former := ""
	if t.Level >= state.LevelConfirmed && !c.ByClient {
		former = lastIdentity(s)
	}
	most := 0
	if t.Level >= state.LevelBatchedMonitorEnd {
		most = state.BatchLimit
	}
	for _, m := range t.MonitorsOf(id, most) {
		t.monitors.noteExpired(m, former, s.Peer)
		t.monitors.end(m)
	}
	t.table.Delete(id)
	t.ClearDeadline(fsmpb.DeadlineKind_SESSION, state.Decimal(id))
	t.ClearDeadline(fsmpb.DeadlineKind_UNCLAIMED_MONITORS, state.Decimal(id))
	if s.Identity != "" {
		t.emit(s, fsmpb.SessionChange_ENDED, c.Reason)
	}
	for _, r := range t.routers.OfSession(id) {
		t.routers.Drop(r)
	}
	if _, left := t.MonitorCounts.Get(id); left {
		t.table.Put(&fsmpb.Session{Id: id, Switch: s.Switch, Delivered: s.Delivered, DueMs: t.TimeMS, FormerIdentity: former})
		t.SetDeadline(fsmpb.DeadlineKind_SESSION, state.Decimal(id), t.TimeMS)
		t.signOns.ClientLeft(s)
	}
	return state.Result{}
}

// ExpireClient makes the sessions of a deleted client expire at once.
func (t *Sessions) ExpireClient(identity string) {
	for _, s := range slices.Collect(t.Sessions.Values()) {
		if t.ClientOf(s.Identity) == identity {
			t.table.Edit(s, func(s *fsmpb.Session) { s.DueMs = t.TimeMS })
			t.SetDeadline(fsmpb.DeadlineKind_SESSION, state.Decimal(s.Id), t.TimeMS)
		}
	}
}

// EndUnclaimed ends a batch of the monitors that the client did not claim in time, and finally its
// unclaimed registrations.
func (t *Sessions) EndUnclaimed(id uint64) {
	s, ok := t.Sessions.Get(id)
	if !ok {
		return
	}
	n := 0
	for _, m := range t.MonitorsOf(id, 0) {
		if _, ok := t.Monitors.Get(m.Xref); ok && !m.Claimed && !m.Pending {
			if n++; n > state.BatchLimit && t.Level >= state.LevelBatchedMonitorEnd {
				t.SetDeadline(fsmpb.DeadlineKind_UNCLAIMED_MONITORS, state.Decimal(id), t.TimeMS)
				return
			}
			t.monitors.emitEnd(m, "not claimed in time", false)
			t.monitors.noteExpired(m, s.Identity, s.Peer)
			t.monitors.end(m)
		}
	}
	t.routers.DropUnclaimed(s)
}

// ExtendDeadlines restarts the sessions' deadlines after a time in which no heartbeat or claim could be
// committed.
func (t *Sessions) ExtendDeadlines() {
	for _, s := range slices.Collect(t.Sessions.Values()) {
		t.table.Edit(s, t.renew)
		if d, ok := t.Deadlines.Get(state.DeadlineKey(fsmpb.DeadlineKind_UNCLAIMED_MONITORS, state.Decimal(s.Id))); ok {
			t.SetDeadline(d.Kind, d.Key, max(d.DueMs, t.TimeMS+t.Settings.UnclaimedMs))
		}
		if d, ok := t.Deadlines.Get(state.DeadlineKey(fsmpb.DeadlineKind_CLIENT_GONE, s.Identity)); ok {
			t.SetDeadline(d.Kind, d.Key, max(d.DueMs, t.TimeMS+signon.Grace))
		}
	}
}

// EndIslandSessions ends a node's sessions on the switches that it serves as an island. Their
// clients may have received an island's events, which the cluster does not know.
func (t *Sessions) EndIslandSessions(node string) {
	for _, s := range slices.Collect(t.Sessions.Values()) {
		if s.Node == node && t.Switches.At(s.Switch).GetIsland() == node {
			t.End(s.Id, "its switch may have been served by an island")
		}
	}
}
