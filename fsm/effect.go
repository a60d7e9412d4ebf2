package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// An intent that nobody may send any more, or that got no answer in time, is
// settled from what the switch shows since: done if its effect is there, else
// unknown. A link that is closed proves nothing: what was written on it may be on
// its way still. Not done is what the leader says that never wrote it.

// verifyMS is how long after its deadline an intent waits for the snapshots of
// its devices before its outcome counts as unknown.
const verifyMS = 5 * second

// lateMS is how long the effect of an intent that nobody can send any more may take
// to show.
const lateMS = second

// effect is what the state says about a request.
type effect int

const (
	unclear effect = iota
	visible
	absent
)

// effects are what the state shows of requests.
type effects struct{ *txn }

// settleAll settles what the present state shows of a switch's intents. It
// is to be called when a device was verified and when the link said something
// about itself.
func (t intents) settleAll(sw string) {
	t.routes.over(sw)
	for _, i := range t.intents.of(sw) {
		i, _ = t.intents.get(i.Id) // the one before may have taken a call from it
		if i.Overdue || t.orphaned(i) {
			t.settleByState(i, false)
		}
	}
}

// orphaned tells whether nobody may send an intent any more: its term or its
// epoch is over.
func (t intents) orphaned(i *Intent) bool {
	s := t.switches.at(i.Switch)
	return i.Term < t.links.at(s.GetLink()).GetTerm() || i.Epoch < s.GetEpoch()
}

// settleByState settles an intent if its effect decides it, or if this is its
// last chance.
func (t intents) settleByState(i *Intent, last bool) {
	what := unclear
	if t.effects.compared(i) {
		what = t.effects.of(i)
	}
	switch {
	case what == visible:
		t.settle(i, fsmpb.OutcomeResult_DONE, "", "", &fsmpb.RequestDone{Connection: t.effects.madeConn(i)})
	case what == absent && t.provedByClosing(i):
		t.settle(i, fsmpb.OutcomeResult_NOT_DONE, "systemResourceAvailibility", "networkOutOfService", nil)
	case last, i.Overdue && t.effects.compared(i):
		t.settle(i, fsmpb.OutcomeResult_OUTCOME_UNKNOWN, "", "", nil)
	}
}

// hasten moves an intent's deadline up, as nobody can send it any more, or answer it.
func (t intents) hasten(i *Intent) {
	if due := t.timeMS + lateMS; t.level >= levelMended && !i.Overdue && due < i.DueMs {
		t.setDeadline(fsmpb.DeadlineKind_INTENT, decimal(i.Id), due)
	}
}

// due is what happens when an intent got no answer. Until its deadline its effect
// is the answer, if the state shows it. At the deadline its devices are asked for a
// snapshot, and what that shows decides. At the second deadline it is unknown.
func (t intents) due(id uint64) {
	i, ok := t.intents.get(id)
	if !ok {
		return
	}
	if i.Overdue || i.Request.GetService() == fsmpb.Service_RELAYED && !t.answerable(i) { // no snapshot shows its effect
		t.settleByState(i, true)
		return
	}
	if t.level >= levelMended && t.answerable(i) {
		if t.effects.changedSince(i) {
			t.settleByState(i, false)
		}
		if _, open := t.intents.get(id); open {
			t.look(i)
		}
		return
	}
	fresh := t.orphaned(i) // then the devices were verified since, or are being verified
	i = t.edit(i, func(i *Intent) { i.Overdue = true })
	t.setDeadline(fsmpb.DeadlineKind_INTENT, decimal(id), t.timeMS+verifyMS)
	if !clientService(i.Request.GetService()) {
		t.settle(i, fsmpb.OutcomeResult_OUTCOME_UNKNOWN, "", "", nil) // nobody waits for it
		return
	}
	if !fresh && t.effects.of(i) != visible {
		t.unverify(i)
	}
	t.settleByState(i, len(t.effects.concerned(i)) == 0)
}

// changedSince tells whether what an intent's effect shows at has changed since it was asked
// for: a call that is connected as before is no sign that it was taken back from hold.
func (t effects) changedSince(i *Intent) bool {
	switch i.Request.GetService() {
	case fsmpb.Service_ANSWER_CALL, fsmpb.Service_RETRIEVE_CALL, fsmpb.Service_HOLD_CALL, fsmpb.Service_ALTERNATE_CALL:
		return t.conn(i.Request.GetFirst()).GetSinceMs() >= i.DueMs-t.settings.IntentMs
	}
	return true
}

// unverify asks for snapshots of an intent's devices.
func (t intents) unverify(i *Intent) {
	for _, id := range t.effects.concerned(i) {
		if d, ok := t.devices.find(i.Switch, id); ok && t.verified(d) {
			t.devices.edit(d, compareAgain)
		}
	}
}

// concerned lists the devices that an intent's effect shows at.
func (t effects) concerned(i *Intent) []string {
	r := i.Request
	var ids []string
	for _, id := range []string{r.GetFirst().GetDevice(), r.GetSecond().GetDevice(), r.GetDevice()} {
		if id != "" && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	if r.GetService() == fsmpb.Service_CLEAR_CALL {
		for _, x := range t.calls.at(r.GetFirst().GetCall()).GetConnections() {
			ids = append(ids, x.Device)
		}
	}
	return ids
}

// compared tells whether a snapshot of this epoch settled each device that an
// intent concerns.
func (t effects) compared(i *Intent) bool {
	return !slices.ContainsFunc(t.concerned(i), func(id string) bool {
		d, ok := t.devices.find(i.Switch, id)
		return !ok || !t.verified(d)
	})
}

// conn finds a connection; nil if it isn't there.
func (t effects) conn(x *fsmpb.Conn) *Connection {
	return connOf(t.calls.at(x.GetCall()), x.GetDevice())
}

// of looks for a request's effect in the state.
func (t effects) of(i *Intent) effect {
	r := i.Request
	first, second := t.conn(r.GetFirst()).GetState(), t.conn(r.GetSecond()).GetState()
	switch r.GetService() {
	case fsmpb.Service_ANSWER_CALL, fsmpb.Service_RETRIEVE_CALL:
		return shows(first == fsmpb.ConnectionState_CONNECTED)
	case fsmpb.Service_HOLD_CALL:
		return shows(first == fsmpb.ConnectionState_HOLD)
	case fsmpb.Service_ALTERNATE_CALL:
		return shows(first == fsmpb.ConnectionState_HOLD && second == fsmpb.ConnectionState_CONNECTED)
	case fsmpb.Service_RECONNECT_CALL:
		return shows(first == fsmpb.ConnectionState_NULL && second == fsmpb.ConnectionState_CONNECTED)
	case fsmpb.Service_CLEAR_CONNECTION:
		return shows(first == fsmpb.ConnectionState_NULL && !t.merged(r.First))
	case fsmpb.Service_CLEAR_CALL:
		return shows(t.calls.at(r.First.GetCall()) == nil && !t.merged(r.First))
	case fsmpb.Service_DEFLECT_CALL:
		return t.leftCall(r.First)
	case fsmpb.Service_MAKE_CALL, fsmpb.Service_CONSULTATION_CALL:
		what, _ := t.callMade(i)
		return what
	case fsmpb.Service_TRANSFER_CALL, fsmpb.Service_CONFERENCE_CALL:
		return t.joined(r)
	case fsmpb.Service_SINGLE_STEP_TRANSFER, fsmpb.Service_SINGLE_STEP_CONFERENCE:
		switch {
		case t.hasPart(i.Switch, r.First, r.Destination) && r.Service == fsmpb.Service_SINGLE_STEP_TRANSFER:
			return t.leftCall(r.First)
		case t.hasPart(i.Switch, r.First, r.Destination):
			return visible
		case first != fsmpb.ConnectionState_NULL: // nothing happened to who is where he was
			return absent
		}
	case fsmpb.Service_SET_AGENT_STATE, fsmpb.Service_SET_DO_NOT_DISTURB, fsmpb.Service_SET_FORWARDING:
		if t.level >= levelMended {
			return shows(i.Shown)
		}
		return t.feature(i)
	}
	return unclear // digits and private requests leave no trace
}

func shows(is bool) effect {
	if is {
		return visible
	}
	return absent
}

// merged tells whether a call became another one.
func (t effects) merged(x *fsmpb.Conn) bool {
	return t.tombstones.at(x.GetCall()).GetInto() != 0
}

// leftCall: the device is gone and the call goes on.
func (t effects) leftCall(x *fsmpb.Conn) effect {
	if t.calls.at(x.GetCall()) == nil {
		return unclear // the caller may have hung up
	}
	return shows(t.conn(x) == nil)
}

// hasPart tells whether a dialled device has a part in a call.
func (t effects) hasPart(sw string, x *fsmpb.Conn, dialled string) bool {
	return dialled != "" && connOf(t.calls.at(x.GetCall()), t.DeviceID(sw, dialled)) != nil
}

// joined looks at the two calls of a transfer or a conference: did one become
// the other (or both a third), with the device in it or not?
func (t effects) joined(r *fsmpb.Request) effect {
	for _, x := range []*fsmpb.Conn{r.First, r.Second} {
		if !t.merged(x) {
			continue
		}
		c, live := t.calls.get(t.tombstones.at(x.GetCall()).Into)
		if in := connOf(c, x.GetDevice()) != nil; live && in == (r.Service == fsmpb.Service_CONFERENCE_CALL) {
			return visible
		}
		return unclear
	}
	if t.calls.at(r.First.GetCall()) != nil && t.calls.at(r.Second.GetCall()) != nil {
		return absent
	}
	return unclear
}

// caller is the device that a request lets make a call; empty for requests that
// make none.
func caller(r *fsmpb.Request) string {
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
func (t effects) callMade(i *Intent) (effect, uint64) {
	d, ok := t.devices.find(i.Switch, caller(i.Request))
	if !ok {
		return unclear, 0
	}
	dialled := t.DeviceID(i.Switch, i.Request.Destination)
	found := absent
	for _, id := range d.Calls {
		if !began(id, i) || slices.Contains(i.Taken, id) {
			continue
		}
		c := t.calls.at(id)
		if p := c.GetCalled(); t.DeviceID(i.Switch, p.GetId()) == dialled || connOf(c, dialled) != nil {
			return visible, id
		}
		found = unclear
	}
	for id, b := range t.tombstones.from(i.LastCall + 1) {
		if began(id, i) && b.Switch == i.Switch {
			found = unclear // it may have come and gone
		}
	}
	return found, 0
}

// madeConn is the calling device's connection in the call that a request made.
func (t effects) madeConn(i *Intent) *fsmpb.Conn {
	if device := caller(i.Request); device != "" {
		_, call := t.callMade(i)
		return &fsmpb.Conn{Call: call, Device: device}
	}
	return nil
}

// takeCall keeps the call that a request made from being taken for another one's.
func (t intents) takeCall(by *Intent, call uint64) {
	if device := caller(by.Request); t.level >= levelMended && device != "" && call != 0 {
		for _, i := range t.intents.of(by.Switch) {
			if caller(i.Request) == device && began(call, i) {
				t.edit(i, func(i *Intent) { i.Taken = append(i.Taken, call) })
			}
		}
	}
}

// featureTold is for when the switch has told an agent's state or a feature of a device:
// the requests that are about it learn whether it is as they want it. What the switch
// doesn't tell is not off, but unknown.
func (t intents) featureTold(d *Device, about func(*fsmpb.Request) bool) {
	if t.level < levelMended {
		return
	}
	for _, i := range t.intents.of(d.Switch) {
		if i.Request.GetDevice() != d.Id || !about(i.Request) {
			continue
		}
		if is := t.effects.feature(i) == visible; is != i.Shown {
			t.edit(i, func(i *Intent) { i.Shown = is })
		}
	}
}

// requestedState is the state that an agent is to have while logged on; false: the request names none.
func requestedState(r *fsmpb.Request) (s fsmpb.AgentState, known bool) {
	s, known = map[string]fsmpb.AgentState{
		"notReady": fsmpb.AgentState_AGENT_NOT_READY, "ready": fsmpb.AgentState_AGENT_READY,
		"workingAfterCall": fsmpb.AgentState_AGENT_WORKING_AFTER_CALL,
	}[r.Option]
	return s, known
}

// feature compares a device's agent, do not disturb or forwarding with what
// was asked for.
func (t effects) feature(i *Intent) effect {
	r := i.Request
	d, ok := t.devices.find(i.Switch, r.Device)
	if !ok {
		return unclear
	}
	switch r.Service {
	case fsmpb.Service_SET_DO_NOT_DISTURB:
		return shows(d.Dnd == r.On)
	case fsmpb.Service_SET_FORWARDING:
		for _, f := range d.Forwarding {
			if f.Type == r.Option {
				return shows(f.On == r.On && (!r.On || f.Destination == r.Destination))
			}
		}
		return shows(!r.On)
	}
	on := r.Option != "loggedOff"
	wanted, known := requestedState(r)
	if !known && r.Option != "loggedOn" && on {
		return unclear
	}
	for _, a := range d.Agents {
		if r.AgentId != "" && a.AgentId != r.AgentId || r.Group != "" && a.Group != r.Group {
			continue
		}
		return shows(a.LoggedOn == on && (!known || a.State == wanted || a.Pending == wanted))
	}
	return shows(!on)
}
