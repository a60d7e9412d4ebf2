package tracks

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/streams"
	"github.com/holdline/holdline/fsm/internal/state"
)

// isKnown reports whether a call ID in a fact needs no decision. It is valid, and the fact's device has no
// gap or other monitors have followed the call through that gap.
func (t *Tracks) isKnown(src *callmodel.Source, r *row, id string) bool {
	call := t.CallFor(src.Link.Name, id)
	valid, stream := src.CallIDCurrent(call, id), t.relay.Bound(src, id)
	if !src.InGap(r.Device) {
		return t.share(src, id, valid, stream)
	}
	if t.contradictsCarriedExit(r, stream) {
		return false
	}
	return t.share(src, id, valid && t.modelFollows(src, r, call), t.followedStream(src, r, stream))
}

// contradictsCarriedExit reports whether an event has its device in an ended call, although that device's stream has
// carried its hang-up. It is no late copy then, because a stream keeps its order. The call may be nil.
func (t *Tracks) contradictsCarriedExit(r *row, c *fsmpb.RelayedCall) bool {
	e, p := r.Fact.GetCall(), state.PartIn(c, r.Device)
	if t.Level < state.LevelCarriedExits || p == nil || state.Ongoing(c) || t.Calls.At(c.Model) != nil {
		return false
	}
	hasHungUp := p.Type == fsmpb.EventType_CONNECTION_CLEARED && p.Subject == r.Device && p.Epoch == r.Fact.Epoch
	isInCall := e.GetHasLocal() && e.Local != fsmpb.ConnectionState_NULL
	return hasHungUp && isInCall && isAbout(e, c.Name.GetCall())
}

// share reports whether the model or the streams have a valid ID, and gives the streams' to the model.
// The streams take the model's themselves.
func (t *Tracks) share(src *callmodel.Source, id string, valid bool, stream *fsmpb.RelayedCall) bool {
	if c, live := t.Calls.Get(stream.GetModel()); live && !valid && !src.HasCurrentID(c) {
		src.Continue(c.Id, id, nil)
	}
	return valid || stream != nil
}

// modelFollows reports whether the model would know if a call's ID had been reused before a fact.
func (t *Tracks) modelFollows(src *callmodel.Source, r *row, call uint64) bool {
	c, ended := t.Calls.At(call), t.Tombstones.At(call)
	justLeft := func(x *fsmpb.Connection) bool {
		return t.concernsExit(src, r, x, ended) && t.overlaps(r, x.Epoch, x.Ordinal, x.SinceMs)
	}
	announced := c != nil && len(c.Connections)+len(c.Gone) == 0
	return announced || hasObserver(src, c) || slices.ContainsFunc(c.GetGone(), justLeft) || slices.ContainsFunc(ended.GetGone(), justLeft)
}

// concernsExit reports whether a party's recent exit from a call explains a fact under its ID. ended is nil
// for a live call.
func (t *Tracks) concernsExit(src *callmodel.Source, r *row, x *fsmpb.Connection, ended *fsmpb.Tombstone) bool {
	e := r.Fact.GetCall()
	switch {
	case t.Level < state.LevelMergersInGaps:
	case x.Stuck && callmodel.Originates(e.GetType()): // it left in the gap, so its monitor owes no event
		return false
	case ended == nil && x.EndHeard && isTransferredBy(src, e, x.Device):
		return true
	}
	isCopy := x.Device == r.Device || callmodel.IsMerger(e.GetType()) && ended.GetInto() != 0
	return isCopy || x.EndHeard && listing(r.Fact) != nil
}

// isTransferredBy reports whether an event brings a call that a device has transferred in a single step.
func isTransferredBy(src *callmodel.Source, e *fsmpb.CallEvent, device string) bool {
	isTransfer := e.GetCause() == "singleStepTransfer" || e.GetCause() == "transfer"
	return isTransfer && callmodel.CanStartCall(e.Type) && nameOf(src, e.LastRedirection) == device
}

// hasObserver reports whether a call, which may be nil, has a party whose monitor will report its end.
func hasObserver(src *callmodel.Source, c *fsmpb.Call) bool {
	return slices.ContainsFunc(c.GetConnections(), func(x *fsmpb.Connection) bool {
		return src.HasNoGap(x.Device) || x.Epoch == src.Epoch && src.IsMonitored(x.Device)
	})
}

// followedStream is modelFollows for a relayed call, which it returns if so.
func (t *Tracks) followedStream(src *callmodel.Source, r *row, c *fsmpb.RelayedCall) *fsmpb.RelayedCall {
	p := state.PartIn(c, r.Device)
	if len(c.GetParts()) == 0 || t.relay.Observed(src, c) || !p.GetStale() && t.overlaps(r, p.GetEpoch(), p.GetOrdinal(), p.GetTimeMs()) {
		return c
	}
	if t.Level >= state.LevelMergersInGaps && (t.followsOtherStream(src, r, c) || t.relay.Awaits(src, c, r.Device)) {
		return c
	}
	return nil
}

// followsOtherStream reports whether an event copies a merger that another stream has just carried, or
// brings the call that it has just sent on. The model lacks such a call if it began in the gap.
func (t *Tracks) followsOtherStream(src *callmodel.Source, r *row, c *fsmpb.RelayedCall) bool {
	typ := r.Fact.GetCall().GetType()
	arrives := callmodel.CanStartCall(typ) && c.Model == 0 && streams.WasSentOn(c)
	return slices.ContainsFunc(c.Parts, func(p *fsmpb.RelayedPart) bool {
		isRecent := !p.Stale && t.overlaps(r, p.Epoch, p.Ordinal, p.TimeMs)
		isCopy := callmodel.IsMerger(typ) && p.Type == typ
		return isRecent && (isCopy || arrives || isTransferredBy(src, r.Fact.GetCall(), p.Device))
	})
}

// overlaps reports whether a fact may be older than an exit that has been applied: it is a snapshot that
// was requested before it, or an event within the copy window.
func (t *Tracks) overlaps(r *row, epoch, ordinal uint64, timeMS int64) bool {
	if s := listing(r.Fact); s != nil {
		return epoch == r.Fact.Epoch && ordinal > s.Began
	}
	return epoch == r.Fact.Epoch && t.InCopyWindow(timeMS)
}

// hasOnlyStaleConnections reports whether the call with an ID has watched parties, of which none will report its end.
func (t *Tracks) hasOnlyStaleConnections(src *callmodel.Source, id string) bool {
	if stream := t.relay.Bound(src, id); state.Ongoing(stream) || stream != nil && t.Level < state.LevelStaleCallees {
		return state.Ongoing(stream) && !t.relay.Observed(src, stream)
	}
	c, live := t.Calls.Get(t.CallFor(src.Link.Name, id))
	return live && !hasObserver(src, c) && t.calls.HasWatchedParty(c)
}

// voidAnnounced has a row's call IDs decided if only a response on an earlier link has bound them. The row may
// be older than that response.
func (t *Tracks) voidAnnounced(src *callmodel.Source, r *row) {
	for _, id := range r.Calls {
		c := t.Calls.At(t.CallFor(src.Link.Name, id))
		if src.PredatesBacklog(c) && src.IsCurrentID(c, id) {
			src.VoidCallID(id)
			t.relay.VoidCallID(src, id)
		}
	}
}
