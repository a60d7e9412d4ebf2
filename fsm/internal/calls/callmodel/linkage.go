package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A linkage ID identifies a call on every link and in every epoch. A call has one at a time. It also
// keeps its earlier ones and those of calls that merged into it, because some parties' events may
// still carry them.

// maxJoined bounds the linkage IDs that a call keeps.
const maxJoined = 64

// CompareLinkage compares two linkage IDs: 1 equal, -1 different, 0 if one is missing.
func CompareLinkage(a, b string) int {
	switch {
	case a == "" || b == "":
		return 0
	case a == b:
		return 1
	}
	return -1
}

// matchLinkage is CompareLinkage with all linkage IDs of a call.
func matchLinkage(c *fsmpb.Call, linkage string) int {
	if a := CompareLinkage(c.GetLinkage(), linkage); a >= 0 {
		return a
	}
	if _, ok := slices.BinarySearch(c.Joined, linkage); ok {
		return 1
	}
	return -1
}

// setLinkage gives a call a linkage ID, unless it is one of its earlier ones.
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

// joinLinkages gives a call the linkage IDs of one that merges into it.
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

// addJoinedLinkages gives a call a snapshot's linkage IDs of merged calls, except those that a live
// call has.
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

// ByLinkage returns the switch's only live call with a linkage ID, or nil.
func (t *Calls) ByLinkage(sw, linkage string) *fsmpb.Call {
	if t.Level < state.LevelLinkageHistory || linkage == "" || len(linkage) > state.MaxName {
		return nil
	}
	if ids := t.CallsWithTrait(state.LinkageTrait(sw, linkage)); len(ids) == 1 {
		return t.Calls.At(ids[0])
	}
	return nil
}

// applyRenaming records that the switch has changed a call's ID. It ignores a new ID that a live
// call already has, because mergers have events of their own.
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
