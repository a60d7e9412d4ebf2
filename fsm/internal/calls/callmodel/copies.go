package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Recognising copies. The first copy of an event changes the call, which remembers it as a
// transition. Each monitor receives a call's events in order. So a later copy matches the oldest
// transition of its type that its monitor has not reported, and that monitor will send no copy of
// any older transition.

// MaxRecent bounds the transitions that a call remembers.
const MaxRecent = 24

// recordTransition remembers a transition. If seen, monitor via reported it; otherwise it is
// reconstructed.
func (d *draft) recordTransition(typ fsmpb.EventType, device, via string, seen bool) {
	recent := make([]*fsmpb.Transition, 0, len(d.c.Recent)+1)
	for _, tr := range d.c.Recent {
		if d.expectsCopies(tr) {
			if seen && !d.mayStillReport(via, tr, typ) {
				tr = withSeen(tr, via)
			}
			recent = append(recent, tr)
		}
	}
	if len(recent) >= MaxRecent {
		recent = recent[len(recent)-MaxRecent+1:]
	}
	tr := new(newTransition)
	tr.Type, tr.Device, tr.TimeMs, tr.Epoch = typ, device, d.TimeMS, d.Epoch
	tr.Relayed = d.Level >= state.LevelRelay && d.Relayed(d.Switch)
	if seen {
		tr.by[0] = via
		tr.Seen = tr.by[:]
	}
	d.c.Recent = append(recent, &tr.Transition)
}

// mayStillReport reports whether monitor via can still send its copy of tr after a new event of type
// typ. A new event normally shows that its monitor is past all known transitions, but on a lagging
// monitor it can be the older one. Two such cases are recognised: a controller's event that precedes
// its own Conferenced, and a Transferred that precedes a party's exit.
func (src *Source) mayStillReport(via string, tr *fsmpb.Transition, typ fsmpb.EventType) bool {
	ownConference := tr.Type == fsmpb.EventType_CONFERENCED && tr.Device == via
	return src.TracksGaps() && (ownConference || typ == fsmpb.EventType_TRANSFERRED && Clears(tr.Type))
}

// newTransition allocates a transition together with its first monitor.
type newTransition struct {
	fsmpb.Transition
	by [1]string
}

// expectsCopies reports whether copies of a transition may still arrive. After a failover, a hot
// standby commits those that the log lacks; a reconstructed transition of an earlier epoch has none.
func (src *Source) expectsCopies(tr *fsmpb.Transition) bool {
	switch {
	case !src.InCopyWindow(tr.TimeMs):
		return false
	case tr.Epoch == src.Epoch, src.Level >= state.LevelSites && IsMerger(tr.Type):
		return true
	}
	return src.Level >= state.LevelLateCopies && !src.HasEventID && len(tr.Seen) > 0
}

// skipEarlierTransitions records that a joining device will send no copies of earlier transitions.
func (d *draft) skipEarlierTransitions(device string) {
	recent := slices.Clone(d.c.Recent)
	for i, tr := range recent {
		recent[i] = withSeen(tr, device)
	}
	d.c.Recent = recent
}

// skipOwnConference records that a gap may have taken a controller's copy of its conference. Its next
// events would otherwise pass for older ones.
func (d *draft) skipOwnConference(device string) {
	for i, tr := range d.c.Recent {
		if tr.Type == fsmpb.EventType_CONFERENCED && tr.Device == device {
			d.c.Recent = slices.Clone(d.c.Recent)
			d.c.Recent[i] = withSeen(tr, device)
		}
	}
}

func withSeen(tr *fsmpb.Transition, device string) *fsmpb.Transition {
	if slices.Contains(tr.Seen, device) || len(tr.Seen) > state.MaxParties {
		return tr
	}
	seen := append(make([]string, 0, len(tr.Seen)+1), tr.Seen...)
	return &fsmpb.Transition{Type: tr.Type, Device: tr.Device, Seen: append(seen, device), TimeMs: tr.TimeMs, Epoch: tr.Epoch, Relayed: tr.Relayed}
}

// absorbCopy records that e copies transition i, takes from it what the first copy lacked, and
// returns the transition.
func (src *Source) absorbCopy(c *fsmpb.Call, i int, e *fsmpb.CallEvent, dev string) *fsmpb.Transition {
	src.Counters.Twins++
	d := src.edit(c)
	d.c.Recent = slices.Clone(d.c.Recent)
	for j := 0; j <= i; j++ {
		d.c.Recent[j] = withSeen(d.c.Recent[j], e.Via)
	}
	left := func(tr *fsmpb.Transition) bool { // the device has left again, and its monitor has yet to report that
		return tr.Device == dev && removesSubject(tr.Type) && !slices.Contains(tr.Seen, dev)
	}
	if reportsOwnExit(e, dev) && !slices.ContainsFunc(d.c.Recent, left) {
		d.c.Gone = src.confirmExit(d.c.Gone, dev)
	}
	d.completeFromCopy(e)
	d.put()
	return c.Recent[i]
}

// reportsOwnExit reports whether an event removes the device whose monitor received it.
func reportsOwnExit(e *fsmpb.CallEvent, dev string) bool {
	return dev == e.Via && removesSubject(e.Type)
}

// confirmExit records that a former party's own monitor has reported its exit. Each monitor's events
// are in order, so its next event under this call ID is new, however soon it comes.
func (src *Source) confirmExit(gone []*fsmpb.Connection, device string) []*fsmpb.Connection {
	i := slices.IndexFunc(gone, func(x *fsmpb.Connection) bool { return x.Device == device })
	if src.Level < state.LevelCallIDReuse || i < 0 || gone[i].EndHeard {
		return gone
	}
	gone = slices.Clone(gone)
	gone[i] = state.CopyConnection(gone[i])
	gone[i].EndHeard = true
	return gone
}

// confirmExitOfEnded is confirmExit for an ended call.
func (src *Source) confirmExitOfEnded(b *fsmpb.Tombstone, device string) {
	if gone := src.confirmExit(b.GetGone(), device); !slices.Equal(gone, b.GetGone()) {
		src.calls.tombstoneTable.Edit(b, func(b *fsmpb.Tombstone) { b.Gone = gone })
	}
}

// findTransition returns the index in c.Recent of the oldest transition that an event copies and
// that monitor via has not reported yet, or -1.
func (src *Source) findTransition(c *fsmpb.Call, typ fsmpb.EventType, dev, via string) int {
	onlyReported := src.supersedesReconstructed(c, typ, dev)
	return slices.IndexFunc(c.Recent, func(tr *fsmpb.Transition) bool {
		if onlyReported && len(tr.Seen) == 0 {
			return false
		}
		return tr.Type == typ && tr.Device == dev && src.expectsCopies(tr) && !slices.Contains(tr.Seen, via)
	})
}

// repeatsEarlierEpoch reports whether the previous link has already delivered an event that would take
// connection x back. A standby cannot skip such events of a device that it had not anchored.
func (src *Source) repeatsEarlierEpoch(c *fsmpb.Call, e *fsmpb.CallEvent, x *fsmpb.Connection) bool {
	if src.Level < state.LevelRepeatedEvents {
		return false
	}
	ringsAgain := e.Type == fsmpb.EventType_DELIVERED && x.GetState() == fsmpb.ConnectionState_CONNECTED
	answersAgain := e.Type == fsmpb.EventType_ESTABLISHED && x.GetState() == fsmpb.ConnectionState_HOLD
	if !ringsAgain && !answersAgain {
		return false
	}
	return slices.ContainsFunc(c.Recent, func(tr *fsmpb.Transition) bool {
		return tr.Type == e.Type && tr.Device == x.Device && tr.Epoch != src.Epoch && src.expectsCopies(tr)
	})
}

// supersedesReconstructed reports whether an event is new although one of its type was reconstructed.
func (src *Source) supersedesReconstructed(c *fsmpb.Call, typ fsmpb.EventType, dev string) bool {
	switch now := state.ConnOf(c, dev).GetState(); typ {
	case fsmpb.EventType_DELIVERED: // an external party is connected when the network is reached, and alerts later
		return now == fsmpb.ConnectionState_CONNECTED && !src.Watched(c.Switch, dev)
	case fsmpb.EventType_HELD: // Held and Retrieved alternate
		return src.Level >= state.LevelHoldAlternates && now == fsmpb.ConnectionState_CONNECTED
	case fsmpb.EventType_RETRIEVED:
		return src.Level >= state.LevelHoldAlternates && now == fsmpb.ConnectionState_HOLD
	}
	return false
}

// reportedSinceMerger reports whether an event of this type was applied to the device since the
// call's last merger. A connection that a merger lists gets its own event again, unless the device's
// own Delivered overtook the merger.
func (src *Source) reportedSinceMerger(c *fsmpb.Call, typ fsmpb.EventType, dev string) bool {
	for i, tr := range slices.Backward(c.Recent) {
		switch {
		case tr.Device == dev && tr.Type == typ:
			return true
		case IsMerger(tr.Type):
			return src.Level >= state.LevelOvertaken && typ == fsmpb.EventType_DELIVERED && slices.ContainsFunc(c.Recent[:i], func(o *fsmpb.Transition) bool {
				return o.Type == typ && o.Device == dev && slices.Index(o.Seen, dev) == 0
			})
		}
	}
	return true
}
