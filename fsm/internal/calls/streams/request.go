package streams

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// confirmMS is the delay before a difference that a client's snapshot shows is checked: a
// response may overtake an event.
const confirmMS = state.Second

// CheckRequest validates a relayed request and returns an operation error, or "". The switch checks
// everything but the call IDs, which it cannot know. The request's connections, which only serve to
// recognise its effect, get the model's IDs.
func (t *Relay) CheckRequest(sw string, r *fsmpb.Request) string {
	for _, id := range r.Relay.Calls {
		if _, known := SwitchCallID(t.Data, sw, id); known {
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
		if c, ok := t.RelayedCalls.Get(x.GetCall()); ok && c.Model != 0 {
			x.Call = c.Model
		}
	}
	return ""
}

// RouterIntent is the intent that carries a router's message.
func (t *Relay) RouterIntent(s *fsmpb.Session, r *fsmpb.Request, a *fsmpb.RouteAnswer) *fsmpb.Intent {
	i := &fsmpb.Intent{Session: s.Id, Request: r}
	if t.Level >= state.LevelRelay && a.Relay != nil {
		r.Relay, r.Secret, i.Attachment, i.Ordinal = a.Relay, true, s.Attachment, s.LastOrdinal
	}
	return i
}

// Response attaches the switch's response to the outcome of a relayed request, and lets a
// query's response correct the model.
func (t *Relay) Response(i *fsmpb.Intent, o *fsmpb.Outcome, done *fsmpb.RequestDone) {
	r := i.Request
	if t.Level < state.LevelRelay || r.GetRelay() == nil {
		return
	}
	t.queried = t.DeviceID(i.Switch, cmp.Or(r.Device, r.First.GetDevice()))
	watched := slices.ContainsFunc([]string{r.Device, r.First.GetDevice()}, func(id string) bool { return t.Watched(i.Switch, id) })
	switch d, ok := t.Device(i.Switch, o.Reported.GetDevice()); {
	case !ok || !t.Relayed(i.Switch):
	case !t.Verified(d):
		if t.Reported(d) && !d.Compared && !d.EventsLost {
			t.addExistingCalls(d, o.Reported.Calls)
		}
	case !o.Reported.CallsKnown:
		t.src.DeviceSnapshot(o.Reported)
	case t.differs(d, o.Reported.Calls):
		t.resyncWithin(d, confirmMS)
	}
	done.Verbatim = t.Translate(!watched)
	for _, listed := range o.Reported.GetCalls() {
		if !t.listsAnotherCall(listed, t.queried) {
			t.awaitListed(listed.GetCall(), t.queried)
		}
	}
	if !t.announcesAnotherCall(o, done) {
		t.awaitListed(o.Connection.GetCall(), t.queried)
	}
}

// announcesAnotherCall reports whether the model has announced a response's call without its ID, which an
// earlier call still has.
func (t *Relay) announcesAnotherCall(o *fsmpb.Outcome, done *fsmpb.RequestDone) bool {
	c, live := t.Calls.Get(done.Connection.GetCall())
	return live && t.Level >= state.LevelEarlyResponses && !t.src.IsCurrentID(c, o.Connection.GetCall())
}

// addExistingCalls puts the calls that predate a new monitor into its stream, when a client's snapshot
// shows them before the first resync does. That resync then does not announce them again. After a
// gap it must, because the device has clients that took no snapshot.
func (t *Relay) addExistingCalls(d *fsmpb.Device, calls []*fsmpb.SnapshotCall) {
	for _, s := range calls {
		if !state.ValidName(s.GetCall()) || s.State == fsmpb.ConnectionState_NULL || s.State == fsmpb.ConnectionState_STATE_UNKNOWN {
			continue
		}
		if c := t.RelayedCalls.At(t.idOf(s.Call, false)); state.PartIn(c, d.Id) == nil {
			t.edit(c, func(c *fsmpb.RelayedCall) { editPart(c, d.Id).State = s.State })
		}
	}
}

// differs reports whether a snapshot contradicts a device's stream or the model.
func (t *Relay) differs(d *fsmpb.Device, calls []*fsmpb.SnapshotCall) bool {
	return t.streamDiffers(d, calls) || len(t.callsOf(d)) != len(d.Calls)
}

// Agrees implements callmodel.Observers.
func (t *Relay) Agrees(src *callmodel.Source, device string, calls []*fsmpb.SnapshotCall) bool {
	d, _ := t.DeviceByID(src.Switch, device)
	return src.RanksCalls && src.HasUnbrokenStream(d) && !t.streamDiffers(d, calls)
}

func (t *Relay) streamDiffers(d *fsmpb.Device, calls []*fsmpb.SnapshotCall) bool {
	n := 0
	for _, s := range calls {
		if s.GetState() == fsmpb.ConnectionState_NULL {
			continue
		}
		n++
		if p := state.PartIn(t.byCallID(s.Call), d.Id); !state.Present(p) || p.State != s.State && s.State != fsmpb.ConnectionState_STATE_UNKNOWN {
			return true
		}
	}
	return n != len(t.callsOf(d))
}

// AwaitsNames reports whether a device is in a relayed call that the resync after a failover has
// yet to identify. A snapshot response would name that call by an ID that matches none.
func AwaitsNames(s *state.Data, sw, device string) bool {
	d, ok := s.Device(sw, device)
	if !ok || s.Verified(d) {
		return false
	}
	for c := range s.Stream(sw, d.Id) {
		if name, _ := SwitchCallID(s, sw, c.Id); name == "" {
			return true
		}
	}
	return len(d.HeldEvents) > 0 || d.EventsLost
}
