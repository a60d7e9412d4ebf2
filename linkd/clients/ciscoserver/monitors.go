package ciscoserver

import (
	"maps"
	"math"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/ged188"
)

// monitor is what a client wants of one of its monitors: its session's, or one that it started.
type monitor struct {
	calls, agents uint32          // masks
	current       bool            // everything that is alive was told
	postponed     map[uint64]bool // but for these calls, whose events were still deferred
	ended         begun           // the call of the last END_CALL

	// While the monitor catches up:
	answers  map[connectionOf]*fsmpb.Position // see progress
	replayed map[string]bool                  // devices whose agent events were replayed
}

// started notes a monitor that came up. What its client missed follows, then what is alive of which it
// heard nothing by that, then what is new.
func (c *conn) started(xref uint64, calls, agents uint32) {
	m := &monitor{calls: calls, agents: agents, replayed: make(map[string]bool), postponed: make(map[uint64]bool)}
	c.monitors[xref] = m
	c.Present(func(v *fsm.State) {
		c.catchUp(v, xref, m)
		c.over = nil
		m.current, m.answers, m.replayed = true, nil, nil
	})
}

// forget drops a monitor that is over, and what it told.
func (c *conn) forget(xref uint64) {
	delete(c.monitors, xref)
	maps.DeleteFunc(c.calls, func(p part, _ begun) bool { return p.monitor == xref })
}

// xrefOf finds a monitor by its number.
func (c *conn) xrefOf(n uint32) (uint64, *monitor) {
	xref := idOf(n, maps.Keys(c.monitors))
	if n == 0 && c.services&ged188.ServiceAllEvents != 0 {
		xref = c.own
	}
	return xref, c.monitors[xref]
}

// monitorStart starts a monitor on a device or on a call.
func (c *conn) monitorStart(m *ged188.Message) ged188.Status {
	r := m.Fixed.(*ged188.MonitorStart)
	start := &fsmpb.StartMonitor{Device: m.Text(ged188.TagMonitoredDevice), Filter: math.MaxUint64}
	aCall := r.ConnectionCallID != ged188.None && r.ConnectionCallID != 0
	switch {
	case start.Device != "" && aCall:
		return ged188.CallAndDevice
	case aCall:
		start.Call, start.Type = c.callOf(r.ConnectionCallID), fsmpb.MonitorType_CALL_TYPE
	case start.Device == "":
		return ged188.RequiredDataMissing
	}
	c.Session.Submit(clients.Command{
		Invoke: m.InvokeID, Name: m.Type.String(), Asked: r,
		Ask: &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: start}},
	})
	return ged188.NoError
}

// monitorStop ends one that the client started.
func (c *conn) monitorStop(m *ged188.Message) ged188.Status {
	xref, known := c.xrefOf(m.Fixed.(*ged188.Monitor).MonitorID)
	if known == nil || xref == c.own {
		return ged188.InvalidMonitorID
	}
	c.forget(xref)
	c.Session.Submit(clients.Command{
		Invoke: m.InvokeID, Name: m.Type.String(), Asked: m.Type,
		Ask: &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StopMonitor{StopMonitor: &fsmpb.StopMonitor{Xref: xref}}},
	})
	return ged188.NoError
}

// changeMask changes what the client wants to hear.
func (c *conn) changeMask(m *ged188.Message) ged188.Status {
	r := m.Fixed.(*ged188.ChangeMonitorMask)
	_, known := c.xrefOf(r.MonitorID)
	switch {
	case known == nil:
		return ged188.InvalidMonitorID
	case unused(r.CallMsgMask, ged188.CallMsgs):
		return ged188.InvalidCallMsgMask
	case unused(r.AgentStateMask, ged188.AgentStates):
		return ged188.InvalidAgentStateMask
	}
	known.calls, known.agents = r.CallMsgMask, r.AgentStateMask
	return c.grant(m)
}

// unused tells whether a mask has bits that mean nothing. All bits at once stand for all that there is:
// clients in the field ask so.
func unused(mask, used uint32) bool { return mask != math.MaxUint32 && mask&^used != 0 }
