package callgraph

// evidence is a connection's knowledge of a channel from the PBX's lists. It is not replicated.
// listing.go sets it, and reconcile.go uses it.
type evidence struct {
	source   source
	ownHold  ownHoldEvidence
	peerHold peerHoldEvidence
	absence  absence
}

// source is the first sighting of a channel.
type source uint8

const (
	seenInEvent source = iota
	listed
	listedInApplication // which calls no other party
)

// ownHoldEvidence is about the hold by the channel's own party.
type ownHoldEvidence uint8

const (
	holdKnown  ownHoldEvidence = iota
	holdUnsure                 // only lists have shown the channel, and they lack some holds
)

// peerHoldEvidence is about a hold by any other party.
type peerHoldEvidence uint8

const (
	mayBeOnHold peerHoldEvidence = iota
	listedOffHold
)

type absence uint8

const (
	neverMissed absence = iota
	overdue             // a list has lacked the channel, and its hang-up has not come
)

// evidenceOf returns the evidence of a row in a PBX's list.
func evidenceOf(r Row, of Dialect) evidence {
	e := evidence{source: listed, ownHold: stateIf(!of.ListsHolds, holdUnsure), peerHold: stateIf(r.OffHold, listedOffHold)}
	if r.Runs {
		e.source = listedInApplication
	}
	return e
}

// IsListed reports whether the channel was first seen in a list.
func (e *evidence) IsListed() bool { return e.source != seenInEvent }
