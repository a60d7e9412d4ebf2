package xsilink

import (
	"maps"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/links/internal/ownset"
)

// The active link notes each device's user and packages in the state, and the hot standbys subscribe to those.

// changedDevices collects the devices whose subscriptions have changed. It is safe for concurrent use.
type changedDevices struct {
	// added has one slot.
	added chan struct{}

	mu      sync.Mutex
	devices map[string]bool
}

func newChangedDevices() *changedDevices {
	return &changedDevices{added: make(chan struct{}, 1), devices: make(map[string]bool)}
}

func (d *changedDevices) add(device string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.devices[device] = true
	signal(d.added)
}

func (d *changedDevices) take() map[string]bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	devices := d.devices
	d.devices = make(map[string]bool)
	return devices
}

// publishTargets keeps the notes current until the connection ends. Without hot standbys there are none.
func (c *Conn) publishTargets() {
	noted := ownset.Targets(c.o.state().Notes())
	for device := range noted {
		if !c.o.State.Wanted(device) {
			c.subs.retargeted.add(device)
		}
	}
	for c.Err() == nil {
		if c.hasStandbys() {
			c.noteChangedTargets(noted)
			continue
		}
		for device := range maps.Clone(noted) {
			c.noteTarget(noted, device, ownset.Target{})
			c.subs.retargeted.add(device) // in case that the setting returns
		}
		c.Pause(settingPoll)
	}
}

// noteChangedTargets also waits for the next change.
func (c *Conn) noteChangedTargets(noted map[string]ownset.Target) {
	for device := range c.subs.retargeted.take() {
		var t ownset.Target
		if c.Watches(device) {
			t = c.subs.source.target(device)
		}
		c.noteTarget(noted, device, t)
	}
	select {
	case <-c.subs.retargeted.added:
	case <-time.After(settingPoll):
	case <-c.Done():
	}
}

func (c *Conn) noteTarget(noted map[string]ownset.Target, device string, t ownset.Target) {
	if t.Equal(noted[device]) {
		return
	}
	noted[device] = t
	if t.User == "" {
		delete(noted, device)
	}
	c.InTurn(func() { c.Tell(t.Fact(device)) })
}
