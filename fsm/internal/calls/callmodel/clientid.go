package callmodel

import (
	"encoding/binary"
	"fmt"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// CSTA clients know a call by its number, unless the switch has the setting call_ids. They then get
// the switch's own ID for it, or a substitute of the same form if they still have another call under
// that ID. A call keeps its ID when the switch's changes in a failover.

// substitutes write a number in each form of call_ids, as package cstaber gives such bytes as text.
var substitutes = map[string]func(n uint64) string{
	"decimal":   state.Decimal,
	"two_bytes": func(n uint64) string { return fmt.Sprintf("0x%04x", n) },
	"four_hex": func(n uint64) string {
		return state.Decimal(uint64(binary.BigEndian.Uint32(fmt.Appendf(nil, "%04X", n))))
	},
}

// Substitutes are positive 16-bit integers, above those of a switch that issues its lowest free ID.
const firstSubstitute, substituteCount = 0x4000, 0x4000

// AssignClientID gives a call its ID for CSTA clients. name is the switch's ID. A call that has one
// keeps it, unless a call in progress has taken it since. same is the call's number in the model if
// the relay has another one, or 0.
func (t *Calls) AssignClientID(sw string, call, same uint64, name string) {
	if t.Level < state.LevelClientCallIDs {
		return
	}
	substitute := t.substituteOf(sw)
	if substitute == nil && t.ClientCallIDs.Len() == 0 {
		return
	}
	id := name
	if had, ok := t.ClientCallIDs.Get(call); ok {
		id = had.Id
	} else if substitute == nil || t.exists(call) { // the setting was removed, or is newer than the call
		if id = state.Decimal(call); t.AssignedTo(sw, id) == 0 { // else the number is another call's ID
			return
		}
	}
	switch holder := t.CallOfClient(sw, id); {
	case holder == call && t.ClientCallIDs.At(call) != nil:
		return
	case t.ClientCallIDs.At(call) != nil && state.Ongoing(t.RelayedCalls.At(call)): // its clients would lose it
	case !state.ValidName(id), holder != call && holder != same && t.inUse(sw, holder, name):
		id = t.freeSubstitute(sw, call, substitute)
	}
	t.clientIDTable.Put(&fsmpb.ClientCallID{Call: call, Switch: sw, Id: id, Assigned: t.Index, Checked: t.Index})
	t.pruneClientIDs()
}

// ImportClientID stores the ID that an island's clients had for a call. Ended calls need theirs too,
// for the corrections after healing.
func (t *Calls) ImportClientID(c *fsmpb.ClientCallID) {
	if t.Level >= state.LevelClientCallIDs && state.ValidName(c.Id) {
		t.clientIDTable.Put(&fsmpb.ClientCallID{Call: c.Call, Switch: c.Switch, Id: c.Id, Assigned: t.Index, Checked: t.Index})
	}
}

// exists reports whether the model or the relay has stored a call, live or ended.
func (t *Calls) exists(call uint64) bool {
	return t.Calls.At(call) != nil || t.Tombstones.At(call) != nil || t.RelayedCalls.At(call) != nil
}

// substituteOf returns the form of a switch's call_ids; nil if clients get numbers.
func (t *Calls) substituteOf(sw string) func(uint64) string {
	s := t.Switches.At(sw)
	for _, o := range s.GetSettings() {
		if o.Name == "call_ids" && state.SpeaksCSTA(s) {
			return substitutes[o.Value]
		}
	}
	return nil
}

// inUse reports whether clients may still have a call. A relayed call that no stream carries ends for
// them when the switch gives its ID, name, to another call.
func (t *Calls) inUse(sw string, call uint64, name string) bool {
	live := t.Calls.At(call).GetSwitch() == sw
	if r := t.RelayedCalls.At(call); r.GetSwitch() == sw {
		return state.Ongoing(r) || live && r.Name != nil && r.Name.Call != name
	}
	return live
}

// freeSubstitute returns an ID that no call in progress has. The search starts at the call's number,
// so that an ID is not reused soon.
func (t *Calls) freeSubstitute(sw string, call uint64, substitute func(uint64) string) string {
	if substitute == nil {
		substitute = state.Decimal
	}
	for i := range uint64(substituteCount) {
		n := firstSubstitute + (call+i)%substituteCount
		// Bytes that end in zero have another text.
		if id := substitute(n); n&0xff != 0 && !t.inUse(sw, t.CallOfClient(sw, id), "") {
			return id
		}
	}
	return state.Decimal(call + 1<<32) // longer than any ID of the switch, but unique
}

// pruneClientIDs drops the IDs of calls that neither the state nor the feed has. Each ID takes at least
// two checks, so four per assignment keep up.
func (t *Calls) pruneClientIDs() {
	for range 4 {
		c := t.LongestUnchecked()
		if c == nil || c.Checked >= t.Feed.Floor().Index {
			return
		}
		gone := !t.exists(c.Call)
		if gone && c.Gone {
			t.clientIDTable.Delete(c.Call)
		} else {
			t.clientIDTable.Edit(c, func(c *fsmpb.ClientCallID) { c.Checked, c.Gone = t.Index, gone })
		}
	}
}
