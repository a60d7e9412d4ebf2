package ciscoserver

import (
	"cmp"
	"strconv"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/internal/secret"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/ged188"
)

// served is how a request is served, and what a client must have for it: one of some services (0: any session), and a right.
type served struct {
	services uint32
	right    auth.Right
	reads    bool
	serve    func(*conn, *ged188.Message) ged188.Status
}

const (
	toMonitor = ged188.ServiceConnectionMonitor | ged188.ServicePeripheralMonitor
	toHear    = ged188.ServiceClientEvents | ged188.ServiceAllEvents
	toAsk     = toHear | ged188.ServiceClientControl
	toChange  = toHear | ged188.ServiceCallDataUpdate
)

// requests are those that aren't for the switch. Variables need no registration, as all are told, and no
// release: they may be set as long as the call lives.
var requests = map[ged188.Type]served{
	ged188.TypeMonitorStartReq:      {toMonitor, auth.MayMonitor, false, (*conn).monitorStart},
	ged188.TypeMonitorStopReq:       {toMonitor, auth.MayMonitor, false, (*conn).monitorStop},
	ged188.TypeChangeMonitorMaskReq: {toMonitor, auth.MayMonitor, false, (*conn).changeMask},
	ged188.TypeQueryAgentStateReq:   {toAsk, auth.MayMonitor, true, (*conn).queryAgent},
	ged188.TypeSnapshotCallReq:      {toAsk, auth.MayMonitor, true, (*conn).snapshotCall},
	ged188.TypeSnapshotDeviceReq:    {toAsk, auth.MayMonitor, true, (*conn).snapshotDevice},
	ged188.TypeSetCallDataReq:       {toChange, auth.MayControl, false, (*conn).setCallData},
	ged188.TypeReleaseCallReq:       {toChange, auth.MayMonitor, true, (*conn).grant},
	ged188.TypeRegisterVariablesReq: {toChange, auth.MayMonitor, true, (*conn).grant},
	ged188.TypeQueryDeviceInfoReq:   {toAsk, auth.MayMonitor, true, (*conn).queryDevice},
	ged188.TypeClientEventReportReq: {0, auth.MayMonitor, true, (*conn).grant},
}

// oldAnswers is for how long a client that opens again may hear what became of earlier requests.
const (
	oldAnswers = 5 * time.Minute
	mostUsed   = 10_000 // numbers that are remembered meanwhile
)

// request answers a request of an open session, now or later.
func (c *conn) request(m *ged188.Message) {
	r, ok := requests[m.Type]
	if !ok {
		r = served{ged188.ServiceClientControl, auth.MayControl, false, (*conn).control}
	}
	if r.services != 0 && c.services&r.services == 0 {
		c.refuse(m.InvokeID, ged188.FunctionNotAvailable)
		return
	}
	if c.elsewhere(m) {
		c.refuse(m.InvokeID, ged188.InvalidPeripheralID)
		return
	}
	if err := c.Session.Admit(r.right, r.reads); err != nil {
		c.refuse(m.InvokeID, statusOf(err))
		return
	}
	if time.Since(c.since) > oldAnswers {
		c.used = nil
	} else if len(c.used) < mostUsed {
		c.used[m.InvokeID] = true
	}
	if s := r.serve(c, m); s != ged188.NoError {
		c.Log.Debug("request refused", "request", m.Type, "invoke", m.InvokeID, "status", s)
		c.refuse(m.InvokeID, s)
	}
}

// grant confirms a request. The answer to one has the next type's number.
func (c *conn) grant(m *ged188.Message) ged188.Status {
	c.send(m.Type+1, &ged188.Invoke{InvokeID: m.InvokeID})
	return ged188.NoError
}

// elsewhere tells whether a request is for another peripheral than this switch.
func (c *conn) elsewhere(m *ged188.Message) bool {
	for name, n := range m.Numbers(c.version) {
		if name == "PeripheralID" {
			return c.other(uint32(n))
		}
	}
	return false
}

// other tells whether a client names another peripheral. Clients in the field write 0 for any.
func (c *conn) other(peripheral uint32) bool {
	return peripheral != 0 && peripheral != ged188.None && peripheral != c.peripheral
}

// callOf finds a call by its number: among those that the client has to do with, and then among all.
func (c *conn) callOf(n uint32) uint64 {
	return idOf(n, func(yield func(uint64) bool) {
		for p := range c.calls {
			if !yield(p.call) {
				return
			}
		}
		for call := range c.View().Calls() {
			if !yield(call.Id) {
				return
			}
		}
	})
}

// connection is a device's part in a call as a client names it.
func (c *conn) connection(call uint32, device string) *fsmpb.Conn {
	x := &fsmpb.Conn{Call: c.callOf(call), Device: device}
	if device == madeName(x.Call) { // it means the call
		x.Device = ""
	}
	if now, ok := c.View().Call(x.Call); ok {
		for _, o := range now.Connections {
			if short(o.Device) == device {
				x.Device = o.Device
			}
		}
	}
	return x
}

// agentStates are what the switch is asked for.
var agentStates = map[uint16]csta.RequestedAgentState{
	ged188.AgentLogin: csta.RequestLoggedOn, ged188.AgentLogout: csta.RequestLoggedOff, ged188.AgentNotReady: csta.RequestNotReady,
	ged188.AgentAvailable: csta.RequestReady, ged188.AgentWorkNotReady: csta.RequestWorkingAfterCall, ged188.AgentWorkReady: csta.RequestWorkingAfterCall,
}

// asked reads a request of the switch, with what is secret apart.
func (c *conn) asked(m *ged188.Message) (*fsmpb.Request, secret.Secret, ged188.Status) {
	r, s := new(fsmpb.Request), secret.Secret{}
	instrument := cmp.Or(m.Text(ged188.TagAgentInstrument), m.Text(ged188.TagAgentExtension))
	device := cmp.Or(instrument, c.device)
	whose := func(number uint32, t ged188.Tag) *fsmpb.Conn {
		x := c.connection(number, m.Text(t))
		x.Device = cmp.Or(x.Device, device)
		return x
	}
	one := func(service fsmpb.Service, x ged188.Connection, t ged188.Tag) {
		r.Service, r.First = service, whose(x.ConnectionCallID, t)
	}
	two := func(service fsmpb.Service, active, held uint32, other ged188.Tag) {
		r.Service, r.First, r.Second = service, whose(active, ged188.TagActiveConnection), whose(held, other)
	}
	switch x := m.Fixed.(type) {
	case *ged188.MakeCall:
		r.Service, r.Device, r.Destination, r.Data = fsmpb.Service_MAKE_CALL, device, m.Text(ged188.TagDialedNumber), readData(m.Fields)
		if r.Device == "" || r.Destination == "" {
			return nil, s, ged188.RequiredDataMissing
		}
	case *ged188.Consultation:
		r.Service, r.Destination, r.Data = fsmpb.Service_CONSULTATION_CALL, m.Text(ged188.TagDialedNumber), readData(m.Fields)
		r.First = whose(x.ActiveConnectionCallID, ged188.TagActiveConnection)
		if r.Destination == "" {
			return nil, s, ged188.RequiredDataMissing
		}
	case *ged188.Deflect:
		one(fsmpb.Service_DEFLECT_CALL, x.Connection, ged188.TagConnectionDevice)
		if r.Destination = cmp.Or(m.Text(ged188.TagCalledDevice), m.Text(ged188.TagDialedNumber)); r.Destination == "" {
			return nil, s, ged188.RequiredDataMissing
		}
	case *ged188.Hold:
		one(fsmpb.Service_HOLD_CALL, x.Connection, ged188.TagConnectionDevice)
		r.On = x.Reservation != 0
	case *ged188.SendDTMF:
		one(fsmpb.Service_GENERATE_DIGITS, x.Connection, ged188.TagConnectionDevice)
		if s.Digits, _ = m.Get(ged188.TagDTMFString); len(s.Digits) == 0 {
			return nil, s, ged188.RequiredDataMissing
		}
		s.Digits = []byte(m.Text(ged188.TagDTMFString))
	case *ged188.Transfer:
		r.Data = readData(m.Fields)
		two(fsmpb.Service_TRANSFER_CALL, x.ActiveConnectionCallID, x.HeldConnectionCallID, ged188.TagHeldConnection)
		if x.HeldConnectionCallID == ged188.None { // in one step
			r.Service, r.Second, r.Destination = fsmpb.Service_SINGLE_STEP_TRANSFER, nil, m.Text(ged188.TagDialedNumber)
		}
	case *ged188.Conference:
		r.Data = readData(m.Fields)
		two(fsmpb.Service_CONFERENCE_CALL, x.ActiveConnectionCallID, x.HeldConnectionCallID, ged188.TagHeldConnection)
		if x.HeldConnectionCallID == ged188.None {
			r.Service, r.Second, r.Destination = fsmpb.Service_SINGLE_STEP_CONFERENCE, nil, m.Text(ged188.TagDialedNumber)
		}
	case *ged188.TwoConnections:
		if m.Type == ged188.TypeAlternateCallReq {
			two(fsmpb.Service_ALTERNATE_CALL, x.ActiveConnectionCallID, x.HeldConnectionCallID, ged188.TagOtherConnection)
		} else {
			two(fsmpb.Service_RECONNECT_CALL, x.ActiveConnectionCallID, x.HeldConnectionCallID, ged188.TagHeldConnection)
		}
	case *ged188.Connection:
		service, tag := fsmpb.Service_SERVICE_NONE, ged188.TagConnectionDevice
		switch m.Type {
		case ged188.TypeAnswerCallReq:
			service = fsmpb.Service_ANSWER_CALL
		case ged188.TypeClearCallReq:
			service = fsmpb.Service_CLEAR_CALL
		case ged188.TypeClearConnectionReq:
			service = fsmpb.Service_CLEAR_CONNECTION
		case ged188.TypeRetrieveCallReq:
			service, tag = fsmpb.Service_RETRIEVE_CALL, ged188.TagHeldConnection
		default:
			return nil, s, ged188.FunctionNotAvailable
		}
		one(service, *x, tag)
	case *ged188.SuperviseCall:
		r, status := c.supervise(m, x)
		return r, s, status
	case *ged188.SetAgentState:
		state, ok := agentStates[x.AgentState]
		if !ok {
			return nil, s, ged188.InvalidObjectState
		}
		r.Service, r.Device, r.Option = fsmpb.Service_SET_AGENT_STATE, device, string(state)
		if x.EventReasonCode != 0 && c.View().Emulates(c.o.Switch) {
			r.Reason = strconv.Itoa(int(x.EventReasonCode))
		}
		r.AgentId = cmp.Or(m.Text(ged188.TagAgentID), m.Text(ged188.TagAgentIDLong))
		if r.Device == "" {
			r.Device = c.View().AgentAt(c.o.Switch, r.AgentId)
		}
		if r.Device == "" {
			return nil, s, ged188.RequiredDataMissing
		}
		if _, ok := m.Get(ged188.TagAgentPassword); ok {
			s.Password = []byte(m.Text(ged188.TagAgentPassword))
		}
	default:
		return nil, s, ged188.FunctionNotAvailable
	}
	return r, s, ged188.NoError
}

// control puts a request for the switch into the log.
func (c *conn) control(m *ged188.Message) ged188.Status {
	r, s, status := c.asked(m)
	if status != ged188.NoError {
		return status
	}
	asked := clients.Request{Invoke: m.InvokeID, Name: m.Type.String(), Asked: m.Type, Work: true}
	err := c.joinSkillGroups(r, skillGroups(m))
	if err != nil {
		c.Refuse(asked, err)
		return ged188.NoError
	}
	c.Session.Control(asked, r, s)
	return ged188.NoError
}

// confirmations are the positive answers to what the switch was asked for.
var confirmations = map[fsmpb.Service]ged188.Type{
	fsmpb.Service_MAKE_CALL: ged188.TypeMakeCallConf, fsmpb.Service_CONSULTATION_CALL: ged188.TypeConsultationCallConf,
	fsmpb.Service_TRANSFER_CALL: ged188.TypeTransferCallConf, fsmpb.Service_SINGLE_STEP_TRANSFER: ged188.TypeTransferCallConf,
	fsmpb.Service_CONFERENCE_CALL: ged188.TypeConferenceCallConf, fsmpb.Service_SINGLE_STEP_CONFERENCE: ged188.TypeConferenceCallConf,
	fsmpb.Service_ANSWER_CALL: ged188.TypeAnswerCallConf, fsmpb.Service_CLEAR_CALL: ged188.TypeClearCallConf,
	fsmpb.Service_CLEAR_CONNECTION: ged188.TypeClearConnectionConf, fsmpb.Service_HOLD_CALL: ged188.TypeHoldCallConf,
	fsmpb.Service_RETRIEVE_CALL: ged188.TypeRetrieveCallConf, fsmpb.Service_ALTERNATE_CALL: ged188.TypeAlternateCallConf,
	fsmpb.Service_RECONNECT_CALL: ged188.TypeReconnectCallConf, fsmpb.Service_DEFLECT_CALL: ged188.TypeDeflectCallConf,
	fsmpb.Service_GENERATE_DIGITS: ged188.TypeSendDTMFSignalConf, fsmpb.Service_SET_AGENT_STATE: ged188.TypeSetAgentStateConf,
}

// Answer implements clients.Dialect. Of what was asked on an earlier connection the client hears
// unless it gave the number away again.
func (c *conn) Answer(r clients.Request, k *fsmpb.Reply) {
	switch asked := r.Asked.(type) {
	case nil:
		if !c.used[r.Invoke] {
			c.done(r.Invoke, k)
		}
	case *ged188.OpenReq:
		if k.Category != "" {
			c.Refuse(r, refusal(k))
			return
		}
		c.opened(asked, k.GetMonitor().GetXref())
	case *ged188.MonitorStart:
		if k.Category != "" {
			c.Refuse(r, refusal(k))
			return
		}
		xref := k.GetMonitor().GetXref()
		c.send(ged188.TypeMonitorStartConf, &ged188.Monitor{InvokeID: r.Invoke, MonitorID: number(xref)})
		c.started(xref, asked.CallMsgMask, asked.AgentStateMask)
	case ged188.Type:
		switch {
		case r.Work:
			c.done(r.Invoke, k)
		case k.Category != "":
			c.Refuse(r, refusal(k))
		default:
			c.send(asked+1, &ged188.Invoke{InvokeID: r.Invoke})
		}
	}
}

func refusal(k *fsmpb.Reply) error { return &fsm.Refusal{Category: k.Category, Value: k.Value} }

// Refuse implements clients.Dialect.
func (c *conn) Refuse(r clients.Request, why error) {
	switch asked, opens := r.Asked.(*ged188.OpenReq); {
	case opens:
		c.notOpened(asked, why)
	case r.Work:
		c.Count.Errors.WithLabelValues("control").Inc()
		c.send(ged188.TypeControlFailureConf, &ged188.ControlFailure{InvokeID: r.Invoke, FailureCode: failureCode(why)})
	default:
		c.refuse(r.Invoke, statusOf(why))
	}
}

// done answers by what became of a request at the switch. Where nobody knows, the client hears just
// that: one that hears that a call failed dials again.
func (c *conn) done(invoke uint32, k *fsmpb.Reply) {
	d := k.GetDone()
	switch {
	case d.GetRequest() == nil && k.Category != "":
		c.refuse(invoke, statusOf(refusal(k)))
		return
	case d.GetRequest() == nil:
		c.send(ged188.TypeSetCallDataConf, &ged188.Invoke{InvokeID: invoke})
		return
	case d.GetResult() == fsmpb.OutcomeResult_OUTCOME_UNKNOWN:
		c.refuse(invoke, ged188.Timeout)
		return
	case k.Category != "":
		c.Refuse(clients.Request{Invoke: invoke, Work: true}, refusal(k))
		return
	}
	call, made := number(d.Connection.GetCall()), text(ged188.TagNewConnectionDevice, d.Connection.GetDevice())
	if call == 0 {
		call = ged188.None
	}
	if d.Request.Reason == supervising {
		c.send(ged188.TypeSuperviseCallConf, &ged188.SupervisedCall{InvokeID: invoke, ConnectionCallID: call}, text(ged188.TagConnectionDevice, d.Connection.GetDevice())...)
		return
	}
	switch t := confirmations[d.Request.GetService()]; t {
	case ged188.TypeMakeCallConf, ged188.TypeConsultationCallConf:
		c.send(t, &ged188.NewCall{InvokeID: invoke, NewConnectionCallID: call, Line: noLine}, made...)
	case ged188.TypeTransferCallConf, ged188.TypeConferenceCallConf:
		conf := &ged188.JoinedCall{InvokeID: invoke, NewConnectionCallID: call, Line: noLine}
		add := func(call uint64, device string) {
			if conf.NumParties < mostParties {
				conf.NumParties++
				made = append(made, partyFields(call, device)...)
			}
		}
		for _, x := range d.Connections {
			add(x.Call, x.Device)
		}
		if now, ok := c.View().Call(d.Connection.GetCall()); ok && conf.NumParties == 0 { // not every switch lists them
			for _, x := range c.Shown(now, nil).Connections {
				add(now.Id, x.Device)
			}
		}
		c.send(t, conf, made...)
	default:
		c.send(t, &ged188.Invoke{InvokeID: invoke})
	}
}
