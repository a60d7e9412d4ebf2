package clients

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/internal/attachment"
	"github.com/holdline/holdline/linkd/cluster/proposer"
)

// Session is a connection's view of its client's session, which is replicated and outlives the connection.
// Only the connection's loop may use it.
type Session struct {
	// The dialect sets these.
	Edition  uint32        // of the protocol
	Explicit bool          // the client knows the session's ID, and ends the session itself
	Resume   uint64        // the session that the client has requested by its ID, or 0
	Life     time.Duration // how long the session outlives its client, if that is longer than session_life
	Expires  time.Time     // the end of the session's timer, or zero
	Late     bool          // the client accepts responses to the requests of its earlier connections
	Others   Manner

	// ID is 0 until the session is opened or bound.
	ID uint64

	c *Conn
	// nonce identifies this connection in the Raft log. It never changes.
	nonce string
	// hasClaimed is true once an attachment has been proposed. It is never cleared.
	hasClaimed bool
	// attachment changes only in observeNumber.
	attachment attachment.State
	// bound equals attachment.IsBound. Tasks may read it.
	bound atomic.Bool
	// stream carries the commands to the Raft log, in order. It is nil until the attachment is bound.
	stream proposer.Stream
	// inherited is the position that earlier connections have delivered. It is zero until the attachment is active.
	inherited fsm.Position
	// reports commits the positions. It is nil until the first Flush of the active attachment.
	reports *Report
	// hadPeer is true once another session of the same identity has been seen. It is never cleared.
	hadPeer bool
	// lastChallenge is the State.Asked up to which challenges were checked.
	lastChallenge uint64

	requests requests
	// queries counts the snapshot requests that wait for a resync.
	queries int
	// refreshes counts those that have gone on to awaitRefresh.
	refreshes int
	// starting has the ordinals of the MonitorStarts that were sent and are not applied here, ascending.
	starting  []uint64
	applicant applicant
	unserved  unserved

	// monitors are those that the client has started or resumed on this connection, as of the feed's cursor.
	monitors monitors
	// shortRefs is nil unless cross references are two bytes long.
	shortRefs *shortRefs
}

// Unanswered returns this connection's requests that have no response yet, oldest first.
func (s *Session) Unanswered() []Request { return s.requests.all() }

// Monitors returns the client's monitors, ordered by cross reference ID.
func (s *Session) Monitors() []*Monitor { return s.monitors.sorted() }

// openCommand returns the command that finds or creates the client's session.
func (s *Session) openCommand() *fsmpb.OpenSession {
	l := s.c.l
	o := &fsmpb.OpenSession{
		Switch: l.place.Switch, Identity: s.c.client.Identity, Name: s.c.client.Name, Edition: s.Edition,
		Resume: s.Resume, Explicit: s.Explicit, LifeMs: s.life().Milliseconds(), SnapshotResume: l.o.Resume == Snapshot,
	}
	if s.ID != s.Resume {
		o.Own = s.ID
	}
	if l.o.Scope == LocalScope {
		o.Site = l.d.Site
	}
	return o
}

// life returns how long the session outlives its last committed heartbeat.
func (s *Session) life() time.Duration { return max(s.c.l.o.SessionLife, s.Life) }

// Resumable returns id if that session exists and is this client's, and otherwise 0.
func (s *Session) Resumable(id uint64) uint64 {
	l := s.c.l
	if was, ok := s.c.View().Session(id); ok && was.Switch == l.place.Switch && was.Identity == s.c.client.Identity {
		return id
	}
	return 0
}

// Open finds or creates the client's session without attaching it. If it is open already, its life starts
// again.
func (s *Session) Open(opened func(error)) {
	c, open, had, others := s.c, s.openCommand(), s.ID, s.Others
	c.sessionTask(func(ctx context.Context) (done, undo func()) {
		id, err := c.l.claim(ctx, s.c.tasks.ctx, open, others)
		return func() {
			switch {
			case err != nil:
				c.Log.Warn("cannot open the client's session", "client", s.c.client.Name, "identity", s.c.client.Identity, "error", err)
			case had == 0:
				s.ID = id
			case id != had && !s.attachment.Stopping: // otherwise Stop ends the connection
				err = errExpired
				c.End(err)
			}
			opened(err)
		}, func() { s.abandon(id, 0) }
	})
}
