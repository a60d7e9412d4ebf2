package sessions

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A call-type monitor follows each call that its device joins until the call ends, even after the
// device has left. A monitor on a call follows that call and its successors.

// followExisting makes a new monitor follow the calls that already exist.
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

// CallEnded stops the monitors on a call that ended, or moves them to its successor. The model
// merges the two calls' followers.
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
