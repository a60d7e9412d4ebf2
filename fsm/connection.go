package fsm

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// connOf finds a device's connection in a call; nil if it has no part in it.
func connOf(c *Call, device string) *Connection { return partOf(c.GetConnections(), device) }

// partOf finds a device's connection in a list: of those that a call has, or lost lately.
func partOf(list []*Connection, device string) *Connection {
	for _, x := range list {
		if x.Device == device {
			return x
		}
	}
	return nil
}

// touchedSince tells whether a fact of this epoch later than ordinal touched a
// connection.
func touchedSince(src *source, x *Connection, ordinal uint64) bool {
	return x != nil && x.Epoch == src.epoch && x.Ordinal > ordinal
}

// legal tells whether ECMA-269's connection state model (6.1.5) has a
// transition. What a switch says counts all the same: an illegal one shows that
// something was lost before it.
func legal(from, to fsmpb.ConnectionState) bool {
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

// watched tells whether the switch reports on a device, or will again: a client
// wants it, or its upstream monitor is up.
func (t devices) watched(sw, device string) bool {
	d, ok := t.devices.find(sw, device)
	return ok && (t.Wanted(d) || t.reported(d))
}

// observed tells whether a call has a part that the switch reports on.
func (t calls) observed(c *Call) bool {
	return slices.ContainsFunc(c.Connections, func(x *Connection) bool { return t.devices.watched(c.Switch, x.Device) })
}

// syncParts keeps the devices' lists of calls in step with a call's connections.
func (t calls) syncParts(sw string, call uint64, was, is []*Connection, seen bool) {
	for _, x := range is {
		if !hasDevice(was, x.Device) {
			t.devices.editParts(sw, x.Device, call, true, nil)
		}
	}
	for _, x := range was {
		if x.State == fsmpb.ConnectionState_QUEUED_STATE && partOf(is, x.Device).GetState() != x.State {
			t.dequeued = true
		}
		if !hasDevice(is, x.Device) {
			if !seen {
				x = &Connection{Device: x.Device}
			}
			t.devices.editParts(sw, x.Device, call, false, x)
		}
	}
}

func hasDevice(list []*Connection, device string) bool { return partOf(list, device) != nil }

func (t devices) editParts(sw, device string, call uint64, has bool, left *Connection) {
	d, ok := t.devices.find(sw, device)
	if !ok {
		return
	}
	i, had := slices.BinarySearch(d.Calls, call)
	if had == has {
		return
	}
	d = copyDevice(d)
	if has {
		d.Calls = slices.Insert(slices.Clone(d.Calls), i, call)
		t.put(d)
		return
	}
	d.Calls = slices.Delete(slices.Clone(d.Calls), i, i+1)
	t.learn(d, left)
	t.put(d)
	t.reap(d)
}

// callsWith lists the live calls in which a device has a part, ascending: for a
// device that was not in the state until now.
func (s *data) callsWith(sw, device string) []uint64 {
	var ids []uint64
	for id, c := range s.calls.all() {
		if c.Switch == sw && connOf(c, device) != nil {
			ids = append(ids, id)
		}
	}
	return ids
}
