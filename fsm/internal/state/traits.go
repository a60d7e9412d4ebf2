package state

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Traits index live calls by what does not depend on a link's call IDs: the caller, the transferring
// party, whom a switch may name as the caller, and the linkage IDs.
const (
	AsCaller byte = iota + 1
	AsTransferrer
	asLinkage
	asDepartedName
)

// PartyTrait is the trait of the calls that have a party in a role.
func PartyTrait(sw string, as byte, p *fsmpb.Party) Term {
	if !IsDevice(p) {
		return Term{}
	}
	return Term{sw, p.Id, as}
}

// LinkageTrait is the trait of the calls that have or had a linkage ID.
func LinkageTrait(sw, linkage string) Term {
	if linkage == "" {
		return Term{}
	}
	return Term{sw, linkage, asLinkage}
}

// eachTrait passes a call's traits and its ID to f.
func eachTrait(c *fsmpb.Call, f func(Term, uint64)) {
	if c == nil {
		return
	}
	pass := func(trait Term) {
		if trait != (Term{}) {
			f(trait, c.Id)
		}
	}
	pass(PartyTrait(c.Switch, AsCaller, c.Calling))
	if c.Merged {
		pass(PartyTrait(c.Switch, AsTransferrer, c.LastRedirection))
	}
	pass(LinkageTrait(c.Switch, c.Linkage))
	for _, l := range c.Joined {
		pass(LinkageTrait(c.Switch, l))
	}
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
	eachTrait(old, s.traits.remove)
	eachTrait(c, s.traits.add)
}

// CallsWithTrait lists the live calls that have a trait, ascending. The caller owns the list.
func (s *Data) CallsWithTrait(trait Term) []uint64 { return slices.Clone(s.traits.of(trait)) }
