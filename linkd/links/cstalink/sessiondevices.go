package cstalink

import (
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru"

	"github.com/holdline/holdline/linkd/internal/relay"
	"github.com/holdline/holdline/linkd/links/driver"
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

// sessionDevices are the IDs that an association has requested. Nil: it has no application session.
type sessionDevices struct{ requested *lru.Cache }

func newSessionDevices(s *Settings) *sessionDevices {
	if s.Association != "explicit" {
		return nil
	}
	requested, _ := lru.New(maxSessionDevices) // fails only for a size below 1
	return &sessionDevices{requested}
}

// in lists the IDs in XML.
func (s *sessionDevices) in(xml []byte) []relay.SessionDevice {
	if s == nil {
		return nil
	}
	return relay.SessionDevices(xml)
}

// first reports whether an ID is yet to be requested, and notes that it is now.
func (s *sessionDevices) first(d relay.SessionDevice) bool {
	had, _ := s.requested.ContainsOrAdd(strings.ToLower(d.ID), nil)
	return !had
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
func (w *wire) lookup(d relay.SessionDevice, class driver.Class, then func()) *request {
	name, template := d.Request()
	return &request{
		class: class, vendors: true, limit: lookupWait,
		build: just(&whole{UnknownMessage: csta.UnknownMessage{Root: name}, template: template}),
		answered: func(_ csta.Message, err error) {
			if !driver.Written(err) {
				w.sessionDevices.forget([]relay.SessionDevice{d})
			}
			then()
		},
	}
}

// askAbout is ask for a request about a device. Lookups for many devices overlap this way.
func (w *wire) askAbout(device string, r *request) {
	if d := w.sessionDevices.in([]byte(">" + device + "<")); len(d) == 1 && w.sessionDevices.first(d[0]) {
		w.ask(w.lookup(d[0], r.class, func() { w.ask(r) }))
		return
	}
	w.ask(r)
}

// obtain requests the IDs that a request lacks, right before it is written, and waits for them.
func (w *wire) obtain(devices []relay.SessionDevice) {
	done, open := make(chan struct{}, len(devices)), 0
	for _, d := range devices {
		if w.sessionDevices.first(d) {
			w.send(w.lookup(d, driver.Urgent, func() { done <- struct{}{} }))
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
