package ciscoserver

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// A client that opens during a call rebuilds it from events with the cause SNAPSHOT: for each party,
// the events that led to its state.

// rebuild reports the parties of a call. k has the call's ID and numbers, caller is the calling party's
// connection even if k withholds it, and answered tells whether an external party that is connected has answered: the switch
// reports it as connected as soon as the call reaches the network.
func (s *scene) rebuild(k *fsmpb.CallChange, caller string, parties []*fsmpb.Hearer, skip string, answered func(device string) bool) {
	v := s.c.View()
	ours := func(device string) bool {
		_, ok := v.Device(s.c.o.Switch, device)
		return ok
	}
	stateOf := func(device string) (fsmpb.ConnectionState, bool) {
		if i := slices.IndexFunc(parties, func(h *fsmpb.Hearer) bool { return h.Device == device }); i >= 0 {
			return parties[i].State, true
		}
		return fsmpb.ConnectionState_NULL, false
	}
	_, callerThere := stateOf(caller)
	outgoing := callerThere && ours(caller)
	report := func(device string, t fsmpb.EventType, state fsmpb.ConnectionState) {
		local := state
		if own, there := stateOf(s.monitor.Device); there && device != s.monitor.Device {
			local = own
		}
		k.Type, k.Device, k.State, k.Cause = t, device, state, snapshot
		s.event(k, local)
	}
	established := slices.ContainsFunc(parties, func(h *fsmpb.Hearer) bool {
		return h.Device != caller && h.State == fsmpb.ConnectionState_CONNECTED && ours(h.Device)
	})
	var held []string // reported last, so that no ESTABLISHED follows the client's own HELD
	for _, h := range parties {
		external := !ours(h.Device)
		if h.Device == skip || external && (!outgoing || h.Device == caller) {
			continue
		}
		switch h.State {
		case fsmpb.ConnectionState_HOLD:
			if held = append(held, h.Device); outgoing && !established && h.Device != caller && h.Device != s.monitor.Device {
				report(h.Device, fsmpb.EventType_ESTABLISHED, fsmpb.ConnectionState_CONNECTED)
			}
		case fsmpb.ConnectionState_CONNECTED, fsmpb.ConnectionState_STATE_UNKNOWN:
			switch {
			case external && answered(h.Device):
				report(h.Device, fsmpb.EventType_ESTABLISHED, fsmpb.ConnectionState_CONNECTED)
			case h.State == fsmpb.ConnectionState_STATE_UNKNOWN:
			case external:
				report(h.Device, fsmpb.EventType_NETWORK_REACHED, h.State)
			case h.Device == caller:
				report(h.Device, fsmpb.EventType_ORIGINATED, h.State)
			default:
				report(h.Device, fsmpb.EventType_ESTABLISHED, h.State)
			}
		default:
			if t, ok := leadsTo[h.State]; ok {
				report(h.Device, t, h.State)
			}
		}
	}
	for _, device := range held {
		report(device, fsmpb.EventType_HELD, fsmpb.ConnectionState_HOLD)
	}
}

// leadsTo has the event for each state before the answer.
var leadsTo = map[fsmpb.ConnectionState]fsmpb.EventType{
	fsmpb.ConnectionState_INITIATED: fsmpb.EventType_SERVICE_INITIATED, fsmpb.ConnectionState_ALERTING: fsmpb.EventType_DELIVERED,
	fsmpb.ConnectionState_QUEUED_STATE: fsmpb.EventType_QUEUED, fsmpb.ConnectionState_FAIL: fsmpb.EventType_FAILED,
}

// alive reports a live call that the client has received nothing of.
func (s *scene) alive(v *fsm.State, call *fsm.Call) {
	if _, known := s.part(call.Id); known || !s.c.Hears(v, call) || len(call.Connections) == 0 {
		return
	}
	if len(call.Deferred) > 0 { // the state is ahead of the feed: the first of those events begins the call
		s.wants.postponed[call.Id] = true
		return
	}
	s.begin(call.Id, nil)
	call = s.c.Shown(call, s.monitor)
	var parties []*fsmpb.Hearer
	for _, x := range call.Connections {
		parties = append(parties, &fsmpb.Hearer{Device: x.Device, State: x.State})
	}
	s.rebuild(&fsmpb.CallChange{Call: call.Id, Calling: fsm.CallingOf(call), Called: call.Called, LastRedirection: call.LastRedirection},
		call.Calling.GetId(), parties, "", func(string) bool { return call.Answered })
}

// others reports the other parties of a call whose first replayed event is k.
func (s *scene) others(call uint64, k *fsmpb.CallChange) {
	if s.wants.current && !s.wants.postponed[call] {
		return
	}
	delete(s.wants.postponed, call)
	now := s.now(call, k)
	answered := func(device string) bool {
		if at, ok := s.progress()[connectionOf{call, device}]; ok {
			return at != nil && fsm.PositionOf(at).Before(s.at)
		}
		return now.Answered || len(now.Connections) == 0 // the call is over, and was set up before the feed begins
	}
	about := &fsmpb.CallChange{Call: call, Calling: cmp.Or(k.Calling, fsm.CallingOf(now)), Called: cmp.Or(k.Called, now.Called)}
	caller := about.Calling.GetId()
	if about.Calling.GetKind() == fsmpb.Party_RESTRICTED {
		caller = now.Calling.GetId()
	}
	skip, parties := k.Device, k.Heard
	switch k.Type {
	case fsmpb.EventType_CALL_INFORMATION:
		skip = ""
	case fsmpb.EventType_CONNECTION_CLEARED, fsmpb.EventType_HELD, fsmpb.EventType_RETRIEVED:
		// If the far end of the client's outgoing call acts, nothing else shows that it had answered.
		_, ours := s.c.View().Device(s.c.o.Switch, k.Device)
		if k.Device != caller && (!ours || caller != "" && s.monitor.Device == caller) && answered(k.Device) {
			before := &fsmpb.Hearer{Device: k.Device, State: fsmpb.ConnectionState_CONNECTED}
			if k.Type == fsmpb.EventType_RETRIEVED {
				before.State = fsmpb.ConnectionState_HOLD
			}
			skip, parties = "", slices.DeleteFunc(slices.Clone(parties), func(h *fsmpb.Hearer) bool { return h.Device == k.Device })
			parties = append(parties, before)
		}
	}
	s.rebuild(about, caller, parties, skip, answered)
}

type connectionOf struct {
	call   uint64
	device string
}

// progress gives, for each called party that the feed remembers, the position of its answer; nil if
// it has not answered. The state of a replayed call is ahead of the replay and cannot tell.
func (s *scene) progress() map[connectionOf]*fsmpb.Position {
	if s.wants.answers == nil {
		s.wants.answers = make(map[connectionOf]*fsmpb.Position)
		for r := range s.c.Missed(s.monitor) {
			k := r.GetCall()
			switch x := (connectionOf{k.GetCall(), k.GetDevice()}); {
			case s.wants.answers[x] != nil:
			case k.GetType() == fsmpb.EventType_ESTABLISHED:
				s.wants.answers[x] = r.Position
			case k.GetType() == fsmpb.EventType_NETWORK_REACHED, k.GetType() == fsmpb.EventType_DELIVERED, k.GetType() == fsmpb.EventType_FAILED:
				s.wants.answers[x] = nil
			}
		}
	}
	return s.wants.answers
}
