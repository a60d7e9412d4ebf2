package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A call that outlives linger returns as a new call of the model. Call.LinkedTo cannot name its record:
// it misses a call whose ID has changed, and takes another caller's call that has the same ID. So the
// suspended records are ranked by their evidence. Without linkage IDs, a redial to the same DN cannot be
// told from a call that continues.

// rank is the strength of the evidence that a call continues a suspended record.
type rank int

const (
	unrelated       rank = iota
	absorbed             // the record's external party was transferred or conferenced into the call
	sameID               // the switch's call ID is the same, and a party
	witnessed            // the same caller and callee, or two parties in common
	witnessedWithID      // both
	proven               // the linkage ID is the same
)

// exclusive reports whether a call can continue only one record with this evidence.
func (r rank) exclusive() bool { return r != absorbed && r != proven }

// candidate is a suspended record and a live call that may continue it.
type candidate struct {
	old, call uint64
	rank      rank
}

// callFoundBy returns the call of a feed record that cannot be a call's start, or 0.
func callFoundBy(x *fsmpb.Record) uint64 {
	switch ch := x.GetCall(); {
	case ch == nil:
		return x.GetUnsynced().GetCall()
	case ch.Reconstructed || !callmodel.CanStartCall(ch.Type):
		return ch.Call
	}
	return 0
}

// linkSuccessors ends the suspended records that the command's calls continue. A pair is taken if it is
// strictly the best for both.
func (t *Journals) linkSuccessors() {
	all := t.candidates()
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(b.rank, a.rank) })
	continued := make(map[uint64]bool) // never ranged over
	for _, x := range all {
		rival := func(o candidate) bool {
			return o != x && o.rank >= x.rank && (o.old == x.old || o.call == x.call && x.rank.exclusive())
		}
		if slices.ContainsFunc(all, rival) {
			continue
		}
		old, c := edit(t.Data, t.get(x.old), t.Now()), t.get(x.call)
		r := edit(t.Data, c, lastChange(c))
		if !continued[x.call] || x.rank == absorbed {
			r.continueFrom(old.CallRecord)
		}
		r.keepWithheld(old.Withheld)
		r.continueVisits(old)
		r.takeReferences(old.CallRecord)
		continued[x.call] = true
		t.put(r)
		old.Into, old.Outcome, old.HungUpBy = x.call, fsmpb.CallRecord_TRANSFERRED, ""
		t.end(old)
	}
}

// candidates ranks the command's calls against the suspended records with which they share a party.
func (t *Journals) candidates() (all []candidate) {
	var ids []uint64
	for _, id := range t.touched {
		if r := t.get(id); r != nil && t.hasSuspended(r.Switch) && t.LinkUp(r.Switch) && !r.Suspended && t.Calls.At(id) != nil {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		c, now := t.Calls.At(id), t.get(id)
		olds := []uint64{c.LinkedTo}
		if state.IsDevice(c.Calling) {
			olds = slices.AppendSeq(olds, t.SuspendedAt(c.Switch, c.Calling.Id))
		}
		for _, p := range presentParties(now) {
			if !p.Queue { // all of its callers share it
				olds = slices.AppendSeq(olds, t.SuspendedAt(c.Switch, p.Device))
			}
		}
		slices.Sort(olds)
		for _, old := range slices.Compact(olds) {
			if r := t.get(old); r.GetSuspended() {
				if rank := rankOf(r, t.Tombstones.At(old), c, now.Found); rank != unrelated {
					all = append(all, candidate{old, id, rank})
				}
			}
		}
	}
	return all
}

// rankOf compares a suspended record and its call's tombstone, which may be nil, with a live call. found
// means that the start of that call was not seen.
func rankOf(old *fsmpb.CallRecord, was *fsmpb.Tombstone, c *fsmpb.Call, found bool) rank {
	linkage := callmodel.CompareLinkage(was.GetLinkage(), c.Linkage)
	if linkage > 0 || slices.Contains(c.Joined, was.GetLinkage()) {
		return proven
	}
	r := unrelated
	if linkage == 0 && !contradicts(old, was, c) {
		r = resemblance(old, was, c)
	}
	switch {
	case found && r == unrelated && absorbs(c, old):
		return absorbed
	case found, r == witnessedWithID && old.AnsweredBy == "": // a waiting call starts again at each device
		return r
	}
	return unrelated
}

// contradicts reports whether a call has another caller than a record, or rings where that was answered.
func contradicts(old *fsmpb.CallRecord, was *fsmpb.Tombstone, c *fsmpb.Call) bool {
	caller := cmp.Or(was.GetCalling(), old.Calling)
	another := caller != "" && state.IsDevice(c.Calling) && c.Calling.Id != caller && c.Calling.Id != old.Calling
	for _, p := range old.Parties {
		if was.GetMerged() && state.IsParty(c.Calling, p.Device) {
			another = false // after a merger, switches name one caller or another
		}
		talked := p.State == fsmpb.ConnectionState_CONNECTED || p.State == fsmpb.ConnectionState_HOLD
		if talked && old.AnsweredBy != "" && state.ConnOf(c, p.Device).GetState() == fsmpb.ConnectionState_ALERTING {
			return true
		}
	}
	return another
}

// resemblance ranks what a call and a record have in common apart from linkage IDs.
func resemblance(old *fsmpb.CallRecord, was *fsmpb.Tombstone, c *fsmpb.Call) rank {
	parties, common, externalCaller := presentParties(old), 0, false
	for _, p := range parties {
		if !p.Queue && state.ConnOf(c, p.Device) != nil {
			common++
		}
		externalCaller = externalCaller || !p.Dn && state.IsParty(c.Calling, p.Device)
	}
	hasID := slices.ContainsFunc(was.GetNames(), func(a *fsmpb.CallName) bool {
		return slices.ContainsFunc(c.Names, func(b *fsmpb.CallName) bool { return a.Call == b.Call })
	})
	sameCallee := state.IsParty(c.Called, old.Called)
	otherCallee := !sameCallee && state.IsDevice(c.Called) && old.Called != ""
	otherFarEnd := len(parties) > 1 && len(c.Connections) > 1
	switch same := common > 1 || sameCallee && state.IsParty(c.Calling, old.Calling); {
	case same && hasID:
		return witnessedWithID
	case same:
		return witnessed
	case hasID && (externalCaller || !otherCallee && !otherFarEnd):
		return sameID
	}
	return unrelated
}

// absorbs reports whether a call is a consultation that a record's external party has joined unseen.
func absorbs(c *fsmpb.Call, old *fsmpb.CallRecord) bool {
	consulted := func(p *fsmpb.CallParty) bool { return p.Dn && state.IsParty(c.Calling, p.Device) }
	joined := func(p *fsmpb.CallParty) bool {
		return !p.Dn && state.ConnOf(c, p.Device) != nil && !state.IsParty(c.Called, p.Device)
	}
	parties := presentParties(old)
	return slices.ContainsFunc(parties, consulted) && slices.ContainsFunc(parties, joined)
}

// continueFrom gives a record what its predecessor knows of the call's start, which a snapshot may lack.
func (r record) continueFrom(old *fsmpb.CallRecord) {
	r.Found, r.Gap = false, true
	r.Calling, r.Called, r.CallingName = cmp.Or(old.Calling, r.Calling), cmp.Or(old.Called, r.Called), cmp.Or(old.CallingName, r.CallingName)
	r.Direction, r.Queue, r.CallingWithheld = old.Direction, cmp.Or(r.Queue, old.Queue), r.CallingWithheld || old.CallingWithheld
	r.ConsultedFrom, r.DirectionFinal = old.ConsultedFrom, old.DirectionFinal
	if old.AnsweredBy == "" {
		return
	}
	if r.AnsweredBy == "" && !r.waiting() {
		r.Outcome = fsmpb.CallRecord_ANSWERED
	}
	r.AnsweredBy, r.Agent, r.AnsweredMs = old.AnsweredBy, cmp.Or(old.Agent, r.Agent), cmp.Or(r.AnsweredMs, r.ChangedMs)
}
