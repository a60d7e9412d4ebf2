package appserver

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
)

const maxText = 255 // bytes of a destination, a name or a reason

// jsonTypes names the types of a body's fields.
var jsonTypes = map[reflect.Kind]string{reflect.String: "a string", reflect.Bool: "true or false", reflect.Int64: "an integer", reflect.Slice: "a list"}

// decode reads a body that has only the fields of a value.
func decode(body []byte, into any) *problem {
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	err := d.Decode(into)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return invalid("%.70s must be %s, not a JSON %.40s: see /v1/openapi.json", cmp.Or(wrong.Field, fmt.Sprint("the value at byte ", wrong.Offset)), cmp.Or(jsonTypes[wrong.Type.Kind()], "an object"), wrong.Value)
	} else if err != nil {
		return invalid("the body is invalid: %.200s", strings.TrimPrefix(err.Error(), "json: "))
	}
	if _, err := d.Token(); err != io.EOF {
		return invalid("the body has more than one JSON value")
	}
	return nil
}

func isText(s string) bool { return len(s) <= maxText && !strings.ContainsFunc(s, unicode.IsControl) }

// attached is attached data in a body. An empty or null value removes a variable.
type attached map[string]string

func (a attached) callData() (*fsmpb.CallData, *problem) {
	if len(a) == 0 {
		return nil, nil
	}
	set := new(fsmpb.VariableSet)
	for _, name := range slices.Sorted(maps.Keys(a)) {
		if !isName(name) {
			return nil, invalid("variable name %.70q must be 1 to 64 printable ASCII characters without spaces", name)
		}
		set.Variables = append(set.Variables, &fsmpb.Variable{Name: name, Value: []byte(a[name])})
	}
	return &fsmpb.CallData{Named: set}, nil
}

func command(r *fsmpb.Request) *fsmpb.KeyedRequest {
	return &fsmpb.KeyedRequest{Body: &fsmpb.KeyedRequest_Request{Request: r}}
}

// sendTo completes a request with its destination and data.
func sendTo(r *fsmpb.Request, to string, data attached) (*fsmpb.KeyedRequest, *problem) {
	if strings.TrimSpace(to) == "" || !isText(to) {
		return nil, invalid("to is required: the destination, at most %d bytes", maxText)
	}
	var p *problem
	r.Destination = to
	r.Data, p = data.callData()
	return command(r), p
}

func makeCall(_ *request, body []byte) (*fsmpb.KeyedRequest, *problem) {
	var b struct {
		DN         string   `json:"dn"`
		To         string   `json:"to"`
		AutoAnswer bool     `json:"auto_answer"`
		Data       attached `json:"data"`
	}
	if p := decode(body, &b); p != nil {
		return nil, p
	}
	if !isName(b.DN) {
		return nil, invalid("dn is required: the DN that makes the call")
	}
	r := &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: b.DN}
	if b.AutoAnswer {
		r.Option = "doNotPrompt"
	}
	return sendTo(r, b.To, b.Data)
}

func (q *request) isDN(x *fsmpb.Connection) bool {
	d, ok := q.v.Device(q.sw, x.Device)
	return ok && d.Kind != fsmpb.DeviceKind_TRUNK
}

// ownConnection is a connection on whose DN the client has the right that its request needs.
type ownConnection struct {
	*fsmpb.Connection
	call *fsm.Call // on the DN's server
}

func (x ownConnection) conn() *fsmpb.Conn { return &fsmpb.Conn{Call: x.call.Id, Device: x.Device} }

// connections returns the client's connections in a live call, and whether other DNs are in it.
func (q *request) connections(call string) (own []ownConnection, hasOthers bool) {
	for _, c := range q.v.CallsOfRecord(q.callOf(call)) {
		for _, x := range c.Connections {
			switch {
			case c.Switch != q.sw || !q.isDN(x):
			case q.client.May(q.v, q.sw, neededRight(q.Request), auth.Object{Device: x.Device}) == nil:
				own = append(own, ownConnection{x, c})
			default:
				hasOthers = true
			}
		}
	}
	return own, hasOthers
}

// connection finds the connection of a call that a request is about: that of dn, or else the only
// one of the client's that has the first fitting of some states.
func (q *request) connection(call, dn string, states ...fsmpb.ConnectionState) (*fsmpb.Conn, fsmpb.ConnectionState, *problem) {
	own, _ := q.connections(call)
	if len(own) == 0 {
		return nil, 0, q.noControl(call)
	}
	if dn != "" {
		if refusal := q.client.May(q.v, q.sw, neededRight(q.Request), auth.Object{Device: dn}); refusal != nil {
			return nil, 0, forbidden("%s", refusal.Text)
		}
		own = slices.DeleteFunc(own, func(x ownConnection) bool { return x.Device != q.v.DeviceID(q.sw, dn) })
	}
	for _, state := range states {
		if fit := slices.DeleteFunc(slices.Clone(own), func(x ownConnection) bool { return x.State != state }); len(fit) > 0 {
			own = fit
			break
		}
	}
	switch len(own) {
	case 0:
		return nil, 0, fail(http.StatusConflict, "rejected", "DN %.70q is not in call %s", dn, call)
	case 1:
		return own[0].conn(), own[0].State, nil
	}
	return nil, 0, invalid("call %s has several of the client's DNs: name one as dn", call)
}

// onConnection builds a request that needs nothing but a connection.
func (q *request) onConnection(body []byte, service fsmpb.Service, states ...fsmpb.ConnectionState) (*fsmpb.KeyedRequest, *problem) {
	var b struct {
		DN string `json:"dn"`
	}
	if p := decode(body, &b); p != nil {
		return nil, p
	}
	x, _, p := q.connection(q.PathValue("id"), b.DN, states...)
	return command(&fsmpb.Request{Service: service, First: x}), p
}

func answer(q *request, body []byte) (*fsmpb.KeyedRequest, *problem) {
	return q.onConnection(body, fsmpb.Service_ANSWER_CALL, fsmpb.ConnectionState_ALERTING, fsmpb.ConnectionState_INITIATED)
}

func hold(q *request, body []byte) (*fsmpb.KeyedRequest, *problem) {
	return q.onConnection(body, fsmpb.Service_HOLD_CALL, fsmpb.ConnectionState_CONNECTED)
}

func retrieve(q *request, body []byte) (*fsmpb.KeyedRequest, *problem) {
	return q.onConnection(body, fsmpb.Service_RETRIEVE_CALL, fsmpb.ConnectionState_HOLD)
}

// end clears a DN's connection. Without a DN it clears the whole call if all of its DNs are the client's,
// and else the client's connections. Not every switch has ClearCall, so that is used only where one
// ClearConnection would not end the call.
func end(q *request, body []byte) ([]*fsmpb.KeyedRequest, *problem) {
	var b struct {
		DN string `json:"dn"`
	}
	if p := decode(body, &b); p != nil {
		return nil, p
	}
	own, hasOthers := q.connections(q.PathValue("id"))
	if b.DN != "" || len(own) == 0 {
		x, _, p := q.connection(q.PathValue("id"), b.DN)
		return []*fsmpb.KeyedRequest{command(&fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: x})}, p
	}
	var steps []*fsmpb.KeyedRequest
	for i, x := range own {
		service := fsmpb.Service_CLEAR_CONNECTION
		switch {
		case hasOthers:
		case i > 0 && (own[i-1].call == x.call || !x.outlives(own[0].call)):
			continue // an earlier step clears it, also over a trunk between servers
		case len(x.call.Connections) > 2, x.State == fsmpb.ConnectionState_QUEUED_STATE, i+1 < len(own) && own[i+1].call == x.call:
			service = fsmpb.Service_CLEAR_CALL
		}
		steps = append(steps, command(&fsmpb.Request{Service: service, First: x.conn()}))
	}
	return steps, nil
}

// outlives reports whether a connection stays when a call at another end of a trunk is cleared. Only the
// caller's own call, which has no origin, takes all ringing phones with it.
func (x ownConnection) outlives(cleared *fsm.Call) bool {
	return isConference(x.call) || x.State == fsmpb.ConnectionState_ALERTING && cleared.Origin != nil
}

// isConference reports whether a call would continue without one of its parties.
func isConference(c *fsm.Call) bool {
	talking := 0
	for _, x := range c.Connections {
		if x.State == fsmpb.ConnectionState_CONNECTED || x.State == fsmpb.ConnectionState_HOLD {
			talking++
		}
	}
	return talking > 2
}

func consult(q *request, body []byte) (*fsmpb.KeyedRequest, *problem) {
	var b struct {
		DN   string   `json:"dn"`
		To   string   `json:"to"`
		Data attached `json:"data"`
	}
	if p := decode(body, &b); p != nil {
		return nil, p
	}
	x, _, p := q.connection(q.PathValue("id"), b.DN, fsmpb.ConnectionState_CONNECTED)
	if p != nil {
		return nil, p
	}
	return sendTo(&fsmpb.Request{Service: fsmpb.Service_CONSULTATION_CALL, First: x}, b.To, b.Data)
}

// transfer sends a call to a destination, or completes a consultation.
func transfer(q *request, body []byte) (*fsmpb.KeyedRequest, *problem) {
	var b struct {
		DN   string   `json:"dn"`
		To   string   `json:"to"`
		Call string   `json:"call"`
		Data attached `json:"data"`
	}
	switch p := decode(body, &b); {
	case p != nil:
		return nil, p
	case (b.To == "") == (b.Call == ""), b.Call != "" && len(b.Data) > 0:
		return nil, invalid("specify either to (a destination, with optional data) or call (the ID of the consultation call)")
	case b.Call != "":
		return q.join(fsmpb.Service_TRANSFER_CALL, b.DN, b.Call)
	}
	x, state, p := q.connection(q.PathValue("id"), b.DN, fsmpb.ConnectionState_QUEUED_STATE, fsmpb.ConnectionState_ALERTING, fsmpb.ConnectionState_CONNECTED)
	if p != nil {
		return nil, p
	}
	service := fsmpb.Service_SINGLE_STEP_TRANSFER
	if state == fsmpb.ConnectionState_ALERTING || state == fsmpb.ConnectionState_QUEUED_STATE {
		service = fsmpb.Service_DEFLECT_CALL
	}
	return sendTo(&fsmpb.Request{Service: service, First: x}, b.To, b.Data)
}

// onTwoCalls returns the builder of a service on the path's call, which a DN holds, and the body's active one.
func onTwoCalls(service fsmpb.Service) builder {
	return func(q *request, body []byte) (*fsmpb.KeyedRequest, *problem) {
		var b struct {
			DN   string `json:"dn"`
			Call string `json:"call"`
		}
		if p := decode(body, &b); p != nil {
			return nil, p
		}
		if b.Call == "" {
			return nil, invalid("call is required: the ID of the consultation, or of the call in which the DN is talking")
		}
		return q.join(service, b.DN, b.Call)
	}
}

// join builds a request about the path's call, which a DN holds, and its active one.
func (q *request) join(service fsmpb.Service, dn, active string) (*fsmpb.KeyedRequest, *problem) {
	held, _, p := q.connection(q.PathValue("id"), dn, fsmpb.ConnectionState_HOLD)
	if p != nil {
		return nil, p
	}
	first, _, p := q.connection(active, held.Device)
	return command(&fsmpb.Request{Service: service, First: first, Second: held}), p
}

func setData(q *request, body []byte) (*fsmpb.KeyedRequest, *problem) {
	var b attached
	if p := decode(body, &b); p != nil {
		return nil, p
	}
	own, _ := q.connections(q.PathValue("id"))
	data, p := b.callData()
	switch {
	case p != nil:
		return nil, p
	case data == nil:
		return nil, invalid("at least one variable is required")
	case len(own) == 0:
		return nil, q.noControl(q.PathValue("id"))
	}
	return &fsmpb.KeyedRequest{Body: &fsmpb.KeyedRequest_SetCallData{SetCallData: &fsmpb.SetCallData{Connection: &fsmpb.Conn{Call: own[0].call.Id}, Data: data}}}, nil
}

// agentStates maps the API's agent states to ECMA-323's requestedAgentState.
var agentStates = map[string]string{
	"logged_on": "loggedOn", "logged_off": "loggedOff", "ready": "ready", "not_ready": "notReady", "wrap_up": "workingAfterCall",
}

func setAgent(q *request, body []byte) (*fsmpb.KeyedRequest, *problem) {
	var b struct {
		State  string `json:"state"`
		Agent  string `json:"agent"`
		Group  string `json:"group"`
		Reason string `json:"reason"`
	}
	switch p := decode(body, &b); {
	case p != nil:
		return nil, p
	case agentStates[b.State] == "":
		return nil, invalid("state must be one of %q", slices.Sorted(maps.Keys(agentStates)))
	case !isName(q.PathValue("dn")) || !isText(b.Agent) || !isText(b.Group) || !isText(b.Reason):
		return nil, invalid("the DN, agent, group or reason is too long or has control characters")
	}
	return command(&fsmpb.Request{
		Service: fsmpb.Service_SET_AGENT_STATE, Device: q.PathValue("dn"), Option: agentStates[b.State], AgentId: b.Agent, Group: b.Group, Reason: b.Reason,
	}), nil
}
