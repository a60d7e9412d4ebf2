package requests

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// SetCallData changes a call's data at a client's request, and emits the change.
func (t *Intents) SetCallData(a state.Requester, q *fsmpb.SetCallData) state.Result {
	sw, x := a.Session.Switch, q.GetConnection()
	c, ok := t.Calls.Get(t.calls.Successor(x.GetCall()))
	device := t.DeviceID(sw, x.GetDevice())
	want, good := callmodel.SettableData(q.GetData())
	switch {
	case t.OnTrial(sw):
		return t.reject(a, nil, "operation", state.RefusedOnTrial)
	case !ok || c.Switch != sw:
		return t.reject(a, nil, "operation", "invalidCallID")
	case device != "" && state.ConnOf(c, device) == nil:
		return t.reject(a, nil, "operation", "invalidConnectionID")
	case !good:
		return t.reject(a, nil, "operation", "invalidParameterValue")
	}
	if !t.calls.SetData(c, device, want) {
		return t.reject(a, nil, "operation", "valueOutOfRange")
	}
	t.passData(c, want)
	t.Reply(a, &fsmpb.Reply{Body: &fsmpb.Reply_Done{Done: &fsmpb.RequestDone{Result: fsmpb.OutcomeResult_DONE}}})
	return state.Result{ID: c.Id}
}

// carryData attaches a request's data to a call that is about to move, so that the first event at
// its destination has it. The request then takes all of the call's data to the switch.
func (t *Intents) carryData(sw string, r *fsmpb.Request) {
	if s := r.Service; t.Emulates(sw) && (s == fsmpb.Service_DEFLECT_CALL || s == fsmpb.Service_SINGLE_STEP_TRANSFER) {
		t.calls.AttachData(r.First.GetCall(), r.Data)
		r.Data = callmodel.MergeData(r.Data, callmodel.AttachedData(t.Calls.At(r.First.GetCall())))
	}
}

// passData sends variables that a client has set in the state to the switch as well.
func (t *Intents) passData(c *fsmpb.Call, data *fsmpb.CallData) {
	canSend := t.accepts(c.Switch) && t.Intents.Len() < int(t.Settings.Intents)
	if canSend && t.Emulates(c.Switch) && data.GetNamed() != nil && len(c.Connections) > 0 {
		t.Add(&fsmpb.Intent{Switch: c.Switch, Waiting: !t.LinkUsable(c.Switch), Request: &fsmpb.Request{
			Service: fsmpb.Service_ASSOCIATE_DATA, First: &fsmpb.Conn{Call: c.Id, Device: c.Connections[0].Device}, Data: data,
		}}, 0)
	}
}

// dataFits reports whether a request's data can be attached to its call.
func (t *Intents) dataFits(r *fsmpb.Request) bool {
	want, good := callmodel.SettableData(r.Data)
	return good && callmodel.DataSize(t.calls.WithData(t.Calls.At(r.First.GetCall()), want)) <= int(t.Settings.CallDataBytes)
}

// attachSelectionData attaches the data of a router's selection to its call.
func (t *Routes) attachSelectionData(r *fsmpb.Route, q *fsmpb.RouteAnswer) {
	if data := (&fsmpb.CallData{Correlator: q.Correlator, Named: q.Variables}); proto.Size(data) > 0 {
		t.calls.AttachData(r.Call, data)
	}
}
