package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A monitored caller's copies of an event have its number even if it withholds it. Only the called
// party's copy shows that. If the caller's copies come first, they change the call at once, but
// their records wait for another monitor's copy.
const (
	deferMS     = 500 // for a switch that sends no such copy
	maxDeferred = 8
)

// deferRecord keeps a record for later, if it must wait. before are the connections before its change.
func (d *draft) deferRecord(ch *fsmpb.CallChange, before []*fsmpb.Connection) bool {
	c := d.c
	if d.Level < state.LevelWithheldParties || c.Withheld || !d.byCaller() || len(c.Deferred) == maxDeferred || ch.Type == fsmpb.EventType_CALL_CLEARED {
		return false
	}
	if len(c.Deferred) == 0 {
		if !CanStartCall(ch.Type) || ch.Device == d.via || state.HasDevice(before, ch.Device) {
			return false
		}
		if called, ok := d.DeviceByID(c.Switch, ch.Device); !ok || !d.Reported(called) {
			return false
		}
		d.SetDeadline(fsmpb.DeadlineKind_DEFERRED_RECORDS, state.Decimal(c.Id), d.TimeMS+deferMS)
	}
	c.Deferred = append(slices.Clip(c.Deferred), proto.CloneOf(ch))
	return true
}

// byCaller reports whether the fact is an event of the calling party's own monitor.
func (d *draft) byCaller() bool { return d.via != "" && state.IsParty(d.c.Calling, d.via) }

// emitDeferred emits the records that wait.
func (d *draft) emitDeferred() {
	if len(d.c.Deferred) == 0 {
		return
	}
	bySwitch := draft{Source: d.Source, c: d.c} // whatever changes the call now
	for _, kept := range d.c.Deferred {
		ch := new(callRecord)
		proto.Merge(&ch.CallChange, kept)
		withhold(d.c, &ch.CallChange)
		bySwitch.emitCall(ch)
	}
	d.c.Deferred = nil
	d.ClearDeadline(fsmpb.DeadlineKind_DEFERRED_RECORDS, state.Decimal(d.c.Id))
}

// ExpireDeferred emits a call's records when the called party's copy has not come.
func (t *Calls) ExpireDeferred(id uint64) {
	if c, ok := t.Calls.Get(id); ok {
		d := t.internal(c.Switch).edit(c)
		d.emitDeferred()
		d.put()
	}
}
