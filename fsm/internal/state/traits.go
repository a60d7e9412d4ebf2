package state

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Traits index live calls by what does not depend on a link's call IDs: the caller, the transferring
// party, whom a switch may name as the caller, and the linkage IDs.
const (
	AsCaller      = "c"
	AsTransferrer = "p"
)

func PartyTrait(sw, as string, p *fsmpb.Party) string {
	if !IsDevice(p) {
		return ""
	}
	return sw + Sep + as + p.Id
}

func LinkageTrait(sw, linkage string) string {
	if linkage == "" {
		return ""
	}
	return sw + Sep + "l" + linkage
}

// traitsOf lists the keys under which a call is found.
func traitsOf(c *fsmpb.Call) []string {
	if c == nil {
		return nil
	}
	list := make([]string, 0, 3+len(c.Joined))
	add := func(trait string) {
		if trait != "" {
			var b [64]byte
			list = append(list, string(padded(append(append(b[:0], trait...), Sep...), c.Id, idDigits)))
		}
	}
	add(PartyTrait(c.Switch, AsCaller, c.Calling))
	if c.Merged {
		add(PartyTrait(c.Switch, AsTransferrer, c.LastRedirection))
	}
	add(LinkageTrait(c.Switch, c.Linkage))
	for _, l := range c.Joined {
		add(LinkageTrait(c.Switch, l))
	}
	return list
}

// sameTraits reports whether two versions of a call have the same traits.
func sameTraits(a, b *fsmpb.Call) bool {
	same := func(p, q *fsmpb.Party) bool { return IsDevice(p) == IsDevice(q) && (!IsDevice(p) || p.Id == q.Id) }
	sameParties := a.Merged == b.Merged && same(a.Calling, b.Calling) && (!a.Merged || same(a.LastRedirection, b.LastRedirection))
	return a.Switch == b.Switch && sameParties && a.Linkage == b.Linkage && slices.Equal(a.Joined, b.Joined)
}

// indexTraits updates the index when a call changes from old to c. Either may be nil.
func (s *Data) indexTraits(old, c *fsmpb.Call) {
	if old != nil && c != nil && sameTraits(old, c) {
		return
	}
	for _, k := range traitsOf(old) {
		s.traits.delete(k)
	}
	for _, k := range traitsOf(c) {
		s.traits.put(k, c.Id)
	}
}

// CallsWithTrait lists the live calls that have a trait, ascending.
func (s *Data) CallsWithTrait(trait string) (ids []uint64) {
	if trait != "" {
		for k, id := range Under(&s.traits, trait+Sep) {
			if len(k) == len(trait)+len(Sep)+idDigits { // otherwise it belongs to a longer trait that contains NUL
				ids = append(ids, id)
			}
		}
	}
	return ids
}
