package fsm

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// Variables are what applications keep on a call, whatever the switch knows of it.

// setData changes what rides on a call as a client wants it, and tells what that changed.
func (t calls) setData(a asker, q *fsmpb.SetCallData) Result {
	sw, x := a.session.Switch, q.GetConnection()
	c, ok := t.get(t.became(x.GetCall()))
	device := t.DeviceID(sw, x.GetDevice())
	want, good := settable(q.GetData())
	switch {
	case !ok || c.Switch != sw:
		return t.notDone(a, nil, "operation", "invalidCallID")
	case device != "" && connOf(c, device) == nil:
		return t.notDone(a, nil, "operation", "invalidConnectionID")
	case !good:
		return t.notDone(a, nil, "operation", "invalidParameterValue")
	}
	if !t.putData(c, device, want) {
		return t.notDone(a, nil, "operation", "valueOutOfRange")
	}
	t.intents.passData(c, want)
	t.answer(a, &fsmpb.Reply{Body: &fsmpb.Reply_Done{Done: &fsmpb.RequestDone{Result: fsmpb.OutcomeResult_DONE}}})
	return Result{ID: c.Id}
}

// withData is a call's data with settable data added. A variable without a value is removed.
func (t calls) withData(c *Call, want *fsmpb.CallData) *fsmpb.CallData {
	is, empty := MergeData(c.GetData(), want), func(v *fsmpb.Variable) bool { return len(v.Value) == 0 }
	is.Variables = slices.DeleteFunc(slices.Clone(is.Variables), empty)
	if t.level >= levelKept && want.Named != nil {
		all := mergeVariables(c.GetData().GetNamed().GetVariables(), want.Named.Variables, byElement)
		is.Named = &fsmpb.VariableSet{Variables: slices.DeleteFunc(slices.Clone(all), empty)}
	}
	if len(is.Named.GetVariables()) == 0 {
		is.Named = nil
	}
	return is
}

// putData adds to what rides on a call, and tells what that changed; false if it is too much.
func (t calls) putData(c *Call, device string, want *fsmpb.CallData) bool {
	is := t.withData(c, want)
	if dataSize(is) > int(t.settings.CallDataBytes) {
		return false
	}
	if told := changed(c.Data, is); proto.Size(told) > 0 {
		d := t.nowhere(c.Switch).change(c)
		d.c.Data = is
		if device == "" && len(c.Connections) > 0 {
			device = c.Connections[0].Device
		}
		d.tellData(device, told)
		d.put()
	}
	return true
}

// putVariables gives the call that a request made, or joined, the variables that came with it. The
// switch knows nothing of them. A new call keeps what applications have set on it meanwhile.
func (t calls) putVariables(id uint64, data *fsmpb.CallData, made bool) {
	c, ok := t.get(id)
	want, good := settable(&fsmpb.CallData{Variables: data.GetVariables(), Named: data.GetNamed()})
	if ok && t.Emulates(c.Switch) { // such a switch does not carry the other call data either
		want.Correlator, want.UserData, want.AccountCode = data.GetCorrelator(), data.GetUserData(), data.GetAccountCode()
	}
	if t.level < levelKept || !ok || !good || len(want.Variables)+len(want.Named.GetVariables())+len(want.Correlator)+len(want.UserData)+len(want.AccountCode) == 0 {
		return
	}
	if made {
		want.Variables = mergeVariables(want.Variables, c.Data.GetVariables(), byName)
		want.Named = &fsmpb.VariableSet{Variables: mergeVariables(want.Named.GetVariables(), c.Data.GetNamed().GetVariables(), byElement)}
	}
	if !t.putData(c, "", want) {
		t.counters.DataCut++
	}
}

// settable is what of a call's data a client may set, in order; false if a variable has no good name.
func settable(in *fsmpb.CallData) (*fsmpb.CallData, bool) {
	out := &fsmpb.CallData{Correlator: in.GetCorrelator(), UserData: in.GetUserData(), AccountCode: in.GetAccountCode(),
		Variables: mergeVariables(nil, in.GetVariables(), byName)}
	if in.GetNamed() != nil {
		out.Named = &fsmpb.VariableSet{Variables: slices.Clone(in.Named.Variables)}
		slices.SortStableFunc(out.Named.Variables, byElement)
	}
	return out, !slices.ContainsFunc(slices.Concat(out.Variables, out.Named.GetVariables()), func(v *fsmpb.Variable) bool { return !goodName(v.Name) })
}

// changed is what tells of other data to those who know what was: variables that were taken away have
// no value, and the named ones are told as a whole.
func changed(was, is *fsmpb.CallData) *fsmpb.CallData {
	other := func(was, is []byte) []byte {
		if bytes.Equal(was, is) {
			return nil
		}
		return is
	}
	told := &fsmpb.CallData{Correlator: other(was.GetCorrelator(), is.Correlator), UserData: other(was.GetUserData(), is.UserData),
		AccountCode: other(was.GetAccountCode(), is.AccountCode)}
	for _, v := range was.GetVariables() {
		told.Variables = append(told.Variables, &fsmpb.Variable{Name: v.Name})
	}
	told.Variables = slices.DeleteFunc(mergeVariables(told.Variables, is.Variables, byName), func(v *fsmpb.Variable) bool {
		return slices.ContainsFunc(was.GetVariables(), func(w *fsmpb.Variable) bool { return proto.Equal(v, w) })
	})
	if !proto.Equal(was.GetNamed(), is.Named) {
		told.Named = cmp.Or(is.Named, new(fsmpb.VariableSet))
	}
	return told
}

// withVariables adds a call's variables to what an event carried, for those to whom the call is new.
func withVariables(carried, of *fsmpb.CallData) *fsmpb.CallData {
	if len(of.GetVariables()) == 0 && of.GetNamed() == nil {
		return carried // as nearly always
	}
	return MergeData(carried, &fsmpb.CallData{Variables: of.Variables, Named: of.Named})
}
