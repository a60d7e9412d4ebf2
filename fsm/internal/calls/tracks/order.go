package tracks

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Facts keep their order within each device and within each call ID. So do a device's snapshot and the facts
// that name the device as a party: its own monitor may have started too late to report the end of that call,
// and only the snapshot then clears the connection. Without the relay, all parties of a call receive the first copy
// of its event, which therefore keeps its order with their own facts too. Facts are otherwise independent.

// keys are the devices, call IDs and parties of some rows. They are only looked up.
type keys map[key]bool

// key has one of its fields.
type key struct{ device, callID, party, resynced, recipient string }

func (k keys) add(r *row) {
	k[key{device: r.Device}] = r.Device != ""
	for _, id := range r.Calls {
		k[key{callID: id}] = true
	}
	for _, device := range r.parties {
		k[key{party: device}] = true
	}
	for _, device := range r.recipients {
		k[key{recipient: device}] = true
	}
	if r.resyncs {
		k[key{resynced: r.Device}] = true
	}
}

// meet reports whether a row must keep its order with one of the rows.
func (k keys) meet(r *row) bool {
	sharesCall := slices.ContainsFunc(r.Calls, func(id string) bool { return k[key{callID: id}] })
	resyncsParty := r.resyncs && k[key{party: r.Device}]
	reachesDevice := slices.ContainsFunc(r.recipients, func(device string) bool { return k[key{device: device}] })
	isReached := r.Device != "" && k[key{recipient: r.Device}]
	return k[key{device: r.Device}] || sharesCall || resyncsParty || k.resyncAny(r.parties) || reachesDevice || isReached
}

// resyncAny reports whether the rows have the snapshot of one of some devices.
func (k keys) resyncAny(devices []string) bool {
	return slices.ContainsFunc(devices, func(device string) bool { return k[key{resynced: device}] })
}

// hasAllCalls reports whether a snapshot, which may be nil, shows that its device has no other calls.
func hasAllCalls(s *fsmpb.DeviceSnapshot) bool { return s.GetCallsKnown() || s.GetUnknownDevice() }

// recipientsOf returns the devices whose clients may receive a row's event from the call model.
func recipientsOf(src *callmodel.Source, r *row) (devices []string) {
	e := r.Fact.GetCall()
	if e == nil || src.Level < state.LevelCopyOrder || src.Relayed(src.Switch) {
		return nil
	}
	if subject := src.PlainSubjectOf(e); subject != "" {
		devices = append(devices, subject)
	}
	for _, id := range r.Calls {
		c := src.Calls.At(src.CallFor(src.Link.Name, id))
		if !src.IsCurrentID(c, id) {
			continue
		}
		for _, x := range c.Connections {
			devices = withName(devices, x.Device)
		}
	}
	return devices
}

// findParties sets a row's parties and resyncs.
func (r *row) findParties(src *callmodel.Source) {
	if src.Level < state.LevelPartyOrder {
		return
	}
	add := func(names ...string) {
		for _, name := range names {
			if name != "" {
				r.parties = append(r.parties, src.PartyID(src.Switch, name))
			}
		}
	}
	if e := r.Fact.GetCall(); e != nil {
		add(e.Subject.GetDevice(), e.Device.GetId(), e.Calling.GetId())
		for _, i := range e.Connections {
			add(i.GetNewConnection().GetDevice(), i.GetEndpoint().GetId())
		}
	}
	s := r.Fact.GetDeviceSnapshot()
	for _, c := range s.GetCalls() {
		add(c.GetFar().GetId())
		for _, p := range c.GetParties() {
			add(p.GetDevice())
		}
	}
	r.resyncs = r.Device != "" && hasAllCalls(s)
}
