package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A linkage ID says which call this is, whatever link and epoch it comes from. A
// call has one at a time; it keeps those that it had before, and those of the
// calls that went into it, because parties may go on being told under them.

// maxJoined bounds the linkage IDs that a call keeps.
const maxJoined = 64

// CompareLinkage compares two linkage IDs: 1 the same, -1 different, 0 not known.
func CompareLinkage(a, b string) int {
	switch {
	case a == "" || b == "":
		return 0
	case a == b:
		return 1
	}
	return -1
}

// matchLinkage compares a linkage ID with those of a call: 1 it is one of them, -1 it
// is none, 0 not known.
func matchLinkage(c *fsmpb.Call, linkage string) int {
	if a := CompareLinkage(c.GetLinkage(), linkage); a >= 0 {
		return a
	}
	if _, ok := slices.BinarySearch(c.Joined, linkage); ok {
		return 1
	}
	return -1
}

// setLinkage gives a call a linkage ID, unless it has that among others.
func (d *draft) setLinkage(linkage string) {
	switch {
	case linkage == "" || d.c.Linkage == linkage:
		return
	case d.Level >= state.LevelLinkageHistory && d.c.Linkage != "":
		if matchLinkage(d.c, linkage) > 0 {
			return
		}
		d.c.Joined = withLinkage(d.c.Joined, d.c.Linkage)
	}
	d.c.Linkage = linkage
}

// withLinkage adds to a sorted list of linkage IDs.
func withLinkage(list []string, linkage string) []string {
	i, ok := slices.BinarySearch(list, linkage)
	if ok || linkage == "" || len(list) >= maxJoined {
		return list
	}
	return slices.Insert(slices.Clone(list), i, linkage)
}

// joinLinkages gives a call the linkage IDs of one that goes into it.
func (d *draft) joinLinkages(c *fsmpb.Call) {
	if d.Level < state.LevelLinkageHistory {
		return
	}
	for _, l := range append([]string{c.GetLinkage()}, c.GetJoined()...) {
		if l != d.c.Linkage {
			d.c.Joined = withLinkage(d.c.Joined, l)
		}
	}
}

// addJoinedLinkages gives a call the linkage IDs of calls that went into it while nobody
// listened, as far as no live call has them.
func (d *draft) addJoinedLinkages(joined []string) {
	if d.Level < state.LevelLinkageHistory {
		return
	}
	for _, l := range joined {
		if l != d.c.Linkage && len(l) <= state.MaxName && len(d.CallsWithTrait(state.LinkageTrait(d.c.Switch, l))) == 0 {
			d.c.Joined = withLinkage(d.c.Joined, l)
		}
	}
}

// ByLinkage finds the one live call of a switch with a linkage ID; nil if there is
// none, or no telling which.
func (t *Calls) ByLinkage(sw, linkage string) *fsmpb.Call {
	if t.Level < state.LevelLinkageHistory || linkage == "" || len(linkage) > state.MaxName {
		return nil
	}
	if ids := t.CallsWithTrait(state.LinkageTrait(sw, linkage)); len(ids) == 1 {
		return t.Calls.At(ids[0])
	}
	return nil
}

// applyRenaming notes that the switch calls a call otherwise from this event on. It
// does nothing if that is known already, or if the new name is another live
// call's: how calls become one is told by events of their own.
func (src *Source) applyRenaming(from, to, linkage string) {
	link := src.Link.Name
	if from == "" || !state.ValidName(to) || src.Calls.At(src.CallFor(link, to)) != nil {
		return
	}
	c := cmp.Or(src.Calls.At(src.CallFor(link, from)), src.calls.ByLinkage(src.Switch, from))
	if c == nil || src.calls.ByLinkage(src.Switch, linkage) != nil && matchLinkage(c, linkage) <= 0 {
		return
	}
	d := src.edit(c)
	d.setCallID(to)
	d.setLinkage(linkage)
	d.put()
}
