package links

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/mirror"
)

// A resync repairs the state after a gap, but not the calls that began and ended in it. So clients
// receive messagesLost after a claim, unless the new connection is known to have received all that
// the old one missed. A hot standby has, if it was already monitoring while the old one still
// worked, and has dropped nothing since.

// cover is what is known of a sink's events before its claim. The sink's lock guards it.
type cover struct {
	overlapped time.Time // when the active link was last known to have overlapped with this one
	needed     bool      // the claim follows a link that was not read to its end
	all        bool      // the claim also commits the events that are not aligned
	reported   bool      // the claim has reported a gap
}

// drivenSwitches returns how long ago each active link of a term received anything.
func (m *Manager) drivenSwitches(term uint64) map[string]time.Duration {
	heard, v := make(map[string]time.Duration), m.o.Replica.View()
	for sw := range v.Switches() {
		claimed, _ := v.Link(sw.Link)
		if l := m.link(sw.Link); l != nil && sw.Ready && claimed.GetTerm() == term {
			if p, ok := l.path(false); ok && !l.doubted() {
				heard[sw.Name] = p.Heard
			}
		}
	}
	return heard
}

// overlaps notes that the active link works, and last received something heard ago. If the switch
// is idle, a dead path would have been probed within mirror.Quiet of the standby's first event.
func (l *link) overlaps(heard time.Duration) {
	l.mu.Lock()
	h, standing := l.standby, time.Time{}
	if h != nil {
		standing = l.vitals.standing
	}
	l.mu.Unlock()
	if standing.IsZero() {
		return
	}
	h.sink.beforeClaim(func(m *mirror.Mirror) {
		if min(time.Since(standing), time.Since(m.Forgot())) > min(heard, mirror.Quiet) {
			h.sink.cover.overlapped = time.Now()
		}
	})
}

// continues reports whether the coming claim leaves no gap, whatever a hot standby has.
func (a *activeLink) continues(v *fsm.State) bool {
	sw, _ := v.Switch(a.sw)
	old, _ := v.Link(sw.GetLink())
	return a.before != nil || a.conn.Redelivers() || a.handedOver && old.GetUp() && a.m.mayRead(old)
}

// needCover notes whether the coming claim leaves a gap that only a hot standby can fill.
func (a *activeLink) needCover() {
	v := a.m.o.Replica.View()
	sw, _ := v.Switch(a.sw)
	monitored := false
	for d := range v.Devices(a.sw) {
		if monitored = v.Wanted(d); monitored {
			break
		}
	}
	continues := a.continues(v)
	provable := a.m.o.Survey != nil && v.Level() >= fsm.LevelGaps // without surveys no standby is known to overlap
	a.sink.mu.Lock()
	defer a.sink.mu.Unlock()
	a.sink.cover.needed = provable && sw.GetEpoch() != 0 && monitored && !continues
}

// overlapped reports whether the sink has all monitors, and has kept every event since the active
// link last worked. The caller holds mu.
func (s *factSink) overlapped() bool {
	v := s.m.o.Replica.View()
	l, _ := v.Link(s.link)
	return s.mirror != nil && s.cover.overlapped.After(s.mirror.Forgot()) && s.mirror.Covers(v, l.GetSwitch())
}

// gap says why events may be missing before the claim; empty: none is. The caller holds mu, and has
// taken what is left in the mirror.
func (s *factSink) gap() string {
	switch {
	case !s.cover.needed:
	case !s.overlapped():
		return "no hot standby covered the change of link"
	case s.mirror.Dropped():
		return "the hot standby's events did not match the Raft log"
	}
	return ""
}
