package sessions

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A call-type monitor follows each call that its device got a part in, until the
// call ends, also after the device left. A monitor on a call follows that call
// and what becomes of it.

// followExisting lets a monitor that came up follow the calls that are there already.
func (t *Monitors) followExisting(m *fsmpb.Monitor) {
	calls := []uint64{m.Call}
	if m.Device != "" {
		calls = nil
		if d, ok := t.DeviceByID(m.Switch, m.Device); ok && m.Type == fsmpb.MonitorType_CALL_TYPE {
			calls = d.Calls
		}
	}
	for _, id := range calls {
		if c, ok := t.Calls.Get(id); ok {
			t.calls.Edit(c, func(c *fsmpb.Call) { c.Followers = state.MergeFollowers(c.Followers, []uint64{m.Xref}) })
		}
	}
}

// CallEnded tells the monitors on a call that it ended, or moves them to the call
// that it became. The caller unites the followers of both (joinFollowers).
func (t *Monitors) CallEnded(c *fsmpb.Call, into uint64) {
	for _, x := range c.Followers {
		m, ok := t.Monitors.Get(x)
		if !ok || m.Device != "" || m.Call != c.Id {
			continue
		}
		if into == 0 {
			t.emitEnd(m, "call ended", false)
			t.end(m)
			continue
		}
		t.table.Edit(m, func(m *fsmpb.Monitor) { m.Call = into })
	}
}
