package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// touchedSince reports whether a fact of this epoch changed a connection after ordinal.
func touchedSince(src *Source, x *fsmpb.Connection, ordinal uint64) bool {
	return x != nil && x.Epoch == src.Epoch && x.Ordinal > ordinal
}

// legalTransition reports whether ECMA-269's connection state model (6.1.5) has a transition. An
// illegal one is still applied; it shows that an event was lost.
func legalTransition(from, to fsmpb.ConnectionState) bool {
	if to == fsmpb.ConnectionState_NULL || from == fsmpb.ConnectionState_STATE_UNKNOWN || to == fsmpb.ConnectionState_STATE_UNKNOWN {
		return true
	}
	switch from {
	case fsmpb.ConnectionState_NULL, fsmpb.ConnectionState_FAIL:
		return to != fsmpb.ConnectionState_HOLD
	case fsmpb.ConnectionState_INITIATED, fsmpb.ConnectionState_ALERTING, fsmpb.ConnectionState_CONNECTED,
		fsmpb.ConnectionState_HOLD, fsmpb.ConnectionState_QUEUED_STATE:
		switch to {
		case fsmpb.ConnectionState_HOLD:
			return from == fsmpb.ConnectionState_CONNECTED || from == fsmpb.ConnectionState_QUEUED_STATE
		case fsmpb.ConnectionState_CONNECTED, fsmpb.ConnectionState_ALERTING, // a network interface alerts after it is connected
			fsmpb.ConnectionState_QUEUED_STATE, fsmpb.ConnectionState_FAIL:
			return from != to
		}
	}
	return false
}

// HasWatchedParty reports whether any party of a call is watched.
func (t *Calls) HasWatchedParty(c *fsmpb.Call) bool {
	return slices.ContainsFunc(c.Connections, func(x *fsmpb.Connection) bool { return t.Watched(c.Switch, x.Device) })
}

// IndexConnections updates the devices' lists of calls after a call's connections changed. seen
// means that the switch reported the change, so that its durations count as samples.
func (t *Calls) IndexConnections(sw string, call uint64, was, is []*fsmpb.Connection, seen bool) {
	for _, x := range is {
		if !state.HasDevice(was, x.Device) {
			t.devices.indexCall(sw, x.Device, call, true, nil)
		}
	}
	for _, x := range was {
		if x.State == fsmpb.ConnectionState_QUEUED_STATE && state.ConnIn(is, x.Device).GetState() != x.State {
			t.notify.Routes.Dequeued()
		}
		if !state.HasDevice(is, x.Device) {
			if !seen {
				x = &fsmpb.Connection{Device: x.Device}
			}
			t.devices.indexCall(sw, x.Device, call, false, x)
		}
	}
}

func (t *Devices) indexCall(sw, device string, call uint64, has bool, left *fsmpb.Connection) {
	d, ok := t.DeviceByID(sw, device)
	if !ok {
		return
	}
	i, had := slices.BinarySearch(d.Calls, call)
	if had == has {
		return
	}
	d = state.CopyDevice(d)
	if has {
		d.Calls = slices.Insert(slices.Clone(d.Calls), i, call)
		t.Put(d)
		return
	}
	d.Calls = slices.Delete(slices.Clone(d.Calls), i, i+1)
	t.recordDurations(d, left)
	t.Put(d)
	t.Reap(d)
}

// CanPrecede reports whether a connection in a state can be the subject of an event.
func CanPrecede(s fsmpb.ConnectionState, typ fsmpb.EventType) bool {
	switch typ {
	case fsmpb.EventType_HELD:
		return s == fsmpb.ConnectionState_CONNECTED
	case fsmpb.EventType_RETRIEVED:
		return s == fsmpb.ConnectionState_HOLD
	case fsmpb.EventType_ESTABLISHED, fsmpb.EventType_DIVERTED:
		return s == fsmpb.ConnectionState_ALERTING || s == fsmpb.ConnectionState_QUEUED_STATE
	}
	return true
}

// Step is an event, and the state in which it leaves its subject.
type Step struct {
	Type fsmpb.EventType
	To   fsmpb.ConnectionState
}

// LeftAndReturned reports whether a monitored device can change between two states only by leaving
// the call, as before a recall.
func LeftAndReturned(from, to fsmpb.ConnectionState) bool {
	answered := from == fsmpb.ConnectionState_CONNECTED || from == fsmpb.ConnectionState_HOLD
	return answered && (to == fsmpb.ConnectionState_ALERTING || to == fsmpb.ConnectionState_INITIATED)
}

// StepsBetween is the shortest legal sequence of events from one state to another.
func StepsBetween(from, to fsmpb.ConnectionState, caller bool) []Step {
	switch to {
	case fsmpb.ConnectionState_INITIATED:
		return []Step{{fsmpb.EventType_SERVICE_INITIATED, to}}
	case fsmpb.ConnectionState_ALERTING:
		return []Step{{fsmpb.EventType_DELIVERED, to}}
	case fsmpb.ConnectionState_QUEUED_STATE:
		return []Step{{fsmpb.EventType_QUEUED, to}}
	case fsmpb.ConnectionState_FAIL:
		return []Step{{fsmpb.EventType_FAILED, to}}
	case fsmpb.ConnectionState_HOLD:
		var list []Step
		if from != fsmpb.ConnectionState_CONNECTED {
			list = StepsBetween(from, fsmpb.ConnectionState_CONNECTED, caller)
		}
		return append(list, Step{fsmpb.EventType_HELD, to})
	case fsmpb.ConnectionState_CONNECTED:
		switch {
		case from == fsmpb.ConnectionState_HOLD:
			return []Step{{fsmpb.EventType_RETRIEVED, to}}
		case from == fsmpb.ConnectionState_INITIATED, from == fsmpb.ConnectionState_NULL && caller:
			return []Step{{fsmpb.EventType_ORIGINATED, to}}
		case from == fsmpb.ConnectionState_NULL:
			return append(StepsBetween(from, fsmpb.ConnectionState_ALERTING, caller), Step{fsmpb.EventType_ESTABLISHED, to})
		}
		return []Step{{fsmpb.EventType_ESTABLISHED, to}}
	}
	return nil
}
