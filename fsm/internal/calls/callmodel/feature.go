package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// maxForwards bounds the forwarding settings of one device.
const maxForwards = 32

// FeatureEvent applies an event about do not disturb, forwarding or service. One that changes
// nothing is a copy, and is not emitted.
func (src *Source) FeatureEvent(e *fsmpb.FeatureEvent) {
	d, ok := src.Device(src.Switch, cmp.Or(e.Device, e.Via))
	if !ok {
		return
	}
	if service, ok := serviceEvents[e.Type]; ok && src.Server != "" {
		src.editView(d, false, func(v *fsmpb.ServerView) { v.Service = service })
		return
	}
	d = touchFeatures(src, d)
	changed := false
	var report FeatureReport
	switch e.Type {
	case fsmpb.EventType_DO_NOT_DISTURB:
		changed = d.Dnd != e.On
		d.Dnd, report.DND = e.On, true
	case fsmpb.EventType_FORWARDING:
		if e.Forward == nil || len(e.Forward.Type) > state.MaxName || len(e.Forward.Destination) > state.MaxName {
			src.Counters.Illegal++
			return
		}
		d.Forwarding, changed = setForward(d.Forwarding, e.Forward)
		report.Forwarding = e.Forward
	case fsmpb.EventType_BACK_IN_SERVICE:
		d.Service, changed = serviceOf(d, fsmpb.ServiceState_IN_SERVICE)
	case fsmpb.EventType_OUT_OF_SERVICE:
		d.Service, changed = serviceOf(d, fsmpb.ServiceState_SERVICE_OUT)
	case fsmpb.EventType_PARTIALLY_IN_SERVICE:
		d.Service, changed = serviceOf(d, fsmpb.ServiceState_PARTIAL)
	default:
		src.Counters.Illegal++
		return
	}
	d.WasOut = d.WasOut && d.Service == fsmpb.ServiceState_SERVICE_UNKNOWN
	src.devices.Put(d)
	src.calls.notify.Intents.FeaturesReported(d, report)
	if e.Type == fsmpb.EventType_BACK_IN_SERVICE || e.Type == fsmpb.EventType_PARTIALLY_IN_SERVICE {
		src.devices.NoteReturn(d.Switch, d.Id) // also without a change: a switch may omit OutOfService
	}
	if !changed {
		src.Counters.Twins++
		return
	}
	src.devices.EmitFeature(src.Switch, &fsmpb.FeatureChange{Type: e.Type, Device: d.Id, On: e.On, Forward: e.Forward, Cause: e.Cause})
}

func (t *Devices) EmitFeature(sw string, ch *fsmpb.FeatureChange) {
	ch.Site = t.SiteAt(sw, ch.Device)
	t.EmitDeviceRecord(&fsmpb.Record{Switch: sw, Kind: &fsmpb.Record_Feature{Feature: ch}})
}

// serviceOf returns a device's service state after the switch's report, and whether it changes. Out
// of service only makes a device unroutable.
func serviceOf(d *fsmpb.Device, reported fsmpb.ServiceState) (fsmpb.ServiceState, bool) {
	if d.ServiceFrom != fsmpb.ServiceFrom_FROM_SWITCH {
		return d.Service, false
	}
	return reported, d.Service != reported
}

func byForwardType(a, b *fsmpb.Forward) int { return cmp.Compare(a.Type, b.Type) }

// setForward sets one type of forwarding in a sorted list of those that are on. It returns the
// resulting list, and whether it differs.
func setForward(list []*fsmpb.Forward, f *fsmpb.Forward) ([]*fsmpb.Forward, bool) {
	i, had := slices.BinarySearchFunc(list, f, byForwardType)
	switch {
	case !f.On && !had:
		return list, false
	case !f.On:
		return slices.Delete(slices.Clone(list), i, i+1), true
	case had && proto.Equal(list[i], f):
		return list, false
	case had:
		list = slices.Clone(list)
		list[i] = f
		return list, true
	case len(list) >= maxForwards:
		return list, false
	}
	return slices.Insert(slices.Clone(list), i, f), true
}

// dnd applies a snapshot's do not disturb.
func (r *resync) dnd(on bool) {
	d := r.current()
	if d.Dnd != on && r.editFeatures(d, func(d *fsmpb.Device) { d.Dnd = on }) {
		r.devices.EmitFeature(r.Switch, &fsmpb.FeatureChange{Type: fsmpb.EventType_DO_NOT_DISTURB, Device: d.Id, On: on, Reconstructed: true})
	}
}

// forwardingChanges returns a snapshot's forwarding as a device stores it, and the changes that lead there.
func forwardingChanges(d *fsmpb.Device, reported []*fsmpb.Forward) (want, changes []*fsmpb.Forward) {
	for _, f := range reported {
		if f.GetOn() && len(f.Type) <= state.MaxName && len(f.Destination) <= state.MaxName {
			want, _ = setForward(want, f)
		}
	}
	for _, f := range d.Forwarding {
		if _, ok := slices.BinarySearchFunc(want, f, byForwardType); !ok {
			changes = append(changes, &fsmpb.Forward{Type: f.Type, Destination: f.Destination})
		}
	}
	for _, f := range want {
		if i, ok := slices.BinarySearchFunc(d.Forwarding, f, byForwardType); !ok || !proto.Equal(d.Forwarding[i], f) {
			changes = append(changes, f)
		}
	}
	return want, changes
}

// forwarding applies a snapshot's forwarding.
func (r *resync) forwarding(reported []*fsmpb.Forward) {
	d := r.current()
	want, changes := forwardingChanges(d, reported)
	if len(changes) == 0 || !r.editFeatures(d, func(d *fsmpb.Device) { d.Forwarding = want }) {
		return
	}
	for _, f := range changes {
		r.devices.EmitFeature(r.Switch, &fsmpb.FeatureChange{Type: fsmpb.EventType_FORWARDING, Device: d.Id, On: f.On, Forward: f, Reconstructed: true})
	}
}

// inferService reconstructs the BackInService that a gap may hide, once a device takes part in a
// call. No request returns a device's service state.
func (src *Source) inferService(device string) {
	d, _ := src.DeviceByID(src.Switch, device)
	if !d.GetWasOut() {
		return
	}
	src.devices.Edit(d, func(d *fsmpb.Device) { d.Service, d.WasOut = fsmpb.ServiceState_IN_SERVICE, false })
	ch := &fsmpb.FeatureChange{Type: fsmpb.EventType_BACK_IN_SERVICE, Device: d.Id, Site: src.SiteAt(src.Switch, d.Id), Reconstructed: true}
	src.Emit(&fsmpb.Record{Switch: src.Switch, Kind: &fsmpb.Record_Feature{Feature: ch}})
}
