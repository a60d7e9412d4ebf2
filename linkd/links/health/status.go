package health

import (
	"time"

	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/selection"
)

// Status describes a link's connection at one moment. It is a copy, and never changes. A link without a
// connection has only Stage, RefusedWork and Eventless.
type Status struct {
	Stage Stage
	// RefusedWork is true from a refusal of work until one of the link's connections has passed an exam.
	RefusedWork bool
	// WorkingSince is the start of the stage Working.
	WorkingSince time.Time
	// Age is the time since the association.
	Age   time.Duration
	Role  Role
	Probe Probe
	// Quiet is the time since the last event or response to a probe. Unlike Path.Heard it ignores the driver's
	// heartbeats, so that one just before a failure does not spare the link its probe.
	Quiet time.Duration
	// Silent is true while package silence waits for the switch.
	Silent bool
	// Eventless is true if the switch sends no events on the link although it does on another. Such a
	// link covers nothing, and is the last resort.
	Eventless bool
	// Differs is true if the connection's events have recently differed from the active link's.
	Differs bool
	// Unwanted is why the configuration no longer allows this connection to be active; nil: it does.
	Unwanted error

	// NeedsMonitors is true if the connection is to stand by with monitors of its own.
	NeedsMonitors bool
	// MonitorsAge is the time since the switch responded to the last of a HotStandby's first monitors.
	// It is zero before that, and in the other roles.
	MonitorsAge time.Duration
	// MetLimit is true if a HotStandby has ever lacked a monitor that it was refused or has released.
	MetLimit bool
	// Established is true if Health.Establish has once found that a takeover would lose nothing. Later
	// lapses do not count, because each new monitor lacks its anchor for a moment.
	Established bool

	// Unmonitorable has a few devices if no monitor lasts on this connection, although it has not failed.
	Unmonitorable []string
	// Exam says whether the switch accepts monitors on this connection. ExamOfUnmonitorable says so
	// for the active link's Unmonitorable.
	Exam, ExamOfUnmonitorable selection.Proof

	// Path is the connection's part of a survey. It is zero unless the stage is Working.
	Path placement.Path

	// Covers is true if a takeover is proved to leave no gap. It needs WithCover.
	Covers bool
	// CoversIfResumed replaces Covers while a silent connection is expected to resume.
	CoversIfResumed bool
	// Covered counts the devices that a takeover would leave without a gap. ReceivesEvents is false
	// for a standby without monitors. Both need WithDevices.
	Covered        int
	ReceivesEvents bool
}

// Detail selects the parts of a Status whose cost can grow with the number of devices.
type Detail int

// The details, which can be combined.
const (
	WithCover Detail = 1 << iota
	WithDevices
	// WithBacklog completes Status.Path, for a failback or for an active link that is lost or in doubt.
	WithBacklog

	Brief Detail = 0
)

// Stage is how far a link has come towards a connection that works.
type Stage int

const (
	// Unused means that the link must stay closed, because the switch or its trial allows no further association.
	Unused Stage = iota
	// Down means that the last attempt or connection has failed.
	Down
	// Connecting means that there is no connection yet, and that nothing has failed.
	Connecting
	// UnderExam means that the switch must first accept a monitor on the connection.
	UnderExam
	// NotReady means that the switch does not report a normal status on the connection.
	NotReady
	// Working means that it does, possibly under load.
	Working
)

// Role is what the node does with a connection.
type Role int

const (
	// Standby has no monitors of its own. A softswitch's driver buffers events without any.
	Standby Role = iota
	// HotStandby has the active link's monitors, and buffers their events.
	HotStandby
	// Selected is the active link, or is becoming it.
	Selected
	// Draining was the active link, and commits its events until the next claim.
	Draining
)

// StandsBy reports whether no leader has selected the connection.
func (r Role) StandsBy() bool { return r == Standby || r == HotStandby }

// Probe is the state of a connection's probes. Any event counts as a response.
type Probe int

const (
	// Answered means that no probe is waiting.
	Answered Probe = iota
	// Pending means that one is.
	Pending
	// Late means that links which respond are preferred.
	Late
	// Overdue means that the connection no longer counts as a standby.
	Overdue
)
