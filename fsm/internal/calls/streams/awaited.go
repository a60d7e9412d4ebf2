package streams

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A monitored device is awaited in a call from the first message that shows it there until its own stream
// does. Its monitor may lag so far that the call has ended on all other streams by then.

// listedState marks an awaited device that a response or a merger has listed. Its monitor is certain to
// send events. A device that an event only names may get none: it is busy, or it forwards the call.
const listedState = fsmpb.ConnectionState_STATE_UNKNOWN

// noteParties keeps what an event shows of a call's parties. The caller owns c.
func (t *Relay) noteParties(c *fsmpb.RelayedCall, e *fsmpb.CallEvent, subject string, to fsmpb.ConnectionState) {
	if e.Type == fsmpb.EventType_DIVERTED {
		subject, to = t.partyID(e.NewDestination), fsmpb.ConnectionState_ALERTING
	}
	t.await(c, subject, to)
	t.await(c, t.partyID(e.Calling), fsmpb.ConnectionState_CONNECTED)
	t.await(c, t.partyID(e.LastRedirection), fsmpb.ConnectionState_ALERTING)
	c.CallerLeft = c.CallerLeft || t.src.RanksCalls && e.Type == fsmpb.EventType_CONNECTION_CLEARED && subject == c.Calling && !movesCall(e.Cause)
}

// awaitAll notes the devices that a merger lists in a call, which the caller owns.
func (t *Relay) awaitAll(c *fsmpb.RelayedCall, devices []string) {
	for _, device := range devices {
		t.await(c, device, listedState)
	}
}

// awaitListed notes that a response has shown a device in a call. The link's own snapshots are no proof: they
// take several requests, between which the switch may reuse the ID.
func (t *Relay) awaitListed(name, device string) {
	if t.Level >= state.LevelMergersInGaps && t.src.InGap(device) { // the gap may have taken the call's events
		return
	}
	if c := t.byCallID(name); t.src.RanksCalls && t.current(c) && state.PartIn(c, device) == nil {
		t.edit(c, func(c *fsmpb.RelayedCall) { t.await(c, device, listedState) })
	}
}

// listsAnotherCall reports whether a device's snapshot contradicts the call that has the listed ID. The switch has
// then reused the ID, and the response has overtaken the first call's end, as on a link that has stopped its events.
func (t *Relay) listsAnotherCall(listed *fsmpb.SnapshotCall, device string) bool {
	c := t.byCallID(listed.GetCall())
	if t.Level < state.LevelListedCalls || c == nil {
		return false
	}
	if linked := callmodel.CompareLinkage(c.Linkage, listed.Linkage); linked != 0 {
		return linked < 0
	}
	far := t.partyID(listed.Far)
	if far == "" || t.callerOf(c) == "" {
		return false
	}
	return !t.hasParty(c, device) && !t.hasParty(c, far)
}

// hasParty reports whether any message has shown a device in a call.
func (t *Relay) hasParty(c *fsmpb.RelayedCall, device string) bool {
	return t.isCaller(c, device) || t.wasParty(c, device) || state.PartIn(c, device) != nil || t.awaits(c, device)
}

// await notes that a message shows a device in a call, which the caller owns, before the device's stream does.
func (t *Relay) await(c *fsmpb.RelayedCall, device string, st fsmpb.ConnectionState) {
	if !t.src.RanksCalls || device == t.via || state.PartIn(c, device) != nil {
		return
	}
	noted := func(h *fsmpb.Hearer) bool { return h.Device == device }
	if (st == listedState || !slices.ContainsFunc(c.Awaited, noted)) && len(c.Awaited) < state.MaxParties && t.willReport(device, st) {
		c.Awaited = append(slices.DeleteFunc(slices.Clone(c.Awaited), noted), &fsmpb.Hearer{Device: device, State: st})
		c.KeepMs = max(c.KeepMs, t.TimeMS+lagMS)
	}
}

// willReport reports whether a device's monitor will send the events of a call in which a message shows it.
// A monitor that runs again after a gap sends its copy of a merger, too.
func (t *Relay) willReport(device string, st fsmpb.ConnectionState) bool {
	return t.src.HasNoGap(device) || st == listedState && t.Level >= state.LevelMergersInGaps && t.src.IsMonitored(device)
}

// awaited returns the first state in which other messages have shown a device whose stream has yet to carry
// the start of a call; nil if there is none.
func (t *Relay) awaited(c *fsmpb.RelayedCall, device string) *fsmpb.Hearer {
	i := slices.IndexFunc(c.GetAwaited(), func(h *fsmpb.Hearer) bool { return h.Device == device })
	if i < 0 || state.PartIn(c, device) != nil || !state.Ongoing(c) && t.ReceiptMS() >= c.KeepMs || !t.willReport(device, c.Awaited[i].State) {
		return nil
	}
	return c.Awaited[i]
}

// isPending reports whether a monitor is certain to send more events of a call, so that the switch cannot
// have reused its ID.
func (t *Relay) isPending(c *fsmpb.RelayedCall) bool {
	return slices.ContainsFunc(c.Awaited, func(h *fsmpb.Hearer) bool { return h.State == listedState && t.awaits(c, h.Device) })
}

// Lags implements callmodel.Observers.
func (t *Relay) Lags(name string, exit bool) bool {
	if !t.relaying || !t.src.RanksCalls {
		return false
	}
	c := t.byCallID(name)
	p := state.PartIn(c, t.via)
	behind := p.GetState() == fsmpb.ConnectionState_INITIATED || exit && state.Present(p)
	if !t.current(c) || c.Model != t.CallFor(t.src.Link.Name, name) { // the model has the ID for an earlier call
		return false
	}
	return behind && t.src.HasNoGap(t.via) || t.awaits(c, t.via)
}

func (t *Relay) awaits(c *fsmpb.RelayedCall, device string) bool { return t.awaited(c, device) != nil }
