package callmodel

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Variables are call data that applications set and the switch need not know.

// WithData is a call's data with settable data added. A variable without a value is removed.
func (t *Calls) WithData(c *fsmpb.Call, want *fsmpb.CallData) *fsmpb.CallData {
	is, empty := MergeData(c.GetData(), want), func(v *fsmpb.Variable) bool { return len(v.Value) == 0 }
	is.Variables = slices.DeleteFunc(slices.Clone(is.Variables), empty)
	if t.Level >= state.LevelMergeNamedVariables && want.Named != nil {
		all := mergeVariables(c.GetData().GetNamed().GetVariables(), want.Named.Variables, byElement)
		is.Named = &fsmpb.VariableSet{Variables: slices.DeleteFunc(slices.Clone(all), empty)}
	}
	if len(is.Named.GetVariables()) == 0 {
		is.Named = nil
	}
	return is
}

// SetData adds a client's data to a call and emits the change. It returns false if the data does not
// fit.
func (t *Calls) SetData(c *fsmpb.Call, device string, want *fsmpb.CallData) bool {
	return t.putData(c, device, want, true)
}

func (t *Calls) putData(c *fsmpb.Call, device string, want *fsmpb.CallData, byClient bool) bool {
	is := t.WithData(c, want)
	if DataSize(is) > int(t.Settings.CallDataBytes) {
		return false
	}
	if diff := dataChanges(c.Data, is); proto.Size(diff) > 0 {
		d := t.internal(c.Switch).edit(c)
		d.c.Data, d.byClient = is, byClient
		if device == "" && len(c.Connections) > 0 {
			device = c.Connections[0].Device
		}
		d.emitData(device, diff)
		d.put()
	}
	return true
}

// AddRequestData gives the call that a request made or merged the request's variables, which the
// switch does not carry. A new call keeps the values that applications have set meanwhile.
func (t *Calls) AddRequestData(id uint64, data *fsmpb.CallData, made bool) {
	c, ok := t.Calls.Get(id)
	want, good := SettableData(&fsmpb.CallData{Variables: data.GetVariables(), Named: data.GetNamed()})
	if ok && t.Emulates(c.Switch) { // such a switch does not carry the other call data either
		want.Correlator, want.UserData, want.AccountCode = data.GetCorrelator(), data.GetUserData(), data.GetAccountCode()
	}
	if t.Level < state.LevelRequestVariables || !ok || !good || len(want.Variables)+len(want.Named.GetVariables())+len(want.Correlator)+len(want.UserData)+len(want.AccountCode) == 0 {
		return
	}
	if made {
		want.Variables = mergeVariables(want.Variables, c.Data.GetVariables(), byName)
		want.Named = &fsmpb.VariableSet{Variables: mergeVariables(want.Named.GetVariables(), c.Data.GetNamed().GetVariables(), byElement)}
	}
	if !t.putData(c, "", want, false) {
		t.Counters.DataCut++
	}
}

// SettableData returns the part of call data that a client may set, sorted, or false if a variable's
// name is invalid.
func SettableData(in *fsmpb.CallData) (*fsmpb.CallData, bool) {
	out := &fsmpb.CallData{Correlator: in.GetCorrelator(), UserData: in.GetUserData(), AccountCode: in.GetAccountCode(),
		Variables: mergeVariables(nil, in.GetVariables(), byName)}
	if in.GetNamed() != nil {
		out.Named = &fsmpb.VariableSet{Variables: slices.Clone(in.Named.Variables)}
		slices.SortStableFunc(out.Named.Variables, byElement)
	}
	return out, !slices.ContainsFunc(slices.Concat(out.Variables, out.Named.GetVariables()), func(v *fsmpb.Variable) bool { return !state.ValidName(v.Name) })
}

// dataChanges returns the difference between two states of call data. A removed variable has no
// value, and named variables are sent as a whole.
func dataChanges(was, is *fsmpb.CallData) *fsmpb.CallData {
	other := func(was, is []byte) []byte {
		if bytes.Equal(was, is) {
			return nil
		}
		return is
	}
	diff := &fsmpb.CallData{Correlator: other(was.GetCorrelator(), is.Correlator), UserData: other(was.GetUserData(), is.UserData),
		AccountCode: other(was.GetAccountCode(), is.AccountCode)}
	for _, v := range was.GetVariables() {
		diff.Variables = append(diff.Variables, &fsmpb.Variable{Name: v.Name})
	}
	diff.Variables = slices.DeleteFunc(mergeVariables(diff.Variables, is.Variables, byName), func(v *fsmpb.Variable) bool {
		return slices.ContainsFunc(was.GetVariables(), func(w *fsmpb.Variable) bool { return proto.Equal(v, w) })
	})
	if !proto.Equal(was.GetNamed(), is.Named) {
		diff.Named = cmp.Or(is.Named, new(fsmpb.VariableSet))
	}
	return diff
}

// withVariables adds a call's variables to an event's data, for a party that joins.
func withVariables(carried, of *fsmpb.CallData) *fsmpb.CallData {
	if len(of.GetVariables()) == 0 && of.GetNamed() == nil {
		return carried // the usual case
	}
	return MergeData(carried, &fsmpb.CallData{Variables: of.Variables, Named: of.Named})
}
