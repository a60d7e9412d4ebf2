package driver

import (
	"maps"
	"slices"
	"strings"
	"sync"
)

// Monitors maps a connection's monitored devices to the IDs that the switch has given their monitors. Devices
// with the same ID share a monitor, as two numbers of one phone do. It is safe for concurrent use.
type Monitors struct {
	mu sync.Mutex
	// The slices of byID are never changed in place, because Devices returns them.
	byID     map[string][]string
	byDevice map[string]string
	// starting has the callbacks that await a monitor's start, by device.
	starting map[string][]func(answered bool)
}

// NewMonitors returns an empty table.
func NewMonitors() *Monitors {
	return &Monitors{byID: make(map[string][]string), byDevice: make(map[string]string), starting: make(map[string][]func(bool))}
}

// AddWaiter adds a callback for the start of a device's monitor. If it returns true, a start is already under
// way, and the caller must not send another request: a second monitor would duplicate each event.
func (m *Monitors) AddWaiter(device string, done func(answered bool)) (starting bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	others, starting := m.starting[device]
	m.starting[device] = append(others, done)
	return starting
}

// NotifyWaiters calls and removes the callbacks that await a device's monitor. The caller must hold the event lock.
func (m *Monitors) NotifyWaiters(device string, answered bool) {
	m.mu.Lock()
	all := m.starting[device]
	delete(m.starting, device)
	m.mu.Unlock()
	for _, done := range all {
		done(answered)
	}
}

// Put records the ID of a device's monitor.
func (m *Monitors) Put(id, device string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	id = strings.Clone(id)
	if m.byDevice[device] = id; !slices.Contains(m.byID[id], device) {
		m.byID[id] = append(slices.Clip(m.byID[id]), device)
	}
}

// Remove deletes a monitor for all of its devices, and returns the first. ok is false if the ID is unknown.
func (m *Monitors) Remove(id string) (device string, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	devices := m.byID[id]
	delete(m.byID, id)
	for _, d := range devices {
		delete(m.byDevice, d)
	}
	return first(devices)
}

// Unshare removes a device from a monitor that other devices still use, and reports whether it did.
// If so, the caller must not stop the monitor.
func (m *Monitors) Unshare(device string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	id, ok := m.byDevice[device]
	if !ok || len(m.byID[id]) < 2 {
		return false
	}
	delete(m.byDevice, device)
	m.byID[id] = slices.DeleteFunc(slices.Clone(m.byID[id]), func(d string) bool { return d == device })
	return true
}

// Clear deletes all monitors.
func (m *Monitors) Clear() {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.byID)
	clear(m.byDevice)
}

// ID returns the ID of a device's monitor.
func (m *Monitors) ID(device string) (id string, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	id, ok = m.byDevice[device]
	return id, ok
}

// Devices returns the devices that share a monitor. The caller must not change the slice.
func (m *Monitors) Devices(id string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.byID[id]
}

// Device returns the first device of a monitor.
func (m *Monitors) Device(id string) (device string, ok bool) { return first(m.Devices(id)) }

func first(devices []string) (device string, ok bool) {
	if len(devices) == 0 {
		return "", false
	}
	return devices[0], true
}

// HasMonitor implements [Conn].
func (m *Monitors) HasMonitor(device string) bool {
	_, ok := m.ID(device)
	return ok
}

// AnyDevice returns any monitored device, or "" if there is none.
func (m *Monitors) AnyDevice() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	for device := range m.byDevice {
		return device
	}
	return ""
}

// Len returns the number of monitored devices.
func (m *Monitors) Len() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.byDevice)
}

// All returns a copy of the monitors' IDs, by device.
func (m *Monitors) All() map[string]string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.byDevice)
}
