package standbyproof

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// Violation is a measurement that contradicts an assumption about the switch.
type Violation struct {
	Name   string // of the assumption, for programs
	Text   string // completes "the switch ..."
	Remedy string
}

// reportedFor is how long a violation is reported after its last observation.
const reportedFor = time.Hour

func (a *anchors) Violations(v *fsm.State) (all []Violation) {
	var reordered, overtaken anchor.Anomaly
	a.beforeClaim(func(b *anchor.Buffer) {
		reordered = b.Reordered()
		if !b.Eventless(v) { // its missing events move offsets too
			overtaken = b.Overtaken()
		}
	})
	a.mu.Lock()
	late := a.lags.last
	a.mu.Unlock()
	switch {
	case time.Since(reordered.At) < reportedFor:
		all = append(all, Violation{
			"event_order", fmt.Sprintf("sent the events of device %s differently on two links: a failover can cause messagesLost", reordered.Device),
			"compare the links with linkctl trace link, and ask the switch's vendor why they differ",
		})
	case time.Since(overtaken.At) >= reportedFor: // omitted events also move an offset, so it counts only while the links agree
	case overtaken.Lag >= MeasuredLag(v, a.link.Switch):
		all = append(all, Violation{
			"response_order", fmt.Sprintf("let responses overtake an event of device %s by at least %v: a failover to a young standby can lose or duplicate events",
				overtaken.Device, overtaken.Lag.Round(10*time.Millisecond)),
			"events that a server omits while a standby starts look the same; if the note returns after the standby's restart, " + setLag(overtaken.Lag+slowRoundGap),
		})
	}
	if remedy := a.lagRemedy(v, late.Lag); time.Since(late.At) < reportedFor && remedy != "" {
		all = append(all, Violation{
			"monitor_lag", fmt.Sprintf("sends the events of device %s up to %v after other monitors' copies: calls can be mixed up", late.Device, late.Lag.Round(10*time.Millisecond)),
			remedy,
		})
	}
	return all
}

// lagRemedy names the settings that a lag between monitors needs; empty if the switch has them.
func (a *anchors) lagRemedy(v *fsm.State, lag time.Duration) string {
	const relay = "relay = true, which protects CSTA clients"
	sw, _ := v.Switch(a.link.Switch)
	switch declared := v.Level() >= fsm.LevelStoppedLinks || !a.exceedsDeclared(lag); {
	case declared && sw.GetRelayed():
		return ""
	case declared:
		return "set " + relay
	case sw.GetRelayed():
		return setLag(lag)
	}
	return setLag(lag) + " and " + relay
}

func setLag(lag time.Duration) string { return fmt.Sprintf("set monitor_lag = %q", withMargin(lag)) }

// withMargin returns the lag that a proof must assume after a measurement.
func withMargin(lag time.Duration) time.Duration {
	return min(lag.Truncate(time.Second)+time.Second, anchor.MaxLag)
}

func (a *anchors) exceedsDeclared(lag time.Duration) bool {
	return min(lag, anchor.MaxLag) > max(a.link.MonitorLag, anchor.MinAgreement)
}

// reportLag has all nodes use a measured lag. The caller holds mu.
func (a *anchors) reportLag(v *fsm.State, measured time.Duration) {
	if v.Level() < fsm.LevelStoppedLinks || !a.exceedsDeclared(measured) || time.Since(a.lagReportedAt) < reportGap {
		return
	}
	if lag := withMargin(measured); isNewLag(v, a.link.Switch, lag) {
		a.lagReportedAt = time.Now()
		a.report(placement.Finding{Switch: a.link.Switch, Lag: lag})
	}
}

// reportDelay reports the lag of an event that this standby's probes have just overtaken.
func (a *anchors) reportDelay(v *fsm.State) {
	a.beforeClaim(func(b *anchor.Buffer) {
		if delayed := b.Delayed(); time.Since(delayed.At) < copiesWithin {
			a.reportLag(v, delayed.Lag+slowRoundGap)
		}
	})
}

const (
	// tolerableLag is the lag between two monitors' copies from which the call model can mix up calls.
	tolerableLag = 150 * time.Millisecond
	// lateCopies is how often one device must lag within reportedFor. A stall of this process or of the
	// network delays random devices, and each of them once.
	lateCopies = 3
	// copiesWithin is how long the copies of an event are awaited at least.
	copiesWithin = 2 * anchor.MaxLag
)

// lagMeter measures how long after the first monitor's copy of an event the others arrive.
type lagMeter struct {
	recent, older map[eventKey]*copies
	rotated       time.Time
	late          map[string]lateness // by device
	last          anchor.Anomaly      // of a device that lags repeatedly
}

type eventKey struct {
	kind                  fsmpb.EventType
	call, device, calling string
}

type copies struct {
	first    time.Time
	monitors []string
}

type lateness struct {
	at, countedAt time.Time
	count         int
	worst         time.Duration
}

// observe takes a fact of the active link, and reports whether that has renewed last. Only events that seldom
// repeat within a call are compared.
func (m *lagMeter) observe(e *fsmpb.CallEvent) bool {
	if e.GetType() != fsmpb.EventType_DELIVERED && e.GetType() != fsmpb.EventType_ESTABLISHED {
		return false
	}
	now := time.Now()
	if now.Sub(m.rotated) > copiesWithin {
		m.recent, m.older, m.rotated = make(map[eventKey]*copies), m.recent, now
	}
	key := eventKey{e.Type, e.Subject.GetCall(), e.Subject.GetDevice(), e.Calling.GetId()}
	c := m.recent[key]
	if c == nil {
		c = m.older[key]
	}
	if c == nil || now.Sub(c.first) > copiesWithin || slices.Contains(c.monitors, e.Via) {
		m.recent[key] = &copies{first: now, monitors: []string{e.Via}}
		return false
	}
	c.monitors = append(c.monitors, e.Via)
	if now.Sub(c.first) <= tolerableLag {
		return false
	}
	m.noteLate(e.Via, c.first, now)
	return m.last.At.Equal(now)
}

func (m *lagMeter) noteLate(device string, first, now time.Time) {
	l := m.late[device]
	if now.Sub(l.at) > reportedFor {
		l = lateness{}
	}
	if first.After(l.countedAt) { // otherwise one stall may explain both
		l.count, l.countedAt = l.count+1, now
	}
	l.at, l.worst = now, max(l.worst, now.Sub(first))
	if m.late == nil {
		m.late = make(map[string]lateness)
	}
	if m.late[device] = l; l.count >= lateCopies {
		m.last = anchor.Anomaly{At: now, Device: device, Lag: l.worst}
	}
}
