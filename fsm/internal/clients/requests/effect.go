package requests

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// An intent that can no longer be sent, or that got no response in time, is settled from the state:
// done if its effect is visible, otherwise unknown. A closed link proves nothing, because written
// bytes may still be in flight. Only the leader that never wrote an intent can report it as not
// done.

// VerifyMS is how long after its deadline an intent waits for the snapshots of
// its devices before its outcome counts as unknown.
const VerifyMS = 5 * state.Second

// EffectWaitMS is how long the effect of an intent that can no longer be sent may take to appear.
const EffectWaitMS = state.Second

// effect is what the state shows of a request.
type effect int

const (
	unclear effect = iota
	visible
	absent
)

// effects looks for the effects of requests in the state.
type effects struct{ *state.Data }

// SettleAll settles a switch's orphaned and overdue intents where the state allows. It runs after a
// device's resync and after a link has closed.
func (t *Intents) SettleAll(sw string) {
	t.routes.EpochChanged(sw)
	for _, i := range t.OfSwitch(sw) {
		i, _ = t.Intents.Get(i.Id) // settling the previous one may have changed it
		if i.Overdue || t.orphaned(i) && !i.Waiting {
			t.settleByState(i, false)
		}
	}
}

// orphaned reports whether an intent's term or epoch has ended, so that it can no longer be sent.
func (t *Intents) orphaned(i *fsmpb.Intent) bool {
	s := t.Switches.At(i.Switch)
	return i.Term < t.Links.At(s.GetLink()).GetTerm() || i.Epoch < s.GetEpoch()
}

// settleByState settles an intent if its effect decides it. With last set, it settles it in any
// case.
func (t *Intents) settleByState(i *fsmpb.Intent, last bool) {
	what := unclear
	if t.effects.verified(i) {
		what = t.effects.of(i)
	}
	isFinal := t.effects.verified(i) && !t.effects.doubted(i)
	switch {
	case what == visible:
		t.settle(i, fsmpb.OutcomeResult_DONE, "", "", &fsmpb.RequestDone{Connection: t.effects.madeConn(i)})
	case what == absent && isFinal && t.provedByClosing(i):
		t.settle(i, fsmpb.OutcomeResult_NOT_DONE, "systemResourceAvailibility", "networkOutOfService", nil)
	case last, i.Overdue && isFinal:
		t.settle(i, fsmpb.OutcomeResult_OUTCOME_UNKNOWN, "", "", nil)
	}
}

// Expedite brings forward the deadline of an intent that can no longer be sent or answered.
func (t *Intents) Expedite(i *fsmpb.Intent) {
	if due := t.TimeMS + EffectWaitMS; t.Level >= state.LevelEarlyEffect && !i.Overdue && due < i.DueMs {
		t.SetDeadline(fsmpb.DeadlineKind_INTENT, state.Decimal(i.Id), due)
	}
}

// Expire handles the deadline of an intent without a response. Before its final deadline, a visible
// effect settles it. At that deadline its devices are resynced, and the result decides. VerifyMS
// later its outcome is unknown.
func (t *Intents) Expire(id uint64) {
	i, ok := t.Intents.Get(id)
	if !ok {
		return
	}
	if i.Waiting {
		t.rejectWaiting(i)
		return
	}
	if i.Overdue || i.Request.GetService() == fsmpb.Service_RELAYED && !t.mayGetResponse(i) { // no snapshot shows its effect
		t.settleByState(i, true)
		return
	}
	if t.Level >= state.LevelEarlyEffect && t.mayGetResponse(i) {
		if t.effects.changedSince(i) {
			t.settleByState(i, false)
		}
		if _, open := t.Intents.Get(id); open {
			t.scheduleCheck(i)
		}
		return
	}
	fresh := t.orphaned(i) // its devices have been or are being resynced
	i = t.table.Edit(i, func(i *fsmpb.Intent) { i.Overdue = true })
	t.SetDeadline(fsmpb.DeadlineKind_INTENT, state.Decimal(id), t.TimeMS+VerifyMS)
	if !clientService(i.Request.GetService()) {
		t.settle(i, fsmpb.OutcomeResult_OUTCOME_UNKNOWN, "", "", nil) // no client waits for it
		return
	}
	if !fresh && t.effects.of(i) != visible {
		t.unverify(i)
	}
	t.settleByState(i, len(t.effects.devices(i)) == 0)
}

// changedSince reports whether an intent's connection has changed since the request. A connection
// that stayed connected is no sign of a retrieval.
func (t effects) changedSince(i *fsmpb.Intent) bool {
	return !changesState(i.Request) || t.conn(i.Request.GetFirst()).GetSinceMs() >= i.DueMs-t.Settings.IntentMs
}

// changesState reports whether a request leaves its connection in the call, in another state.
func changesState(r *fsmpb.Request) bool {
	switch r.GetService() {
	case fsmpb.Service_ANSWER_CALL, fsmpb.Service_RETRIEVE_CALL, fsmpb.Service_HOLD_CALL, fsmpb.Service_ALTERNATE_CALL:
		return true
	}
	return false
}

// discountPresentEffect marks a new intent whose effect is already there. For a change of state,
// changedSince decides, because an earlier request may still undo it.
func (t effects) discountPresentEffect(i *fsmpb.Intent) {
	if call := i.Request.GetFirst().GetCall(); t.Level >= state.LevelOwnEffect && call != 0 && !changesState(i.Request) && t.inState(i) == visible {
		i.Taken = append(i.Taken, call)
	}
}

// unverify asks for snapshots of an intent's devices. A missing response casts no doubt on a CSTA device's
// events, which a standby may yet deliver.
func (t *Intents) unverify(i *fsmpb.Intent) {
	for _, id := range t.effects.devices(i) {
		switch d, ok := t.DeviceByID(i.Switch, id); {
		case !ok || !t.Verified(d):
		case t.Level >= state.LevelSnapshotGaps && t.StillVerified(d):
			t.devices.Edit(d, callmodel.MarkForRecheck)
		default:
			t.devices.Edit(d, callmodel.MarkForResync)
		}
	}
}

// KeepDevicesDue precedes the trust in a takeover. Pending requests still need their snapshots, because
// their responses may have been lost with the previous link.
func (t *Intents) KeepDevicesDue(sw string) {
	for _, i := range t.OfSwitch(sw) {
		for _, id := range t.effects.devices(i) {
			t.devices.KeepDue(sw, id)
		}
		for _, x := range t.Calls.At(i.Request.GetFirst().GetCall()).GetConnections() { // see resolveExternalParty
			t.devices.KeepDue(sw, x.Device)
		}
	}
}

// devices lists the devices at which an intent's effect would show.
func (t effects) devices(i *fsmpb.Intent) []string {
	r := i.Request
	var ids []string
	for _, id := range []string{r.GetFirst().GetDevice(), r.GetSecond().GetDevice(), r.GetDevice()} {
		if id != "" && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	if r.GetService() == fsmpb.Service_CLEAR_CALL {
		for _, x := range t.Calls.At(r.GetFirst().GetCall()).GetConnections() {
			ids = append(ids, x.Device)
		}
	}
	return ids
}

// verified reports whether all of an intent's devices are verified.
func (t effects) verified(i *fsmpb.Intent) bool {
	return !slices.ContainsFunc(t.devices(i), func(id string) bool {
		d, ok := t.DeviceByID(i.Switch, id)
		return !ok || !t.Verified(d)
	})
}

// doubted reports whether a snapshot of one of an intent's devices has differed from its events. The intent's
// effect may then be among the events that are still to come.
func (t effects) doubted(i *fsmpb.Intent) bool {
	return t.Level >= state.LevelSnapshotGaps && slices.ContainsFunc(t.devices(i), func(id string) bool {
		d, _ := t.DeviceByID(i.Switch, id)
		return len(d.GetDoubts()) > 0
	})
}

// conn returns a connection, or nil.
func (t effects) conn(x *fsmpb.Conn) *fsmpb.Connection {
	return state.ConnOf(t.Calls.At(x.GetCall()), x.GetDevice())
}

// of looks for a request's effect. One that was there before, or that another request has caused,
// says nothing about this one.
func (t effects) of(i *fsmpb.Intent) effect {
	what := t.inState(i)
	if what == visible && t.Level >= state.LevelOwnEffect && (!t.changedSince(i) || slices.Contains(i.Taken, i.Request.GetFirst().GetCall())) {
		return unclear
	}
	return what
}

// inState compares the state with the one that a request would leave.
func (t effects) inState(i *fsmpb.Intent) effect {
	r := i.Request
	first, second := t.conn(r.GetFirst()).GetState(), t.conn(r.GetSecond()).GetState()
	switch r.GetService() {
	case fsmpb.Service_ANSWER_CALL, fsmpb.Service_RETRIEVE_CALL:
		return visibleIf(first == fsmpb.ConnectionState_CONNECTED)
	case fsmpb.Service_HOLD_CALL:
		return visibleIf(first == fsmpb.ConnectionState_HOLD)
	case fsmpb.Service_ALTERNATE_CALL:
		return visibleIf(first == fsmpb.ConnectionState_HOLD && second == fsmpb.ConnectionState_CONNECTED)
	case fsmpb.Service_RECONNECT_CALL:
		return visibleIf(first == fsmpb.ConnectionState_NULL && second == fsmpb.ConnectionState_CONNECTED)
	case fsmpb.Service_CLEAR_CONNECTION:
		return visibleIf(first == fsmpb.ConnectionState_NULL && !t.merged(r.First))
	case fsmpb.Service_CLEAR_CALL:
		_, live := t.MonitoredCall(r.First.GetCall())
		return visibleIf(!live && !t.merged(r.First))
	case fsmpb.Service_DEFLECT_CALL:
		return t.leftCall(r.First)
	case fsmpb.Service_MAKE_CALL, fsmpb.Service_CONSULTATION_CALL:
		what, _ := t.callMade(i)
		return what
	case fsmpb.Service_TRANSFER_CALL, fsmpb.Service_CONFERENCE_CALL:
		return t.joined(r)
	case fsmpb.Service_SINGLE_STEP_TRANSFER, fsmpb.Service_SINGLE_STEP_CONFERENCE:
		switch {
		case t.isInCall(i.Switch, r.First, r.Destination) && r.Service == fsmpb.Service_SINGLE_STEP_TRANSFER:
			return t.leftCall(r.First)
		case t.isInCall(i.Switch, r.First, r.Destination):
			return visible
		case first != fsmpb.ConnectionState_NULL: // the requesting party is still in the call
			return absent
		}
	case fsmpb.Service_SET_AGENT_STATE, fsmpb.Service_SET_DO_NOT_DISTURB, fsmpb.Service_SET_FORWARDING:
		if t.Level >= state.LevelReportedFeatures {
			return visibleIf(i.Shown)
		}
		return t.feature(i)
	}
	return unclear // digits and private requests leave no trace
}

func visibleIf(is bool) effect {
	if is {
		return visible
	}
	return absent
}

// merged reports whether a call was retired into another.
func (t effects) merged(x *fsmpb.Conn) bool {
	return t.Tombstones.At(x.GetCall()).GetInto() != 0
}

// leftCall looks for a call that continues without the device.
func (t effects) leftCall(x *fsmpb.Conn) effect {
	if t.Calls.At(x.GetCall()) == nil {
		return unclear // the caller may have hung up
	}
	return visibleIf(t.conn(x) == nil)
}

// isInCall reports whether a dialled device is in a call.
func (t effects) isInCall(sw string, x *fsmpb.Conn, dialled string) bool {
	return dialled != "" && state.ConnOf(t.Calls.At(x.GetCall()), t.PartyID(sw, dialled)) != nil
}

// joined looks for the merger of a request's two calls, with the controller in the result only after
// a conference.
func (t effects) joined(r *fsmpb.Request) effect {
	for _, x := range []*fsmpb.Conn{r.First, r.Second} {
		if !t.merged(x) {
			continue
		}
		c, live := t.Calls.Get(t.Tombstones.At(x.GetCall()).Into)
		if in := state.ConnOf(c, x.GetDevice()) != nil; live && in == (r.Service == fsmpb.Service_CONFERENCE_CALL) {
			return visible
		}
		return unclear
	}
	if t.Calls.At(r.First.GetCall()) != nil && t.Calls.At(r.Second.GetCall()) != nil {
		return absent
	}
	return unclear
}

// callingDevice is the device for which a request makes a call, or "".
func callingDevice(r *fsmpb.Request) string {
	switch r.GetService() {
	case fsmpb.Service_MAKE_CALL:
		return r.Device
	case fsmpb.Service_CONSULTATION_CALL:
		return r.GetFirst().GetDevice()
	}
	return ""
}

// callMade looks for a call that began after the intent at the calling device,
// to the device that was dialled.
func (t effects) callMade(i *fsmpb.Intent) (effect, uint64) {
	d, ok := t.DeviceByID(i.Switch, callingDevice(i.Request))
	if !ok {
		return unclear, 0
	}
	dialled := t.PartyID(i.Switch, i.Request.Destination)
	found := absent
	for _, id := range d.Calls {
		if !beganAfter(id, i) || slices.Contains(i.Taken, id) {
			continue
		}
		c := t.Calls.At(id)
		if p := c.GetCalled(); t.PartyID(i.Switch, p.GetId()) == dialled || state.ConnOf(c, dialled) != nil {
			return visible, id
		}
		found = unclear
	}
	for id, b := range t.Tombstones.From(i.LastCall + 1) {
		if beganAfter(id, i) && b.Switch == i.Switch {
			found = unclear // the call may have started and ended
		}
	}
	return found, 0
}

// madeConn is the calling device's connection in the call that a request made.
func (t effects) madeConn(i *fsmpb.Intent) *fsmpb.Conn {
	if device := callingDevice(i.Request); device != "" {
		_, call := t.callMade(i)
		return &fsmpb.Conn{Call: call, Device: device}
	}
	return nil
}

// claimCall prevents the call that one request made from counting as another's effect.
func (t *Intents) claimCall(by *fsmpb.Intent, call uint64) {
	if device := callingDevice(by.Request); t.Level >= state.LevelOneRequestPerCall && device != "" && call != 0 {
		for _, i := range t.OfSwitch(by.Switch) {
			if callingDevice(i.Request) == device && beganAfter(call, i) {
				t.table.Edit(i, func(i *fsmpb.Intent) { i.Taken = append(i.Taken, call) })
			}
		}
	}
}

// claimEffect prevents the effect of one request from counting for an equal one.
func (t *Intents) claimEffect(by *fsmpb.Intent) {
	r := by.Request
	if t.Level < state.LevelOwnEffect || r.GetFirst().GetCall() == 0 || callingDevice(r) != "" {
		return
	}
	for _, i := range t.OfSwitch(by.Switch) {
		if q := i.Request; q.GetService() == r.Service && proto.Equal(q.First, r.First) && q.Destination == r.Destination {
			t.table.Edit(i, func(i *fsmpb.Intent) { i.Taken = append(i.Taken, r.First.Call) })
		}
	}
}

// FeaturesReported records whether the requests that set the reported features have taken effect. A
// feature that the switch has not reported is unknown, not off.
func (t *Intents) FeaturesReported(d *fsmpb.Device, report callmodel.FeatureReport) {
	if t.Level < state.LevelReportedFeatures {
		return
	}
	for _, i := range t.OfSwitch(d.Switch) {
		if i.Request.GetDevice() != d.Id || !covers(report, i.Request) {
			continue
		}
		if is := t.effects.feature(i) == visible; is != i.Shown {
			t.table.Edit(i, func(i *fsmpb.Intent) { i.Shown = is })
		}
	}
}

// covers reports whether the switch has reported the feature that a request sets.
func covers(r callmodel.FeatureReport, q *fsmpb.Request) bool {
	matches := func(a, b string) bool { return a == "" || b == "" || a == b }
	switch q.Service {
	case fsmpb.Service_SET_AGENT_STATE:
		return r.Agents && matches(r.AgentID, q.AgentId) && matches(r.Group, q.Group)
	case fsmpb.Service_SET_DO_NOT_DISTURB:
		return r.DND
	case fsmpb.Service_SET_FORWARDING:
		return r.AllForwarding || r.Forwarding != nil && r.Forwarding.Type == q.Option
	}
	return false
}

// feature compares a device's agent, do not disturb or forwarding with a request.
func (t effects) feature(i *fsmpb.Intent) effect {
	r := i.Request
	d, ok := t.DeviceByID(i.Switch, r.Device)
	if !ok {
		return unclear
	}
	switch r.Service {
	case fsmpb.Service_SET_DO_NOT_DISTURB:
		return visibleIf(d.Dnd == r.On)
	case fsmpb.Service_SET_FORWARDING:
		for _, f := range d.Forwarding {
			if f.Type == r.Option {
				return visibleIf(f.On == r.On && (!r.On || f.Destination == r.Destination))
			}
		}
		return visibleIf(!r.On)
	}
	on := r.Option != "loggedOff"
	wanted, known := callmodel.RequestedState(r)
	if !known && r.Option != "loggedOn" && on {
		return unclear
	}
	for _, a := range d.Agents {
		if r.AgentId != "" && a.AgentId != r.AgentId || r.Group != "" && a.Group != r.Group {
			continue
		}
		return visibleIf(a.LoggedOn == on && (!known || a.State == wanted || a.Pending == wanted))
	}
	return visibleIf(!on)
}

// provedByClosing reports whether an intent without an effect counts as not done because its link
// has closed. That rule is wrong, and applies only to old logs.
func (t *Intents) provedByClosing(i *fsmpb.Intent) bool {
	return t.Level < state.LevelCloseProvesNothing && i.OldLinkClosed && t.TimeMS >= i.DueMs
}

// beganAfter reports whether a call began after an intent. Calls from an island have higher IDs than
// the cluster's later ones, and do not count.
func beganAfter(call uint64, after *fsmpb.Intent) bool {
	return call > after.LastCall && state.OfIsland(call) == state.OfIsland(after.Id)
}

// relayedWaitMS is how long a relayed request waits for its response before a visible effect stands
// in for it. It is longer than EffectWaitMS, because only the switch's response is complete, and
// shorter than the 5 s that T-Servers wait.
const relayedWaitMS = 3 * state.Second

// checkInterval is the time between two checks for an intent's effect.
func checkInterval(i *fsmpb.Intent) int64 {
	if i.Request.GetRelay() != nil {
		return relayedWaitMS
	}
	return EffectWaitMS
}

// EpochClosed records that an epoch's connection has closed. Only old logs contain such reports.
func (t *Intents) EpochClosed(sw string, epoch uint64) {
	for _, i := range t.OfSwitch(sw) {
		if i.Epoch == epoch && !i.OldLinkClosed {
			t.table.Edit(i, func(i *fsmpb.Intent) { i.OldLinkClosed = true })
		}
	}
	t.SettleAll(sw)
}
