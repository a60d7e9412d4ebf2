package cstalink

import (
	"errors"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
)

// Some device IDs exist only in the application sessions that have requested them, and a client's
// GetDeviceId reaches only the link that is active then. Such an ID contains all that the request
// needs, so every link requests it before its first use.

const (
	maxSessionDevices = 1 << 17
	// lookupWait is how long a request waits for a device ID.
	lookupWait = time.Second
)

// sessionDevices are the IDs that an association has requested. Nil: the switch has no such IDs.
type sessionDevices struct{ requested *lru.Cache[string, struct{}] }

func newSessionDevices(s *Settings) *sessionDevices {
	if !s.SessionDeviceIDs {
		return nil
	}
	requested, _ := lru.New[string, struct{}](maxSessionDevices) // fails only for a size below 1
	return &sessionDevices{requested}
}

// in lists the IDs in XML.
func (s *sessionDevices) in(xml []byte) []relay.SessionDevice {
	if s == nil {
		return nil
	}
	return relay.SessionDevices(xml)
}

// lacks reports whether the request for an ID is yet to be written.
func (s *sessionDevices) lacks(d relay.SessionDevice) bool {
	return !s.requested.Contains(strings.ToLower(d.ID))
}

func (s *sessionDevices) forget(devices []relay.SessionDevice) {
	for _, d := range devices {
		s.requested.Remove(strings.ToLower(d.ID))
	}
}

// forgetAll is for a restart of the switch.
func (s *sessionDevices) forgetAll() {
	if s != nil {
		s.requested.Purge()
	}
}

// lookup is the request for an ID. then follows whatever its outcome: the request that needs the ID
// reports a failure.
func (w *wire) lookup(d relay.SessionDevice, class driver.Priority, then func()) *request {
	name, template := d.Request()
	return &request{
		class: class, vendors: true, limit: lookupWait,
		once:    class == driver.PriorityUrgent, // obtain blocks the queue
		unbuild: func() { w.sessionDevices.forget([]relay.SessionDevice{d}) },
		build: func() (csta.Message, error) { // not earlier: other requests can overtake a queued lookup
			if had, _ := w.sessionDevices.requested.ContainsOrAdd(strings.ToLower(d.ID), struct{}{}); had {
				return nil, errAlready
			}
			return &whole{Root: name, template: template}, nil
		},
		answered: func(_ csta.Message, err error) {
			if !driver.WasSent(err) && !errors.Is(err, errAlready) {
				w.sessionDevices.forget([]relay.SessionDevice{d})
			}
			then()
		},
	}
}

// askAbout is ask for a request about a device. Lookups for many devices overlap this way.
func (w *wire) askAbout(device string, r *request) {
	if d := w.sessionDevices.in([]byte(">" + device + "<")); len(d) == 1 && w.sessionDevices.lacks(d[0]) {
		w.ask(w.lookup(d[0], r.class, func() { w.ask(r) }))
		return
	}
	w.ask(r)
}

// obtain requests the IDs that a request lacks, right before it is written, and waits for them.
func (w *wire) obtain(devices []relay.SessionDevice) {
	done, open := make(chan struct{}, len(devices)), 0
	for _, d := range devices {
		if w.sessionDevices.lacks(d) {
			w.send(w.lookup(d, driver.PriorityUrgent, func() { done <- struct{}{} }))
			open++
		}
	}
	for range open {
		select {
		case <-done:
		case <-w.Done():
			return
		}
	}
}
