package broadworks

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/transport/xsi"
)

// dial makes a call, which the response names.
func (r *request) dial(ctx context.Context) error {
	info, err := r.user.Dial(ctx, xsi.DialRequest{Address: r.Params.Destination})
	if err == nil {
		r.result.Connection = &fsmpb.SwitchConn{Call: info.ExternalTrackingID, Device: r.device}
		r.result.Linkage = info.ExternalTrackingID
	}
	return err
}

// answer sends Talk, which would also retrieve a call that has been answered and put on hold.
func (r *request) answer(ctx context.Context) error {
	isNotHeld := r.stateCheck(r.first, "noCallToAnswer", func(h xsiviews.Half) bool { return h.Local != fsmpb.ConnectionState_HOLD })
	if err := isNotHeld(ctx); err != nil {
		return err
	}
	return r.talkTo(r.recheckResends(ctx, isNotHeld), r.first, false)
}

// retrieve sends Talk, which would also answer a ringing call.
func (r *request) retrieve(ctx context.Context) error {
	isAnswered := r.stateCheck(r.first, "noHeldCall", func(h xsiviews.Half) bool { return !h.Rings })
	if err := isAnswered(ctx); err != nil {
		return err
	}
	return r.talk(ctx)
}

func (r *request) talk(ctx context.Context) error { return r.talkTo(ctx, r.first, r.inConference) }

func (r *request) talkToSecond(ctx context.Context) error {
	return r.talkTo(ctx, r.second, r.secondInConference)
}

func (r *request) talkTo(ctx context.Context, h xsiviews.Half, inConference bool) error {
	if inConference {
		return r.onConferenceOf(ctx, h, r.user.TalkConference)
	}
	return r.resolveRepeat(ctx, r.user.Talk(ctx, h.ID), h, fsmpb.ConnectionState_CONNECTED)
}

func (r *request) hold(ctx context.Context) error {
	if r.inConference {
		return r.onConferenceOf(ctx, r.first, r.user.HoldConference)
	}
	return r.resolveRepeat(ctx, r.user.Hold(ctx, r.first.ID), r.first, fsmpb.ConnectionState_HOLD)
}

// resolveRepeat returns the result of a step that puts a half into a state. The server refuses a repeated step if the
// first attempt has succeeded, so the half's state then decides.
func (r *request) resolveRepeat(ctx context.Context, result error, h xsiviews.Half, want fsmpb.ConnectionState) error {
	if !errors.Is(result, xsi.ErrRepeated) || !xsp.Refused(result) {
		return result
	}
	if call, err := r.user.Call(ctx, h.ID, false); err != nil || xsiviews.HalfOf(call).Local != want {
		return result
	}
	r.changed.Store(true)
	return nil
}

func (r *request) clear(ctx context.Context) error {
	if r.Params.Service == fsmpb.Service_CLEAR_CONNECTION && r.Params.First.GetDevice() == r.device {
		if supervises, err := r.leaveSupervision(ctx); supervises {
			return err
		}
	}
	if r.inConference && (r.Params.Service == fsmpb.Service_CLEAR_CALL || r.Params.First.GetDevice() == r.device) {
		return r.onConferenceOf(ctx, r.first, r.user.EndConference)
	}
	return r.release(ctx, r.first)
}

// release ends one half. That of a click-to-dial gets another callId when the user's own phone answers.
func (r *request) release(ctx context.Context, h xsiviews.Half) (err error) {
	if h.Rings {
		err = r.user.Decline(ctx, h.ID, xsi.DeclineBusy) // without it the phone would only stop ringing
	} else {
		err = r.user.Release(ctx, h.ID)
	}
	if !errors.Is(err, xsi.ErrNotFound) {
		return err
	}
	if h.Local == fsmpb.ConnectionState_INITIATED {
		switch next, lookup := r.queryHalf(ctx, r.device, h.Tracking); {
		case lookup == nil && next.ID != h.ID:
			return r.release(ctx, next)
		case lookup != nil && !errors.Is(lookup, xsi.ErrNotFound):
			return lookupFailed(lookup, nil)
		}
	}
	if errors.Is(err, xsi.ErrRepeated) { // the half is gone, as requested
		r.changed.Store(true)
		return nil
	}
	return err
}

// reconnect releases the active call, and then retrieves the held one. Xsi's Reconnect would release all of the
// user's other calls (§3.5.4.21). A release cannot be undone, so the server must first offer the retrieval.
func (r *request) reconnect(ctx context.Context) error {
	if r.inConference || r.first.ID == r.second.ID { // its release would disconnect parties that must stay
		return reject("stateIncompatibility", "invalidObjectState")
	}
	canRetrieve := r.stateCheck(r.second, "noHeldCall", func(h xsiviews.Half) bool {
		return h.CanRetrieve() || r.secondInConference // the conference is held, and not its calls
	})
	if err := canRetrieve(ctx); err != nil {
		return err
	}
	if err := r.release(r.recheckResends(ctx, canRetrieve), r.first); err != nil && !errors.Is(err, xsi.ErrNotFound) {
		return err
	}
	r.still = func() error { return nil } // the order would now fail, because its active call has ended
	return r.talkToSecond(ctx)
}

func (r *request) sendOn(ctx context.Context) error {
	return r.user.BlindTransfer(ctx, r.first.ID, r.Params.Destination)
}

func (r *request) confer(ctx context.Context) error {
	member, joining := r.first, r.second
	switch {
	case r.inConference:
	case r.secondInConference:
		member, joining = joining, member
	default:
		return r.user.Confer(ctx, r.second.ID, r.first.ID)
	}
	return r.onConferenceOf(ctx, member, func(ctx context.Context) error { return r.user.AddToConference(ctx, joining.ID) })
}

// errNotHeld is why another call was neither begun nor taken up.
var errNotHeld = errors.New("the active call cannot be put on hold")

// aside puts the device's active call on hold before another one is made or retrieved. The specification does not say
// whether BroadWorks does that itself. If the other step is refused or may no longer be sent, the active call is
// retrieved. If its result is unknown, nothing more is done.
func (r *request) aside(ctx context.Context, other act) error {
	if r.first.Local != fsmpb.ConnectionState_CONNECTED {
		return other(r, ctx)
	}
	if err := r.hold(ctx); err != nil {
		return fmt.Errorf("%w: %w", errNotHeld, err)
	}
	err := r.still()
	switch {
	case err == nil:
		if err = other(r, ctx); !hadNoEffect(err) {
			return err
		}
	case errors.Is(err, context.Canceled): // the link is being replaced, and no other may repeat the hold
		err = reject("systemResourceAvailibility", "resourceBusy")
	}
	if back := r.undo(ctx, (*request).talk); back != nil {
		r.conn.Log.Warn("cannot retrieve a held call: it stays on hold", "device", r.device, "error", back)
	}
	return err
}
