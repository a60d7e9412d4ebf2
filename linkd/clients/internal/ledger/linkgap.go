package ledger

import (
	"time"

	"github.com/holdline/holdline/fsm"
)

// A link gap is a time in which no link received the switch's events. The feed has a record of it for each
// device, once that device is resynced. A client receives one messagesLost after the last of its devices,
// so that the snapshots that it then takes are not ahead of its events.

// restartPause is how long the report waits for a returning client to restart its next monitor.
const restartPause = time.Second

// gapPhase is the progress of a link gap's report. The client design has the diagram.
type gapPhase uint8

const (
	// noGap means that every gap that was read has become a messagesLost.
	noGap gapPhase = iota
	// unreported waits for the resync. No later record is certain to repeat the gap.
	unreported
	// recurring waits for a device whose own record of the gap is still to come. The client's next
	// connection would read that record, so the position may advance.
	recurring
	// resynced waits until the client has the resync's events, and has restarted its monitors.
	resynced
)

type linkGap struct {
	phase gapPhase
	// reported is the position up to which gaps were reported. It is zero before the first report.
	reported fsm.Position
	// awaited is the device whose resync last delayed this report, if any.
	awaited string
	// resyncEnd is the end of the feed when the phase became resynced. It is zero in the other phases.
	resyncEnd fsm.Position
	// heldUntil delays the report while the client restarts its monitors. It is zero otherwise.
	heldUntil time.Time
}

// Observation is what the connection knows at one StepGap.
type Observation struct {
	// Read is the last record that the connection has read, and End is the feed's last.
	Read, End fsm.Position
	// Served is true while this node serves the switch through a working link.
	Served bool
	// StatusChanges is true if the client is about to receive another system status.
	StatusChanges bool
	// Restarted is true once the client has restarted all monitors of its session.
	Restarted bool
	// Resync is costly to find. It is read only if Served and AwaitsResync are true.
	Resync Resync
}

// Resync is the progress of the client's devices after a gap. The zero value means that all are resynced.
type Resync struct {
	// Device is one that is still to be monitored or resynced.
	Device string
	// Recurs is true if that device's own record of the gap is still to come.
	Recurs bool
}

// ReadGap takes a gap's record from the feed.
func (l *Ledger) ReadGap(at fsm.Position) {
	if l.gap.reported.Before(at) {
		l.gap.open()
	}
}

// RestartMonitor takes a returning client's monitor. A gap in its replay is reported even if it was
// before, because the client's snapshots preceded that replay.
func (l *Ledger) RestartMonitor(hasGap bool, now time.Time) {
	if hasGap {
		l.gap.open()
	}
	l.gap.heldUntil = now.Add(restartPause)
}

// HasReportedGap reports whether this connection has reported any gap.
func (l *Ledger) HasReportedGap() bool { return l.gap.reported != fsm.Position{} }

// TracksGap reports whether StepGap can have any effect.
func (l *Ledger) TracksGap() bool { return l.gap.phase != noGap || !l.gap.heldUntil.IsZero() }

// AwaitsResync reports whether the next step depends on the resync of the client's devices.
func (l *Ledger) AwaitsResync() bool {
	return !l.replaying && (l.gap.phase == unreported || l.gap.phase == recurring)
}

// AwaitedDevice returns the last Resync.Device of this gap, which the caller should check first.
func (l *Ledger) AwaitedDevice() string { return l.gap.awaited }

// StepGap turns a gap into a messagesLost that is owed, once its report is due.
func (l *Ledger) StepGap(o Observation, now time.Time) {
	g := &l.gap
	if o.Restarted || !now.Before(g.heldUntil) {
		g.heldUntil = time.Time{}
	}
	if g.phase == noGap || l.replaying {
		return
	}
	if o.Served && l.AwaitsResync() {
		g.followResync(o)
	}
	if g.isDue(o) {
		*g = linkGap{reported: o.Read}
		l.OweLoss("no link to the switch received all events")
	}
}

// GapDue returns when StepGap is due although nothing else has changed, or zero.
func (l *Ledger) GapDue() time.Time { return l.gap.heldUntil }

func (g *linkGap) holdsPosition() bool { return g.phase == unreported || g.phase == resynced }

func (g *linkGap) open() {
	if g.phase != resynced {
		g.phase = unreported
	}
}

func (g *linkGap) followResync(o Observation) {
	g.awaited = o.Resync.Device
	switch {
	case o.Resync.Device == "":
		g.phase, g.resyncEnd = resynced, o.End
	case o.Resync.Recurs:
		g.phase = recurring
	default:
		g.phase = unreported
	}
}

func (g *linkGap) isDue(o Observation) bool {
	if !o.Served {
		return o.StatusChanges // that status may make the client leave, so the report cannot wait
	}
	return g.phase == resynced && !o.Read.Before(g.resyncEnd) && g.heldUntil.IsZero()
}
