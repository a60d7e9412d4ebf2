package clients

import (
	"cmp"
	"fmt"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/clients/internal/liveness"
	"github.com/holdline/holdline/linkd/internal/secret"
)

// This file takes a request from the dialect into the Raft log. replies.go takes its outcome back.

// maxUnwritten is the output, in bytes, at which the client's requests are no longer read.
const maxUnwritten = 1 << 20

// streamLimit is how many commands of a connection may wait to be applied.
const streamLimit = 1024

// The errors for requests that do not reach the Raft log.
var (
	errTooMany    = &fsm.Refusal{Category: "subscribedResourceAvailability", Value: "outstandingReqLimitExceeded", Text: "the client has reached its limit of pending requests"}
	errBusy       = &fsm.Refusal{Category: "systemResourceAvailibility", Value: "resourceBusy", Text: "overload: Raft log commits are too far behind"}
	errNoRoom     = &fsm.Refusal{Category: "systemResourceAvailibility", Value: "resourceLimitExceeded", Text: "the request could not be queued for the Raft log"}
	errNotServing = &fsm.Refusal{Category: "systemResourceAvailibility", Value: "networkOutOfService", Text: "this node is not serving clients"}
)

// Admit returns the reason why a request that needs a right is rejected now, or nil. reads means that the
// request changes nothing.
func (s *Session) Admit(r auth.Right, reads bool) error {
	if err := s.c.Admit(); err != nil {
		return err
	}
	if err := s.c.allow(r); err != nil {
		if r == auth.MayMonitor && !reads {
			s.noteRefusedMonitor("")
		}
		return err
	}
	if s.requests.work+s.queries+len(s.c.feed.atEnd) >= maxRequests {
		return errTooMany
	}
	work := Asking
	switch {
	case reads:
		work = Reading
	case r == auth.MayMonitor: // see admission
		return nil
	case s.ID == 0 && !s.Attached():
		work = Attaching
	case r == auth.MayRoute: // a router does not repeat its choice, so the caller would wait for the default route
		return nil
	}
	if s.c.l.d.Pressure.Refuses(work) {
		s.c.Count.shed.Inc()
		return errBusy
	}
	return nil
}

// Submit authorises a request, and queues it for the Raft log. The first one attaches the session.
func (s *Session) Submit(m Command) {
	s.noteMonitorStart(&m)
	s.c.unmask(m.Ask)
	s.c.unformat(m.Ask)
	if err := cmp.Or(s.c.authoriseCommand(m.Ask), s.c.checkNumber(m.Ask), s.certainRefusal(m.Ask)); err != nil {
		s.refuse(m.Request, err)
		return
	}
	s.submit(m)
}

// Control submits a request to the switch. Its secret values travel outside the Raft log.
func (s *Session) Control(asked Request, r *fsmpb.Request, apart secret.Secret) {
	asked.Work = true
	m := Command{Request: asked, Ask: &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_Request{Request: r}}}
	if !apart.IsZero() {
		r.Secret, m.secret = true, apart.Append(nil)
	}
	s.Submit(m)
}

// Need attaches the session, and then responds to a request.
func (s *Session) Need(r Request) { s.submit(Command{Request: r}) }

func (s *Session) submit(m Command) {
	m.submitted = time.Now()
	if s.stranded() && !m.Mute {
		s.refuse(m.Request, errNotServing)
		return
	}
	if !s.Attached() {
		if !s.c.Switch.Serving() && s.c.l.d.Role.LeaderKnown() {
			s.refuse(m.Request, errNotServing)
			return
		}
		s.Attach()
	}
	if m.Ask != nil {
		m.Ask.Invoke, m.Ask.AskedMs = m.Invoke, s.c.l.d.Replica.NowMS()
	}
	s.requests.enqueue(m)
	s.drainQueue()
}

// sendRequests moves queued commands into the Raft log, and fails the requests that are overdue.
func (c *Conn) sendRequests(p pass) {
	c.Session.attachIfDue()
	c.Session.drainQueue()
	c.Session.failOverdue(p.now)
}

func (c *Conn) requestsDue() time.Time {
	return liveness.Earlier(c.Session.requests.due, pollIf(c.Session.queued()))
}

// drainQueue sends the queued commands in order, as far as admission and the stream allow.
func (s *Session) drainQueue() {
	for s.admitsNext() && s.stream.Last()-s.stream.Applied() < streamLimit {
		switch {
		case s.requests.queue[0].Ask != nil:
			s.send(s.requests.dequeue())
		case s.attachment.IsActive(): // a request from Need waits for nothing else
			m := s.requests.dequeue()
			s.c.dialect.Answer(m.Request, new(fsmpb.Reply))
			s.c.startReplay(s.c.View(), nil, s.inherited, s.c.feed.at)
		default:
			return
		}
	}
}

// send proposes one command. Its reply arrives through the feed.
func (s *Session) send(m Command) {
	err := s.stream.Send(s.c.tasks.ctx, func(ordinal uint64) *fsmpb.Command {
		if !m.Mute {
			s.requests.await(ordinal, m.Request)
		}
		m.Ask.Session, m.Ask.Attachment, m.Ask.Ordinal = s.ID, s.attachment.Number, ordinal
		return &fsmpb.Command{Kind: &fsmpb.Command_Client{Client: m.Ask}}
	}, m.secret)
	if err != nil {
		select {
		case <-s.stream.Dead(): // the loop is about to end
		default: // the command is too long for a Raft log entry
			s.c.Bad("request", fmt.Errorf("%s: %w", m.Name, err))
		}
		s.requests.finish(m.Request)
		s.c.dialect.Refuse(m.Request, errNoRoom)
		return
	}
	if m.startsMonitor() {
		s.monitorSent(m.Ask.Ordinal)
	}
}

// busy reports whether the client's next message must wait. A short request may have a long response, so that
// includes a client that does not read.
func (s *Session) busy() bool { return s.requests.full() || s.c.out.pending() >= maxUnwritten }

// queued reports whether commands wait for admission or for room in the stream.
func (s *Session) queued() bool { return len(s.requests.queue) > 0 && s.attachment.IsBound() }
