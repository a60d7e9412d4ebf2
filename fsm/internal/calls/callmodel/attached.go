package callmodel

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A CSTA switch carries a call's data and repeats it in its events. For other switches the state
// does both.

// AttachedData is the data that applications have attached to a call; nil if there is none.
func AttachedData(c *fsmpb.Call) *fsmpb.CallData {
	d := c.GetData()
	if len(d.GetCorrelator())+len(d.GetUserData()) == 0 && d.GetNamed() == nil {
		return nil
	}
	return &fsmpb.CallData{Correlator: d.Correlator, UserData: d.UserData, Named: d.Named}
}

// AttachData adds data to a call, and reports what changes. Data that does not fit is counted.
func (t *Calls) AttachData(id uint64, data *fsmpb.CallData) {
	c, ok := t.Calls.Get(t.Successor(id))
	if want, good := SettableData(data); ok && data != nil && (!good || !t.putData(c, "", want, false)) {
		t.Counters.DataCut++
	}
}

// addAttached applies the variables that an event brings.
func (d *draft) addAttached(e *fsmpb.CallEvent) {
	if d.Level < state.LevelControl || e.Attach == nil {
		return
	}
	if want, good := SettableData(e.Attach); good {
		if data := d.calls.WithData(d.c, want); DataSize(data) <= int(d.Settings.CallDataBytes) {
			d.c.Data = data
			return
		}
	}
	d.Counters.DataCut++
}

// repeatAttached puts a call's data into the events that present the call to a device.
func (src *Source) repeatAttached(c *fsmpb.Call, ch *fsmpb.CallChange) {
	switch ch.Type {
	case fsmpb.EventType_ORIGINATED, fsmpb.EventType_DELIVERED, fsmpb.EventType_ESTABLISHED, fsmpb.EventType_QUEUED, fsmpb.EventType_DIVERTED,
		fsmpb.EventType_TRANSFERRED, fsmpb.EventType_CONFERENCED, fsmpb.EventType_CALL_INFORMATION:
		if !src.Emulates(c.Switch) {
			return
		}
		if data := AttachedData(c); data != nil || ch.Data.GetNamed() != nil {
			ch.Data, ch.DataPresent, ch.Attached = MergeData(data, ch.Data), true, true
		}
	}
}

// returnMS is how long the data of a call is kept that was sent on to an unmonitored device, such as
// a parking space.
const returnMS = state.Hour

// keepAttached stores the data of a call that continues unmonitored in its tombstone.
func (d *draft) keepAttached(b *fsmpb.Tombstone) {
	if d.Level < state.LevelReturningData || !d.continues || !d.Emulates(d.c.Switch) {
		return
	}
	if b.Attached = AttachedData(d.c); b.Attached != nil && d.sentOn {
		b.AttachedUntilMs = d.TimeMS + returnMS
	}
}

// wasSentOn reports whether a call's last change was a transfer or a diversion.
func wasSentOn(c *fsmpb.Call) bool {
	if len(c.Recent) == 0 {
		return false
	}
	last := c.Recent[len(c.Recent)-1].Type
	return last == fsmpb.EventType_TRANSFERRED || last == fsmpb.EventType_DIVERTED
}

// restoreAttached gives a new call the data that it had when it was last monitored. A switch's call
// ID proves that only if it is also the linkage ID, which is never reused.
func (d *draft) restoreAttached(name string) {
	if d.Level < state.LevelReturningData || d.Link == nil || !d.Emulates(d.Switch) {
		return
	}
	if b := d.Tombstones.At(d.CallFor(d.Link.Name, name)); b.GetAttached() != nil && b.Switch == d.Switch && b.Linkage == name {
		d.c.Data = b.Attached
	}
}
