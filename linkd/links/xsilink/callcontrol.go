package xsilink

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// dial makes a call, which the response names.
func (r *request) dial(ctx context.Context) error {
	info, err := r.user.Dial(ctx, xsi.DialRequest{Address: r.Request.Destination})
	if err == nil {
		r.result.Connection = &fsmpb.SwitchConn{Call: info.ExternalTrackingID, Device: r.device}
		r.result.Linkage = info.ExternalTrackingID
	}
	return err
}

func (r *request) talk(ctx context.Context) error {
	if r.inConference {
		return r.user.TalkConference(ctx)
	}
	return r.user.Talk(ctx, r.first.ID)
}

func (r *request) hold(ctx context.Context) error {
	if r.inConference {
		return r.user.HoldConference(ctx)
	}
	return r.user.Hold(ctx, r.first.ID)
}

func (r *request) clear(ctx context.Context) error {
	if r.Request.Service == fsmpb.Service_CLEAR_CONNECTION && r.Request.First.GetDevice() == r.device {
		if supervises, err := r.leaveSupervision(ctx); supervises {
			return err
		}
	}
	switch {
	case r.inConference && (r.Request.Service == fsmpb.Service_CLEAR_CALL || r.Request.First.GetDevice() == r.device):
		return r.user.EndConference(ctx)
	case r.first.Rings:
		return r.user.Decline(ctx, r.first.ID, xsi.DeclineBusy) // without it the phone would only stop ringing
	}
	return r.user.Release(ctx, r.first.ID)
}

func (r *request) sendOn(ctx context.Context) error {
	return r.user.BlindTransfer(ctx, r.first.ID, r.Request.Destination)
}

func (r *request) talkToSecond(ctx context.Context) error { return r.user.Talk(ctx, r.second.ID) }

func (r *request) confer(ctx context.Context) error {
	grows := false
	r.conn.InTurn(func() { grows = r.views.InConference(r.device, r.second) })
	switch {
	case r.inConference:
		return r.user.AddToConference(ctx, r.second.ID)
	case grows:
		return r.user.AddToConference(ctx, r.first.ID)
	}
	return r.user.Confer(ctx, r.second.ID, r.first.ID)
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
	if err == nil {
		if err = other(r, ctx); !xsi.NotObeyed(err) {
			return err
		}
	}
	if back := r.undo(ctx, (*request).talk); back != nil {
		r.conn.Log.Warn("cannot retrieve a held call: it stays on hold", "device", r.device, "error", back)
	}
	return err
}
