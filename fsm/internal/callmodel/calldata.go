package callmodel

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// What rides on a call.

// MaxRedirections bounds the redirection history: the first ones say where the
// call was meant to go, the last ones where it comes from.
const MaxRedirections = 16

// MergeData lays over on top of base, key by key. Neither is changed.
func MergeData(base, over *fsmpb.CallData) *fsmpb.CallData {
	if over == nil {
		return base
	}
	newer := func(over, base []byte) []byte {
		if len(over) > 0 {
			return over
		}
		return base
	}
	out := &fsmpb.CallData{
		Correlator: newer(over.Correlator, base.GetCorrelator()), UserData: newer(over.UserData, base.GetUserData()),
		AccountCode: newer(over.AccountCode, base.GetAccountCode()), Variables: mergeVariables(base.GetVariables(), over.Variables, byName),
		Named: base.GetNamed(),
		// Not a key: the longer history is the call's own.
		Redirections: base.GetRedirections(), OriginalCalled: base.GetOriginalCalled(),
	}
	if over.Named != nil {
		out.Named = over.Named
	}
	if len(over.Redirections) > 0 {
		out.Redirections = boundRedirections(over.Redirections)
	}
	if over.OriginalCalled.GetKind() != fsmpb.Party_ABSENT {
		out.OriginalCalled = over.OriginalCalled
	}
	return out
}

func mergeVariables(base, over []*fsmpb.Variable, order func(a, b *fsmpb.Variable) int) []*fsmpb.Variable {
	if len(over) == 0 {
		return base
	}
	out := slices.Clone(base)
	for _, v := range over {
		i, had := slices.BinarySearchFunc(out, v, order)
		if had {
			out[i] = v
		} else {
			out = slices.Insert(out, i, v)
		}
	}
	return out
}

func byName(a, b *fsmpb.Variable) int { return cmp.Compare(a.GetName(), b.GetName()) }

// byElement is the order of named variables, of which some are arrays.
func byElement(a, b *fsmpb.Variable) int {
	return cmp.Or(byName(a, b), cmp.Compare(a.GetElement(), b.GetElement()))
}

func boundRedirections(list []string) []string {
	list = slices.DeleteFunc(slices.Clone(list), func(s string) bool { return !state.ValidName(s) })
	if len(list) > MaxRedirections {
		list = append(list[:1:1], list[len(list)-MaxRedirections+1:]...)
	}
	return list
}

// limitData leaves out what exceeds the limit for one call's data, whole items
// only: half a correlator is worth nothing. It returns how many it left out.
func limitData(in *fsmpb.CallData, limit int) (*fsmpb.CallData, int) {
	if in == nil || DataSize(in) <= limit {
		return in, 0
	}
	cut := 0
	fits := func(n int) bool {
		if n > limit {
			cut++
			return false
		}
		limit -= n
		return true
	}
	keep := func(b []byte) []byte {
		if fits(len(b)) {
			return b
		}
		return nil
	}
	out := &fsmpb.CallData{Correlator: keep(in.Correlator), UserData: keep(in.UserData), AccountCode: keep(in.AccountCode),
		Redirections: in.Redirections, OriginalCalled: in.OriginalCalled}
	for _, v := range in.Variables {
		if fits(len(v.GetName()) + len(v.GetValue())) {
			out.Variables = append(out.Variables, v)
		}
	}
	if in.Named != nil && fits(setSize(in.Named)) {
		out.Named = in.Named
	}
	return out, cut
}

func DataSize(d *fsmpb.CallData) int {
	n := len(d.Correlator) + len(d.UserData) + len(d.AccountCode)
	for _, v := range d.Variables {
		n += len(v.GetName()) + len(v.GetValue())
	}
	return n + setSize(d.Named)
}

// setSize counts an octet more for each variable, as several may have one name.
func setSize(s *fsmpb.VariableSet) (n int) {
	for _, v := range s.GetVariables() {
		n += len(v.GetName()) + len(v.GetValue()) + 1
	}
	return n
}

// addData puts what an event or a snapshot carried on the call.
func (d *draft) addData(over *fsmpb.CallData) {
	if over != nil {
		d.c.Data = d.limitData(MergeData(d.c.Data, over))
	}
}

func (d *draft) limitData(data *fsmpb.CallData) *fsmpb.CallData {
	data, n := limitData(data, int(d.Settings.CallDataBytes))
	d.Counters.DataCut += uint64(n)
	return data
}

// addRedirection remembers a device that the call left for another one.
func (d *draft) addRedirection(device string) {
	d.c.Data = MergeData(d.c.Data, &fsmpb.CallData{Redirections: append(slices.Clone(d.c.Data.GetRedirections()), device)})
	d.c.LastRedirection = state.DeviceParty(device)
}

// absorb takes over what an event says of the whole call.
func (d *draft) absorb(e *fsmpb.CallEvent) {
	updateParty(&d.c.Calling, e.Calling)
	updateParty(&d.c.Called, e.Called)
	updateParty(&d.c.LastRedirection, e.LastRedirection)
	d.setLinkage(e.Linkage)
	d.addData(e.Data)
	d.addAttached(e)
	if d.c.Data.GetOriginalCalled() == nil && state.IsDevice(e.Called) {
		d.c.Data = MergeData(d.c.Data, &fsmpb.CallData{OriginalCalled: e.Called})
	}
}

// updateParty replaces what is known of a party by what a message says, but never a
// device by "not known".
func updateParty(is **fsmpb.Party, told *fsmpb.Party) {
	if state.IsDevice(told) || (*is).GetKind() == fsmpb.Party_ABSENT && told.GetKind() != fsmpb.Party_ABSENT && told.GetKind() != fsmpb.Party_DEVICE {
		*is = told
	}
}

// completeParty takes what a message says of a party that isn't known as a device yet.
func completeParty(is **fsmpb.Party, told *fsmpb.Party) {
	if !state.IsDevice(*is) {
		updateParty(is, told)
	}
}

// completeFromCopy takes from a later copy of an event only what the call lacks: by now it
// may know better.
func (d *draft) completeFromCopy(e *fsmpb.CallEvent) {
	completeParty(&d.c.Calling, e.Calling)
	completeParty(&d.c.Called, e.Called)
	if d.c.Linkage == "" {
		d.c.Linkage = e.Linkage
	}
	if e.Data != nil {
		d.c.Data = d.limitData(MergeData(normaliseData(e.Data), d.c.Data))
	}
}

// normaliseData puts the variables of a message in order, one a name, without
// changing the message.
func normaliseData(in *fsmpb.CallData) *fsmpb.CallData {
	if in == nil || len(in.Variables) == 0 && len(in.Redirections) == 0 {
		return in
	}
	return MergeData(new(fsmpb.CallData), in)
}

// copyConsultedData gives a consultation call a copy of the data of the call that its
// device holds, if it is one.
func (d *draft) copyConsultedData(device string) {
	dev, ok := d.DeviceByID(d.c.Switch, device)
	if !ok || d.c.ConsultedFrom != 0 {
		return
	}
	var from *fsmpb.Call
	var best *fsmpb.Connection
	for _, id := range dev.Calls {
		c := d.Calls.At(id)
		x := state.ConnOf(c, device)
		if id == d.c.Id || x.GetState() != fsmpb.ConnectionState_HOLD && x.GetState() != fsmpb.ConnectionState_CONNECTED {
			continue
		}
		// The switch may tell of the consultation before it tells of the hold.
		held, bestHeld := x.State == fsmpb.ConnectionState_HOLD, best != nil && best.State == fsmpb.ConnectionState_HOLD
		newer := held == bestHeld && x.SinceMs >= best.GetSinceMs()
		if best == nil || held && !bestHeld || newer {
			from, best = c, x
		}
	}
	if from == nil {
		return
	}
	d.c.ConsultedFrom = from.Id
	if from.Data != nil {
		copied := &fsmpb.CallData{Correlator: from.Data.Correlator, UserData: from.Data.UserData,
			AccountCode: from.Data.AccountCode, Variables: from.Data.Variables, Named: from.Data.Named}
		d.c.Data = d.limitData(MergeData(copied, d.c.Data))
	}
}

// sameData compares what rides on calls.
func sameData(a, b *fsmpb.CallData) bool {
	return bytes.Equal(a.GetCorrelator(), b.GetCorrelator()) && bytes.Equal(a.GetUserData(), b.GetUserData()) &&
		bytes.Equal(a.GetAccountCode(), b.GetAccountCode()) &&
		slices.EqualFunc(a.GetVariables(), b.GetVariables(), func(x, y *fsmpb.Variable) bool {
			return x.GetName() == y.GetName() && bytes.Equal(x.GetValue(), y.GetValue())
		})
}
