package ciscoserver

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/ged188"
)

// What rides on a call has these names in the state. User-to-user information is CSTA's user data;
// what applications name themselves (ECC variables) is the call's named set.
const (
	callVariable  = "callVariable" // 1 to 10
	enteredDigits = "callerEnteredDigits"
	wrapup        = "callWrapupData"
)

// dataTags are the fields of the variables, by their names in the state.
var dataTags = func() map[string]ged188.Tag {
	m := map[string]ged188.Tag{enteredDigits: ged188.TagCallerEnteredDigits, wrapup: ged188.TagCallWrapup}
	for i := range 10 {
		m[callVariable+strconv.Itoa(i+1)] = ged188.TagCallVariable1 + ged188.Tag(i)
	}
	return m
}()

// dataFields gives what rides on a call, as far as it fits.
func dataFields(d *fsmpb.CallData) (fields []ged188.Field, n ged188.Named) {
	if uui := d.GetUserData(); len(uui) > 0 && ged188.TagUserToUser.Fits(string(uui)) {
		fields = append(fields, ged188.Field{Tag: ged188.TagUserToUser, Data: uui})
	}
	for _, v := range d.GetVariables() {
		if t, ok := dataTags[v.Name]; ok && t.Fits(string(v.Value)) {
			fields = append(fields, ged188.Text(t, string(v.Value)))
		}
	}
	for _, v := range d.GetNamed().GetVariables() {
		switch text := v.Name + "\x00" + string(v.Value); {
		case !ged188.TagNamedVariable.Fits(text): // its client left out the last NUL
		case v.Element == 0:
			fields = append(fields, ged188.NamedVariable(v.Name, string(v.Value)))
			n.NumNamedVariables++
		default:
			fields = append(fields, ged188.NamedArray(v.Name, uint8(v.Element-1), string(v.Value)))
			n.NumNamedArrays++
		}
	}
	return fields, n
}

// data tells what changed of what rides on a call. Only some events say that of variables; others have them
// for those who hear of the call for the first time.
func (s *scene) data(k *fsmpb.CallChange, call uint64) {
	changed := k.Data
	if k.Type != fsmpb.EventType_CALL_INFORMATION && k.ResultCall == 0 {
		changed = &fsmpb.CallData{UserData: k.Data.GetUserData()}
	}
	if fields, _ := dataFields(changed); len(fields) == 0 && changed.GetNamed() == nil {
		return
	}
	if changed.GetNamed() == nil { // clients replace what they have by what comes
		changed = fsm.MergeData(changed, &fsmpb.CallData{Named: s.now(call, k).Data.GetNamed()})
	}
	fields, named := dataFields(changed)
	device, _ := s.part(call)
	fields = append([]ged188.Field{connection(device), deviceField(ged188.TagNewConnectionDevice, device)}, fields...)
	s.send(ged188.MaskCallDataUpdate, ged188.TypeCallDataUpdateEvent, &ged188.CallDataUpdate{
		MonitorID: s.monitorID(), PeripheralID: s.c.peripheral, PeripheralType: peripheralType, Named: named, CallType: ged188.None16,
		ConnectionDeviceIDType: s.idType(), ConnectionCallID: number(call), NewConnectionDeviceIDType: s.idType(), NewConnectionCallID: number(call), CalledPartyDisposition: ged188.None16,
	}, fields...)
}

// readData reads what a client puts on a call; nil if that is nothing.
func readData(f ged188.Fields) *fsmpb.CallData {
	d := new(fsmpb.CallData)
	d.UserData, _ = f.Get(ged188.TagUserToUser)
	for name, t := range dataTags {
		if _, ok := f.Get(t); ok {
			d.Variables = append(d.Variables, &fsmpb.Variable{Name: name, Value: []byte(f.Text(t))})
		}
	}
	slices.SortFunc(d.Variables, byName)
	if all := f.Variables(); len(all) > 0 {
		d.Named = new(fsmpb.VariableSet)
		for _, v := range all {
			one := &fsmpb.Variable{Name: v.Name, Value: []byte(v.Value)}
			if v.Array {
				one.Element = uint32(v.Index) + 1
			}
			d.Named.Variables = append(d.Named.Variables, one)
		}
		slices.SortFunc(d.Named.Variables, byName)
	}
	if d.UserData == nil && d.Variables == nil && d.Named == nil {
		return nil
	}
	return d
}

// mostNamed is how much of named variables one call carries, in octets.
const mostNamed = 2000

func byName(a, b *fsmpb.Variable) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Element, b.Element))
}

// setCallData puts variables on a call, for all of its clients.
func (c *conn) setCallData(m *ged188.Message) ged188.Status {
	r := m.Fixed.(*ged188.SetCallData)
	all, size := m.Variables(), 0
	variables := 0
	for _, v := range all {
		size += len(v.Name) + len(v.Value)
		if !v.Array {
			variables++
		}
	}
	switch {
	case variables != int(r.NumNamedVariables):
		return ged188.InvalidNumVariables
	case len(all)-variables != int(r.NumNamedArrays):
		return ged188.InvalidNumArrays
	case size > mostNamed:
		return ged188.TooMuchData
	}
	data := readData(m.Fields)
	if data == nil {
		return c.grant(m)
	}
	c.Session.Submit(clients.Command{
		Invoke: m.InvokeID, Name: m.Type.String(), Asked: m.Type,
		Ask: &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_SetCallData{SetCallData: &fsmpb.SetCallData{
			Connection: c.connection(r.ConnectionCallID, m.Text(ged188.TagConnectionDevice)), Data: data,
		}}},
	})
	return ged188.NoError
}
