package callmodel

import (
	"cmp"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// The journal joins the calls at the two ends of a trunk between servers, and gives the far one an origin.
// Call.Calling still names the trunk's connection; clients receive the origin's numbers.

// SetOrigin sets or, with nil, removes the origin of a call. Its next event shows the change.
func (t *Calls) SetOrigin(id uint64, origin *fsmpb.CallOrigin) {
	c, ok := t.Calls.Get(id)
	if !ok || proto.Equal(c.Origin, origin) {
		return
	}
	d := t.internal(c.Switch).edit(c)
	d.c.Origin = origin
	if origin.GetCalling().GetKind() == fsmpb.Party_RESTRICTED && state.IsDevice(c.Calling) && t.External(c.Switch, c.Calling.Id) {
		d.addWithheld(c.Calling.Id) // the trunk may have passed the number on without its presentation
	}
	d.put()
}

// presentOrigin puts a call's origin, which may be nil, into one of its records.
func presentOrigin(origin *fsmpb.CallOrigin, ch *fsmpb.CallChange) {
	if origin == nil {
		return
	}
	if state.IsDevice(ch.Calling) {
		ch.Calling = cmp.Or(origin.Calling, ch.Calling)
	}
	if ch.Called != nil {
		ch.Called = cmp.Or(origin.Called, ch.Called)
	}
	if ch.Context != nil {
		ch.Context.Calling = cmp.Or(ch.Calling, origin.Calling, ch.Context.Calling)
		ch.Context.Called = cmp.Or(origin.Called, ch.Context.Called)
	}
	if origin.Queue != "" && reachesCallee(ch.Type) && !state.IsDevice(ch.LastRedirection) {
		ch.LastRedirection, ch.RedirectedByOrigin = state.DeviceParty(origin.Queue), true
	}
}

// UniteData returns attached data with the values of a later call. If they do not fit, they are counted.
func (t *Calls) UniteData(data, later *fsmpb.CallData) *fsmpb.CallData {
	if later == nil {
		return data
	}
	united := t.WithData(&fsmpb.Call{Data: data}, later)
	if DataSize(united) > int(t.Settings.CallDataBytes) {
		t.Counters.DataCut++
		return data
	}
	return united
}

// ReplaceAttached is AttachData, and also removes the variables that data, which may be nil, does not have.
func (t *Calls) ReplaceAttached(id uint64, data *fsmpb.CallData) {
	var removed []*fsmpb.Variable
	for _, v := range t.Calls.At(id).GetData().GetNamed().GetVariables() {
		removed = append(removed, &fsmpb.Variable{Name: v.Name, Element: v.Element})
	}
	named := &fsmpb.VariableSet{Variables: mergeVariables(removed, data.GetNamed().GetVariables(), byElement)}
	t.AttachData(id, &fsmpb.CallData{Correlator: data.GetCorrelator(), UserData: data.GetUserData(), Named: named})
}
