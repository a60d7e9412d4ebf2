package health

import (
	"math/rand/v2"
	"slices"

	"github.com/holdline/holdline/linkd/links/health/fitness"
)

// examDevices bounds an exam's devices of each kind: accepted, wanted, and any other.
const examDevices = 3

// sample returns the devices of an exam: first those that the switch has accepted before, then those that
// are wanted. Others follow, so that a link is not blamed for the few phones that clients monitor.
func (e *Examiner) sample() []fitness.Device {
	v, sw := e.o.Owner.View(), e.o.Switch
	var accepted, wanted, others []string
	for d := range v.Devices(sw) {
		switch {
		case d.MonitoredEpoch != 0:
			accepted = append(accepted, d.Id)
		case v.Wanted(d):
			wanted = append(wanted, d.Id)
		case d.Provisioned:
			others = append(others, d.Id)
		}
	}
	var s deviceList
	if witness := e.o.History.witness.Load(); witness != nil {
		if _, known := v.Device(sw, *witness); known {
			s.add(true, *witness)
		}
	}
	s.add(true, pick(accepted)...)
	e.mu.Lock()
	for _, d := range e.record.Suspects() {
		if d.Accepted {
			s.add(true, d.ID)
		}
	}
	e.mu.Unlock()
	s.add(false, pick(wanted)...)
	s.add(false, pick(others)...)
	return s
}

// refusedDevices returns the given devices, and some more that the active link was refused.
func (e *Examiner) refusedDevices(given []string) []fitness.Device {
	var refused []string
	for d := range e.o.Owner.View().Refused(e.o.Switch) {
		refused = append(refused, d.Id)
	}
	var s deviceList
	s.add(false, given...)
	s.add(false, pick(refused)...)
	return s
}

// deviceList has each device once.
type deviceList []fitness.Device

func (s *deviceList) add(accepted bool, ids ...string) {
	for _, id := range ids {
		if !slices.ContainsFunc(*s, func(d fitness.Device) bool { return d.ID == id }) {
			*s = append(*s, fitness.Device{ID: id, Accepted: accepted})
		}
	}
}

// pick returns up to examDevices IDs, spread evenly from a random one. Neighbouring DNs often fail together.
func pick(ids []string) (picked []string) {
	if len(ids) <= examDevices {
		return ids
	}
	first := rand.IntN(len(ids))
	for i := range examDevices {
		picked = append(picked, ids[(first+i*len(ids)/examDevices)%len(ids)])
	}
	return picked
}
