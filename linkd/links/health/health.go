package health

import (
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/standbyproof"
)

// Options describe a connection. All must be set.
type Options struct {
	Switch  string
	Conn    driver.Conn
	Proof   standbyproof.Continuity
	History *History
	Owner   Owner
}

// Owner is what a Health needs of the code that holds its connection.
type Owner interface {
	View() *fsm.State
	// Settings returns the link's present settings.
	Settings() Settings
	// Unwanted is Status.Unwanted.
	Unwanted() error
	// Silence returns the state of the connection's silence. It is zero for a driver with a rule of its own.
	Silence() silence.State
	// Released reports whether standbys must leave a device's monitor to the active link.
	Released(device string) bool
	// OtherCovers reports whether a hot standby, on any node, is known to have kept its monitors since
	// some time. awaited is true if such a report may still come.
	OtherCovers(since time.Time) (covers, awaited bool)
	// ExpectsStandby reports whether a silent hot standby on another link may still resume with all events.
	ExpectsStandby() bool
	// MonitorDenied takes each monitor that the switch ends, or refuses for what may be a limit. It must not wait.
	MonitorDenied(*fsmpb.UpstreamMonitor)
	// Listen has the connection deliver its facts to a sink, if its role is Standby.
	Listen(driver.Sink)
	// Changed announces a new verdict about the connection's work. It must not wait.
	Changed()
}

// Settings are those of the link's settings that a Health uses.
type Settings struct {
	Hot            bool
	RequestTimeout time.Duration
}

// Health follows one connection from its association to its end. It is safe for concurrent use. It
// holds none of its locks while it calls its owner or its connection.
type Health struct {
	Probes   *Probes
	Examiner *Examiner

	o      Options
	opened time.Time

	mu           sync.Mutex
	role         Role
	workingSince time.Time
	standby      standbyProgress
	established  bool
}

// standbyProgress is what a hot standby has reported. It outlasts a selection, which may return to it.
type standbyProgress struct {
	// complete is when the switch had first responded for every wanted monitor; zero: not yet.
	complete time.Time
	// monitoring is the first such time at which there were any monitors.
	monitoring time.Time
	// limited is true while a monitor is refused or released, and metLimit from then on.
	limited, metLimit bool
}

// New returns the health of a new connection, in the role Standby. The caller runs Examiner.Run.
func New(o Options) *Health {
	h := &Health{o: o, opened: time.Now(), Probes: newProbes(o)}
	h.Examiner = newExaminer(o, h.Role)
	return h
}

// Role is Status.Role.
func (h *Health) Role() Role {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.role
}

// SetRole records a new role.
func (h *Health) SetRole(r Role) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.role = r
}

// Refresh begins or ends the stage Working, and reports whether it did. The owner calls it after each
// change of the switch's status and after Owner.Changed, once it has started any hot standby.
func (h *Health) Refresh() (changed bool) {
	works := h.stage() == Working
	h.mu.Lock()
	defer h.mu.Unlock()
	switch worked := !h.workingSince.IsZero(); {
	case works == worked:
		return false
	case works:
		h.workingSince = time.Now()
	default:
		h.workingSince = time.Time{}
	}
	return true
}

func (h *Health) stage() Stage {
	switch {
	case h.o.Conn.Err() != nil:
		return Down
	case !h.Examiner.Condition().Usable():
		return UnderExam
	case !h.o.Conn.Usable():
		return NotReady
	}
	switch h.o.Conn.Status() {
	case fsm.StatusNormal, fsm.StatusMessagesLost, fsm.StatusOverloadImminent, fsm.StatusOverloadReached, fsm.StatusOverloadRelieved:
		return Working
	}
	return NotReady
}

// Monitors is a hot standby's report of its monitors.
type Monitors struct {
	Count int
	// Complete is true if the switch has responded for each one that can be started.
	Complete bool
	// Limited is true if one is refused or released.
	Limited bool
}

// NoteMonitors takes a report, unless the connection has been selected since.
func (h *Health) NoteMonitors(m Monitors) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.role != HotStandby {
		return
	}
	p := &h.standby
	p.limited = m.Limited
	p.metLimit = p.metLimit || m.Limited
	if !m.Complete {
		return
	}
	if m.Count > 0 && p.monitoring.IsZero() {
		p.monitoring = time.Now()
	}
	switch {
	case !p.complete.IsZero():
	case m.Count == 0: // there are no events to wait for
		p.complete = time.Now().Add(-standbyproof.Trusted)
	default:
		p.complete = time.Now()
	}
}

// Establish sets Status.Established if a takeover would now lose nothing. Finding that out takes too
// long for an election, so the owner does it beforehand.
func (h *Health) Establish() {
	if s := h.Status(Brief); s.Established || !s.Role.StandsBy() || !s.Mature() {
		return
	}
	if s := h.Status(WithBacklog); !s.May(StandBy) || s.Path.Gap {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.established = true
}

// Status returns the connection's present status.
func (h *Health) Status(detail Detail) Status {
	s := h.o.History.Status(h.stage())
	s.Age = time.Since(h.opened)
	s.Unwanted = h.o.Owner.Unwanted()
	s.NeedsMonitors = h.o.Owner.Settings().Hot && h.o.Proof.Traits().OwnMonitors

	h.mu.Lock()
	s.Role, s.WorkingSince, s.Established = h.role, h.workingSince, h.established
	standby := h.standby
	h.mu.Unlock()
	if s.Stage == Working && s.WorkingSince.IsZero() {
		s.Stage = NotReady // until Refresh
	}

	h.Probes.describe(&s)
	h.Examiner.describe(&s, standby.monitoring)
	if s.Role == HotStandby {
		standby.describe(&s)
	}
	h.describeCover(&s, detail)
	return s
}

func (p standbyProgress) describe(s *Status) {
	s.MetLimit = p.metLimit
	s.Path.Limited = p.limited
	s.Path.Starting = p.complete.IsZero()
	if !s.Path.Starting {
		s.MonitorsAge = time.Since(p.complete)
	}
}

// describeCover adds the proof. That of a connection which may not stand by says nothing about the present.
func (h *Health) describeCover(s *Status, detail Detail) {
	v := h.o.Owner.View()
	s.Eventless = s.Role != Draining && h.o.Proof.Eventless(v)
	if s.Stage == Working {
		h.o.Proof.Describe(v, &s.Path, detail&WithBacklog != 0)
		s.Differs = h.o.Proof.Differs()
		s.Path.AwaitsCover = s.Eventless || s.Differs
		if detail&WithBacklog != 0 {
			h.describeMove(v, s)
		}
	} else {
		s.Path = placement.Path{}
	}
	if s.Eventless {
		s.Path.Standby = 0 // its age says nothing
	}
	if detail&WithDevices != 0 {
		s.Covered, s.ReceivesEvents = h.o.Proof.Covered(v)
	}
	covers := func() bool { return detail&WithCover != 0 && (s.Role == Draining || h.o.Proof.Continues(v)) }
	if s.May(StandBy) {
		s.Covers = covers()
		return
	}
	s.Covered = 0
	s.CoversIfResumed = s.Stage == Working && h.o.Owner.Silence().Expected && covers()
}

// describeMove adds the costly reasons for which a planned move to the connection would be a gap.
func (h *Health) describeMove(v *fsm.State, s *Status) {
	if h.Examiner.isWarmStandby() {
		room := h.Examiner.knownHeadroom()
		s.Path.Limited = h.Examiner.lacksHeadroom(room)
		s.Path.AwaitsCover = s.Eventless || !room.isProved() && v.Census(h.o.Switch).Monitored > 0
		return
	}
	s.Path.AwaitsCover = s.Path.AwaitsCover || s.Path.Gap && h.missesMonitoredDevice(v, s)
}

// missesMonitoredDevice reports whether a standby's gap includes a device that the active link monitors. Any
// other device is never anchored, but has nothing to lose.
func (h *Health) missesMonitoredDevice(v *fsm.State, s *Status) bool {
	if !s.NeedsMonitors || s.lacksMonitors() {
		return true
	}
	covered, _ := h.o.Proof.Covered(v)
	return covered < v.Census(h.o.Switch).Monitored
}
