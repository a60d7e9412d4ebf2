package ciscoserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/ged188"
)

// granted are the services that clients get, if they ask for them.
const granted = ged188.ServiceActiveStandby | ged188.ServiceClientEvents | ged188.ServiceCallDataUpdate | ged188.ServiceClientControl |
	ged188.ServiceConnectionMonitor | ged188.ServiceAllEvents | ged188.ServicePeripheralMonitor

// standbySince is the version that knows active and standby sessions.
const standbySince = 24

// minIdle is the shortest idle time-out, in seconds: four heartbeats.
const minIdle = 20

// Begin implements clients.Dialect: clients speak first.
func (c *conn) Begin() {}

// Message implements clients.Dialect.
func (c *conn) Message(message any) {
	if c.phase == over {
		return
	}
	if u, ok := message.(unread); ok {
		if u.t == ged188.TypeOpenReq && c.phase == closed {
			c.turnAway(u.invoke, u.err)
		} else {
			c.refuse(u.invoke, u.err.Status)
		}
		return
	}
	m := message.(*ged188.Message)
	c.Count.Requests.WithLabelValues(m.Type.String()).Inc()
	switch r := m.Fixed.(type) {
	case *ged188.OpenReq:
		c.openReq(r, m.Fields)
		return
	case *ged188.Invoke:
		if m.Type == ged188.TypeHeartbeatReq {
			c.send(ged188.TypeHeartbeatConf, r)
			return
		}
	case *ged188.FailureConf:
		if m.Type == ged188.TypeCloseReq {
			c.closeReq(r)
			return
		}
	}
	switch c.phase {
	case open:
		if !c.configuration(m) {
			c.request(m)
		}
	case standby:
		c.refuse(m.InvokeID, ged188.FunctionNotAvailable)
	default:
		c.refuse(m.InvokeID, ged188.SessionNotOpen)
	}
}

// closeReq ends the session: for good, unless the client leaves because something is wrong. Then it
// may come back, here or elsewhere.
func (c *conn) closeReq(r *ged188.FailureConf) {
	wasOpen := c.phase == open && c.Session.Attached()
	c.phase = over
	c.send(ged188.TypeCloseConf, &ged188.Invoke{InvokeID: r.InvokeID})
	if r.Status == ged188.NoError && wasOpen {
		c.Session.Stop(func() {})
		return
	}
	c.End(clients.ErrGone)
}

// openReq opens the session, or says why not.
func (c *conn) openReq(r *ged188.OpenReq, f ged188.Fields) {
	if c.phase != closed {
		c.refuse(r.InvokeID, ged188.SessionAlreadyOpen)
		return
	}
	c.version, c.Session.Edition = r.VersionNumber, uint32(r.VersionNumber)
	if err := c.wrong(r, f); err != nil {
		c.turnAway(r.InvokeID, err)
		return
	}
	c.phase, c.opens, c.since, c.services = opening, r, time.Now(), r.ServiceRequested&granted
	if r.IdleTimeout != ged188.None {
		c.Idle = time.Duration(min(r.IdleTimeout, math.MaxInt32)) * time.Second
	}
	if c.version < standbySince {
		c.services &^= ged188.ServiceActiveStandby
	}
	id := strings.ToValidUTF8(f.Text(ged188.TagClientID), "?")
	c.Introduce(id, id)
	c.Hold(func() { c.begin(r, id, f) })
}

// wrong says what is wrong with an OPEN_REQ (guide, OPEN_REQ).
func (c *conn) wrong(r *ged188.OpenReq, f ged188.Fields) *ged188.Error {
	c.peripheral = peripheralOf(c.View(), c.o.Switch)
	switch {
	case r.Reserved1|r.Reserved2|r.Reserved3 != 0:
		return bad(ged188.InvalidReservedField, "a reserved field is not 0")
	case !slices.ContainsFunc(f, func(x ged188.Field) bool { return x.Tag == ged188.TagClientID }): // it may be empty
		return bad(ged188.RequiredDataMissing, "ClientID is missing")
	case r.IdleTimeout < minIdle:
		return bad(ged188.InvalidTimeout, "IdleTimeout is %d s, and the minimum is %d", r.IdleTimeout, minIdle)
	case unused(r.ServiceRequested, ged188.Services|ged188.ServiceConfigEvents):
		return bad(ged188.InvalidServiceMask, "ServicesRequested %#x has undefined bits", r.ServiceRequested)
	case unused(r.CallMsgMask, ged188.CallMsgs):
		return bad(ged188.InvalidCallMsgMask, "CallMsgMask %#x has undefined bits", r.CallMsgMask)
	case unused(r.AgentStateMask, ged188.AgentStates):
		return bad(ged188.InvalidAgentStateMask, "AgentStateMask %#x has undefined bits", r.AgentStateMask)
	case c.other(r.PeripheralID):
		return bad(ged188.InvalidPeripheralID, "the client requests peripheral %d, but switch %s is peripheral %d: set peripheral_id in the switch block", r.PeripheralID, c.o.Switch, c.peripheral)
	}
	return nil
}

func bad(s ged188.Status, format string, args ...any) *ged188.Error {
	return &ged188.Error{Status: s, Text: fmt.Sprintf(format, args...)}
}

// firstPeripheral is what Cisco's systems call their first one.
const firstPeripheral = 5000

// peripheralOf is what clients call a switch.
func peripheralOf(v *fsm.State, name string) uint32 {
	sw, _ := v.Switch(name)
	return cmp.Or(sw.GetPeripheralId(), firstPeripheral)
}

// deviceIn is the device that a message names, by itself or by who is signed on there.
func (c *conn) deviceIn(f ged188.Fields) string {
	if d := cmp.Or(f.Text(ged188.TagAgentInstrument), f.Text(ged188.TagAgentExtension)); d != "" {
		return c.View().DeviceID(c.o.Switch, d)
	}
	return c.View().AgentAt(c.o.Switch, cmp.Or(f.Text(ged188.TagAgentID), f.Text(ged188.TagAgentIDLong)))
}

// turnAway refuses a session. The client resets the connection; so do we.
func (c *conn) turnAway(invoke uint32, why *ged188.Error) {
	c.phase = over
	c.refuse(invoke, why.Status)
	c.Bad("OPEN_REQ: "+why.Status.String(), why)
	c.End(fmt.Errorf("%w: OPEN_REQ: %w", clients.ErrBad, why))
}

// begin goes on with an OPEN_REQ once it is known whether this node serves. Strangers learn nothing before.
func (c *conn) begin(r *ged188.OpenReq, id string, f ged188.Fields) {
	switch err := c.Admit(); {
	case statusOf(err) == ged188.FunctionNotAvailable:
		c.phase = over
		c.refuse(r.InvokeID, ged188.InvalidPassword) // as to whom nobody knows; Admit said why
	case err != nil, !c.Switch.Serving():
		c.phase = over
		c.refuse(r.InvokeID, ged188.ServerOffline)
		c.End(clients.ErrOffline)
	case !c.seat(r, id, f):
	default:
		c.Switch.Told, _ = c.Switch.Normal() // what it is from here on, it is told
		c.online = online(c.Switch.Told)
		c.ask(r)
	}
}

// seat finds out which of several clients of a name this one is. It turns one away that wants to hear of its
// device and has none.
func (c *conn) seat(r *ged188.OpenReq, id string, f ged188.Fields) bool {
	if c.services&ged188.ServiceClientEvents != 0 {
		if c.device = c.deviceIn(f); c.device == "" && c.services&ged188.ServiceAllEvents == 0 {
			c.turnAway(r.InvokeID, bad(ged188.RequiredDataMissing, "the client requests device events, but names neither an instrument nor a signed-on agent"))
			return false
		}
	}
	seat := f.Text(ged188.TagClientSignature)
	if c.device != "" { // of which there is one: opened again, its old connection is over
		seat, c.Session.Others = c.device, clients.Take
	}
	if c.services&ged188.ServiceActiveStandby != 0 {
		c.Session.Others = clients.Yield
	}
	if seat != "" {
		seat = "/" + strings.ToValidUTF8(seat, "?")
	}
	c.Introduce(id, cmp.Or(id+seat, "/")) // without a seat it would share the sessions of CSTA clients
	return true
}

// ask attaches the client's session by its monitor.
func (c *conn) ask(r *ged188.OpenReq) {
	start := &fsmpb.StartMonitor{Filter: math.MaxUint64}
	request := clients.Request{Invoke: r.InvokeID, Name: ged188.TypeOpenReq.String(), Asked: r}
	switch {
	case c.services&ged188.ServiceAllEvents != 0:
		start.Type = fsmpb.MonitorType_EVERYTHING
	case c.device != "":
		start.Device = c.device
	default:
		c.Session.Need(request)
		return
	}
	c.Session.Submit(clients.Command{
		Request: request,
		Ask:     &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: start}},
	})
}

// opened confirms a session, whose monitor is up if it has one. One that stood by is active now, and one
// that opened without a link to the switch has its monitor at last.
func (c *conn) opened(r *ged188.OpenReq, monitor uint64) {
	was := c.phase
	switch was {
	case standby:
		c.send(ged188.TypeStandbyActiveEvent, &ged188.Empty{})
	case opening:
		c.confirm(r, monitor, ged188.SessionActive)
	}
	if c.phase, c.own = open, monitor; was == open {
		c.started(monitor, r.CallMsgMask, r.AgentStateMask)
		return
	}
	if c.View().Island() != nil {
		c.tellSystem(c.WallMS(), ged188.CentralControllerOffline, 0, "this node is partitioned and serves its switches as an island")
	}
	if c.services&ged188.ServiceAllEvents != 0 {
		c.tellPeripheral()
	}
	if monitor != 0 {
		c.started(monitor, r.CallMsgMask, r.AgentStateMask)
	}
}

// patience is how long an OPEN_REQ waits for a link to the switch, as after a leader's death. Then the
// session opens with its peripheral offline, and gets its monitor when there is a link.
const (
	patience = 2 * time.Second
	again    = time.Second / 2
)

// notOpened says why a session isn't open. If another connection has it, this one stands by.
func (c *conn) notOpened(r *ged188.OpenReq, why error) {
	var refusal *fsm.Refusal
	switch {
	case errors.As(why, &refusal) && refusal.Value == "networkOutOfService" && c.Switch.Serving():
		if c.phase == standby || c.phase == opening && time.Since(c.since) >= patience {
			c.opened(r, 0)
		}
		c.Task(patience, func(ctx context.Context) func() {
			select {
			case <-time.After(again):
			case <-ctx.Done():
			}
			return func() { c.ask(r) }
		})
		return
	case c.phase == standby:
	case c.phase == open:
		c.End(fmt.Errorf("the session's monitor was refused: %w", why))
		return
	case errors.Is(why, clients.ErrHeld):
		c.confirm(r, 0, ged188.SessionStandby)
		c.phase = standby
	case refusal != nil && statusOf(why) == ged188.InvalidDevice:
		c.turnAway(r.InvokeID, bad(ged188.InvalidDevice, "instrument %s is not a known DN of switch %s: see linkctl dn list", c.device, c.o.Switch))
		return
	default:
		c.turnAway(r.InvokeID, bad(statusOf(why), "%v", why))
		return
	}
	c.Session.Freed(func() { c.ask(r) })
}

func (c *conn) confirm(r *ged188.OpenReq, monitor uint64, session uint16) {
	told := c.Switch.Welcome()
	if c.online && !online(told) { // it was a moment ago: if that lasts, the client hears of it
		told = fsm.StatusNormal
	}
	c.Switch.Told, c.online = told, online(told)
	conf := &ged188.OpenConf{
		InvokeID: r.InvokeID, ServiceGranted: c.services, MonitorID: number(monitor), PGStatus: c.pgStatus(), ICMTime: icmTime(c.WallMS()),
		PeripheralType: peripheralType, AgentState: ged188.AgentUnknown, SessionType: session,
	}
	if c.services&ged188.ServiceAllEvents != 0 {
		conf.MonitorID = 0
	}
	if c.online {
		conf.PeripheralOnline = 1
	}
	var own []ged188.Field
	if c.device != "" {
		agent := c.agentAt(c.device)
		conf.AgentState = stateOf(agent)
		own = append(agentFields(agent.GetAgentId()), instrument(c.device)...)
	}
	c.send(ged188.TypeOpenConf, conf, append(own, c.peripheralFields()...)...)
}

// Ping implements clients.Dialect: another client of this name and seat has come, and this one's
// machine is to show that it is there.
func (c *conn) Ping() {
	if c.phase == opening { // no event may precede OPEN_CONF
		return
	}
	c.tellSystem(c.WallMS(), ged188.TextFYI, 0, "another client is connecting with this client's ID")
}

// Status implements clients.Dialect. A client of a node that doesn't serve finds another one;
// a switch that can't be reached is a peripheral that is offline, on each of them.
func (c *conn) Status(status string) {
	switch {
	case c.phase == opening && !c.Switch.Serving():
		c.phase = over
		c.refuse(c.opens.InvokeID, ged188.ServerOffline)
		c.End(clients.ErrOffline)
	case c.phase != open && c.phase != standby:
	case c.phase == open && status == fsm.StatusMessagesLost: // the next node would not repeat it
		c.tellSystem(c.WallMS(), ged188.TextFYI, 0, "events were lost: take snapshots")
	case !c.Switch.Serving():
		c.End(clients.ErrOffline)
	case c.phase == standby: // told when it is active
		c.online = online(status)
	case online(status) != c.online:
		c.online = online(status)
		c.tellPeripheral()
	}
}

// online tells whether the switch can be reached.
func online(status string) bool {
	return !clients.Leaves(status)
}

func (c *conn) pgStatus() (s uint32) {
	if c.View().Island() != nil {
		s |= ged188.PGControllerDown
	}
	if !c.online {
		s |= ged188.PGPeripheralOffline
	}
	return s
}

func (c *conn) tellPeripheral() {
	if c.online {
		c.tellSystem(c.WallMS(), ged188.PeripheralOnline, c.peripheral, "peripheral online")
	} else {
		c.tellSystem(c.WallMS(), ged188.PeripheralOffline, c.peripheral, "peripheral offline")
	}
}

// shortestText of a SYSTEM_EVENT, in octets: some clients hang up on a shorter one.
const shortestText = 6

func icmTime(wallMS int64) uint32 { return uint32(wallMS / 1000) }

func (c *conn) tellSystem(wallMS int64, event, arg uint32, text string, more ...ged188.Field) {
	said := ged188.Text(ged188.TagText, text)
	for len(said.Data) < shortestText {
		said.Data = append(said.Data, 0)
	}
	e := &ged188.SystemEvent{PGStatus: c.pgStatus(), ICMTime: icmTime(wallMS), SystemEventID: event, SystemEventArg1: arg, EventDeviceType: ged188.None16}
	if len(more) > 0 {
		e.EventDeviceType = ged188.DeviceIdentifier
	}
	c.send(ged188.TypeSystemEvent, e, append([]ged188.Field{said}, more...)...)
}

// Goodbye implements clients.Dialect. What becomes of requests that wait the client hears when it opens
// again. Without a leader they may never get into the log: then it hears that nobody knows.
func (c *conn) Goodbye(why error) {
	if c.phase != open && c.phase != standby {
		return
	}
	if _, leader := c.Switch.Normal(); !leader {
		for _, r := range c.Session.Unanswered() {
			if r.Work || r.Asked == ged188.TypeSetCallDataReq {
				c.refuse(r.Invoke, ged188.Timeout)
			}
		}
	}
	s := ged188.ServerOffline
	switch {
	case errors.Is(why, clients.ErrSuperseded):
		s = ged188.NewSessionOpened
	case errors.Is(why, clients.ErrIdle):
		s = ged188.Timeout
	}
	c.send(ged188.TypeFailureEvent, &ged188.FailureEvent{Status: s})
}

// Notice implements clients.Dialect: these clients ask for a monitor's end themselves, and route nothing.
func (c *conn) Notice(r *fsm.Record) {
	if k := r.GetMonitorEnded(); k != nil {
		c.forget(k.Xref)
	}
}
