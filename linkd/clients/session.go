package clients

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/internal/attachment"
	"github.com/holdline/holdline/linkd/clients/internal/liveness"
	"github.com/holdline/holdline/linkd/proposer"
	"github.com/holdline/holdline/linkd/secret"
)

// maxUnwritten is how many octets may wait for a client that asks for more.
const maxUnwritten = 1 << 20

// streamLimit is how many commands of a connection may wait to be applied.
const streamLimit = 1024

// A connection is read until its queued commands take maxQueued bytes, counting commandBytes for each
// beside its encoding. That holds some 7,000 MonitorStarts, so that a keepalive or the close behind
// them is seen while they wait for admission.
const maxQueued, commandBytes = 4 << 20, 512

// Session is the connection's part in a session of the state. The session
// itself outlives the connection.
type Session struct {
	c *Conn

	// The dialect's.
	Edition  uint32        // of the protocol
	Explicit bool          // the client knows the session's ID, and ends it
	Resume   uint64        // session that the client asked for by its ID
	Life     time.Duration // how long it is to outlive its client, if that is longer than the listener's
	Expires  time.Time     // it ends then; zero: never by itself
	Late     bool          // the client hears what became of requests to the switch that it made on an earlier connection
	Others   Manner

	ID        uint64       // 0 until it is known
	bound     atomic.Bool  // state is attached; for tasks
	inherited fsm.Position // up to here the client was told on earlier connections
	stream    proposer.Stream
	reports   *Report

	queue         []Command // wait for the session, or for room in the stream
	queueBytes    int
	starting      []uint64 // ordinals of the MonitorStarts that this node has not applied
	applicant     applicant
	pending       map[uint64]Request // sent, by ordinal
	requests      int                // of these, that ask something of the switch
	queries       int                // snapshots and the like that wait for the switch
	monitors      monitors
	shortRefs     *shortRefs // nil: cross references are numbers
	unserved      unserved
	requestsDue   time.Time // when failOverdue has work; zero: never
	attachment    attachment.State
	lastChallenge uint64
	nonce         string
}

// Unanswered are the client's requests of this connection that have no answer yet, in their order.
func (s *Session) Unanswered() (all []Request) {
	for _, ordinal := range slices.Sorted(maps.Keys(s.pending)) {
		all = append(all, s.pending[ordinal])
	}
	for _, m := range s.queue {
		all = append(all, m.Request)
	}
	return all
}

// Monitors are the client's, by cross reference ID.
func (s *Session) Monitors() []*Monitor { return s.monitors.sorted() }

// busy tells whether no further message of the client is to be taken now: a short one may have a
// long answer, so who doesn't read isn't read either.
func (s *Session) busy() bool { return s.queueBytes >= maxQueued || s.c.out.pending() >= maxUnwritten }

// queued tells whether commands wait for room in the stream.
func (s *Session) queued() bool { return len(s.queue) > 0 && s.attachment.IsBound() }

// settled forgets a command that is answered.
func (s *Session) settled(r Request) {
	if r.Work {
		s.requests--
	}
}

// Refusals of requests that don't get into the log.
var (
	errTooMany    = &fsm.Refusal{Category: "subscribedResourceAvailability", Value: "outstandingReqLimitExceeded", Text: "the client has reached its limit of pending requests"}
	errBusy       = &fsm.Refusal{Category: "systemResourceAvailibility", Value: "resourceBusy", Text: "overload: Raft log commits are too far behind"}
	errNoRoom     = &fsm.Refusal{Category: "systemResourceAvailibility", Value: "resourceLimitExceeded", Text: "the request could not be queued for the Raft log"}
	errNotServing = &fsm.Refusal{Category: "systemResourceAvailibility", Value: "networkOutOfService", Text: "this node is not serving clients"}
)

// Admit says why the client may not ask for something now that needs a right; nil: it may.
// reads says that the state, or the switch's view, is all that it wants.
func (s *Session) Admit(r Right, reads bool) error {
	if err := s.c.Admit(); err != nil {
		return err
	}
	if err := s.c.allow(r); err != nil {
		return err
	}
	if s.requests+s.queries+len(s.c.feed.atEnd) >= maxRequests {
		return errTooMany
	}
	work := Asking
	switch {
	case reads:
		work = Reading
	case r == MayMonitor: // see admission
		return nil
	case s.ID == 0 && !s.Attached():
		work = Attaching
	case r == MayRoute: // a router does not repeat its choice, so the caller would wait for the default route
		return nil
	}
	if s.c.l.d.Pressure.Refuses(work) {
		s.c.Count.shed.Inc()
		return errBusy
	}
	return nil
}

// Submit puts a request into the log, after those before it, if the client may make it. The
// first one opens and attaches the session.
func (s *Session) Submit(m Command) {
	s.noteMonitorStart(&m)
	s.c.unmask(m.Ask)
	if err := cmp.Or(s.c.authoriseCommand(m.Ask), s.certainRefusal(m.Ask)); err != nil {
		s.refuse(m.Request, err)
		return
	}
	s.submit(m)
}

// Control has the switch do something, if the client may ask for that. What is secret of it travels
// beside the log.
func (s *Session) Control(asked Request, r *fsmpb.Request, apart secret.Secret) {
	asked.Work = true
	m := Command{Request: asked, Ask: &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_Request{Request: r}}}
	if !apart.IsZero() {
		r.Secret, m.secret = true, apart.Append(nil)
	}
	s.Submit(m)
}

// Need has the session attached, and answers a request once it is.
func (s *Session) Need(r Request) { s.submit(Command{Request: r}) }

func (s *Session) submit(m Command) {
	if m.asked = time.Now(); s.stranded() && !m.Mute {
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
	if m.Work {
		s.requests++
	}
	if m.Ask != nil {
		m.Ask.Invoke, m.Ask.AskedMs = m.Invoke, s.c.l.d.Replica.NowMS()
	}
	m.size = commandBytes + m.Ask.SizeVT() + len(m.secret)
	s.queue, s.queueBytes = append(s.queue, m), s.queueBytes+m.size
	s.drainQueue()
}

// sendRequests moves queued commands into the Raft log, and fails the requests that are overdue.
func (c *Conn) sendRequests(p pass) {
	c.Session.attachIfDue()
	c.Session.drainQueue()
	c.Session.failOverdue(p.now)
}

func (c *Conn) requestsDue() time.Time {
	return liveness.Earlier(c.Session.requestsDue, pollIf(c.Session.queued()))
}

// drainQueue sends what the stream has room for, and is admitted.
func (s *Session) drainQueue() {
	for s.admitsNext() && s.stream.Last()-s.stream.Applied() < streamLimit {
		m := s.queue[0]
		if m.Ask == nil && !s.attachment.IsActive() {
			return
		}
		s.queue, s.queueBytes = s.queue[1:], s.queueBytes-m.size
		if m.Ask == nil {
			s.c.dialect.Answer(m.Request, new(fsmpb.Reply))
			s.c.startReplay(s.c.View(), nil, s.inherited, s.c.feed.at)
			continue
		}
		err := s.stream.Send(s.c.tasks.ctx, func(ordinal uint64) *fsmpb.Command {
			if !m.Mute {
				s.pending[ordinal] = m.Request
			}
			m.Ask.Session, m.Ask.Attachment, m.Ask.Ordinal = s.ID, s.attachment.Number, ordinal
			return &fsmpb.Command{Kind: &fsmpb.Command_Client{Client: m.Ask}}
		}, m.secret)
		if err != nil { // dead, which ends the loop, or too long for an entry
			select {
			case <-s.stream.Dead():
			default:
				s.c.Bad("request", fmt.Errorf("%s: %w", m.Name, err))
			}
			s.settled(m.Request)
			s.c.dialect.Refuse(m.Request, errNoRoom)
		} else if m.startsMonitor() {
			s.monitorSent(m.Ask.Ordinal)
		}
	}
	if len(s.queue) == 0 {
		s.queue = nil
	}
}

// openCommand is what finds or makes the client's session.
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

// life is how long the session outlives the client's last sign of life.
func (s *Session) life() time.Duration { return max(s.c.l.o.SessionLife, s.Life) }

// Resumable gives the session that a client asks to take up again, if there is
// one and it is its own.
func (s *Session) Resumable(id uint64) uint64 {
	l := s.c.l
	if was, ok := s.c.View().Session(id); ok && was.Switch == l.place.Switch && was.Identity == s.c.client.Identity {
		return id
	}
	return 0
}

// Open finds or makes the client's session, and leaves it to the client's first request to
// attach it. One that is open already is kept alive.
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

// replyRead judges an answer to one of the session's commands. What it brings is told after
// it: a monitor's events, first those that the client missed.
func (s *Session) replyRead(r *fsm.Record, k *fsmpb.Reply) {
	if k.Session != s.ID || !s.attachment.IsActive() {
		return
	}
	if k.Attachment != s.attachment.Number {
		if s.Resume == s.ID || s.attachment.Phase == attachment.CaughtUp && k.GetDone() != nil { // asked on an earlier connection of this client
			s.sendLateResponse(k)
		}
		return
	}
	m, ok := s.pending[k.Ordinal]
	if !ok {
		return
	}
	delete(s.pending, k.Ordinal)
	s.settled(m)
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

// sendLateResponse tells a resumed client the answer to a request that it made on
// an earlier connection, if the answer itself says what was asked.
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

// monitorStarted has a monitor's events told from here on; if the client had it before,
// first those that it missed.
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
		s.c.messagesLost(lostUnconfirmed)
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

// monitorEnded tells the end of a monitor that the client didn't stop itself.
func (s *Session) monitorEnded(r *fsm.Record, k *fsmpb.MonitorEnded) {
	if k.Session != s.ID {
		return
	}
	switch claimed := s.monitors.drop(k.Xref); {
	case k.ByClient:
	case claimed:
		s.c.dialect.Notice(r)
	default:
		s.c.unclaimedMonitorEnded(fsm.PositionOf(r.Position))
	}
}

// joinProgress has what the client is told go into the log from here on.
func (s *Session) joinProgress() {
	if s.attachment.IsActive() && s.reports == nil {
		s.reports = s.c.l.d.Progress.Join(s.ID, s.attachment.Number, s.life(), s.inherited, delivery{s.c.acknowledged(), s.c})
	}
}
