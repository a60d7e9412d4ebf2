package model

import (
	"slices"
	"strconv"
	"strings"
)

// A DeviceKind says what a device is.
type DeviceKind string

// The kinds of devices.
const (
	Station    DeviceKind = "station"
	Queue      DeviceKind = "queue"
	RoutePoint DeviceKind = "routePoint"
	external   DeviceKind = "external"
)

// Service is a device's service state.
type Service string

// The service states.
const (
	InService          Service = "inService"
	OutOfService       Service = "outOfService"
	PartiallyInService Service = "partiallyInService"
)

// A Device is anything that can have a connection.
type Device struct {
	ID         string     `json:"id"`
	Kind       DeviceKind `json:"kind"`
	Manual     bool       `json:"manual,omitempty"` // never acts on its own
	DND        bool       `json:"dnd"`
	Forwarding []Forward  `json:"forwarding"` // one per type, sorted by type
	Service    Service    `json:"service"`
	Version    uint64     `json:"version"` // sequence of the last change

	agent *Agent // who is logged on here
}

// A Forward is an active forwarding.
type Forward struct {
	Type string `json:"type"` // forwardingType
	To   string `json:"to"`
}

// Forward returns where a forwarding leads, and whether it is active.
func (d *Device) Forward(kind string) (to string, on bool) {
	for _, f := range d.Forwarding {
		if f.Type == kind {
			return f.To, true
		}
	}
	return "", false
}

// Agent is who is logged on at the device, nil if nobody is.
func (d *Device) Agent() *Agent { return d.agent }

// ForwardingTypes are the values of forwardingType (ECMA-323). The model acts on the first four.
var ForwardingTypes = []string{
	"forwardImmediate", "forwardBusy", "forwardNoAns", "forwardDND",
	"forwardBusyInt", "forwardBusyExt", "forwardNoAnsInt", "forwardNoAnsExt",
	"forwardImmInt", "forwardImmExt", "forwardDNDInt", "forwardDNDExt",
}

const (
	firstStation    = 1000
	firstManual     = 1900
	firstExtension  = 10000 // stations that do not fit below the manual range
	firstRoutePoint = 6000
	firstQueue      = 7000
	maxLowStations  = firstManual - firstStation
	maxStations     = 50000
	maxSmallDevices = 100

	// OutsidePrefix begins the number of every party outside.
	OutsidePrefix = "+"
	manualPrefix  = "+1900"    // parties outside that never act on their own
	busyPrefix    = "+1555000" // parties outside that are always busy
	maxOutside    = 200        // digits: more than E.164 allows, as identifiers in the field do
)

func (m *Model) makeDevices() {
	for _, s := range []struct {
		count, first int
		kind         DeviceKind
		manual       bool
	}{
		{min(m.opt.Agents, maxLowStations), firstStation, Station, false},
		{m.opt.Agents - maxLowStations, firstExtension, Station, false},
		{m.opt.Manual, firstManual, Station, true},
		{m.opt.RoutePoints, firstRoutePoint, RoutePoint, false},
		{m.opt.Queues, firstQueue, Queue, false},
		{min(m.opt.IVRPort, 1), m.opt.IVRPort, Station, true},
	} {
		for i := range max(0, s.count) {
			d := &Device{ID: strconv.Itoa(s.first + i), Kind: s.kind, Manual: s.manual, Service: InService}
			m.devices[d.ID] = d
			m.Devices = append(m.Devices, d)
		}
	}
	m.people.stations = m.Devices[:m.opt.Agents]
	rest := m.Devices[m.opt.Agents+m.opt.Manual:]
	m.ways.routePoints, m.ways.queues = rest[:m.opt.RoutePoints], rest[m.opt.RoutePoints:][:m.opt.Queues]
}

// Own returns a device of the switch, nil if it has none of that number; with a kind, only one of that.
func (m *Model) Own(id string, kind ...DeviceKind) *Device {
	if d := m.devices[id]; d != nil && (len(kind) == 0 || slices.Contains(kind, d.Kind)) {
		return d
	}
	return nil
}

// Device finds any device by its number, nil if there is none. Parties outside exist as soon as they are dialled.
func (m *Model) Device(id string) *Device {
	if d := m.devices[id]; d != nil {
		return d
	}
	if IsOutside(id) {
		return &Device{ID: id, Kind: external, Manual: strings.HasPrefix(id, manualPrefix), Service: InService}
	}
	return nil
}

// IsOutside reports whether a number is that of a party outside.
func IsOutside(id string) bool {
	digits, found := strings.CutPrefix(id, OutsidePrefix)
	return found && len(digits) >= 3 && len(digits) <= maxOutside && strings.Trim(digits, "0123456789") == ""
}

// SetDND switches do not disturb.
func (m *Model) SetDND(d *Device, on bool) {
	d.DND = on
	m.tellDevice(d, Event{Kind: EvDoNotDisturb, On: on})
}

// SetForwarding switches one type of forwarding. The destination is told when it is switched off, too.
func (m *Model) SetForwarding(d *Device, kind, to string, on bool) {
	d.Forwarding = slices.DeleteFunc(slices.Clone(d.Forwarding), func(f Forward) bool { return f.Type == kind })
	if on {
		d.Forwarding = append(d.Forwarding, Forward{kind, to})
		slices.SortFunc(d.Forwarding, func(a, b Forward) int { return strings.Compare(a.Type, b.Type) })
	}
	m.tellDevice(d, Event{Kind: EvForwarding, On: on, Forwarding: kind, To: to})
}

func (m *Model) setService(d *Device, s Service) {
	d.Service = s
	kind := EventKind(s) // they have the same names, but for one
	if s == InService {
		kind = EvBackInService
	}
	m.tellDevice(d, Event{Kind: kind, Cause: "maintenance"})
}
