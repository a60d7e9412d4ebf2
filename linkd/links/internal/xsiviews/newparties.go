package xsiviews

import (
	"slices"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// The limits of newParties.
const maxNewCalls, maxNewParties = 4096, 16

// newParties has the devices that this link's latest facts name in each call. The state lacks them until
// those facts are committed, and a failover's backlog can move a call several times before that.
type newParties struct {
	byTracking *simplelru.LRU[string, []string]
}

func makeNewParties() newParties {
	calls, _ := simplelru.NewLRU[string, []string](maxNewCalls, nil) // fails only for a size below 1
	return newParties{calls}
}

// note takes a fact's call event, which may be nil.
func (p newParties) note(e *fsmpb.CallEvent) {
	p.add(e.GetSubject().GetCall(), e.GetVia())
	if e.GetType() == fsmpb.EventType_TRANSFERRED {
		for _, c := range e.Connections {
			p.add(c.NewConnection.GetCall(), c.NewConnection.GetDevice())
			p.add(c.OldConnection.GetCall(), c.OldConnection.GetDevice()) // either tracking ID may survive
		}
	}
}

func (p newParties) add(tracking, device string) {
	known := p.of(tracking)
	if tracking == "" || device == "" || slices.Contains(known, device) {
		return
	}
	if len(known) == maxNewParties {
		known = known[1:]
	}
	p.byTracking.Add(tracking, append(known, device))
}

// of returns a call's devices, some of which may have left it.
func (p newParties) of(tracking string) []string {
	devices, _ := p.byTracking.Get(tracking)
	return devices
}
