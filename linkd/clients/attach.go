package clients

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/internal/attachment"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/internal/stored"
)

// This file carries out the actions of package attachment.

// errExpired ends a connection whose session has expired before it was attached.
var errExpired = fmt.Errorf("%w: it expired", ErrSessionEnd)

// observe advances the attachment, and returns the action that the caller must carry out.
func (s *Session) observe(k attachment.Kind) attachment.Action { return s.observeNumber(k, 0) }

// observeNumber is observe for the kinds that name an attachment.
func (s *Session) observeNumber(k attachment.Kind, number uint64) (a attachment.Action) {
	s.attachment, a = s.attachment.Next(attachment.Observation{Kind: k, Number: number})
	return a
}

// Attached reports whether this connection holds the session, or is claiming it.
func (s *Session) Attached() bool { return s.attachment.Phase != attachment.Unattached }

// Attach finds the client's session and attaches it to this connection, unless Attached is true already.
func (s *Session) Attach() {
	if s.observe(attachment.Needed) == attachment.Claim {
		s.startClaim()
	}
}

// AttachWhenServing attaches the session as soon as this node serves, without a further request.
func (s *Session) AttachWhenServing() {
	s.observe(attachment.Deferred)
	s.attachIfDue()
}

func (s *Session) attachIfDue() {
	if !s.attachment.AwaitsService || !s.c.Switch.Serving() {
		return
	}
	if s.observe(attachment.Serving) == attachment.Claim {
		s.startClaim()
	}
}

// startClaim proposes an attachment in a task.
func (s *Session) startClaim() {
	s.hasClaimed = true
	c, open, had, others := s.c, s.openCommand(), s.ID, s.Others
	open.Attach = &fsmpb.AttachSession{Node: c.l.d.Node, Nonce: s.nonce, Edition: s.Edition, Peer: c.slot.addr}
	c.sessionTask(func(ctx context.Context) (done, undo func()) {
		id, number, err := s.claim(ctx, open, others)
		done = func() {
			switch {
			case err != nil:
				s.claimFailed(err)
			case had != 0 && id != had:
				s.abandon(id, number)
				c.End(errExpired)
			default:
				s.bind(id, number)
			}
		}
		undo = func() {
			if !s.bound.Load() { // otherwise leave detaches it, after the client's last requests
				s.abandon(id, number)
			}
		}
		return done, undo
	})
}

// claim commits an attachment, and returns its session and number. It runs outside the loop.
func (s *Session) claim(ctx context.Context, open *fsmpb.OpenSession, others Manner) (id, number uint64, err error) {
	at := s.c.View().Feed().Last()
	if id, err = s.c.l.claim(ctx, s.c.tasks.ctx, open, others); err != nil {
		return 0, 0, err
	}
	if id == 0 {
		return 0, 0, errExpired
	}
	number, err = s.awaitAttachment(ctx, id, at)
	return id, number, err
}

// awaitAttachment waits until this node has applied the attachment. If another connection has taken the
// session meanwhile, the number is found in the feed after at.
func (s *Session) awaitAttachment(ctx context.Context, id uint64, at fsm.Position) (number uint64, err error) {
	_, late := replica.WaitFor(ctx, s.c.l.d.Replica, func(v *fsm.State) bool {
		now, ok := v.Session(id)
		if now.GetNonce() == s.nonce && now.Attachment != 0 {
			number = now.Attachment
		} else if !ok || at.Before(fsm.PositionOf(now.AttachedAt)) {
			number, err = s.findAttachment(v.Feed(), at)
			at = v.Feed().Last()
		}
		return number != 0 || err != nil
	})
	return number, cmp.Or(err, late)
}

// findAttachment returns the number of this connection's attachment after a feed position, or 0.
func (s *Session) findAttachment(feed *fsm.Feed, after fsm.Position) (number uint64, err error) {
	own := []fsm.Subject{fsm.ConnectionSubject(s.nonce)}
	err = feed.Scan(after, func(i fsm.FeedItem) bool {
		if !i.Of(s.c.l.place.Switch) || !i.MayConcern(own) {
			return true
		}
		if k := i.Record().GetSession(); k.GetKind() == fsmpb.SessionChange_ATTACHED && k.GetNonce() == s.nonce {
			number = k.Attachment
		}
		return number == 0
	})
	return number, err
}

// abandon detaches a session that this connection will not use, so that the next one need not wait for it.
func (s *Session) abandon(id, number uint64) {
	if id != 0 {
		s.c.l.proposeLater(id, detachSession(id, number, label(ErrGone)))
	}
}

// claimFailed rejects the queued requests. A later request claims again.
func (s *Session) claimFailed(err error) {
	if s.observe(attachment.Failed) != attachment.RejectQueued {
		return
	}
	if !errors.Is(err, ErrHeld) {
		s.c.Log.Warn("cannot attach the client's session", "client", s.c.client.Name, "identity", s.c.client.Identity, "error", err)
	}
	s.requests.clearQueue(func(r Request) { s.refuse(r, err) })
	if s.Resume != 0 {
		s.c.End(fmt.Errorf("%w: %w", ErrSessionEnd, err))
	}
}

// bind takes a committed attachment, from the claim's result or from the feed.
func (s *Session) bind(id, number uint64) {
	if s.observeNumber(attachment.Granted, number) != attachment.OpenStream {
		return
	}
	s.ID = id
	s.bound.Store(true)
	s.c.slot.markBusy()
	s.stream = s.c.l.d.Log.Stream(fmt.Sprintf("client %s at %s", s.c.client.Name, s.c.slot.addr), streamLimit)
	s.c.Count.attachments.Inc()
	s.drainQueue()
}

// sessionChangeRead takes the record of any session's attachment, detachment or end from the feed.
func (s *Session) sessionChangeRead(v *fsm.State, r *fsm.Record, k *fsmpb.SessionChange) {
	c := s.c
	switch {
	case k.Kind == fsmpb.SessionChange_ATTACHED && k.Nonce == s.nonce:
		s.bind(k.Session, k.Attachment)
		if s.observe(attachment.AttachRead) == attachment.Activate {
			s.activate(v, k.Session, fsm.PositionOf(r.Position))
		}
	case k.Session != s.ID:
	case k.Kind == fsmpb.SessionChange_ENDED:
		if s.observe(attachment.EndRead) == attachment.Close {
			c.End(fmt.Errorf("%w: %s", ErrSessionEnd, stored.Text(k.Reason)))
		}
	case k.Kind == fsmpb.SessionChange_DETACHED:
		if s.observeNumber(attachment.DetachRead, k.Attachment) == attachment.Close {
			now, _ := v.Session(s.ID)
			c.Log.Warn("session taken over by another connection of the same client",
				"client", c.client.Name, "identity", c.client.Identity, "session", s.ID, "peer_now", now.GetPeer(), "node", now.GetNode())
			c.End(fmt.Errorf("%w: %s", ErrSuperseded, stored.Text(k.Reason)))
		}
	}
}

// activate starts the delivery of a session at the record of its attachment.
func (s *Session) activate(v *fsm.State, id uint64, at fsm.Position) {
	c := s.c
	state, ok := v.Session(id)
	if !ok {
		return // it has ended since, and that record follows
	}
	s.inherited = fsm.PositionOf(state.Delivered)
	c.l.d.Failover.Mark(failover.Attached, c.l.place.Switch)
	c.l.d.Activity.Attached(c.l.listedAs(c.client), c.slot.addr, c.l.place.Name)
	c.Log.Info("session attached", "client", c.client.Name, "identity", c.client.Identity, "session", s.ID,
		"attachment", s.attachment.Number, "edition", s.Edition, "resumed", s.Resume != 0)
	if s.Resume != 0 && s.Resume == s.ID {
		c.resumeByID(v, state, at)
	}
	s.drainQueue()
}

// superseded returns a channel that is closed when the Raft log rejects the attachment's commands.
func (s *Session) superseded() <-chan struct{} {
	if s.stream == nil || s.attachment.Stopping {
		return nil
	}
	return s.stream.Dead()
}
