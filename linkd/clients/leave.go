package clients

import (
	"context"
	"errors"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/internal/attachment"
)

// Stop ends the session at the client's request. It then calls stopped, and ends the connection.
func (s *Session) Stop(stopped func()) {
	if s.observe(attachment.StopRequested) != attachment.ProposeEnd {
		return
	}
	c := s.c
	end := endSession(&fsmpb.EndSession{Session: s.ID, Reason: "stopped by the client", ByClient: true})
	c.Task(openLimit, func(ctx context.Context) func() {
		_, err := c.l.d.Log.Propose(ctx, end)
		return func() {
			if err != nil {
				c.Log.Warn("session end not committed: the session will expire instead", "session", s.ID, "error", err)
			}
			stopped()
			c.End(ErrStopped)
		}
	})
}

// expire ends a session whose timer the client has not reset.
func (s *Session) expire() {
	s.c.l.proposeLater(s.ID, endSession(&fsmpb.EndSession{Session: s.ID, Reason: "session timer expired"}))
	s.c.End(ErrTimer)
}

func endSession(end *fsmpb.EndSession) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: end}}
}

// releaseLimit bounds the delay of a client's disconnection by release.
const releaseLimit = 250 * time.Millisecond

// release commits the final position of a client without probes before this node sends it away. The
// client may otherwise take its session on another node first, and receive a report of a loss. Without
// that commit, the other node learns of the dismissal from this one.
func (s *Session) release(why error) {
	if s.reports == nil || !s.c.Unasking || !endsService(why) {
		return
	}
	if _, viaProxy := socketOf(s.c.nc); viaProxy { // its acknowledgements are the proxy's
		return
	}
	committed := s.commitRelease()
	if dismissals := s.c.l.d.Dismissals; !committed && dismissals != nil {
		dismissals.Dismiss(s.nonce)
	}
}

// commitRelease reports whether the final position was committed within releaseLimit.
func (s *Session) commitRelease() bool {
	if !s.c.l.d.Role.Live() {
		return false
	}
	s.reports.Leave()
	ctx, cancel := context.WithTimeout(context.Background(), releaseLimit)
	defer cancel()
	p, _ := positionsOf(s.reports.delivery)
	p.confirmed = p.delivered // as finalPositions will
	return s.c.l.commitPositions(ctx, s.reports.item(p))
}

// endsService reports whether a connection ends because its node stops, or no longer serves clients.
func endsService(why error) bool { return errors.Is(why, errShutdown) || errors.Is(why, ErrOffline) }

func (l *Listener) commitPositions(ctx context.Context, item *fsmpb.SessionProgress_Item) bool {
	return l.propose(ctx, item.Session, &fsmpb.Command{Kind: &fsmpb.Command_SessionProgress{SessionProgress: &fsmpb.SessionProgress{
		Items: []*fsmpb.SessionProgress_Item{item},
	}}})
}

// leave commits the final positions of a closed connection, and detaches its session. at is the acknowledged
// position. An explicit session that was never used ends.
func (s *Session) leave(why error, at fsm.Position) {
	d := departure{at: time.Now(), reason: label(why)}
	if s.reports != nil {
		s.reports.Leave()
		d.final = s.reports.item(s.c.finalPositions(why, at))
		s.c.l.delivered.Add(s.ID, at)
	}
	if s.hasClaimed {
		s.c.l.departures.Add(s.nonce, d)
	}
	if s.stream == nil && (s.ID == 0 || s.ID == s.Resume) {
		return
	}
	if errors.Is(why, ErrSuperseded) || errors.Is(why, ErrSessionEnd) || errors.Is(why, ErrStopped) {
		s.closeStream()
		return // the Raft log has ended the attachment already
	}
	// A client that accepts late responses may close right after a request, which must still take effect.
	finishes := s.Late && errors.Is(why, ErrGone)
	if !finishes {
		s.closeStream()
	}
	l := s.c.l
	l.tasks.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), cleanupLimit)
		defer cancel()
		defer s.closeStream()
		if d.final != nil && !l.commitPositions(ctx, d.final) {
			return
		}
		if finishes {
			s.awaitApplied(ctx)
		}
		l.propose(ctx, s.ID, detachSession(s.ID, s.attachment.Number, d.reason))
	})
}

// awaitApplied waits until this node has applied the commands that were sent.
func (s *Session) awaitApplied(ctx context.Context) {
	for s.stream != nil && s.stream.Err() == nil {
		changed := s.c.l.d.Replica.Changed()
		if s.stream.Applied() >= s.stream.Last() {
			return
		}
		select {
		case <-changed:
		case <-s.stream.Dead():
		case <-ctx.Done():
			return
		}
	}
}

func (s *Session) closeStream() {
	if s.stream != nil {
		s.stream.Close()
	}
}

// proposeLater proposes a session's last command in the background, even if its connection has ended or the
// node is stopping.
func (l *Listener) proposeLater(session uint64, cmd *fsmpb.Command) {
	l.tasks.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), cleanupLimit)
		defer cancel()
		l.propose(ctx, session, cmd)
	})
}

// propose reports whether a command was committed.
func (l *Listener) propose(ctx context.Context, session uint64, cmd *fsmpb.Command) bool {
	_, err := l.d.Log.Propose(ctx, cmd)
	if err != nil {
		l.log.Debug("disconnection not committed", "session", session, "error", err)
	}
	return err == nil
}
