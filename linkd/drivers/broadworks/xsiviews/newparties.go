package xsiviews

import (
	"slices"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// The limits of namesByCall.
const maxNewCalls, maxNamesPerCall = 4096, 16

// newParties has the devices and the transfers that this link's latest facts name in each call. The state lacks them
// until those facts are committed, and a failover's backlog can move a call several times before that.
type newParties struct {
	devices namesByCall
	// joined has the tracking IDs of the calls that transfers have joined with each call.
	joined namesByCall
}

func makeNewParties() newParties { return newParties{makeNamesByCall(), makeNamesByCall()} }

// note takes a fact's call event, which may be nil.
func (p newParties) note(e *fsmpb.CallEvent) {
	first, second := e.GetSubject().GetCall(), e.GetSecondaryOld().GetCall()
	p.devices.add(first, e.GetVia())
	if e.GetType() != fsmpb.EventType_TRANSFERRED {
		return
	}
	p.joined.add(first, second)
	p.joined.add(second, first)
	for _, c := range e.Connections {
		p.devices.add(c.NewConnection.GetCall(), c.NewConnection.GetDevice())
		p.devices.add(c.OldConnection.GetCall(), c.OldConnection.GetDevice()) // either tracking ID may survive
	}
}

// of returns a call's devices, some of which may have left it.
func (p newParties) of(tracking string) []string { return p.devices.of(tracking) }

// joinedWith returns the tracking IDs of the calls that transfers have joined with a call.
func (p newParties) joinedWith(tracking string) []string { return p.joined.of(tracking) }

// namesByCall has the latest names of the latest calls, by tracking ID.
type namesByCall struct {
	byTracking *simplelru.LRU[string, []string]
}

func makeNamesByCall() namesByCall {
	calls, _ := simplelru.NewLRU[string, []string](maxNewCalls, nil) // fails only for a size below 1
	return namesByCall{calls}
}

func (n namesByCall) add(tracking, name string) {
	known := n.of(tracking)
	if tracking == "" || name == "" || slices.Contains(known, name) {
		return
	}
	if len(known) == maxNamesPerCall {
		known = known[1:]
	}
	n.byTracking.Add(tracking, append(known, name))
}

func (n namesByCall) of(tracking string) []string {
	names, _ := n.byTracking.Get(tracking)
	return names
}
