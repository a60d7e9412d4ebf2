package gaps

import (
	"cmp"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// sameIncidentMS is how soon after a gap a loss on the same link still belongs to it. A resync waits 5 s
// before it repairs some differences.
const sameIncidentMS = 10 * state.Second

// loss is a finding that events may be missing.
type loss struct {
	sw, device string // an empty device stands for all
	// noted is the switch at that moment. The command may go on to remove the server concerned.
	noted *fsmpb.Switch
	// isReport is set for messagesLost, which usually ends the repair of an earlier finding.
	isReport bool
}

// Lost notes a loss for ListLosses. It changes no table, because its caller may hold a copy of the device.
func (t *Lists) Lost(sw, device string) { t.note(loss{sw: sw, device: device}) }

// LossReported is Lost for the moment at which clients receive messagesLost.
func (t *Lists) LossReported(sw, device string) { t.note(loss{sw: sw, device: device, isReport: true}) }

func (t *Lists) note(x loss) {
	if t.Level >= state.LevelGapList {
		x.noted = t.Switches.At(x.sw)
		t.losses = append(t.losses, x)
	}
}

// HasUnlistedLosses reports whether ListLosses has work to do.
func (t *Lists) HasUnlistedLosses() bool { return len(t.losses) > 0 }

// ListLosses lists the losses of the present command, before the journals follow it. f is the command's
// fact, or nil.
func (t *Lists) ListLosses(f *fsmpb.Fact) {
	for len(t.losses) > 0 {
		first := t.losses[0]
		sw := first.sw
		fault := t.faultOf(first, f)
		var devices []string
		for len(t.losses) > 0 && t.losses[0].sw == sw {
			devices = append(devices, t.losses[0].device)
			t.losses = t.losses[1:]
		}
		t.Distrust(sw) // first, because the gap counts the unverified devices
		t.edit(sw, func(l list) {
			b := t.blameFor(l, first, fault, f)
			t.openFor(l, fault, b)
			t.charge(l.last(), b.change)
			for _, id := range devices {
				t.count(l, id)
			}
		})
		t.checkResync(sw)
	}
}

// faultOf returns the gap that a fact, which may be nil, has revealed on a link that stays active.
func (t *Lists) faultOf(first loss, f *fsmpb.Fact) *fsmpb.Outage {
	sw, now := first.sw, t.Now()
	g := &fsmpb.Outage{Detail: truncate(f.GetLost().GetReason()), SeenUntilMs: now.WallMS - now.SteppedMS}
	switch restart := t.restartBehind(first, f); {
	case restart != nil:
		g.Cause, g.Detail, g.FromMs = causeMonitor, restartedMonitor, restart.SinceMs
		g.SeenUntilMs = min(g.SeenUntilMs, restart.SinceMs-now.SteppedMS)
	case f.GetServerReport() != nil:
		g.Cause, g.Detail = causeServer, truncate("server "+f.Server)
		g.SeenUntilMs = cmp.Or(state.ServerNamed(first.noted, f.Server).GetLostMs(), g.SeenUntilMs)
		g.FromMs = max(t.Links.At(f.Server).GetLastEventMs(), g.SeenUntilMs+now.SteppedMS-t.unnoticedMS(sw))
	case f.GetMonitor() != nil:
		d, _ := t.Device(sw, f.GetMonitor().Device)
		g.Cause = causeMonitor
		g.FromMs = cmp.Or(d.GetUnmonitoredMs(), now.WallMS-t.unnoticedMS(sw))
	case t.isOmission(sw, f.GetLost()):
		g.Cause = causeEvents
		g.FromMs = now.WallMS - defaultUnnoticedMS
	case f.GetStatus() != nil:
		g.Detail = "the switch reported " + truncate(f.GetStatus().Status)
		fallthrough
	case f.GetLost() != nil && f.GetLost().Device == "":
		g.Cause = causeSwitch
		g.FromMs = min(t.workedUntilMS(sw, now.WallMS), now.WallMS-faultUnnoticedMS)
	default: // other devices' events prove nothing
		g.Cause = causeEvents
		g.FromMs = now.WallMS - defaultUnnoticedMS
	}
	return g
}

// isOmission reports whether a standby has found events that a CSTA link has omitted. That link's later events
// do not date the loss.
func (t *Lists) isOmission(sw string, lost *fsmpb.EventsLost) bool {
	return t.Level >= state.LevelStoppedLinks && lost.GetMissed() && state.SpeaksCSTA(t.Switches.At(sw))
}

// openFor has a list end with an open gap that is not provisional.
func (t *Lists) openFor(l list, fault *fsmpb.Outage, b blame) {
	switch {
	case b.change.GetFromMs() != 0:
		if fault.Cause == causeServer {
			l.Change.FromMs = min(l.Change.FromMs, fault.FromMs)
		}
		t.openLossyChange(l)
	case l.isOpen():
	case t.continues(l.last(), fault):
		l.last().ToMs = 0
	default:
		l.open(cmp.Or(b.audit, fault), t.nowMS())
	}
	l.confirm()
	if b.audit != nil { // other gaps may have begun since the takeover
		b.audit.Devices = 1
		t.fillSince(l, l.Audited.FromMs, b.audit)
	}
	if fault.Cause == causeServer { // other gaps may have ended since its loss
		t.fillSince(l, fault.SeenUntilMs+t.Now().SteppedMS, &fsmpb.Outage{Cause: causeServer, Detail: fault.Detail, Devices: t.allDevices(l)})
	}
	if !t.HasDeadline(fsmpb.DeadlineKind_GAP_RESYNC, l.Switch) {
		t.awaitResync(l)
	}
}

// continues reports whether a fault belongs to the incident of an ended gap, which may be nil.
func (t *Lists) continues(g, fault *fsmpb.Outage) bool {
	switch {
	case g == nil, g.FromMs > t.nowMS(), g.Cause == causeRestore:
		return false
	case g.Cause == causeMonitor && fault.Cause == causeMonitor && fault.Detail != restartedMonitor:
		return fault.FromMs <= g.ToMs
	}
	return t.nowMS()-g.ToMs <= sameIncidentMS
}

// fillSince lists the time from fromMS up to the open gap.
func (t *Lists) fillSince(l list, fromMS int64, g *fsmpb.Outage) {
	g.FromMs, g.ToMs = max(fromMS, l.SinceMs), l.last().FromMs
	l.fill(g)
}

func (t *Lists) allDevices(l list) uint32 { return uint32(t.Demand(l.Switch).Count) }

// charge makes the failovers of a change, which may be nil, part of a gap.
func (t *Lists) charge(g, change *fsmpb.Outage) {
	if change.GetFirstTerm() != 0 {
		g.FirstTerm, g.LastTerm = cmp.Or(g.FirstTerm, change.FirstTerm), t.Term
	}
}

// count adds a device, or with "" all, to the open gap.
func (t *Lists) count(l list, id string) {
	g := l.last()
	d, ok := t.DeviceByID(l.Switch, id)
	if !ok {
		g.Devices = max(g.Devices, t.allDevices(l))
		return
	}
	if d.CountedGap != l.Opened && g.Devices < max(t.allDevices(l), 1) {
		g.Devices++
	}
	if d.UnmonitoredMs != 0 && t.Reported(d) {
		t.fillSince(l, d.UnmonitoredMs, &fsmpb.Outage{Cause: causeMonitor, Devices: 1})
	}
	if d.Restart != nil {
		t.fillSince(l, d.Restart.SinceMs, &fsmpb.Outage{Cause: causeMonitor, Detail: restartedMonitor, Devices: 1})
		d = t.devices.Edit(d, func(d *fsmpb.Device) { d.Restart = nil })
	}
	var unmonitoredMS int64
	if !t.Reported(d) {
		unmonitoredMS = cmp.Or(d.UnmonitoredMs, t.nowMS())
	}
	if d.CountedGap != l.Opened || d.UnmonitoredMs != unmonitoredMS {
		t.devices.Edit(d, func(d *fsmpb.Device) {
			d.CountedGap, d.UnmonitoredMs = l.Opened, unmonitoredMS
			d.MonitorDenied = d.MonitorDenied && unmonitoredMS != 0
		})
	}
}
