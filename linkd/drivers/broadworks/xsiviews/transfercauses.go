package xsiviews

import (
	"slices"

	"github.com/holdline/holdline/linkd/drivers/driver"
)

// Each party of a transfer receives its own event. Until then its half names the transferring party, and may have
// another tracking ID. The next step of the call follows all of those events, and its cause can be at such a half.

// awaitTransferReport awaits the report of an earlier transfer by the far end of one of the device's halves.
// was is that half before the effect, or nil.
func (e *effect) awaitTransferReport(was *half) {
	if was == nil || !e.gradesCauses() || !was.isOrdinary() || !e.o.Subscribed(was.far) || !e.users.IsPerson(was.far) {
		return
	}
	far, ids := was.far, append(slices.Clone(was.formerly), was.tracking)
	facesDevice := func(h *half) bool { return h.far == e.device && h.goesBy(ids...) }
	isBehind := func(h *half) bool {
		return h.far != e.device && h.isOrdinary() && !h.goesBy(was.tracking) && e.wasTransferredInto(h, ids)
	}
	if !slices.ContainsFunc(e.peek(far).live(), facesDevice) {
		e.await(far, func() Certainty { return certainIf(slices.ContainsFunc(e.peek(far).live(), isBehind)) })
	}
}

// isOrdinary reports whether a half is live, and has no part in a supervision, whose calls have more than two parties.
func (h *half) isOrdinary() bool {
	return h.isLive() && h.supervises == "" && !h.barged && len(h.supervisors) == 0
}

// wasTransferredInto reports whether a transfer has taken a half into the call with some tracking IDs.
func (vs *Views) wasTransferredInto(h *half, ids []string) bool {
	isFarEnd := func(p driver.Connection) bool { return p.Device == h.far }
	for _, id := range ids {
		if slices.Contains(vs.parties.joinedWith(id), h.tracking) {
			return true
		}
		// The state also joins the calls of a conference, but their far ends stay.
		call := vs.liveCall(id)
		if slices.Contains(call.Tracking, h.tracking) && h.far != "" && !slices.ContainsFunc(call.Connections, isFarEnd) {
			return true
		}
	}
	return false
}

// standsOpposite reports whether a user's half in the call of the device's half is its far end, although it names
// another party. It does so until the user reports a transfer or an answer. was is the device's half.
func (e *effect) standsOpposite(user string, h, was *half) bool {
	v := e.peek(user)
	facesDevice := func(o *half) bool { return o.far == e.device && !o.detached && o.goesBy(was.tracking) }
	switch {
	case !e.gradesCauses(), was.far != user, !was.isOrdinary(), !h.isOrdinary():
		return false
	case was.rings() && len(was.formerly) == 0: // without a transfer, the caller may go on with another phone
		return false
	}
	return !slices.ContainsFunc(v.halves, facesDevice) && !slices.ContainsFunc(v.left, facesDevice)
}
