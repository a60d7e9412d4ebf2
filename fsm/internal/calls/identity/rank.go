package identity

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// rank is the strength of the evidence that a track continues an orphan.
type rank int

const (
	refuted    rank = iota
	unproven        // nothing speaks against it, and too little for it
	sameID          // the switch's ID is equal, and the switch names no far end to compare
	witnessed       // two parties are in common, or the external caller, or the caller and the callee
	continuous      // a monitor without a gap has the call on both sides
	proven          // the linkage ID is equal
)

// score orders pairs by rank, and those of one rank by their other fields in turn.
type score struct {
	rank      rank
	witnessed bool
	keptID    bool // on the same link
	likeness  int  // the parties in common, counted twice if their state is unchanged
	answered  int  // those that are connected or hold on both sides
	equalID   bool // on any link
}

func (s score) compare(o score) int {
	prefer := func(a, b bool) int {
		switch {
		case a == b:
			return 0
		case a:
			return 1
		}
		return -1
	}
	return cmp.Or(cmp.Compare(s.rank, o.rank), prefer(s.witnessed, o.witnessed), prefer(s.keptID, o.keptID),
		cmp.Compare(s.likeness, o.likeness), cmp.Compare(s.answered, o.answered), prefer(s.equalID, o.equalID))
}

// relate ranks one pair.
func relate(o *Orphan, t *Track) score {
	linked := t.Linkage != "" && slices.Contains(o.Linkages, t.Linkage)
	if !linked && refutes(o, t) {
		return score{}
	}
	s, shared := score{rank: unproven, equalID: o.ID == t.ID, keptID: o.ID == t.ID && o.SameLink}, 0
	for _, now := range t.Parties {
		if was, ok := o.find(now); ok {
			shared++
			if s.likeness++; was.State == now.State && now.State != fsmpb.ConnectionState_STATE_UNKNOWN {
				s.likeness++
			}
			if hasAnswered(was) && hasAnswered(now) {
				s.answered++
			}
		}
	}
	s.witnessed = shared > 1 || sameEnds(o, t) || sameFarEnd(o, t, shared)
	if !t.Final { // without a snapshot, a resemblance is too little to choose between rivals
		s.likeness, s.answered, s.equalID = 0, 0, false
	}
	nothingToCompare := t.OnlyExits || !o.namesFarEnd() || !t.namesFarEnd()
	switch {
	case linked:
		s.rank = proven
	case o.Continuous && t.Continuous && shared > 0:
		s.rank = continuous
	case t.Retired && (shared > 1 || s.witnessed && slices.ContainsFunc(t.Parties, holds)): // no message will give its linkage ID
		s.rank = witnessed
	case !t.Final && (t.OnlyExits || len(o.Linkages) > 0): // a snapshot may still show the orphan under another ID
	case s.witnessed:
		s.rank = witnessed
	case s.equalID && t.Final && nothingToCompare && (shared > 0 || equal(o.Called, t.Called)):
		s.rank = sameID
	}
	return s
}

// refutes reports whether a track without the orphan's linkage ID cannot continue it.
func refutes(o *Orphan, t *Track) bool {
	switch {
	case t.Linkage != "" && len(o.Linkages) > 0:
		return true
	case differ(o.Calling, t.Calling) && !slices.Contains(o.OtherCallers, t.Calling) && !namesEarlierParty(t, o):
		return true
	case differ(o.Called, t.Called) && !o.Merged && !namesConsulted(t, o):
		return true
	case t.Progress != 0 && t.Progress < o.Progress:
		return true
	case ringsAgain(o, t) && (differ(o.Called, t.Called) || o.SameLink && o.ID != t.ID):
		return true
	case equal(o.Called, t.Called) && !canFollow(o.externalCallee(), t.externalCallee()):
		return true
	}
	return slices.ContainsFunc(t.Parties, func(now Party) bool {
		was, ok := o.find(now)
		return ok && !canFollow(was.State, now.State) || slices.Contains(o.Absent, now.Name)
	})
}

// ringsAgain reports whether a track begins to ring where an orphan rang. That alone refutes nothing, because a
// queue can offer a call to one agent twice.
func ringsAgain(o *Orphan, t *Track) bool {
	return slices.ContainsFunc(t.Arrivals, func(device string) bool {
		was, _ := o.find(Party{Name: device})
		return was.State == fsmpb.ConnectionState_ALERTING
	})
}

// namesEarlierParty reports whether a track's caller is a name from before the orphan's mergers. If that
// party is in the track, or may be, it has called again.
func namesEarlierParty(t *Track, o *Orphan) bool {
	return slices.Contains(o.EarlierParties, t.Calling) && len(t.Parties) > 1 && !t.Has(t.Calling)
}

// namesConsulted reports whether a track is a conference whose callee comes from another orphan, as on
// switches that report the added party.
func namesConsulted(t *Track, o *Orphan) bool {
	return len(t.Parties) > 2 && slices.ContainsFunc(t.Candidates, func(other *Orphan) bool {
		controller, stays := t.find(Party{Name: other.Calling})
		consulted := other.Called == t.Called && other.Has(t.Called) && o.Has(other.Calling)
		return consulted && stays && controller.State != fsmpb.ConnectionState_ALERTING
	})
}

// canFollow reports whether one connection can have two states in turn. An answered one does not ring
// or dial again, and a failed one is only cleared.
func canFollow(was, now fsmpb.ConnectionState) bool {
	switch was {
	case fsmpb.ConnectionState_CONNECTED, fsmpb.ConnectionState_HOLD:
		return now != fsmpb.ConnectionState_ALERTING && now != fsmpb.ConnectionState_INITIATED
	case fsmpb.ConnectionState_FAIL:
		return now == was || now == fsmpb.ConnectionState_STATE_UNKNOWN
	}
	return true
}

func holds(p Party) bool { return p.State == fsmpb.ConnectionState_HOLD }

func hasAnswered(p Party) bool {
	return p.State == fsmpb.ConnectionState_CONNECTED || p.State == fsmpb.ConnectionState_HOLD
}

// sameEnds reports whether two calls have one identified caller, and no other call of that caller is
// likely. A DN can have several, so it also takes the callee, or a call that had none yet.
func sameEnds(o *Orphan, t *Track) bool {
	if !equal(o.Calling, t.Calling) || o.Calling == Withheld {
		return false
	}
	stillDialling := o.Progress == Dialling && t.Progress == Dialling
	return o.External || equal(o.Called, t.Called) || stillDialling || o.Progress < Delivered && o.ID == t.ID
}

// sameFarEnd reports whether one call has as a party whom the other names only as its external caller, or
// as its caller besides a party in common.
func sameFarEnd(o *Orphan, t *Track, shared int) bool {
	return o.External && t.Has(o.Calling) || shared > 0 && o.Has(t.Calling) && !t.Has(t.Calling)
}

func equal(a, b string) bool { return a != "" && a == b }

func differ(a, b string) bool { return a != "" && b != "" && a != b }

// MayContinue reports whether a snapshot could still pair a track with an orphan that nothing refutes. It cannot if
// both name their far ends, and these differ.
func (t *Track) MayContinue(o *Orphan) bool {
	return !o.namesFarEnd() || !t.namesFarEnd() || t.Has(o.Calling) || relate(o, t).witnessed
}
