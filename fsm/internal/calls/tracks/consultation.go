package tracks

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/identity"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A consultation depends on its primary call, the one that its device holds. After a gap, only a Held event
// or that device's snapshot shows which call that is.

// lacksPrimary reports whether a row starts a consultation whose primary call is in doubt. A phone that
// consults by itself only holds and dials, so its events have no such cause.
func (t *Tracks) lacksPrimary(src *callmodel.Source, r *row) bool {
	e := r.Fact.GetCall()
	if !callmodel.Originates(e.GetType()) || !src.InGap(r.Device) || t.Level < state.LevelVerifiedInheritance {
		return false
	}
	d, _ := t.DeviceByID(src.Switch, r.Device)
	isCertain := func(id uint64) bool { return callmodel.MayInheritFrom(t.Data, d, t.Calls.At(id)) }
	isHeld := func(id uint64) bool {
		return state.ConnOf(t.Calls.At(id), d.Id).GetState() == fsmpb.ConnectionState_HOLD
	}
	consults := e.Cause == callmodel.CauseConsultation || slices.ContainsFunc(d.Calls, isHeld)
	return consults && !slices.ContainsFunc(d.Calls, isCertain)
}

// findPrimary looks for a consultation's primary call in the later rows. It returns that call, or 0 if
// they show none or several, or else the devices whose snapshots are still needed.
func (p *pass) findPrimary(r *row, later []*row) (call uint64, awaited []string) {
	if p.awaitsSnapshot(r.Device) {
		return 0, []string{r.Device}
	}
	ids := p.answeredBefore(r, later)
	if len(ids) != 1 {
		return 0, nil
	}
	for _, k := range p.tracks {
		if k.ID == ids[0] && k.waits() {
			return 0, k.awaited
		}
	}
	c := p.Calls.At(p.CallFor(p.src.Link.Name, ids[0]))
	if !p.src.IsCurrentID(c, ids[0]) {
		return 0, nil
	}
	return c.Id, nil
}

// answeredBefore lists the IDs of the other calls in which a row's device may have been connected or on hold,
// according to its later events and its snapshot. It returns nil without a snapshot.
func (p *pass) answeredBefore(r *row, later []*row) (ids []string) {
	unanswered := []string{r.Fact.GetCall().Subject.GetCall()}
	add := func(id string) {
		if id != "" && !slices.Contains(unanswered, id) {
			ids = withName(ids, id)
		}
	}
	for _, next := range later {
		switch e, s := next.Fact.GetCall(), next.Fact.GetDeviceSnapshot(); {
		case next.Device != r.Device:
		case s.GetCallsKnown() && !p.isOutdated(next):
			for _, c := range s.Calls {
				if c.GetState() != fsmpb.ConnectionState_ALERTING && c.GetState() != fsmpb.ConnectionState_NULL {
					add(c.Call)
				}
			}
			return ids
		case callmodel.IsMerger(e.GetType()):
			add(e.Subject.GetCall())
			add(e.SecondaryOld.GetCall())
			unanswered = append(unanswered, callmodel.ResultCallID(e))
		case callmodel.CanStartCall(e.GetType()) && p.src.PlainSubjectOf(e) == r.Device:
			unanswered = append(unanswered, e.Subject.GetCall())
		default:
			add(e.GetSubject().GetCall())
		}
	}
	return nil
}

// isStaleConsultation reports whether an orphan has a primary call's data, and only its parties can pair it
// with a track. An agent may have consulted the same colleague about the next customer.
func (p *pass) isStaleConsultation(k *track, o *identity.Orphan) bool {
	inherited := p.orphans[o.Call].model.GetConsultedFrom() != 0 && !o.Merged
	return inherited && !slices.Contains(o.Linkages, k.Linkage) && !o.Continuous && p.Level >= state.LevelVerifiedInheritance
}

// concernsAnotherCustomer reports whether a track, or a call that the consulting device holds, has external
// numbers of which none was in a stale consultation's primary call.
func (p *pass) concernsAnotherCustomer(k *track, o *identity.Orphan) bool {
	holds := func(party identity.Party) bool {
		return party.Name == o.Calling && party.State == fsmpb.ConnectionState_HOLD
	}
	var customers []string
	for _, other := range p.tracks {
		if other == k || slices.ContainsFunc(other.Parties, holds) {
			customers = append(customers, p.externalNumbers(other)...)
		}
	}
	customers = slices.DeleteFunc(customers, func(name string) bool { return o.Has(name) || name == o.Called })
	primary := p.orphans[o.Call].model.ConsultedFrom
	parties := slices.Concat(p.Calls.At(primary).GetConnections(), p.Tombstones.At(primary).GetGone())
	wasParty := func(name string) bool { return state.HasDevice(parties, name) }
	return len(customers) > 0 && !slices.ContainsFunc(customers, wasParty)
}

// replacesCustomer reports whether a track has an external number, but none of an orphan's external parties.
// A DN that they share then shows no merger, which would give the orphan's data to another customer.
func (p *pass) replacesCustomer(k *track, o *identity.Orphan) bool {
	if p.Level < state.LevelVerifiedInheritance {
		return false
	}
	customers := slices.DeleteFunc(slices.Clone(o.Parties), func(party identity.Party) bool { return party.DN })
	stays := func(party identity.Party) bool {
		return k.Has(party.Name) || k.Has(party.Alias) || k.Calling == party.Name
	}
	return len(customers) > 0 && !slices.ContainsFunc(customers, stays) && len(p.externalNumbers(k)) > 0
}

// externalNumbers lists a track's external parties, except those that it names by a trunk.
func (p *pass) externalNumbers(k *track) []string {
	names := []string{k.Calling}
	for _, party := range k.Parties {
		names = append(names, party.Name)
	}
	return slices.DeleteFunc(names, func(name string) bool {
		return name == "" || strings.Trim(name, "+0123456789") != "" || !p.External(p.src.Switch, name)
	})
}
