package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Without the relay, a merger waits for its controller's monitor if another monitor's copy has overtaken
// the start of the consultation. That monitor's later events of the merged calls wait too, in
// Device.HeldEvents behind its copy. They are applied after the merger, or before a snapshot is.

// maxOvertaking bounds the events that wait at one device.
const maxOvertaking = 64

// holdOvertaking adds an event to those that wait at its device.
func (src *Source) holdOvertaking(e *fsmpb.CallEvent) {
	if d, ok := src.DeviceByID(src.Switch, e.Via); ok {
		f := &fsmpb.Fact{Link: src.Link.Name, Epoch: src.Epoch, Body: &fsmpb.Fact_Call{Call: proto.CloneOf(e)}}
		src.devices.Edit(d, func(d *fsmpb.Device) { d.HeldEvents = append(slices.Clip(d.HeldEvents), f) })
	}
}

// overtaking returns the events that wait at a device.
func (src *Source) overtaking(device string) []*fsmpb.Fact {
	if d, _ := src.DeviceByID(src.Switch, device); len(d.GetHeldEvents()) > 0 && src.TracksGaps() && !src.Relayed(src.Switch) {
		return d.HeldEvents
	}
	return nil
}

// followsOvertaking reports whether an event is about a call of a merger that waits at its device.
func (src *Source) followsOvertaking(e *fsmpb.CallEvent) bool {
	held := src.overtaking(e.Via)
	return len(held) < maxOvertaking && slices.ContainsFunc(held, func(f *fsmpb.Fact) bool {
		m := f.GetCall()
		ids := []string{m.Subject.Call, m.SecondaryOld.GetCall(), ResultCallID(m)}
		return IsMerger(m.Type) && src.sharesCallIDs(f) && slices.Contains(ids, e.Subject.Call)
	})
}

// sharesCallIDs reports whether an earlier fact's call IDs are still valid.
func (src *Source) sharesCallIDs(f *fsmpb.Fact) bool {
	return f.Link == src.Link.Name && f.Epoch >= src.NameEpoch()
}

// ReleaseOvertaking applies all events of a switch that wait, before the relay is turned on. Their
// mergers are left to a repair.
func (t *Calls) ReleaseOvertaking(sw string) {
	src := t.internal(sw)
	for _, d := range slices.Collect(t.DevicesOf(sw)) {
		if len(src.overtaking(d.Id)) > 0 {
			src.releaseOvertaking(d.Id)
			src.BeginGap(d.Id)
		}
	}
}

// releaseOvertaking applies the events that wait at a device, except the copy of the first merger.
func (src *Source) releaseOvertaking(device string) {
	held, via := src.overtaking(device), src.via
	if len(held) == 0 {
		return
	}
	src.devices.Edit(src.Devices.At(state.DeviceKey(src.Switch, device)), func(d *fsmpb.Device) { d.HeldEvents = nil })
	for _, f := range held[1:] {
		if src.sharesCallIDs(f) {
			src.CallEvent(proto.CloneOf(f.GetCall()))
		} else {
			src.BeginGap(device)
		}
	}
	src.via = via
}
