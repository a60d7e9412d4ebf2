package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// On a CSTA switch, a device's events have a gap whenever its monitor starts again without proof of
// continuity, or the link reports a loss. Every gap takes the same course:
//
//  1. BeginGap sets Device.EventsLost, and makes the device and its call IDs unverified.
//  2. An event that does not follow from the device's earlier ones is preceded by those it needs.
//  3. The device's snapshot supplies the rest.
//  4. ReportGap emits messagesLost for the device.
//
// Asterisk and BroadWorks prove continuity by event IDs, and are not tracked in this way.

// TracksGaps reports whether the fact's switch has gaps of this kind.
func (src *Source) TracksGaps() bool {
	return src.Level >= state.LevelContinuity && state.SpeaksCSTA(src.Switches.At(src.Switch))
}

// HasClients reports whether a client has been receiving a device's events.
func (src *Source) HasClients(d *fsmpb.Device) bool {
	confirmed := func(m *fsmpb.Monitor) bool { return !m.Pending }
	monitored := d.Compared || d.MonitoredEpoch != 0
	return state.Any(src.MonitorsOn(d.Switch, d.Id), confirmed) || monitored && state.Any(src.MonitorsOn(d.Switch, ""), confirmed)
}

// BeginGap notes that events of a device may be missing before the present fact.
func (src *Source) BeginGap(device string) {
	d, ok := src.DeviceByID(src.Switch, device)
	if !ok || !src.TracksGaps() || !src.HasClients(d) {
		return
	}
	d = src.devices.Edit(d, func(d *fsmpb.Device) {
		d.EventsLost, d.Gap, d.VerifiedEpoch, d.Tries = true, src.Relayed(d.Switch), 0, 0
	})
	for _, id := range d.Calls {
		c, ok := src.Calls.Get(id)
		if ok && !slices.ContainsFunc(c.Connections, func(x *fsmpb.Connection) bool { return src.Continuous(x.Device) }) {
			src.calls.Edit(c, voidCallIDs)
		}
	}
	src.calls.notify.Streams.GapBegan(d)
}

// Continuous reports whether a device's monitor would have shown the end of any of its calls.
func (src *Source) Continuous(device string) bool {
	d, ok := src.DeviceByID(src.Switch, device)
	return ok && src.Reported(d) && !d.EventsLost
}

// voidCallIDs turns the switch's IDs of a call into hints: it may have ended, and another call may
// have them now.
func voidCallIDs(c *fsmpb.Call) {
	c.Epoch, c.Names = 0, slices.Clone(c.Names)
	for i, n := range c.Names {
		c.Names[i] = &fsmpb.CallName{Link: n.Link, Call: n.Call}
	}
}

// ReportGap emits messagesLost for a device, which ends its gap.
func (src *Source) ReportGap(d *fsmpb.Device, reason string) {
	if d.EventsLost {
		src.devices.Edit(d, func(d *fsmpb.Device) { d.EventsLost = false })
	}
	src.EmitStatus(src.Switches.At(src.Switch), state.StatusMessagesLost, reason, d.Id)
}

// inGap reports whether a device's gap is still to be repaired.
func (src *Source) inGap(device string) bool {
	d, _ := src.DeviceByID(src.Switch, device)
	return d.GetEventsLost()
}

// awaitsIdentity reports whether an event's call ID must be confirmed by a snapshot, although the
// device has only one call that it can mean. The relay holds the event meanwhile, so that costs
// clients nothing. No snapshot can confirm a call that the device has left.
func (src *Source) awaitsIdentity(e *fsmpb.CallEvent) bool {
	return src.Relayed(src.Switch) && src.inGap(e.Via) && !Clears(e.Type)
}

// reconstructLogOn emits the log-on or log-off that an agent event in a gap presupposes.
func (src *Source) reconstructLogOn(d *fsmpb.Device, e *fsmpb.AgentEvent) *fsmpb.Device {
	if !d.EventsLost || src.DeviceID(src.Switch, e.Via) != d.Id || len(d.Owed) > 0 {
		return d
	}
	same := func(a *fsmpb.Agent) bool { return e.AgentId == "" || a.AgentId == "" || a.AgentId == e.AgentId }
	sameGroup := func(a *fsmpb.Agent) bool { return same(a) && a.Group == e.Group }
	ch := &fsmpb.AgentChange{Device: d.Id, AgentId: e.AgentId, Group: e.Group, Reconstructed: true}
	agents := slices.Clone(d.Agents)
	switch logsOn := e.Type == fsmpb.EventType_AGENT_LOGGED_ON; {
	case logsOn && slices.ContainsFunc(agents, sameGroup):
		ch.Type, agents = fsmpb.EventType_AGENT_LOGGED_OFF, slices.DeleteFunc(agents, sameGroup)
	case !logsOn && !slices.ContainsFunc(agents, same) && len(agents) < maxAgents:
		ch.Type, agents = fsmpb.EventType_AGENT_LOGGED_ON, append(agents, &fsmpb.Agent{AgentId: e.AgentId, Group: e.Group, LoggedOn: true})
		slices.SortFunc(agents, byGroup)
	default:
		return d
	}
	d = src.devices.Edit(d, func(d *fsmpb.Device) { d.Agents = agents })
	src.devices.emitAgent(src.Switch, ch)
	d, _ = src.DeviceByID(src.Switch, d.Id) // the relay has noted the event
	return d
}

// isLaterCall reports whether a snapshot's entry describes an earlier bearer of c's call ID: the
// switch has reused the ID between two requests of the snapshot.
func (r *resync) isLaterCall(c *fsmpb.Call, s *snapshotCall) bool {
	older := func(x *fsmpb.Connection) bool { return !touchedSince(r.Source, x, r.began) }
	if !r.TracksGaps() || len(c.Connections) == 0 || slices.ContainsFunc(c.Connections, older) || slices.ContainsFunc(c.Gone, older) {
		return false
	}
	return state.ConnOf(c, r.device) == nil || state.BothKnown(s.Calling, c.Calling) && s.Calling.Id != c.Calling.Id
}

// report emits messagesLost when the resync has ended a gap, or has given up on a device whose
// clients may lack events.
func (r *resync) report(d *fsmpb.Device) {
	complete := r.TracksGaps() && !d.EventsLost && (r.Relayed(r.Switch) || d.DeferredEpoch != r.Epoch)
	switch {
	case r.conflict && !complete:
		r.ReportGap(d, "device "+d.Id+" could not be compared with the switch")
	case d.EventsLost && r.Reported(d):
		r.ReportGap(d, "the events of device "+d.Id+" had a gap")
	}
}
