package links

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/mirror"
	"github.com/holdline/holdline/linkd/proposer"
)

// factSink takes what the switch says on a connection: before the claim it keeps the
// facts, after it each gets the next ordinal of the link's epoch and goes to the log.
type factSink struct {
	m      *Manager
	link   string
	limit  int
	hot    bool            // it stands by for as long as it may take
	ctx    context.Context // ends when the facts are of no use any more
	cancel context.CancelFunc

	mu       sync.Mutex
	mirror   *mirror.Mirror // nil: nobody else reads the switch
	unwatch  func()         // ends what the mirror is told
	kept     []*fsmpb.Fact  // without a mirror
	resumed  *fsmpb.Fact    // the inheritance of a connection that was driven before; else nil
	opened   chan struct{}  // closed when all that was kept is on its way
	overflow chan struct{}  // closed when more than limit facts are kept
	epoch    uint64
	stream   proposer.Stream // nil before the claim
	waiters  waiters
	cover    cover

	// These are read under the link's lock, which must not wait for mu.
	began     time.Time
	lastEvent atomic.Int64 // nanoseconds after began; 0: none
	sending   atomic.Int32 // calls of Fact that wait for the Raft log
}

func newFactSink(m *Manager, link string, s Settings) *factSink {
	f := &factSink{m: m, link: link, limit: s.HandoverEvents, unwatch: func() {}, opened: make(chan struct{}), overflow: make(chan struct{}), began: time.Now()}
	f.ctx, f.cancel = context.WithCancel(m.run)
	return f
}

// Fact implements driver.Sink.
func (s *factSink) Fact(f *fsmpb.Fact) {
	if s.keep(f) {
		return
	}
	s.sending.Add(1)
	defer s.sending.Add(-1)
	select {
	case <-s.opened:
	case <-s.ctx.Done():
		s.unsent()
		return
	}
	if f = s.unlessCopy(f); f != nil {
		s.send(f)
	}
}

// unlessCopy returns what to commit for a fact that arrives after the claim; nil: nothing.
func (s *factSink) unlessCopy(f *fsmpb.Fact) *fsmpb.Fact {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mirror == nil {
		return f
	}
	device, call := mirror.FlowOf(f)
	_, paired := s.mirror.Theirs(call)
	switch twin := s.mirror.Arrive(f, false); {
	case twin && paired == "":
		return s.inheritLate(device, call)
	case twin, s.cover.reported && s.mirror.Overdue(device): // it may be a late copy, and the resync covers it
		return nil
	}
	return f
}

// keep keeps a fact if it is not yet time to send it and there is room. A hot
// standby makes room: its connection must be read on.
func (s *factSink) keep(f *fsmpb.Fact) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	device, _ := mirror.FlowOf(f)
	if device != "" {
		s.noteEvent(time.Now())
	}
	if s.stream != nil {
		return false
	}
	if s.hot && s.mirror != nil && s.mirror.Full() {
		s.mirror.Forget()
	}
	switch {
	case s.mirror == nil && len(s.kept) < s.limit:
		s.kept = append(s.kept, f)
	case s.mirror == nil || s.mirror.Full():
		select {
		case <-s.overflow:
		default:
			close(s.overflow)
		}
		return false
	case device != "":
		s.mirror.Arrive(f, true)
	default:
		s.mirror.Keep(f)
	}
	return true
}

// FactUnread implements driver.UnreadSink.
func (s *factSink) FactUnread(u driver.Unread) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mirror == nil || s.stream != nil || s.mirror.Full() || !s.mirror.ArriveUnread(u) {
		return false
	}
	s.noteEvent(u.At)
	return true
}

// Last implements driver.Sink.
func (s *factSink) Last() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stream == nil {
		return 0
	}
	return s.stream.Last()
}

// startMirror begins to recognise the copies of what the other connections to a link's
// switch bring. Nothing has come yet.
func (s *factSink) startMirror(l *link) {
	s.mirror = mirror.New(s.link, s.limit)
	s.unwatch = s.m.o.Applied(func(f *fsmpb.Fact) { // which holds the replica's lock
		if f != nil && !l.sibling(f.Link) {
			return
		}
		s.beforeClaim(func(m *mirror.Mirror) {
			if f == nil { // the state comes from a snapshot, which has most of what waits here
				m.Restart()
			} else if m.CommitLate(f, s.m.o.Late()); !m.LacksMonitors() {
				return
			}
			s.tellMonitors(m, l)
		})
	})
	s.beforeClaim(func(m *mirror.Mirror) { s.tellMonitors(m, l) })
}

// tellMonitors tells the mirror what the driven connection monitors.
func (s *factSink) tellMonitors(m *mirror.Mirror, l *link) {
	v := s.m.o.Replica.View()
	sw, _ := v.Switch(l.config.Load().Switch)
	for d := range v.MonitoredIn(sw.GetName(), fsm.MonitorEpoch(sw)) {
		m.Watched(d.Id, sw.GetEpoch())
	}
	m.Follow(sw)
}

// stopMirror ends the recognition: what comes from now on is no copy.
func (s *factSink) stopMirror() {
	s.mu.Lock()
	unwatch := s.unwatch
	s.mirror, s.unwatch = nil, func() {}
	s.mu.Unlock()
	unwatch()
}

// beforeClaim runs f with the mirror, if there is one and the link isn't claimed yet.
func (s *factSink) beforeClaim(f func(*mirror.Mirror)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mirror != nil && s.stream == nil {
		f(s.mirror)
	}
}

// quiet is for how long the connection has brought no event.
func (s *factSink) quiet() time.Duration {
	return time.Since(s.began) - time.Duration(s.lastEvent.Load())
}

func (s *factSink) noteEvent(at time.Time) { s.lastEvent.Store(max(int64(at.Sub(s.began)), 1)) }

// eventAt is when the last event arrived; zero: none has.
func (s *factSink) eventAt() time.Time {
	if after := s.lastEvent.Load(); after != 0 {
		return s.began.Add(time.Duration(after))
	}
	return time.Time{}
}

// backlog reports whether the connection is not being read because the sink is full.
func (s *factSink) backlog() bool { return s.sending.Load() > 0 }

// open starts the epoch: first says what stands before everything kept. all says
// that the old epoch's connection was read until now.
func (s *factSink) open(epoch uint64, first *fsmpb.Fact, unapplied int, all bool) {
	s.mu.Lock()
	s.epoch = epoch
	s.stream = s.m.o.Log.Stream("facts of link "+s.link, unapplied)
	inherited, left := s.resumed, s.kept
	if s.mirror != nil {
		inherited, left = s.inherit(all)
	}
	gap := s.gap()
	s.cover.reported = gap != ""
	s.mu.Unlock()
	if gap != "" {
		s.m.log.Warn("events may have been lost before the link was claimed: clients receive messagesLost", "link", s.link, "reason", gap)
		s.send(driver.LostFact("", gap))
	}
	if inherited != nil {
		s.send(inherited)
	}
	s.send(first)
	for i, f := range left {
		s.send(f)
		s.place(i + 1)
	}
	s.mu.Lock()
	s.kept = nil
	close(s.opened)
	s.mu.Unlock()
	s.place(len(left))
}

// send numbers a fact and puts it on its way.
func (s *factSink) send(f *fsmpb.Fact) {
	err := s.stream.Send(s.ctx, func(ordinal uint64) *fsmpb.Command {
		f.Link, f.Epoch, f.Ordinal = s.link, s.epoch, ordinal
		return &fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}}
	}, nil)
	dead := s.stream.Err() != nil
	if dead || s.ctx.Err() != nil {
		s.unsent()
	}
	if dead {
		return
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		s.m.log.Error("a fact can't go into the log", "link", s.link, "error", err)
	}
	s.m.metrics.facts.WithLabelValues(s.link).Inc()
}

// close forgets what did not take effect.
func (s *factSink) close() {
	s.cancel()
	s.stopMirror()
	if s.stream != nil {
		s.stream.Close()
	}
	s.giveUp()
}
