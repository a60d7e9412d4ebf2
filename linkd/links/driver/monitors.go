package driver

import (
	"maps"
	"slices"
	"strings"
	"sync"
)

// Monitors are a link's monitors: one for each device, under a name that the switch gave it. Devices
// that it gives the same name share the monitor, as two names of one phone do.
type Monitors struct {
	mu       sync.Mutex
	byName   map[string][]string // its slices are never changed in place
	byDevice map[string]string
	starting map[string][]func(answered bool) // who waits for one, by device
}

// NewMonitors returns none.
func NewMonitors() *Monitors {
	return &Monitors{byName: make(map[string][]string), byDevice: make(map[string]string), starting: make(map[string][]func(bool))}
}

// Await notes who waits for a device's monitor. starting tells whether one is being started
// already: a second one would bring each event twice.
func (m *Monitors) Await(device string, done func(answered bool)) (starting bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	others, starting := m.starting[device]
	m.starting[device] = append(others, done)
	return starting
}

// Answered tells who waits for a device's monitor whether the switch answered.
func (m *Monitors) Answered(device string, answered bool) {
	m.mu.Lock()
	all := m.starting[device]
	delete(m.starting, device)
	m.mu.Unlock()
	for _, done := range all {
		done(answered)
	}
}

// Put notes a monitor.
func (m *Monitors) Put(name, device string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	name = strings.Clone(name)
	if m.byDevice[device] = name; !slices.Contains(m.byName[name], device) {
		m.byName[name] = append(slices.Clip(m.byName[name]), device)
	}
}

// Drop forgets a monitor, if there is one of that name, and returns its first device.
func (m *Monitors) Drop(name string) (device string, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	devices := m.byName[name]
	delete(m.byName, name)
	for _, d := range devices {
		delete(m.byDevice, d)
	}
	return first(devices)
}

// Leave takes a device out of a monitor that it shares with another, and reports whether it did.
func (m *Monitors) Leave(device string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	name, ok := m.byDevice[device]
	if !ok || len(m.byName[name]) < 2 {
		return false
	}
	delete(m.byDevice, device)
	m.byName[name] = slices.DeleteFunc(slices.Clone(m.byName[name]), func(d string) bool { return d == device })
	return true
}

// Forget forgets all monitors.
func (m *Monitors) Forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.byName)
	clear(m.byDevice)
}

// Name is the name of a device's monitor.
func (m *Monitors) Name(device string) (name string, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	name, ok = m.byDevice[device]
	return name, ok
}

// Devices are those that share a monitor. The caller must not change the slice.
func (m *Monitors) Devices(name string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.byName[name]
}

// Device is the first device of a monitor.
func (m *Monitors) Device(name string) (device string, ok bool) { return first(m.Devices(name)) }

func first(devices []string) (device string, ok bool) {
	if len(devices) == 0 {
		return "", false
	}
	return devices[0], true
}

// Watches implements Conn.
func (m *Monitors) Watches(device string) bool {
	_, ok := m.Name(device)
	return ok
}

// Some is any of the devices that have a monitor; empty: none has.
func (m *Monitors) Some() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	for device := range m.byDevice {
		return device
	}
	return ""
}

// Count is how many there are.
func (m *Monitors) Count() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.byDevice)
}

// All are the monitors' names by device, as they are now.
func (m *Monitors) All() map[string]string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.byDevice)
}
