package callmodel

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// What each type of call event does (ECMA-269 17.2). A new type needs its entries here, and a number
// right after the last one, because isCallEvent tests a range.

func (src *Source) isCallEvent(typ fsmpb.EventType) bool {
	last := fsmpb.EventType_PLAY
	switch { // the last type that all nodes know
	case src.Level < state.LevelVoiceEvents:
		last = fsmpb.EventType_DIGITS_GENERATED
	case src.Level < state.LevelControl:
		last = fsmpb.EventType_SUSPEND_RECORD
	}
	return typ >= fsmpb.EventType_BRIDGED && typ <= last
}

// TargetState is the state in which an event leaves its subject, or false if it changes no
// connection.
func TargetState(e *fsmpb.CallEvent, dev string) (fsmpb.ConnectionState, bool) {
	switch e.Type {
	case fsmpb.EventType_SERVICE_INITIATED:
		return fsmpb.ConnectionState_INITIATED, true
	case fsmpb.EventType_ORIGINATED, fsmpb.EventType_ESTABLISHED, fsmpb.EventType_RETRIEVED:
		return fsmpb.ConnectionState_CONNECTED, true
	case fsmpb.EventType_DELIVERED, fsmpb.EventType_OFFERED:
		return fsmpb.ConnectionState_ALERTING, true
	case fsmpb.EventType_QUEUED:
		return fsmpb.ConnectionState_QUEUED_STATE, true
	case fsmpb.EventType_HELD:
		return fsmpb.ConnectionState_HOLD, true
	case fsmpb.EventType_FAILED:
		return fsmpb.ConnectionState_FAIL, true
	case fsmpb.EventType_CONNECTION_CLEARED, fsmpb.EventType_DIVERTED:
		return fsmpb.ConnectionState_NULL, true
	case fsmpb.EventType_NETWORK_REACHED:
		// The network interface is connected, whatever the far end does. It may alert next.
		return fsmpb.ConnectionState_CONNECTED, true
	case fsmpb.EventType_BRIDGED:
		// The appearance becomes inactive, which is the state queued (ECMA-269 17.2.1), unless its
		// own monitor reports another state.
		if e.HasLocal && e.Via == dev && e.Local != fsmpb.ConnectionState_NULL && e.Local != fsmpb.ConnectionState_STATE_UNKNOWN {
			return e.Local, true
		}
		return fsmpb.ConnectionState_QUEUED_STATE, true
	}
	return fsmpb.ConnectionState_NULL, false
}

// CanStartCall reports whether an event may be the first of a call.
func CanStartCall(typ fsmpb.EventType) bool {
	switch typ {
	case fsmpb.EventType_SERVICE_INITIATED, fsmpb.EventType_ORIGINATED,
		fsmpb.EventType_DELIVERED, fsmpb.EventType_OFFERED, fsmpb.EventType_QUEUED, fsmpb.EventType_FAILED:
		return true
	}
	return false
}

// Originates reports whether an event is about the device that starts a call.
func Originates(typ fsmpb.EventType) bool {
	return typ == fsmpb.EventType_SERVICE_INITIATED || typ == fsmpb.EventType_ORIGINATED
}

// Clears reports whether an event only removes parties.
func Clears(typ fsmpb.EventType) bool {
	return typ == fsmpb.EventType_CONNECTION_CLEARED || typ == fsmpb.EventType_DIVERTED || typ == fsmpb.EventType_CALL_CLEARED
}

// removesSubject reports whether an event's subject leaves the call.
func removesSubject(typ fsmpb.EventType) bool {
	return Clears(typ) || typ == fsmpb.EventType_TRANSFERRED
}

// requiresConnection reports whether an event's subject must already be in the call.
func requiresConnection(typ fsmpb.EventType) bool {
	return typ == fsmpb.EventType_CONNECTION_CLEARED || typ == fsmpb.EventType_HELD || typ == fsmpb.EventType_RETRIEVED
}

// IsMerger reports whether an event merges calls.
func IsMerger(typ fsmpb.EventType) bool {
	return typ == fsmpb.EventType_TRANSFERRED || typ == fsmpb.EventType_CONFERENCED
}

// reachesCallee reports whether an event says that the called device alerts or answers.
func reachesCallee(typ fsmpb.EventType) bool {
	return typ == fsmpb.EventType_DELIVERED || typ == fsmpb.EventType_ESTABLISHED
}

// ChangeOf converts an event about dev into a record's body.
func (src *Source) ChangeOf(e *fsmpb.CallEvent, dev string, answered bool) *fsmpb.CallChange {
	return &src.recordOf(e, dev, answered).CallChange
}

// recordOf makes the record of an event. It omits digits dialled after the answer, which may be
// secret.
func (src *Source) recordOf(e *fsmpb.CallEvent, dev string, answered bool) *callRecord {
	ch := &callRecord{
		Type: e.Type, Device: dev, Subject: e.Device, Cause: e.Cause,
		Calling: e.Calling, Called: e.Called, LastRedirection: e.LastRedirection, NewDestination: e.NewDestination,
		Other: e.Other, NumberQueued: e.NumberQueued, CallsInFront: e.CallsInFront,
		Data: e.Data, DataPresent: e.DataPresent, Linkage: e.Linkage, Private: e.Private,
		NetworkCalling: e.NetworkCalling, NetworkCalled: e.NetworkCalled, Originating: e.Originating, Message: e.Message, Course: src.course}
	if e.Type == fsmpb.EventType_DIGITS_DIALED && !answered {
		ch.Digits = e.Digits
	}
	if src.Level >= state.LevelControl {
		ch.Collected = e.Collected
	}
	if src.Level >= state.LevelVisits {
		ch.QueueExit = e.QueueExit
	}
	if src.Level >= state.LevelEventServices {
		ch.Characteristics = e.Characteristics
		if e.Services != "" {
			ch.Services, ch.ServicesOf = e.Services, e.Via
		}
	}
	return ch
}
