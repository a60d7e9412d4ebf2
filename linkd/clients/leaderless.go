package clients

import (
	"cmp"
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// A client's keep-alive may be any request, and a late response counts as a miss. So while there
// is no leader, a request whose response does not depend on the switch does not wait for one.

// Leaderless reports whether no leader is known, as during a failover.
func (c *Conn) Leaderless() bool { return !c.l.d.Role.LeaderKnown() }

// whileLeaderKnown returns a context that also ends when no leader is known.
func (c *Conn) whileLeaderKnown(ctx context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer cancel()
		for changed := c.l.d.Role.Changed(); !c.Leaderless(); changed = c.l.d.Role.Changed() {
			select {
			case <-changed:
			case <-ctx.Done():
				return
			}
		}
	}()
	return ctx, func() { cancel(); <-done }
}

// certainRefusal returns the error that any leader would give a command, if there is no leader now.
// A pending command of the session could still create what the command names.
func (s *Session) certainRefusal(ask *fsmpb.ClientCommand) error {
	if !s.attachment.IsActive() || !s.requests.empty() || !s.c.Leaderless() {
		return nil
	}
	v, r := s.c.View(), ask.GetRequest()
	unknown := func(x *fsmpb.Conn) bool {
		_, live := v.Call(x.GetCall())
		return x.GetCall() != 0 && !live
	}
	xref := cmp.Or(ask.GetStopMonitor().GetXref(), ask.GetChangeFilter().GetXref())
	var value string
	switch _, monitored := v.Monitor(xref); {
	case xref != 0 && !monitored:
		value = "invalidMonitorCrossRefID"
	case r.GetService() == fsmpb.Service_ESCAPE && v.Emulates(s.c.l.place.Switch):
		value = "serviceNotSupported"
	case unknown(r.GetFirst()) && r.Second == nil:
		value = "invalidCallID"
	case unknown(r.GetFirst()):
		value = "invalidActiveCallID"
	default:
		return nil
	}
	return &fsm.Refusal{Category: "operation", Value: value, Text: "the request names an unknown call or monitor, or an unsupported service"}
}

// A node without a leader fails pending requests after their deadline, when no leader would send them
// to the switch any more. An edge's client has no other node to turn to, so an edge that has lost the
// cluster also rejects new ones.

// stranded reports whether this node is an edge that has lost the cluster.
func (s *Session) stranded() bool { return s.c.l.d.Edge && !s.c.l.d.Role.Live() }

// commitsBlocked reports whether the Raft log may not deliver a request's timeout in time. A leader
// whose disk is stalled stays in office, and shows as an overload.
func (s *Session) commitsBlocked() bool {
	return s.stranded() || s.c.Leaderless() || s.c.l.d.Pressure.Level() == OverloadReached
}

// failOverdue fails a session's overdue requests while commits are blocked. A pending
// request may have been committed, so it gets the error for an unknown outcome. Monitor and routing
// commands have no deadline, and keep waiting for the cluster.
func (s *Session) failOverdue(now time.Time) {
	if !s.requests.checkDue(now) || !s.commitsBlocked() {
		return
	}
	life := time.Duration(s.c.View().Settings().IntentMs) * time.Millisecond
	s.requests.expire(now, life, func(ordinal uint64, r Request) {
		// Log time can lose seconds in a failover after slow commits, so its deadline alone could still admit the request.
		s.stream.Expire(ordinal)
		s.c.dialect.Answer(r, &fsmpb.Reply{Category: "operation", Value: "generic"})
	})
}
