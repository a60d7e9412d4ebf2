package state

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// callChanged maintains the indexes of calls.
func (s *Data) callChanged(old, c *fsmpb.Call) {
	s.indexTraits(old, c)
	if old == nil {
		s.updateGroup(c.Switch, "", membership{list: tallyCalls}, 1)
	} else if c == nil {
		s.updateGroup(old.Switch, "", membership{list: tallyCalls}, -1)
	}
	s.indexCallIDs(nameOfLive, cmp.Or(c, old).Id, old.GetNames(), c.GetNames())
}

func (s *Data) tombstoneChanged(old, b *fsmpb.Tombstone) {
	s.indexCallIDs(nameOfRetired, cmp.Or(b, old).Call, old.GetNames(), b.GetNames())
	eachDepartureTerm(old, s.departures.remove)
	eachDepartureTerm(b, s.departures.add)
}

// Several calls may have had one switch's call ID. It leads to the newest live one, or else to the
// newest retired one.
const (
	nameOfLive byte = iota
	nameOfRetired
)

// indexCallIDs replaces a call's entries in the index of call IDs.
func (s *Data) indexCallIDs(kind byte, id uint64, old, names []*fsmpb.CallName) {
	if slices.EqualFunc(old, names, func(a, b *fsmpb.CallName) bool { return a.Link == b.Link && a.Call == b.Call }) {
		return
	}
	s.idChanges++
	for _, n := range old {
		s.callIDs.remove(Term{n.Link, n.Call, kind}, id)
	}
	for _, n := range names {
		s.callIDs.add(Term{n.Link, n.Call, kind}, id)
	}
}

// CallFor returns the live or retired call with a switch's call ID on a link, or 0.
func (s *Data) CallFor(link, call string) uint64 {
	for _, kind := range [...]byte{nameOfLive, nameOfRetired} {
		if ids := s.callIDs.of(Term{link, call, kind}); len(ids) > 0 {
			return ids[len(ids)-1]
		}
	}
	return 0
}

// CallsWith scans for a device's live calls, by ID. Use Device.Calls where the device exists.
func (s *Data) CallsWith(sw, device string) []uint64 {
	var ids []uint64
	for id, c := range s.Calls.All() {
		if c.Switch == sw && ConnOf(c, device) != nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// Followers adds to a call's followers the call-type monitors of the devices,
// and leaves out monitors that have ended.
func (s *Data) Followers(c *fsmpb.Call, devices []string) []uint64 {
	out := slices.DeleteFunc(slices.Clone(c.Followers), func(x uint64) bool {
		return s.Monitors.At(x) == nil
	})
	for _, d := range devices {
		for _, xref := range s.callFollowers.of(deviceTerm(c.Switch, d)) {
			if !s.Monitors.At(xref).Pending {
				out = append(out, xref)
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// MergeFollowers unites the followers of two merged calls.
func MergeFollowers(a, b []uint64) []uint64 {
	out := slices.Concat(a, b)
	slices.Sort(out)
	return slices.Compact(out)
}
