package clients

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/internal/attachment"
)

// replyRead takes a command's reply from the feed, and sends the response. A monitor's events follow the
// response that starts it.
func (s *Session) replyRead(r *fsm.Record, k *fsmpb.Reply) {
	if k.Session != s.ID || !s.attachment.IsActive() {
		return
	}
	if k.Attachment != s.attachment.Number {
		if s.Resume == s.ID || s.attachment.Phase == attachment.CaughtUp && k.GetDone() != nil { // the request came on an earlier connection
			s.sendLateResponse(k)
		}
		return
	}
	m, ok := s.requests.take(k.Ordinal)
	if !ok {
		return
	}
	s.noteOutcome(m, k)
	s.c.dialect.Answer(m, s.c.maskedReply(k))
	if m.Work {
		s.countResponse()
	}
	switch b := k.Body.(type) {
	case *fsmpb.Reply_Monitor:
		s.monitorStarted(b.Monitor, r)
	case *fsmpb.Reply_Filter:
		s.filterChanged(b.Filter)
	case *fsmpb.Reply_Router:
		s.enforceRouteRights()
	}
}

// sendLateResponse sends the response to a request from an earlier connection.
func (s *Session) sendLateResponse(k *fsmpb.Reply) {
	switch b := k.Body.(type) {
	case *fsmpb.Reply_Monitor:
		if m := b.Monitor.Monitor; m != nil && s.monitors.byXref[m.Xref] == nil {
			s.monitors.put(newMonitor(m))
		}
	case *fsmpb.Reply_Filter:
		s.filterChanged(b.Filter)
	}
	s.c.dialect.Answer(Request{Invoke: k.Invoke}, s.c.maskedReply(k))
	s.countResponse()
}

// countResponse counts a response as an event if the client would receive it again after a replay.
func (s *Session) countResponse() {
	if s.Late || s.Explicit {
		s.c.batch.countResponse()
	}
	if s.Explicit && s.c.probes() { // otherwise it could only cause messagesLost, which is about events
		s.c.confirmations.add(1)
	}
}

// monitorStarted starts a monitor's delivery. For a restarted monitor, the state machine has decided where the
// replay starts, and whether messagesLost follows.
func (s *Session) monitorStarted(k *fsmpb.MonitorStarted, r *fsm.Record) {
	if k.Monitor == nil {
		return
	}
	m := newMonitor(k.Monitor)
	s.monitors.put(m)
	if !s.enforceMonitorRights(m) {
		return
	}
	s.c.sendServiceState(m, k, r)
	s.c.correctAfterCrossing(m, k.Resumed && !k.Unproven && !k.GapLost, k.ResumeFrom)
	if to := fsm.PositionOf(r.Position); k.Resumed && !k.GapLost && s.c.l.o.Resume != Snapshot {
		s.c.startReplay(s.c.View(), m, fsm.PositionOf(k.ResumeFrom), to)
	} else {
		s.c.startReplay(s.c.View(), nil, s.inherited, to)
	}
	switch {
	case k.Unproven:
		s.c.replayUnproven()
	case !k.GapLost:
	case !k.Resumed:
		s.c.messagesLost("the client's earlier monitor has expired")
	case s.c.l.o.Resume == Snapshot:
		s.c.messagesLost(lostNoReplay)
	default:
		s.c.messagesLost(lostBeyondFeed)
	}
}

func (s *Session) filterChanged(k *fsmpb.FilterChanged) {
	if m, ok := s.monitors.byXref[k.Xref]; ok {
		m.filter, m.raw = k.Filter, k.RawFilter
	}
}

// monitorEnded removes a monitor, and reports its end unless the client has stopped it.
func (s *Session) monitorEnded(r *fsm.Record, k *fsmpb.MonitorEnded) {
	if k.Session != s.ID {
		return
	}
	claimed := s.monitors.drop(k.Xref)
	switch {
	case k.ByClient:
	case claimed:
		s.c.dialect.Notice(r)
	default:
		s.c.unclaimedMonitorEnded(fsm.PositionOf(r.Position))
	}
}
