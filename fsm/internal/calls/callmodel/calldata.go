package callmodel

import (
	"bytes"
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// MaxRedirections bounds the redirection history. The first entry, the original destination, is
// always kept.
const MaxRedirections = 16

// MergeData returns base with the keys of over replaced. Neither is changed.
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
		// Not a key: the history belongs to the call.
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

// byElement orders named variables, including the elements of arrays.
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

// limitData drops whole items, never parts, until a call's data fits the limit. It returns how many
// it dropped.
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

// setSize counts one extra byte per variable, because array elements share a name.
func setSize(s *fsmpb.VariableSet) (n int) {
	for _, v := range s.GetVariables() {
		n += len(v.GetName()) + len(v.GetValue()) + 1
	}
	return n
}

// addData adds the data of an event or snapshot to the call.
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

// addRedirection records a device that redirected the call.
func (d *draft) addRedirection(device string) {
	d.c.Data = MergeData(d.c.Data, &fsmpb.CallData{Redirections: append(slices.Clone(d.c.Data.GetRedirections()), device)})
	d.c.LastRedirection = state.DeviceParty(device)
}

// absorb takes the attributes of the whole call from an event.
func (d *draft) absorb(e *fsmpb.CallEvent) {
	updateParty(&d.c.Calling, e.Calling)
	d.noteWithheld(d.via, e.Calling, e.Withheld)
	updateParty(&d.c.Called, e.Called)
	updateParty(&d.c.LastRedirection, e.LastRedirection)
	d.setLinkage(e.Linkage)
	d.addData(e.Data)
	d.addAttached(e)
	if d.c.Data.GetOriginalCalled() == nil && state.IsDevice(e.Called) {
		d.c.Data = MergeData(d.c.Data, &fsmpb.CallData{OriginalCalled: e.Called})
	}
}

// updateParty replaces a party by a message's, but never a device by "not known".
func updateParty(is **fsmpb.Party, reported *fsmpb.Party) {
	if state.IsDevice(reported) || (*is).GetKind() == fsmpb.Party_ABSENT && reported.GetKind() != fsmpb.Party_ABSENT && reported.GetKind() != fsmpb.Party_DEVICE {
		*is = reported
	}
}

// completeParty is updateParty for a party that is not yet known as a device.
func completeParty(is **fsmpb.Party, reported *fsmpb.Party) {
	if !state.IsDevice(*is) {
		updateParty(is, reported)
	}
}

// completeFromCopy takes only what the call lacks from a later copy of an event, because the call's
// values may be newer.
func (d *draft) completeFromCopy(e *fsmpb.CallEvent) {
	completeParty(&d.c.Calling, e.Calling)
	if d.noteWithheld(d.via, e.Calling, e.Withheld); !d.byCaller() {
		d.emitDeferred()
	}
	completeParty(&d.c.Called, e.Called)
	if d.c.Linkage == "" {
		d.c.Linkage = e.Linkage
	}
	if e.Data != nil {
		d.c.Data = d.limitData(MergeData(normaliseData(e.Data), d.c.Data))
	}
}

// normaliseData returns a message's data with its variables sorted and unique.
func normaliseData(in *fsmpb.CallData) *fsmpb.CallData {
	if in == nil || len(in.Variables) == 0 && len(in.Redirections) == 0 {
		return in
	}
	return MergeData(new(fsmpb.CallData), in)
}

// sameData compares call data, except for named variables and the redirection history.
func sameData(a, b *fsmpb.CallData) bool {
	return bytes.Equal(a.GetCorrelator(), b.GetCorrelator()) && bytes.Equal(a.GetUserData(), b.GetUserData()) &&
		bytes.Equal(a.GetAccountCode(), b.GetAccountCode()) &&
		slices.EqualFunc(a.GetVariables(), b.GetVariables(), func(x, y *fsmpb.Variable) bool {
			return x.GetName() == y.GetName() && bytes.Equal(x.GetValue(), y.GetValue())
		})
}

// dataSum hashes what sameData compares.
func dataSum(d *fsmpb.CallData) uint64 {
	h := fnv.New64a()
	fmt.Fprintf(h, "%x %x %x", d.GetCorrelator(), d.GetUserData(), d.GetAccountCode())
	for _, v := range d.GetVariables() {
		fmt.Fprintf(h, " %x=%x", v.GetName(), v.GetValue())
	}
	return h.Sum64()
}
