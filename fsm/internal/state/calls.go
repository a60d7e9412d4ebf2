package state

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// callChanged keeps by what a call is found.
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
}

// A name may have been of several calls. It leads to the newest live one, else to the
// newest retired one.
const (
	nameOfLive    = "1"
	nameOfRetired = "0"
)

// indexCallIDs gives a call other names.
func (s *Data) indexCallIDs(kind string, id uint64, old, names []*fsmpb.CallName) {
	if slices.EqualFunc(old, names, func(a, b *fsmpb.CallName) bool { return a.Link == b.Link && a.Call == b.Call }) {
		return
	}
	s.callIDChanges++
	for _, n := range old {
		s.callIDs.delete(callIDKey(n, kind, id))
	}
	for _, n := range names {
		s.callIDs.put(callIDKey(n, kind, id), id)
	}
}

// callIDKey is what a link calls a call, and the call that bears the name.
func callIDKey(n *fsmpb.CallName, kind string, id uint64) string {
	var b [96]byte
	name := append(append(append(append(b[:0], n.Link...), Sep...), n.Call...), Sep...)
	return string(padded(append(name, kind...), id, idDigits))
}

// CallFor finds the call that a link names so, live or retired; 0 if there is none.
func (s *Data) CallFor(link, call string) (id uint64) {
	var b [96]byte
	name := append(append(append(append(b[:0], link...), Sep...), call...), Sep...)
	s.callIDs.m.Descend(string(append(name, nameOfLive+":"...)), func(k string, bearer uint64) bool { // ':' sorts after the digits
		if strings.HasPrefix(k, string(name)) {
			id = bearer
		}
		return false
	})
	return id
}

// CallsWith lists the live calls in which a device has a part, ascending: for a
// device that was not in the state until now.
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
		for m := range s.MonitorsOn(c.Switch, d) {
			if m.Type == fsmpb.MonitorType_CALL_TYPE && !m.Pending {
				out = append(out, m.Xref)
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// MergeFollowers unites the followers of two calls that became one.
func MergeFollowers(a, b []uint64) []uint64 {
	out := slices.Concat(a, b)
	slices.Sort(out)
	return slices.Compact(out)
}
