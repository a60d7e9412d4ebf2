package state

import "github.com/holdline/holdline/fsm/fsmpb"

// DepartedName is the term of the departed calls that had a switch's call ID on a link.
func DepartedName(link, call string) Term { return Term{link, call, asDepartedName} }

// eachDepartureTerm passes the terms of a tombstone's departure and its call's ID to f. b may be nil.
func eachDepartureTerm(b *fsmpb.Tombstone, f func(Term, uint64)) {
	p := b.GetDeparture()
	for _, n := range p.GetNames() {
		f(DepartedName(n.Link, n.Call), b.Call)
	}
	for _, linkage := range p.GetLinkages() {
		f(LinkageTrait(b.Switch, linkage), b.Call)
	}
	for _, caller := range p.GetCallers() {
		f(PartyTrait(b.Switch, AsCaller, DeviceParty(caller)), b.Call)
	}
}

// Departed lists the tombstones whose departures have a DepartedName, a LinkageTrait or a caller's
// PartyTrait, oldest call first. The caller owns the list.
func (s *Data) Departed(term Term) (all []*fsmpb.Tombstone) {
	for _, id := range s.departures.of(term) {
		all = append(all, s.Tombstones.At(id))
	}
	return all
}
