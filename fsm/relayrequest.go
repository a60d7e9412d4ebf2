package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// slowMS is how long a relayed request waits for its response before a visible effect stands in
// for it. It is longer than lateMS, because only the switch's response is complete, and shorter
// than the 5 s that T-Servers wait.
const slowMS = 3 * second

// confirmMS is the delay before a difference that a client's snapshot shows is checked: a
// response may overtake an event.
const confirmMS = second

// patience is the time between two looks for an intent's effect.
func patience(i *Intent) int64 {
	if i.Request.GetRelay() != nil {
		return slowMS
	}
	return lateMS
}

// isResponse reports whether a client's message responds to a request of the switch.
func isResponse(r *fsmpb.Request) bool { return r.GetRelay().GetEpoch() != 0 }

// check is intents.check for a relayed request. The switch judges all but the call IDs, which it
// cannot know. The request's connections, which only serve to recognise its effect, get the
// model's IDs.
func (t relay) check(sw string, r *fsmpb.Request) string {
	for _, id := range r.Relay.Calls {
		if _, known := t.SwitchCallID(sw, id); known {
			continue
		}
		switch {
		case r.Second.GetCall() == id:
			return "invalidHeldCallID"
		case r.Second != nil:
			return "invalidActiveCallID"
		}
		return "invalidCallID"
	}
	for _, x := range []*fsmpb.Conn{r.First, r.Second} {
		if c, ok := t.get(x.GetCall()); ok && c.Model != 0 {
			x.Call = c.Model
		}
	}
	return ""
}

// routerIntent is the intent that carries a router's message.
func (t relay) routerIntent(s *Session, r *fsmpb.Request, a *fsmpb.RouteAnswer) *Intent {
	i := &Intent{Session: s.Id, Request: r}
	if t.level >= levelRelay && a.Relay != nil {
		r.Relay, r.Secret, i.Attachment, i.Ordinal = a.Relay, true, s.Attachment, s.LastOrdinal
	}
	return i
}

// response attaches the switch's response to the outcome of a relayed request, and lets a
// query's response correct the model.
func (t relay) response(i *Intent, o *fsmpb.Outcome, done *fsmpb.RequestDone) {
	r := i.Request
	if t.level < levelRelay || r.GetRelay() == nil {
		return
	}
	watched := slices.ContainsFunc([]string{r.Device, r.First.GetDevice()}, func(id string) bool { return t.devices.watched(i.Switch, id) })
	switch d, ok := t.Device(i.Switch, o.Reported.GetDevice()); {
	case !ok || !t.on(i.Switch):
	case !t.verified(d):
		if t.reported(d) && !d.Compared {
			t.existing(d, o.Reported.Calls)
		}
	case !o.Reported.CallsKnown:
		t.src.deviceSnapshot(o.Reported)
	case t.differs(d, o.Reported.Calls):
		t.lookAgain(d, confirmMS)
	}
	done.Verbatim = t.translate(!watched)
}

// existing puts the calls that predate a new monitor into its stream, when a client's snapshot
// shows them before the first resync does. That resync then does not announce them again.
func (t relay) existing(d *Device, calls []*fsmpb.SnapshotCall) {
	for _, s := range calls {
		if !goodName(s.GetCall()) || s.State == fsmpb.ConnectionState_NULL || s.State == fsmpb.ConnectionState_STATE_UNKNOWN {
			continue
		}
		if c := t.at(t.idOf(s.Call, false)); partIn(c, d.Id) == nil {
			t.edit(c, func(c *relayedCall) { editPart(c, d.Id).State = s.State })
		}
	}
}

// differs reports whether a snapshot contradicts a device's stream or the model.
func (t relay) differs(d *Device, calls []*fsmpb.SnapshotCall) bool {
	n := 0
	for _, s := range calls {
		if s.GetState() == fsmpb.ConnectionState_NULL {
			continue
		}
		n++
		if p := partIn(t.byName(s.Call), d.Id); !present(p) || p.State != s.State && s.State != fsmpb.ConnectionState_STATE_UNKNOWN {
			return true
		}
	}
	return n != len(t.callsOf(d)) || n != len(d.Calls)
}

// AwaitsNames reports whether a device is in a relayed call that the resync after a failover has
// yet to identify. A snapshot response would name that call by an ID that matches none.
func AwaitsNames(s *State, sw, device string) bool {
	d, ok := s.Device(sw, device)
	if !ok || s.verified(d) {
		return false
	}
	for c := range s.Stream(sw, d.Id) {
		if name, _ := s.SwitchCallID(sw, c.Id); name == "" {
			return true
		}
	}
	return len(d.HeldEvents) > 0
}
