package cstamap

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/secret"
	"github.com/holdline/holdline/transport/csta"
)

// services makes an empty request and its positive response for each service. What a router
// answers is no client's request, and has no response.
var services = map[fsmpb.Service]struct{ request, response func() csta.Message }{
	fsmpb.Service_MAKE_CALL:              {empty[csta.MakeCall], empty[csta.MakeCallResponse]},
	fsmpb.Service_ANSWER_CALL:            {empty[csta.AnswerCall], empty[csta.AnswerCallResponse]},
	fsmpb.Service_CLEAR_CONNECTION:       {empty[csta.ClearConnection], empty[csta.ClearConnectionResponse]},
	fsmpb.Service_CLEAR_CALL:             {empty[csta.ClearCall], empty[csta.ClearCallResponse]},
	fsmpb.Service_HOLD_CALL:              {empty[csta.HoldCall], empty[csta.HoldCallResponse]},
	fsmpb.Service_RETRIEVE_CALL:          {empty[csta.RetrieveCall], empty[csta.RetrieveCallResponse]},
	fsmpb.Service_ALTERNATE_CALL:         {empty[csta.AlternateCall], empty[csta.AlternateCallResponse]},
	fsmpb.Service_RECONNECT_CALL:         {empty[csta.ReconnectCall], empty[csta.ReconnectCallResponse]},
	fsmpb.Service_CONSULTATION_CALL:      {empty[csta.ConsultationCall], empty[csta.ConsultationCallResponse]},
	fsmpb.Service_TRANSFER_CALL:          {empty[csta.TransferCall], empty[csta.TransferCallResponse]},
	fsmpb.Service_CONFERENCE_CALL:        {empty[csta.ConferenceCall], empty[csta.ConferenceCallResponse]},
	fsmpb.Service_SINGLE_STEP_TRANSFER:   {empty[csta.SingleStepTransferCall], empty[csta.SingleStepTransferCallResponse]},
	fsmpb.Service_SINGLE_STEP_CONFERENCE: {empty[csta.SingleStepConferenceCall], empty[csta.SingleStepConferenceCallResponse]},
	fsmpb.Service_DEFLECT_CALL:           {empty[csta.DeflectCall], empty[csta.DeflectCallResponse]},
	fsmpb.Service_GENERATE_DIGITS:        {empty[csta.GenerateDigits], empty[csta.GenerateDigitsResponse]},
	fsmpb.Service_SET_AGENT_STATE:        {empty[csta.SetAgentState], empty[csta.SetAgentStateResponse]},
	fsmpb.Service_SET_DO_NOT_DISTURB:     {empty[csta.SetDoNotDisturb], empty[csta.SetDoNotDisturbResponse]},
	fsmpb.Service_SET_FORWARDING:         {empty[csta.SetForwarding], empty[csta.SetForwardingResponse]},
	fsmpb.Service_ESCAPE:                 {empty[csta.Escape], empty[csta.EscapeResponse]},
	fsmpb.Service_ROUTE_SELECT:           {request: empty[csta.RouteSelect]},
	fsmpb.Service_ROUTE_REJECT:           {request: empty[csta.RouteReject]},
	fsmpb.Service_ROUTE_END:              {request: empty[csta.RouteEnd]},
}

// requestParts are where a request has what several of them say: each has its own names for it.
// What a request doesn't have is nil.
type requestParts struct {
	service                         fsmpb.Service
	first, second                   *csta.ConnectionID
	device, destination             *csta.DeviceID
	option, reason                  *string
	on                              *bool
	auth, account, correlator, user *[]byte
	extensions                      **csta.Extensions
}

// partsOfRequest finds what a client asks of the switch (ECMA-323, reference of each service). It
// reports false for other messages.
func partsOfRequest(m csta.Message) (p requestParts, ok bool) {
	switch m := m.(type) {
	case *csta.MakeCall:
		p = requestParts{service: fsmpb.Service_MAKE_CALL, device: &m.CallingDevice, destination: &m.CalledDirectoryNumber, option: (*string)(&m.AutoOriginate), reason: &m.Reason}
		p.auth, p.account, p.correlator, p.user, p.extensions = &m.AuthCode, &m.AccountCode, &m.CorrelatorData, &m.UserData, &m.Extensions
	case *csta.AnswerCall:
		p = requestParts{service: fsmpb.Service_ANSWER_CALL, first: &m.CallToBeAnswered, correlator: &m.CorrelatorData, user: &m.UserData, extensions: &m.Extensions}
	case *csta.ClearConnection:
		p = requestParts{service: fsmpb.Service_CLEAR_CONNECTION, first: &m.ConnectionToBeCleared, reason: &m.Reason}
		p.correlator, p.user, p.extensions = &m.CorrelatorData, &m.UserData, &m.Extensions
	case *csta.ClearCall:
		p = requestParts{service: fsmpb.Service_CLEAR_CALL, first: &m.CallToBeCleared, reason: &m.Reason, user: &m.UserData, extensions: &m.Extensions}
	case *csta.HoldCall:
		p = requestParts{service: fsmpb.Service_HOLD_CALL, first: &m.CallToBeHeld, extensions: &m.Extensions}
	case *csta.RetrieveCall:
		p = requestParts{service: fsmpb.Service_RETRIEVE_CALL, first: &m.CallToBeRetrieved, extensions: &m.Extensions}
	case *csta.AlternateCall:
		p = requestParts{service: fsmpb.Service_ALTERNATE_CALL, first: &m.ActiveCall, second: &m.HeldCall, option: (*string)(&m.ConsultOptions), extensions: &m.Extensions}
	case *csta.ReconnectCall:
		p = requestParts{service: fsmpb.Service_RECONNECT_CALL, first: &m.ActiveCall, second: &m.HeldCall, extensions: &m.Extensions}
	case *csta.ConsultationCall:
		p = requestParts{service: fsmpb.Service_CONSULTATION_CALL, first: &m.ExistingCall, destination: &m.ConsultedDevice, option: (*string)(&m.ConsultOptions)}
		p.auth, p.account, p.correlator, p.user, p.extensions = &m.AuthCode, &m.AccountCode, &m.CorrelatorData, &m.UserData, &m.Extensions
	case *csta.TransferCall:
		p = requestParts{service: fsmpb.Service_TRANSFER_CALL, first: &m.ActiveCall, second: &m.HeldCall, extensions: &m.Extensions}
	case *csta.ConferenceCall:
		p = requestParts{service: fsmpb.Service_CONFERENCE_CALL, first: &m.ActiveCall, second: &m.HeldCall, extensions: &m.Extensions}
	case *csta.SingleStepTransferCall:
		p = requestParts{service: fsmpb.Service_SINGLE_STEP_TRANSFER, first: &m.ActiveCall, destination: &m.TransferredTo, reason: &m.Reason}
		p.auth, p.account, p.correlator, p.user, p.extensions = &m.AuthCode, &m.AccountCode, &m.CorrelatorData, &m.UserData, &m.Extensions
	case *csta.SingleStepConferenceCall:
		p = requestParts{service: fsmpb.Service_SINGLE_STEP_CONFERENCE, first: &m.ActiveCall, destination: &m.DeviceToJoin, option: (*string)(&m.ParticipationType)}
		p.auth, p.account, p.correlator, p.user, p.extensions = &m.AuthCode, &m.AccountCode, &m.CorrelatorData, &m.UserData, &m.Extensions
	case *csta.DeflectCall:
		p = requestParts{service: fsmpb.Service_DEFLECT_CALL, first: &m.CallToBeDiverted, reason: &m.Reason, correlator: &m.CorrelatorData, user: &m.UserData, extensions: &m.Extensions}
	case *csta.GenerateDigits:
		p = requestParts{service: fsmpb.Service_GENERATE_DIGITS, first: &m.ConnectionToSendDigits, option: (*string)(&m.DigitMode), extensions: &m.Extensions}
	case *csta.SetAgentState:
		p = requestParts{service: fsmpb.Service_SET_AGENT_STATE, device: &m.Device, option: (*string)(&m.RequestedAgentState), extensions: &m.Extensions}
	case *csta.SetDoNotDisturb:
		p = requestParts{service: fsmpb.Service_SET_DO_NOT_DISTURB, device: &m.Device, on: &m.DoNotDisturbOn, extensions: &m.Extensions}
	case *csta.SetForwarding:
		p = requestParts{service: fsmpb.Service_SET_FORWARDING, device: &m.Device, destination: &m.ForwardDN, option: (*string)(&m.ForwardingType), on: &m.ActivateForward, extensions: &m.Extensions}
	case *csta.Escape:
		p = requestParts{service: fsmpb.Service_ESCAPE}
	default:
		return partsOfMedia(m)
	}
	return p, true
}

// Request reads a client's request of the switch, with what is secret apart, or says why
// it can't be one.
func Request(m csta.Message) (*fsmpb.Request, secret.Secret, *csta.ErrorCode) {
	p, ok := partsOfRequest(m)
	if !ok {
		return nil, secret.Secret{}, &csta.ErrorCode{Category: csta.ErrorOperation, Value: csta.OpServiceNotSupported}
	}
	var code *csta.ErrorCode
	// conn reads a connection that names one of our calls, or the device alone: which call
	// is meant then is seen when the request's turn comes in the log.
	conn := func(id *csta.ConnectionID) *fsmpb.Conn {
		if id == nil {
			return nil
		}
		call, ok := CallID(id.CallID)
		device := Number(id.Device)
		if !ok && (id.CallID != "" || device == "") {
			code = &csta.ErrorCode{Category: csta.ErrorOperation, Value: csta.OpInvalidConnectionID}
		}
		return &fsmpb.Conn{Call: call, Device: device}
	}
	r := &fsmpb.Request{
		Service: p.service, First: conn(p.first), Second: conn(p.second), Device: Number(get(p.device)), Destination: Number(get(p.destination)),
		Option: get(p.option), Reason: get(p.reason), On: get(p.on), Data: ReadData(get(p.correlator), get(p.user), get(p.account)), Private: Pack(get(p.extensions)),
	}
	s := secret.Secret{AuthCode: get(p.auth)}
	switch m := m.(type) {
	case *csta.HoldCall:
		r.On = get(m.ConnectionReservation)
	case *csta.DeflectCall:
		if len(m.NewDestination.Device) > 0 {
			r.Destination = Number(m.NewDestination.Device[0])
		}
	case *csta.GenerateDigits:
		s.Digits = []byte(m.CharactersToSend)
	case *csta.SetAgentState:
		r.AgentId, r.Group, s.Password = m.AgentID, Number(m.Group), m.Password
	case *csta.Escape:
		r.Private = PackData(m.PrivateData)
	}
	return r, s, code
}

// Message gives a request in the switch's names as its message.
func Message(asked *driver.Request) (csta.Message, error) {
	r, d := asked.Params, asked.Params.Data
	ext, err := Unpack(r.Private)
	if err != nil {
		return nil, err
	}
	made := services[r.Service].request
	if made == nil {
		return nil, fmt.Errorf("service %v has no CSTA request", r.Service)
	}
	m, destination := made(), csta.DeviceID{Value: r.Destination}
	p, _ := partsOfRequest(m)
	set(p.first, name(asked.First))
	set(p.second, name(asked.Second))
	set(p.device, csta.DeviceID{Value: r.Device})
	set(p.destination, destination)
	set(p.option, r.Option)
	set(p.reason, r.Reason)
	set(p.on, r.On)
	set(p.auth, asked.Secret.AuthCode)
	set(p.account, d.GetAccountCode())
	set(p.correlator, d.GetCorrelator())
	set(p.user, d.GetUserData())
	set(p.extensions, ext)
	switch m := m.(type) {
	case *csta.SingleStepConferenceCall:
		m.ParticipationType = cmp.Or(m.ParticipationType, "active") // required by the schema
	case *csta.DeflectCall:
		m.NewDestination.Device = []csta.DeviceID{destination}
	case *csta.GenerateDigits:
		m.CharactersToSend = string(asked.Secret.Digits)
	case *csta.SetAgentState:
		m.AgentID, m.Password, m.Group = r.AgentId, asked.Secret.Password, csta.DeviceID{Value: r.Group}
	case *csta.Escape:
		if ext != nil {
			m.PrivateData = ext.PrivateData
		}
	case *csta.RouteSelect:
		m.CrossRefIdentifier, m.RouteSelected, m.CorrelatorData, m.Extensions = r.SwitchRoute, destination, d.GetCorrelator(), ext
		if r.On {
			m.RouteUsedReq = new(true)
		}
	case *csta.RouteReject:
		m.CrossRefIdentifier, m.RejectCause, m.CorrelatorData, m.Extensions = r.SwitchRoute, csta.RejectCause(r.Reason), d.GetCorrelator(), ext
	case *csta.RouteEnd:
		m.CrossRefIdentifier, m.CorrelatorData, m.Extensions = r.SwitchRoute, d.GetCorrelator(), ext
		if category, value, ok := strings.Cut(r.Reason, "/"); ok {
			m.ErrorValue = &csta.ErrorCode{Category: csta.ErrorCategory(category), Value: csta.ErrorValue(value)}
		}
	}
	return m, nil
}

func name(c *fsmpb.SwitchConn) csta.ConnectionID {
	if c == nil {
		return csta.ConnectionID{}
	}
	return csta.ConnectionID{CallID: c.Call, Device: csta.DeviceID{Value: c.Device}}
}

// result finds what a positive response says of the calls that a request made or changed.
func result(m csta.Message) (connection *csta.ConnectionID, all *[]csta.ConnectionListItem, linkage *csta.CallLinkageData) {
	switch m := m.(type) {
	case *csta.MakeCallResponse:
		return &m.CallingDevice, nil, m.CallLinkageData
	case *csta.ConsultationCallResponse:
		return &m.InitiatedCall, nil, m.CallLinkageData
	case *csta.TransferCallResponse:
		return &m.TransferredCall, &m.Connections, nil
	case *csta.ConferenceCallResponse:
		return &m.ConferenceCall, &m.Connections, nil
	case *csta.SingleStepTransferCallResponse:
		return &m.TransferredCall, &m.Connections, nil
	case *csta.SingleStepConferenceCallResponse:
		return &m.ConferencedCall, nil, nil
	}
	return nil, nil, nil
}

// Outcome reads the switch's answer to an intent; nil if m answers nothing.
func Outcome(intent uint64, m csta.Message) *fsmpb.Outcome {
	connection, all, linkage := result(m)
	o := &fsmpb.Outcome{
		Intent: intent, Result: fsmpb.OutcomeResult_DONE,
		Connection: ReadConnection(get(connection)), Connections: readConnections(get(all)), Linkage: ReadLinkage(linkage),
	}
	switch m := m.(type) {
	case *csta.SetAgentStateResponse:
		o.Option = strings.Clone(string(m.PendingAgentState))
	case *csta.EscapeResponse:
		o.Private = Pack(m.Extensions)
	case *csta.AnswerCallResponse, *csta.ClearConnectionResponse, *csta.ClearCallResponse, *csta.HoldCallResponse,
		*csta.RetrieveCallResponse, *csta.AlternateCallResponse, *csta.ReconnectCallResponse, *csta.DeflectCallResponse,
		*csta.GenerateDigitsResponse, *csta.SetDoNotDisturbResponse, *csta.SetForwardingResponse:
	case *csta.CSTAErrorCode:
		o.Result = fsmpb.OutcomeResult_REFUSED
		o.Category, o.Value = strings.Clone(string(cmp.Or(m.Category, csta.ErrorUnspecified))), strings.Clone(string(m.Value))
	default:
		if connection == nil {
			return nil
		}
	}
	return o
}

// Response is the positive response to a client's request; nil if it has none.
func Response(d *fsmpb.RequestDone) csta.Message {
	made := services[d.Request.GetService()].response
	if made == nil {
		made = mediaResponses[d.Request.GetService()]
	}
	if made == nil {
		return nil
	}
	m := made()
	connection, all, _ := result(m)
	set(connection, Connection(d.Connection.GetCall(), d.Connection.GetDevice()))
	if len(d.Connections) > 0 {
		set(all, Connections(d.Connections))
	}
	switch m := m.(type) {
	case *csta.SetAgentStateResponse:
		m.PendingAgentState = csta.PendingAgentState(d.Option)
	case *csta.EscapeResponse:
		m.Extensions = Extensions(d.Private)
	case *csta.RecordMessageResponse:
		m.ResultingMessage = d.Option
	}
	return m
}
