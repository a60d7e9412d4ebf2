package state

import (
	"encoding/binary"
	"iter"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// The roster groups each switch's devices by what the link has to do for them. A group is keyed
// by the epochs stored in its devices, never by the switch's present epoch. A claim therefore
// moves no device: it only changes which groups the readers select.

// groupKind is a kind of group.
type groupKind byte

const (
	listNone groupKind = iota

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
	return hashOf(kind, append(append(append(b[:0], device...), Sep...), data...))
}

// membership is a device's membership in one group.
type membership struct {
	list          groupKind
	first, second uint64
	sum           uint64
}

type memberships [6]membership

func membershipsOf(d *fsmpb.Device, wanted bool) (p memberships) {
	if d == nil {
		return p
	}
	switch {
	case wanted && d.Refused:
		p[0] = membership{list: listRefused, first: d.RefusedEpoch}
	case wanted:
		p[0] = membership{list: listWanted, first: d.MonitoredEpoch}
	case d.ReleaseMs == 0 && d.MonitoredEpoch != 0:
		p[0] = membership{list: listIdle, first: d.MonitoredEpoch}
	}
	sum := monitorSum(0, d.Id, d.MonitorData)
	if d.MonitoredEpoch != 0 {
		p[1] = membership{list: listUp, first: d.MonitoredEpoch, second: d.VerifiedEpoch}
		p[2] = membership{list: tallyMonitors, first: d.MonitoredEpoch, sum: sum}
	}
	if wanted {
		p[3] = membership{list: tallyDemand, sum: sum}
	} else if d.ReleaseMs != 0 {
		p[3] = membership{list: tallyDemand, sum: monitorSum(1, d.Id, d.MonitorData)}
	}
	if d.Kind == fsmpb.DeviceKind_ROUTE_POINT && d.DefaultRoute != "" {
		p[4] = membership{list: listDefault}
	}
	p[5] = membership{list: tallyDevices}
	return p
}

// groupKey is the key of a group, or with fewer than two epochs the prefix of several.
func groupKey(sw string, l groupKind, epochs ...uint64) string {
	var b [64]byte
	k := append(append(append(b[:0], sw...), Sep...), byte(l))
	for _, e := range epochs {
		k = binary.BigEndian.AppendUint64(k, e)
	}
	return string(k)
}

// regroup takes a device from one set of groups to another.
func (s *Data) regroup(sw, id string, from, to memberships) {
	for i := range from {
		if from[i] != to[i] {
			s.updateGroup(sw, id, from[i], -1)
			s.updateGroup(sw, id, to[i], 1)
		}
	}
}

// updateGroup adds a member to a group (by 1) or removes it (by -1).
func (s *Data) updateGroup(sw, id string, p membership, by int) {
	if p.list == listNone {
		return
	}
	k := groupKey(sw, p.list, p.first, p.second)
	t := s.tallies.At(k)
	if t.count(by, p.sum); t.Count == 0 {
		s.tallies.delete(k)
	} else {
		s.tallies.put(k, t)
	}
	switch {
	case p.list >= tallyMonitors:
	case by > 0:
		s.roster.put(k+id, DeviceKey(sw, id))
	default:
		s.roster.delete(k + id)
	}
}

// watchedChanged moves the devices that are wanted only while their switch is watched as a whole.
func (s *Data) watchedChanged(sw string, watched bool) {
	for _, d := range RowsUnder(&s.Devices, sw+Sep) {
		if d.Monitors == 0 && d.Provisioned {
			s.regroup(sw, d.Id, membershipsOf(d, !watched), membershipsOf(d, watched))
		}
	}
}

// members yields the devices of the groups under a prefix. It reports whether to go on.
func (s *Data) members(prefix string, yield func(*fsmpb.Device) bool) bool {
	return s.membersExcept(prefix, "", yield)
}

// membersExcept is members without the groups under another prefix, if that is not empty. The
// tallies are few and list only groups with members, so the other groups cost nothing.
func (s *Data) membersExcept(prefix, but string, yield func(*fsmpb.Device) bool) bool {
	for group := range Under(&s.tallies, prefix) {
		if but != "" && strings.HasPrefix(group, but) {
			continue
		}
		for _, k := range Under(&s.roster, group) {
			if !yield(s.Devices.At(k)) {
				return false
			}
		}
	}
	return true
}

// Unwatched yields a switch's devices whose monitor must be started or stopped in the present epoch.
func (s *Data) Unwatched(sw string) iter.Seq[*fsmpb.Device] {
	return func(yield func(*fsmpb.Device) bool) {
		now := s.Switches.At(sw)
		_ = now.GetEpoch() != 0 &&
			s.membersExcept(groupKey(sw, listWanted), groupKey(sw, listWanted, MonitorEpoch(now)), yield) &&
			s.membersExcept(groupKey(sw, listRefused), groupKey(sw, listRefused, now.Epoch), yield) &&
			s.members(groupKey(sw, listIdle, MonitorEpoch(now)), yield)
	}
}

// Refused yields the devices of a switch that clients monitor, and that the switch
// refused to monitor in its present epoch.
func (s *Data) Refused(sw string) iter.Seq[*fsmpb.Device] {
	return func(yield func(*fsmpb.Device) bool) {
		if epoch := s.EpochOf(sw); epoch != 0 {
			s.members(groupKey(sw, listRefused, epoch), yield)
		}
	}
}

// DefaultRouted yields the route points of a switch that have a default route.
func (s *Data) DefaultRouted(sw string) iter.Seq[*fsmpb.Device] {
	return func(yield func(*fsmpb.Device) bool) { s.members(groupKey(sw, listDefault), yield) }
}

// MonitoredIn yields the devices of a switch with a given MonitoredEpoch.
func (s *Data) MonitoredIn(sw string, epoch uint64) iter.Seq[*fsmpb.Device] {
	return func(yield func(*fsmpb.Device) bool) { s.members(groupKey(sw, listUp, epoch), yield) }
}

// MonitorsIn is the tally of the devices that MonitoredIn yields.
func (s *Data) MonitorsIn(sw string, epoch uint64) Tally {
	return s.tallies.At(groupKey(sw, tallyMonitors, epoch, 0))
}

// Demand changes whenever a device of the switch becomes wanted, unwanted or released, or its
// clients want other private data in its MonitorStart.
func (s *Data) Demand(sw string) Tally { return s.tallies.At(groupKey(sw, tallyDemand, 0, 0)) }

// WantedMonitors counts the wanted monitors of a switch that run or are being started. Those that the
// switch has refused or ignored do not count.
func (s *Data) WantedMonitors(sw string) int {
	if !s.LinkUp(sw) {
		return 0
	}
	n := s.tallies.At(groupKey(sw, listWanted, MonitorEpoch(s.Switches.At(sw)), 0)).Count
	for d := range s.Unwatched(sw) {
		if s.Wanted(d) && !d.Refused && d.Silent == 0 {
			n++
		}
	}
	return n
}

// Census is the size of one switch's state.
type Census struct{ Devices, Monitored, Unverified, Calls int }

// Census counts a switch's objects in constant time.
func (s *Data) Census(sw string) Census {
	now := s.Switches.At(sw)
	count := func(l groupKind, first, second uint64) int { return s.tallies.At(groupKey(sw, l, first, second)).Count }
	return Census{
		Devices: count(tallyDevices, 0, 0), Calls: count(tallyCalls, 0, 0),
		Monitored: count(tallyMonitors, MonitorEpoch(now), 0), Unverified: s.countUnverified(sw),
	}
}

// UnverifiedCount is the number of devices that wait for a snapshot.
func (s *Data) UnverifiedCount() (n int) {
	for sw := range s.Switches.Values() {
		n += s.Census(sw.Name).Unverified
	}
	return n
}

// ResyncSteps yields the remaining steps of each device: a monitor and a snapshot, or only a snapshot.
// A device whose MonitorStart the switch ignores has none, because no repair is in sight.
func (s *Data) ResyncSteps(sw string) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for range s.Unverified(sw) {
			if !yield(1) {
				return
			}
		}
		for d := range s.Unwatched(sw) {
			if s.Wanted(d) && d.Silent == 0 && !yield(2) {
				return
			}
		}
	}
}

// CountResyncSteps sums ResyncSteps.
func (s *Data) CountResyncSteps(sw string) (n uint32) {
	for steps := range s.ResyncSteps(sw) {
		n += steps
	}
	return n
}
