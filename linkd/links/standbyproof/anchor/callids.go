package anchor

import (
	"maps"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
)

// callIDs maps the active link's call IDs to the standby's.
type callIDs struct {
	epoch uint64 // the state's stamp of the active link's IDs (fsm.NameEpoch)
	// equal: the standby's IDs are the active link's. This is assumed of two connections of one
	// link, until a pair of events disproves it.
	equal       bool
	own, theirs map[string]string // by the other connection's ID; empty while equal
}

func newCallIDs(epoch uint64, sameLink bool) *callIDs {
	return &callIDs{epoch: epoch, equal: sameLink, own: make(map[string]string), theirs: make(map[string]string)}
}

// ownID returns the standby's ID of a call of the active link; empty if it is not known.
func (c *callIDs) ownID(theirs string) string {
	if c.equal {
		return theirs
	}
	return c.own[theirs]
}

// expected returns the standby's ID of a committed event's call; empty if it is not known.
func (c *callIDs) expected(logged *fsmpb.Fact) string {
	if logged.Epoch < c.epoch {
		return "" // an earlier connection's ID
	}
	return c.ownID(logged.GetCall().GetSubject().GetCall())
}

// copies reports whether two events can be copies of one. A call's first event may have any ID,
// because switches reuse them.
func (c *callIDs) copies(logged, own *fsmpb.Fact) bool {
	id := c.expected(logged)
	return evidence.Same(logged, own) && (id == "" || id == own.GetCall().GetSubject().GetCall() || beginsConnection(own.GetCall()))
}

// sameCall reports whether two equal events are known to be about one call.
func (c *callIDs) sameCall(logged, own *fsmpb.Fact) bool {
	e := own.GetCall()
	if id := c.expected(logged); id != "" {
		return id == e.GetSubject().GetCall()
	}
	return e.GetLinkage() != "" || e.GetCalling().GetKind() == fsmpb.Party_DEVICE
}

// learn pairs the call IDs in two copies of an event.
func (c *callIDs) learn(logged, own *fsmpb.Fact) {
	if logged.GetCall() == nil || logged.Epoch < c.epoch {
		return
	}
	if c.equal && c.expected(logged) == own.GetCall().GetSubject().GetCall() {
		return
	}
	c.equal = false
	theirs, ours := CallIDs(logged), CallIDs(own)
	if len(theirs) != len(ours) {
		return
	}
	for i, id := range theirs {
		if id != "" && ours[i] != "" && c.own[id] != ours[i] {
			c.forget(id)
			c.forget(c.theirs[ours[i]])
			c.own[id], c.theirs[ours[i]] = ours[i], id
		}
	}
}

func (c *callIDs) forget(theirs string) {
	delete(c.theirs, c.own[theirs])
	delete(c.own, theirs)
}

// spareIDs is how many pairs are kept beyond twice the number of live calls.
const spareIDs = 4096

// prune forgets the calls that the state no longer has.
func (c *callIDs) prune(v *fsm.State, sw, link string) {
	if len(c.own) < 2*v.Census(sw).Calls+spareIDs {
		return
	}
	relayed := make(map[string]bool)
	for r := range v.Unmodelled(sw) {
		if len(relayed) < spareIDs/2 {
			relayed[r.Name.Call] = true
		}
	}
	for id := range maps.Keys(c.own) {
		if _, live := v.CallByName(link, id); !live && !relayed[id] {
			c.forget(id)
		}
	}
}

// Name returns the standby's ID of a call, given its ID on the active link or on the one before;
// empty if it is not known.
func (b *Buffer) Name(_ string, theirs *fsmpb.CallName) string {
	switch ids := b.callIDs(); {
	case theirs.Epoch == ids.epoch:
		return ids.ownID(theirs.Call)
	case b.earlierIDs != nil && theirs.Epoch == b.earlierIDs.epoch && theirs.Epoch != 0:
		if own := b.earlierIDs.ownID(theirs.Call); ids.theirs[own] == "" { // else a later call has it
			return own
		}
	}
	return ""
}

// Theirs returns the active link and its ID of one of the standby's calls. The ID is empty unless
// the two connections' IDs differ and have been paired.
func (b *Buffer) Theirs(own string) (link, call string) {
	return b.stamps.link, b.callIDs().theirs[own]
}

// Sweep releases the memory of ended calls.
func (b *Buffer) Sweep(v *fsm.State) {
	b.expireOverdue()
	b.callIDs().prune(v, b.sw, b.stamps.link)
	b.withBacklog()
}

// callIDs returns the pairs for the active link's present call IDs.
func (b *Buffer) callIDs() *callIDs {
	if b.ids == nil || b.ids.epoch != b.stamps.names {
		b.earlierIDs, b.ids = b.ids, newCallIDs(b.stamps.names, b.stamps.link == b.link)
	}
	return b.ids
}
