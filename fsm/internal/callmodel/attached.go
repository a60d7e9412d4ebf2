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
		if data := AttachedData(c); (data != nil || ch.Data.GetNamed() != nil) && src.Emulates(c.Switch) {
			ch.Data, ch.DataPresent, ch.Attached = MergeData(data, ch.Data), true, true
		}
	}
}
