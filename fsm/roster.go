package fsm

import (
	"encoding/binary"
	"iter"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// The roster groups each switch's devices by what the link has to do for them. A group is keyed
// by the epochs stored in its devices, never by the switch's present epoch. A claim therefore
// moves no device: it only changes which groups the readers select.

// list is a kind of group.
type list byte

const (
	listNone list = iota

	// Groups with members and a tally.
	listWanted  // clients want it; by MonitoredEpoch
	listRefused // clients want it and the switch refused; by RefusedEpoch
	listIdle    // its monitor has outlived the release time; by MonitoredEpoch
	listUp      // by MonitoredEpoch and VerifiedEpoch
	listDefault // a route point with a default route

	// Groups with only a tally.
	tallyMonitors // by MonitoredEpoch
	tallyDemand   // wanted, or within the release time
	tallyDevices
	tallyCalls
)

// Tally is the size and an order-independent checksum of a set of monitors.
type Tally struct {
	Count int
	Sum   uint64
}

// Add counts a device's monitor, started with the given private data.
func (t *Tally) Add(device string, data []byte) { t.count(1, monitorSum(0, device, data)) }

// Remove undoes Add.
func (t *Tally) Remove(device string, data []byte) { t.count(-1, monitorSum(0, device, data)) }

func (t *Tally) count(by int, sum uint64) { t.Count, t.Sum = t.Count+by, t.Sum+uint64(by)*sum }

func monitorSum(kind byte, device string, data []byte) uint64 {
	var b [64]byte
	return hashOf(kind, append(append(append(b[:0], device...), sep...), data...))
}

// place is a device's membership in one group.
type place struct {
	list          list
	first, second uint64
	sum           uint64
}

type places [6]place

func placesOf(d *Device, wanted bool) (p places) {
	if d == nil {
		return p
	}
	switch {
	case wanted && d.Refused:
		p[0] = place{list: listRefused, first: d.RefusedEpoch}
	case wanted:
		p[0] = place{list: listWanted, first: d.MonitoredEpoch}
	case d.ReleaseMs == 0 && d.MonitoredEpoch != 0:
		p[0] = place{list: listIdle, first: d.MonitoredEpoch}
	}
	sum := monitorSum(0, d.Id, d.MonitorData)
	if d.MonitoredEpoch != 0 {
		p[1] = place{list: listUp, first: d.MonitoredEpoch, second: d.VerifiedEpoch}
		p[2] = place{list: tallyMonitors, first: d.MonitoredEpoch, sum: sum}
	}
	if wanted {
		p[3] = place{list: tallyDemand, sum: sum}
	} else if d.ReleaseMs != 0 {
		p[3] = place{list: tallyDemand, sum: monitorSum(1, d.Id, d.MonitorData)}
	}
	if d.Kind == fsmpb.DeviceKind_ROUTE_POINT && d.DefaultRoute != "" {
		p[4] = place{list: listDefault}
	}
	p[5] = place{list: tallyDevices}
	return p
}

// groupKey is the key of a group, or with fewer than two epochs the prefix of several.
func groupKey(sw string, l list, epochs ...uint64) string {
	var b [64]byte
	k := append(append(append(b[:0], sw...), sep...), byte(l))
	for _, e := range epochs {
		k = binary.BigEndian.AppendUint64(k, e)
	}
	return string(k)
}

// move takes a device from one set of groups to another.
func (s *data) move(sw, id string, from, to places) {
	for i := range from {
		if from[i] != to[i] {
			s.enrol(sw, id, from[i], -1)
			s.enrol(sw, id, to[i], 1)
		}
	}
}

// enrol adds a member to a group (by 1) or removes it (by -1).
func (s *data) enrol(sw, id string, p place, by int) {
	if p.list == listNone {
		return
	}
	k := groupKey(sw, p.list, p.first, p.second)
	t := s.tallies.at(k)
	if t.count(by, p.sum); t.Count == 0 {
		s.tallies.delete(k)
	} else {
		s.tallies.put(k, t)
	}
	switch {
	case p.list >= tallyMonitors:
	case by > 0:
		s.roster.put(k+id, deviceKey(sw, id))
	default:
		s.roster.delete(k + id)
	}
}

// watchedChanged moves the devices that are wanted only while their switch is watched as a whole.
func (s *data) watchedChanged(sw string, watched bool) {
	for _, d := range under(&s.devices.tree, sw+sep) {
		if d.Monitors == 0 && d.Provisioned {
			s.move(sw, d.Id, placesOf(d, !watched), placesOf(d, watched))
		}
	}
}

// members yields the devices of the groups under a prefix. It reports whether to go on.
func (s *data) members(prefix string, yield func(*Device) bool) bool {
	for _, k := range under(&s.roster, prefix) {
		if !yield(s.devices.at(k)) {
			return false
		}
	}
	return true
}

// membersBut is members without the groups under another prefix, which cost nothing.
func (s *data) membersBut(prefix, but string, yield func(*Device) bool) bool {
	for group := range under(&s.tallies, prefix) {
		if !strings.HasPrefix(group, but) && !s.members(group, yield) {
			return false
		}
	}
	return true
}

// Unwatched yields the devices of a switch whose upstream monitor is not as it
// should be in the switch's present epoch: wanted and not up, or up and due for
// release.
func (s *State) Unwatched(sw string) iter.Seq[*Device] {
	return func(yield func(*Device) bool) {
		now := s.switches.at(sw)
		_ = now.GetEpoch() != 0 &&
			s.membersBut(groupKey(sw, listWanted), groupKey(sw, listWanted, MonitorEpoch(now)), yield) &&
			s.membersBut(groupKey(sw, listRefused), groupKey(sw, listRefused, now.Epoch), yield) &&
			s.members(groupKey(sw, listIdle, MonitorEpoch(now)), yield)
	}
}

// Unverified yields the watched devices of a switch that wait for a snapshot.
func (s *State) Unverified(sw string) iter.Seq[*Device] {
	return func(yield func(*Device) bool) {
		now := s.switches.at(sw)
		s.membersBut(groupKey(sw, listUp, MonitorEpoch(now)), groupKey(sw, listUp, MonitorEpoch(now), now.GetEpoch()), yield)
	}
}

// Refused yields the devices of a switch that clients monitor, and that the switch
// refused to monitor in its present epoch.
func (s *State) Refused(sw string) iter.Seq[*Device] {
	return func(yield func(*Device) bool) {
		if epoch := s.epochOf(sw); epoch != 0 {
			s.members(groupKey(sw, listRefused, epoch), yield)
		}
	}
}

// DefaultRouted yields the route points of a switch that have a default route.
func (s *State) DefaultRouted(sw string) iter.Seq[*Device] {
	return func(yield func(*Device) bool) { s.members(groupKey(sw, listDefault), yield) }
}

// MonitoredIn yields the devices of a switch with a given MonitoredEpoch.
func (s *State) MonitoredIn(sw string, epoch uint64) iter.Seq[*Device] {
	return func(yield func(*Device) bool) { s.members(groupKey(sw, listUp, epoch), yield) }
}

// MonitorsIn is the tally of the devices that MonitoredIn yields.
func (s *State) MonitorsIn(sw string, epoch uint64) Tally {
	return s.tallies.at(groupKey(sw, tallyMonitors, epoch, 0))
}

// Demand changes whenever a device of the switch becomes wanted, unwanted or released, or its
// clients want other private data in its MonitorStart.
func (s *State) Demand(sw string) Tally { return s.tallies.at(groupKey(sw, tallyDemand, 0, 0)) }

// Census is the size of one switch's state.
type Census struct{ Devices, Monitored, Unverified, Calls int }

// Census counts a switch's objects in constant time.
func (s *State) Census(sw string) Census {
	now := s.switches.at(sw)
	count := func(l list, first, second uint64) int { return s.tallies.at(groupKey(sw, l, first, second)).Count }
	monitored := count(tallyMonitors, MonitorEpoch(now), 0)
	return Census{
		Devices: count(tallyDevices, 0, 0), Calls: count(tallyCalls, 0, 0),
		Monitored: monitored, Unverified: monitored - count(listUp, MonitorEpoch(now), now.GetEpoch()),
	}
}

// UnverifiedCount is the number of devices that wait for a snapshot.
func (s *State) UnverifiedCount() (n int) {
	for sw := range s.Switches() {
		n += s.Census(sw.Name).Unverified
	}
	return n
}
