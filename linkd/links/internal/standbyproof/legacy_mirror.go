package standbyproof

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/internal/evidence"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/anchor"
	"github.com/holdline/holdline/linkd/links/internal/phase"
	"github.com/holdline/holdline/linkd/links/mirror"
)

// mirrored replaces anchors for a connection that opens below fsm.LevelContinuity, where the leader
// may log no probes. It matches events by content and time (package mirror). A claim reports a gap
// for the whole switch, unless the standby was monitoring while the old link still worked and has
// dropped nothing since. Once the level has risen, it anchors too.
type mirrored struct {
	*anchors
	mirror *mirrorBuffer // the buffer, until anchors replace it; may be nil. mu guards it
}

func newMirrored(l Link) Continuity {
	if m := (&mirrored{anchors: newAnchors(l)}); !m.mayAnchor(l.View()) {
		return m
	}
	return nil
}

// mayAnchor reports whether standbys can ask the active link for probes.
func (m *mirrored) mayAnchor(v *fsm.State) bool {
	return v.Level() >= fsm.LevelContinuity && m.link.Surveys
}

// withMirror is beforeClaim for a buffer that is a mirror.
func (m *mirrored) withMirror(f func(*mirrorBuffer)) {
	m.beforeClaim(func(buffer) {
		if m.mirror != nil {
			f(m.mirror)
		}
	})
}

func (m *mirrored) Start(ctx context.Context, hot bool) {
	m.start(ctx, hot, func(v *fsm.State) {
		if m.mayAnchor(v) {
			m.startAnchoring(v)
			return
		}
		m.mirror = &mirrorBuffer{Mirror: mirror.New(m.link.Name, m.link.Limit), link: m.link}
		m.mirror.followMonitors()
		m.buffer = m.mirror
	})
}

func (m *mirrored) Probed(sent time.Time) { m.withMirror(func(b *mirrorBuffer) { b.Probed(sent) }) }

// Overlaps relies on a dead path to an idle switch being probed within mirror.Quiet of the standby's
// first event.
func (m *mirrored) Overlaps(heard time.Duration, standing time.Time) {
	m.withMirror(func(b *mirrorBuffer) {
		if !standing.IsZero() && min(time.Since(standing), time.Since(b.Forgot())) > min(heard, mirror.Quiet) {
			b.overlappedAt = time.Now()
		}
	})
}

// Sweep also probes the link if copies are overdue. Once the feature level allows and the active link
// works, it replaces the mirror.
func (m *mirrored) Sweep(v *fsm.State) (mismatches uint64) {
	mismatches = m.anchors.Sweep(v)
	probe := false
	m.withMirror(func(b *mirrorBuffer) {
		if sw, _ := v.Switch(m.link.Switch); !m.mayAnchor(v) || !sw.GetLinkUp() || !sw.Ready {
			probe = b.NeedsProbe()
			return
		}
		m.mirror = nil
		m.startAnchoring(v)
		for _, f := range b.OwnMonitors() {
			m.buffer.Add(f)
		}
	})
	if probe {
		m.link.Probe()
	}
	return mismatches
}

func (m *mirrored) Prepare(c Claim) { m.withMirror(func(b *mirrorBuffer) { b.all = c.Complete }) }

func (m *mirrored) MayLose(v *fsm.State, c Claim, own placement.Path) bool {
	return (m.mayAnchor(v) || !c.seamless()) && m.anchors.MayLose(v, c, own)
}

func (m *mirrored) Open(before *fsm.State, c Claim) Opening {
	var b *mirrorBuffer
	m.withMirror(func(own *mirrorBuffer) { b, own.seamless = own, c.seamless() })
	o := m.anchors.Open(before, c)
	if c.seamless() || !m.reportsGaps(before) {
		return o
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch v := m.link.View(); {
	case b == nil && m.mayAnchor(v):
	case b == nil || !b.overlapped(v):
		o.Lost = "no hot standby was receiving events when the active link changed"
	case b.Dropped():
		o.Lost = mismatched
	}
	if b != nil {
		b.reported = o.Lost != ""
	}
	return o
}

// reportsGaps reports whether clients could have lost events of an earlier epoch, and can be told.
// Without surveys no standby is known to overlap.
func (m *mirrored) reportsGaps(v *fsm.State) bool {
	if sw, _ := v.Switch(m.link.Switch); !m.link.Surveys || v.Level() < fsm.LevelGaps || sw.GetEpoch() == 0 {
		return false
	}
	for d := range v.Devices(m.link.Switch) {
		if v.Wanted(d) {
			return true
		}
	}
	return false
}

// mirrorBuffer is a mirror as a buffer.
type mirrorBuffer struct {
	*mirror.Mirror
	link Link

	overlappedAt time.Time // when the active link was last known to have overlapped with this one
	seamless     bool      // the claim leaves no gap, whatever the mirror has
	all          bool      // the claim also commits the events that are not aligned
	reported     bool      // the claim has reported a gap
	fenced       bool
}

// followMonitors tells the mirror what the active link monitors.
func (b *mirrorBuffer) followMonitors() {
	v := b.link.View()
	sw, _ := v.Switch(b.link.Switch)
	for d := range v.MonitoredIn(sw.GetName(), fsm.MonitorEpoch(sw)) {
		b.Watched(d.Id, sw.GetEpoch())
	}
	b.Follow(sw)
}

func (b *mirrorBuffer) Add(f *fsmpb.Fact) {
	if evidence.Device(f) != "" {
		b.Arrive(f, true)
	} else {
		b.Keep(f)
	}
}

func (b *mirrorBuffer) Commit(f *fsmpb.Fact) {
	if f == nil {
		b.Restart()
	} else if b.CommitLate(f, b.link.Late()); !b.LacksMonitors() {
		return
	}
	b.followMonitors()
}

func (b *mirrorBuffer) AddUnread(u driver.Unread) bool { return b.ArriveUnread(u) }
func (b *mirrorBuffer) Sweep(*fsm.State)               { b.Mirror.Sweep() }
func (b *mirrorBuffer) Unsettled() bool                { return b.WaitsSince(time.Now().Add(-phase.SettleTime)) }
func (b *mirrorBuffer) Fence()                         { b.fenced = true }
func (b *mirrorBuffer) Drained() bool                  { return b.fenced }

func (b *mirrorBuffer) Covers(v *fsm.State) bool { return b.overlapped(v) && (b.all || !b.WouldDrop()) }

func (b *mirrorBuffer) Coverage(v *fsm.State) (covered, gaps int) {
	switch {
	case b.Covers(v):
		return b.Shared(v, b.link.Switch), 0
	case b.seamless:
		return 0, 0
	}
	return 0, wantedMonitors(v, b.link.Switch)
}

func (b *mirrorBuffer) Inherit(v *fsm.State, sw *fsm.Switch) (h *fsmpb.Inheritance, monitors, events []*fsmpb.Fact) {
	if v.Level() >= fsm.LevelInheritance {
		return b.Mirror.Inherit(v, sw, b.all)
	}
	left := b.Left(b.all)
	n := len(left)
	if i := slices.IndexFunc(left, func(f *fsmpb.Fact) bool { return f.GetMonitor() == nil }); i >= 0 {
		n = i
	}
	return nil, left[:n:n], left[n:]
}

func (b *mirrorBuffer) Judge(f *fsmpb.Fact) anchor.Verdict {
	// An overdue device's event may be a late copy, and the resync covers it.
	if b.Arrive(f, false) || b.reported && b.Overdue(evidence.Device(f)) {
		return anchor.Skip
	}
	return anchor.Commit
}

// overlapped reports whether the mirror has all monitors, and has kept every event since the active
// link last worked.
func (b *mirrorBuffer) overlapped(v *fsm.State) bool {
	return b.overlappedAt.After(b.Forgot()) && b.Mirror.Covers(v, b.link.Switch)
}
