package links

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/anchor"
	"github.com/holdline/holdline/linkd/links/mirror"
)

// Below fsm.LevelContinuity the leader may log no probes, so a standby cannot anchor. It matches
// events by content and time instead (package mirror), and a claim reports a gap for the whole
// switch unless the standby was monitoring while the old link still worked and has dropped nothing
// since. The type mirrored and that package can be removed with the support for those levels.

// mirrored is a mirror as a buffer. The sink's lock guards it.
type mirrored struct {
	*mirror.Mirror
	sink   *factSink
	link   *link
	fenced bool
}

func newMirrored(s *factSink, l *link) *mirrored {
	m := &mirrored{Mirror: mirror.New(s.link, s.limit), sink: s, link: l}
	m.followMonitors()
	return m
}

// followMonitors tells the mirror what the active link monitors.
func (m *mirrored) followMonitors() {
	v := m.sink.m.o.Replica.View()
	sw, _ := v.Switch(m.link.config.Load().Switch)
	for d := range v.MonitoredIn(sw.GetName(), fsm.MonitorEpoch(sw)) {
		m.Watched(d.Id, sw.GetEpoch())
	}
	m.Follow(sw)
}

func (m *mirrored) Add(f *fsmpb.Fact) {
	if anchor.Device(f) != "" {
		m.Arrive(f, true)
	} else {
		m.Keep(f)
	}
}

func (m *mirrored) Commit(f *fsmpb.Fact) {
	if f == nil {
		m.Restart()
	} else if m.CommitLate(f, m.sink.m.o.Late()); !m.LacksMonitors() {
		return
	}
	m.followMonitors()
}

func (m *mirrored) AddUnread(u driver.Unread) bool { return m.ArriveUnread(u) }
func (m *mirrored) Sweep(*fsm.State)               { m.Mirror.Sweep() }
func (m *mirrored) Unsettled() bool                { return m.WaitsSince(time.Now().Add(-handoverSettle)) }
func (m *mirrored) Fence()                         { m.fenced = true }
func (m *mirrored) Drained() bool                  { return m.fenced }

func (m *mirrored) Covers(v *fsm.State) bool {
	return m.overlapped(v) && (m.sink.cover.all || !m.WouldDrop())
}

func (m *mirrored) Coverage(v *fsm.State) (covered, gaps int) {
	sw := m.link.config.Load().Switch
	switch {
	case m.Covers(v):
		return m.Shared(v, sw), 0
	case m.sink.cover.continues:
		return 0, 0
	}
	return 0, wantedMonitors(v, sw)
}

func (m *mirrored) Inherit(v *fsm.State, sw *fsm.Switch) (h *fsmpb.Inheritance, monitors, events []*fsmpb.Fact) {
	if v.Level() >= fsm.LevelInheritance {
		return m.Mirror.Inherit(v, sw, m.sink.cover.all)
	}
	left := m.Left(m.sink.cover.all)
	n := len(left)
	if i := slices.IndexFunc(left, func(f *fsmpb.Fact) bool { return f.GetMonitor() == nil }); i >= 0 {
		n = i
	}
	return nil, left[:n:n], left[n:]
}

func (m *mirrored) Judge(f *fsmpb.Fact) anchor.Verdict {
	// An overdue device's event may be a late copy, and the resync covers it.
	if m.Arrive(f, false) || m.sink.cover.reported && m.Overdue(anchor.Device(f)) {
		return anchor.Skip
	}
	return anchor.Commit
}

// overlapped reports whether the mirror has all monitors, and has kept every event since the active
// link last worked.
func (m *mirrored) overlapped(v *fsm.State) bool {
	return m.sink.cover.overlapped.After(m.Forgot()) && m.Mirror.Covers(v, m.link.config.Load().Switch)
}

// withMirror is beforeClaim for a buffer that is a mirror.
func (s *factSink) withMirror(f func(*mirrored)) {
	s.beforeClaim(func(b buffer) {
		if m, ok := b.(*mirrored); ok {
			f(m)
		}
	})
}

// tendMirror probes the link if the mirror's copies are overdue. Once the feature level allows and
// the active link works, it replaces the mirror by an anchored buffer.
func (h *hotStandby) tendMirror(v *fsm.State) {
	probe := false
	h.sink.withMirror(func(m *mirrored) {
		sw, _ := v.Switch(h.l.config.Load().Switch)
		if !h.l.m.anchors(v) || !sw.GetLinkUp() || !sw.Ready {
			probe = m.NeedsProbe()
			return
		}
		h.sink.buffer, h.mismatches = h.sink.startAnchoring(h.l, h.conn, v), 0
		for _, f := range m.OwnMonitors() {
			h.sink.buffer.Add(f)
		}
	})
	if probe {
		h.l.probe()
	}
}

// cover is what is known of a sink's events before its claim. The sink's lock guards it.
type cover struct {
	overlapped time.Time // when the active link was last known to have overlapped with this one
	continues  bool      // the claim leaves no gap, whatever a mirror has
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
	provable := l.m.o.Replica.View().Level() >= fsm.LevelNotes // by a driver.Keeper itself
	l.mu.Lock()
	h, standing := l.standby, time.Time{}
	if h != nil {
		standing = l.vitals.standing
	}
	if l.conn != nil && !provable {
		l.vitals.overlapped = true
	}
	l.mu.Unlock()
	if standing.IsZero() {
		return
	}
	h.sink.withMirror(func(m *mirrored) {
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

// keptTooLittle reports whether the connection may lack events of the last active link's end. A driver
// that keeps its events has only those since its connection opened.
func (a *activeLink) keptTooLittle() bool {
	keeper, keeps := a.conn.(driver.Keeper)
	if !keeps || keeper.Overlapped() {
		return false
	}
	// An offered switchover proves nothing, as the old link may be silent. Older levels have no better proof.
	offered := a.handedOver && a.m.o.Replica.View().Level() < fsm.LevelNotes
	a.link.mu.Lock()
	defer a.link.mu.Unlock()
	return !a.link.vitals.overlapped && !offered
}

// reportOutage begins a gap unless the connection is known to have overlapped the last active link.
func (a *activeLink) reportOutage(v *fsm.State, sw *fsm.Switch) {
	if a.keptTooLittle() && v.Level() >= fsm.LevelContinuity && sw.Epoch != 0 {
		a.sink.send(driver.MissedFact("", "no standby connection overlapped the last active link"))
	}
	a.link.mu.Lock()
	defer a.link.mu.Unlock()
	a.link.vitals.overlapped = true // for a later claim of the same connection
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
	a.sink.cover.continues = continues
	a.sink.cover.needed = provable && sw.GetEpoch() != 0 && monitored && !continues
}

// gap says why events may be missing before the claim; empty: none is. The caller holds mu, and has
// taken what is left in the buffer.
func (s *factSink) gap() string {
	v := s.m.o.Replica.View()
	switch m, ok := s.buffer.(*mirrored); {
	case !s.cover.needed, !ok && s.m.anchors(v):
	case !ok || !m.overlapped(v):
		return "no hot standby was receiving events when the active link changed"
	case m.Dropped():
		return "the hot standby's events did not match the Raft log"
	}
	return ""
}
