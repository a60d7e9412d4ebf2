package xsisubs

import (
	"sync"

	"github.com/holdline/holdline/linkd/internal/work"
)

// ChangedDevices collects devices. It is safe for concurrent use.
type ChangedDevices struct {
	added work.Signal

	mu      sync.Mutex
	devices map[string]bool
}

func newChangedDevices() *ChangedDevices {
	return &ChangedDevices{added: work.NewSignal(), devices: make(map[string]bool)}
}

// Add adds a device.
func (d *ChangedDevices) Add(device string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.devices[device] = true
	d.added.Raise()
}

// Added receives a value when Take may return something.
func (d *ChangedDevices) Added() <-chan struct{} { return d.added }

// Take removes and returns all devices.
func (d *ChangedDevices) Take() map[string]bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	devices := d.devices
	d.devices = make(map[string]bool)
	return devices
}
