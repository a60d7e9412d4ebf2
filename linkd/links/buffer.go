package links

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/anchor"
)

// buffer holds a connection's facts while another connection is active, and determines which of
// them the Raft log lacks. *anchor.Buffer documents the methods. The other implementation,
// mirrored, serves clusters whose leader may be of a release that logs no probes.
type buffer interface {
	Add(*fsmpb.Fact)
	AddUnread(driver.Unread) bool
	Commit(*fsmpb.Fact)
	Full() bool
	Forget()
	Sweep(*fsm.State)

	Coverage(*fsm.State) (covered, gaps int)
	Covers(*fsm.State) bool
	Mismatches() uint64
	Oldest() time.Time
	Unheard(before time.Time) int
	Unsettled() bool

	Inherit(*fsm.State, *fsm.Switch) (h *fsmpb.Inheritance, monitors, events []*fsmpb.Fact)
	Monitors(device string) bool
	Name(device string, theirs *fsmpb.CallName) string
	Theirs(own string) (link, call string)

	Judge(*fsmpb.Fact) anchor.Verdict
	Fence()
	Drained() bool
}

// anchors reports whether standbys can ask the active link for probes.
func (m *Manager) anchors(v *fsm.State) bool {
	return v.Level() >= fsm.LevelContinuity && m.o.Survey != nil
}

// startBuffer begins to pair a connection's events with the Raft log. None has arrived yet.
func (s *factSink) startBuffer(l *link, conn driver.Conn) {
	ofSwitch := l.switchFilter()
	s.unwatch = s.m.o.Applied(func(f *fsmpb.Fact) { // which holds the replica's lock
		if f == nil || ofSwitch(f) {
			s.beforeClaim(func(b buffer) { b.Commit(f) })
		}
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	if v := s.m.o.Replica.View(); s.m.anchors(v) {
		s.buffer = s.startAnchoring(l, conn, v)
	} else {
		s.buffer = newMirrored(s, l)
	}
}

// switchFilter returns a test for the applied facts of l's switch, to be called by one goroutine. It
// asks the state once per link and epoch, because l's configuration may not list a new link yet.
func (l *link) switchFilter() func(*fsmpb.Fact) bool {
	foreign := make(map[string]uint64) // the epoch in which a link was found to be another switch's
	return func(f *fsmpb.Fact) bool {
		if l.sibling(f.Link) {
			return true
		}
		if foreign[f.Link] != f.Epoch {
			if other, _ := l.m.o.Replica.View().Link(f.Link); other.GetSwitch() == l.config.Load().Switch {
				return true
			}
			foreign[f.Link] = f.Epoch
		}
		return false
	}
}

// wantedMonitors counts the monitors that run in state v and that a client wants.
func wantedMonitors(v *fsm.State, name string) (n int) {
	sw, _ := v.Switch(name)
	for d := range v.MonitoredIn(name, fsm.MonitorEpoch(sw)) {
		if v.Wanted(d) {
			n++
		}
	}
	return n
}

// stopBuffer ends the pairing: no later event is a copy.
func (s *factSink) stopBuffer() {
	s.mu.Lock()
	s.buffer = nil
	s.mu.Unlock()
	s.stopWatching()
}

func (s *factSink) stopWatching() {
	s.mu.Lock()
	unwatch := s.unwatch
	s.unwatch = func() {}
	s.mu.Unlock()
	unwatch()
}

// beforeClaim runs f with the buffer, if there is one and the link has not been claimed.
func (s *factSink) beforeClaim(f func(buffer)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.buffer != nil && s.stream == nil {
		f(s.buffer)
	}
}

// keepSkipping takes over the copies that the connection's earlier sink had yet to skip. A monitor
// can lag by more than a term lasts.
func (s *factSink) keepSkipping(earlier *factSink) {
	earlier.mu.Lock()
	copies := earlier.buffer
	earlier.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.copies = copies
}

// fence notes the switch's first response after the claim.
func (s *factSink) fence() {
	s.stopWatching()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.buffer != nil {
		s.buffer.Fence()
	}
}

// judge returns what to commit for a fact that arrives after the claim: the fact unless it is a
// copy, and what must precede it. Either may be nil.
func (s *factSink) judge(f *fsmpb.Fact) (before, fact *fsmpb.Fact) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.withholdsRefusal(f.GetMonitor()) {
		return nil, nil
	}
	if s.buffer != nil && s.buffer.Drained() {
		s.buffer = nil
	}
	if s.buffer == nil {
		return nil, f
	}
	device, call := anchor.Device(f), f.GetCall().GetSubject().GetCall()
	_, paired := s.buffer.Theirs(call)
	switch s.buffer.Judge(f) {
	case anchor.Skip:
		if paired != "" {
			return nil, nil
		}
		return s.inheritLate(device, call), nil
	case anchor.CommitAfterGap:
		return driver.LostFact(device, "the hot standby's events did not match the Raft log"), f
	}
	return nil, f
}
