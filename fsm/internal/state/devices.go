package state

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Device finds a device by its ID or one of its aliases.
func (s *Data) Device(sw, id string) (*fsmpb.Device, bool) {
	return s.DeviceByID(sw, s.DeviceID(sw, id))
}

// DeviceID resolves an alias, and returns any other ID unchanged.
func (s *Data) DeviceID(sw, id string) string {
	if s.Aliases.Len() == 0 { // the usual case needs no key
		return id
	}
	if to, ok := s.Aliases.Get(DeviceKey(sw, id)); ok {
		return to
	}
	return id
}

// PartyID is DeviceID for a name in a message of the switch, which may also be a learnt spelling.
// A spelling that is a device's ID, or that two devices have, is not resolved.
func (s *Data) PartyID(sw, name string) string {
	id := s.DeviceID(sw, name)
	if s.spellings.Len() == 0 || !s.External(sw, id) {
		return id
	}
	for _, device := range Under(&s.spellings, DeviceKey(sw, name)+Sep) {
		if id != name {
			return name
		}
		id = device
	}
	return id
}

// HasOtherNames reports whether any device has an alias or a learnt spelling.
func (s *Data) HasOtherNames() bool { return s.Aliases.Len()+s.spellings.Len() > 0 }

// SpeltAs lists the devices that have a learnt spelling.
func (s *Data) SpeltAs(sw, name string) []string {
	return slices.Collect(Values(Under(&s.spellings, DeviceKey(sw, name)+Sep)))
}

// DeviceByID finds a device by its ID.
func (s *Data) DeviceByID(sw, id string) (*fsmpb.Device, bool) {
	d, known := s.recent.get(sw, id)
	if !known {
		d = s.Devices.At(DeviceKey(sw, id))
		s.recent.add(sw, id, d)
	}
	return d, d != nil
}

// DevicesOf yields the devices of a switch by ID; of all switches if sw is empty.
func (s *Data) DevicesOf(sw string) iter.Seq[*fsmpb.Device] {
	if sw == "" {
		return Values(s.Devices.All())
	}
	return Values(RowsUnder(&s.Devices, sw+Sep))
}

// Queues lists the ACD devices of all switches.
func (s *Data) Queues() (all []*fsmpb.Device) {
	for _, key := range s.queues.All() {
		all = append(all, s.Devices.At(key))
	}
	return all
}

// deviceChanged maintains the indexes of devices.
func (s *Data) deviceChanged(old, d *fsmpb.Device) {
	is := cmp.Or(d, old)
	s.recent.update(is.Switch, is.Id, d)
	for _, a := range old.GetAliases() {
		if k := DeviceKey(old.Switch, a); !slices.Contains(d.GetAliases(), a) && s.Aliases.At(k) == old.Id {
			s.Aliases.delete(k)
		}
	}
	for _, a := range d.GetAliases() {
		if s.Aliases.At(DeviceKey(d.Switch, a)) != d.Id {
			s.Aliases.put(DeviceKey(d.Switch, a), d.Id)
		}
	}
	if !slices.Equal(old.GetSpellings(), d.GetSpellings()) {
		for _, name := range old.GetSpellings() {
			s.spellings.delete(DeviceKey(old.Switch, name) + Sep + old.Id)
		}
		for _, name := range d.GetSpellings() {
			s.spellings.put(DeviceKey(d.Switch, name)+Sep+d.Id, d.Id)
		}
	}
	if !slices.EqualFunc(old.GetAgents(), d.GetAgents(), sameLogOn) {
		s.agentsChanged(old, d)
	}
	if d.GetKind() == fsmpb.DeviceKind_ACD && old.GetKind() != fsmpb.DeviceKind_ACD {
		s.queues.put(DeviceKey(d.Switch, d.Id), DeviceKey(d.Switch, d.Id))
	} else if old.GetKind() == fsmpb.DeviceKind_ACD && d.GetKind() != fsmpb.DeviceKind_ACD {
		s.queues.delete(DeviceKey(old.Switch, old.Id))
	}
	s.ownerChanged(old, d)
	s.countProvisioned(old, d)
	s.regroup(is.Switch, is.Id, membershipsOf(old, s.Wanted(old)), membershipsOf(d, s.Wanted(d)))
}

func sameLogOn(a, b *fsmpb.Agent) bool { return a.AgentId == b.AgentId && a.LoggedOn == b.LoggedOn }

// agentsChanged indexes a device under its logged-on agents.
func (s *Data) agentsChanged(old, d *fsmpb.Device) {
	for _, a := range old.GetAgents() {
		if a.LoggedOn {
			s.signedOn.delete(DeviceKey(old.Switch, a.AgentId) + Sep + old.Id)
		}
	}
	for _, a := range d.GetAgents() {
		if a.LoggedOn {
			s.signedOn.put(DeviceKey(d.Switch, a.AgentId)+Sep+d.Id, d.Id)
		}
	}
}

// AgentAt is the device at which an agent is logged on, or "".
func (s *Data) AgentAt(sw, agent string) string {
	for _, device := range Under(&s.signedOn, DeviceKey(sw, agent)+Sep) {
		return device
	}
	return ""
}

// Wanted reports whether a device needs a monitor at the switch: a client monitors it, or the whole
// switch is monitored.
func (s *Data) Wanted(d *fsmpb.Device) bool {
	return d.GetMonitors() > 0 || d.GetProvisioned() && s.Switches.At(d.Switch).GetWatched()
}

// Reported reports whether the device's monitor at the switch is up.
func (s *Data) Reported(d *fsmpb.Device) bool {
	return d.MonitoredEpoch != 0 && d.MonitoredEpoch == MonitorEpoch(s.Switches.At(d.Switch))
}

// Watched reports whether a device is Wanted or Reported: the switch sends its events, or will
// again.
func (s *Data) Watched(sw, device string) bool {
	d, ok := s.DeviceByID(sw, device)
	return ok && (s.Wanted(d) || s.Reported(d))
}

// External reports whether a device is not one of the switch's known devices.
func (s *Data) External(sw, device string) bool {
	_, known := s.DeviceByID(sw, device)
	return !known
}
