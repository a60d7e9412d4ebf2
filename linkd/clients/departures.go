package clients

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

const (
	// maxDepartures bounds the closed connections that a listener remembers.
	maxDepartures = 4096
	// departureCheck is how often it looks for sessions that they still hold.
	departureCheck = time.Second
)

// departure is a closed connection that has claimed a session. The Raft log may lack its end, as after a
// quorum loss, or may commit its claim only later.
type departure struct {
	at     time.Time
	reason string
	final  *fsmpb.SessionProgress_Item // nil if the connection had no positions to report
}

// detachDeparted detaches the sessions that closed connections still hold, until ctx ends.
func (l *Listener) detachDeparted(ctx context.Context) {
	tick := time.NewTicker(departureCheck)
	defer tick.Stop()
	for ctx.Err() == nil {
		for s := range l.d.Replica.View().Sessions() {
			d, closed := l.departures.Get(s.Nonce)
			if closed && s.Attachment != 0 && time.Since(d.at) > cleanupLimit { // until then, Session.leave tries
				l.detach(ctx, s, d)
			}
		}
		select {
		case <-tick.C: // at once after an attempt that has timed out
		case <-ctx.Done():
		}
	}
}

// detach commits a departure. Its commands name the attachment, so they cannot affect a later connection.
func (l *Listener) detach(ctx context.Context, s *fsm.Session, d departure) {
	ctx, cancel := context.WithTimeout(ctx, cleanupLimit)
	defer cancel()
	if d.final != nil && !l.commitPositions(ctx, d.final) {
		return
	}
	l.propose(ctx, s.Id, detachSession(s.Id, s.Attachment, d.reason))
}

func detachSession(id, attachment uint64, reason string) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_DetachSession{DetachSession: &fsmpb.DetachSession{Session: id, Attachment: attachment, Reason: reason}}}
}
