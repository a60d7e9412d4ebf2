package fsm

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// calls are the live calls, and what remains of those that ended.
type calls struct {
	*txn
	*table[uint64, *Call]
}

func (t calls) put(c *Call) {
	c.Version, c.ChangedMs = t.index, t.timeMS
	t.table.put(c)
}

func (t calls) edit(c *Call, change func(*Call)) {
	c = copyCall(c)
	change(c)
	t.put(c)
}

// callChanged keeps by what a call is found.
func (s *data) callChanged(old, c *Call) {
	s.trace(old, c)
	if old == nil {
		s.enrol(c.Switch, "", place{list: tallyCalls}, 1)
	} else if c == nil {
		s.enrol(old.Switch, "", place{list: tallyCalls}, -1)
	}
	s.name(nameOfLive, cmp.Or(c, old).Id, old.GetNames(), c.GetNames())
}

func (s *data) tombstoneChanged(old, b *Tombstone) {
	s.name(nameOfRetired, cmp.Or(b, old).Call, old.GetNames(), b.GetNames())
}

// entomb remembers a call that ended.
func (t calls) entomb(b *Tombstone) {
	t.tombstones.put(b)
	t.setDeadline(fsmpb.DeadlineKind_TOMBSTONE, decimal(b.Call), b.DueMs)
}

// forget drops what remains of a call.
func (t calls) forget(id uint64) {
	t.tombstones.delete(id)
	t.clearDeadline(fsmpb.DeadlineKind_TOMBSTONE, decimal(id))
}

func decimal(id uint64) string { return strconv.FormatUint(id, 10) }

// A name may have been of several calls. It leads to the newest live one, else to the
// newest retired one.
const (
	nameOfLive    = "1"
	nameOfRetired = "0"
)

// name gives a call other names.
func (s *data) name(kind string, id uint64, old, names []*fsmpb.CallName) {
	if slices.EqualFunc(old, names, func(a, b *fsmpb.CallName) bool { return a.Link == b.Link && a.Call == b.Call }) {
		return
	}
	s.renames++
	for _, n := range old {
		s.names.delete(bearerKey(n, kind, id))
	}
	for _, n := range names {
		s.names.put(bearerKey(n, kind, id), id)
	}
}

// bearerKey is what a link calls a call, and the call that bears the name.
func bearerKey(n *fsmpb.CallName, kind string, id uint64) string {
	var b [96]byte
	name := append(append(append(append(b[:0], n.Link...), sep...), n.Call...), sep...)
	return string(padded(append(name, kind...), id, idDigits))
}

// named finds the call that a link names so, live or retired; 0 if there is none.
func (s *data) named(link, call string) (id uint64) {
	var b [96]byte
	name := append(append(append(append(b[:0], link...), sep...), call...), sep...)
	s.names.m.Descend(string(append(name, nameOfLive+":"...)), func(k string, bearer uint64) bool { // ':' sorts after the digits
		if strings.HasPrefix(k, string(name)) {
			id = bearer
		}
		return false
	})
	return id
}

// idDigits is the length of an idKey.
const idDigits = 20

// idKey writes an ID so that texts sort as the IDs do.
func idKey(id uint64) string { return string(padded(nil, id, idDigits)) }

// padded appends a number with zeros before it, up to a width: Apply writes keys
// for each event.
func padded(b []byte, n uint64, width int) []byte {
	var digits [20]byte
	text := strconv.AppendUint(digits[:0], n, 10)
	for range width - len(text) {
		b = append(b, '0')
	}
	return append(b, text...)
}

// copyCall copies a call so that the copy can be changed; its lists are replaced,
// never changed.
func copyCall(c *Call) *Call {
	return &Call{
		Id: c.Id, Switch: c.Switch, Names: c.Names, Linkage: c.Linkage,
		Connections: c.Connections, Calling: c.Calling, Called: c.Called, LastRedirection: c.LastRedirection,
		Data: c.Data, BeganMs: c.BeganMs, ChangedMs: c.ChangedMs, Version: c.Version,
		Recent: c.Recent, Followers: c.Followers, LinkedTo: c.LinkedTo, Epoch: c.Epoch,
		Late: c.Late, NoControl: c.NoControl, Gone: c.Gone, ConsultedFrom: c.ConsultedFrom,
		Answered: c.Answered, Joined: c.Joined, Merged: c.Merged, Sites: c.Sites, Withheld: c.Withheld,
	}
}
