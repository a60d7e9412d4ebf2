package broadworks

import (
	"context"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/transport/xsi"
)

// A request acts only on the connection that it names. Most of Xsi's actions name a callId, which the server checks
// however late they are sent. Others act on whichever call or conference the user has by then, or do more in another
// state of the call. Those have a precondition, which is checked again after every wait for an overloaded server.

// precondition returns a *rejection if a step must not be sent.
type precondition func(context.Context) error

// recheckResends returns a context whose steps are sent again only while a precondition holds.
func (r *request) recheckResends(ctx context.Context, check precondition) context.Context {
	return xsi.WithResend(ctx, func(overload error) bool { return r.awaitCapacity(overload) && check(ctx) == nil })
}

// sendIf sends a step whose precondition the view has shown. After a wait, check queries the server instead, because
// an overload can delay the events too.
func (r *request) sendIf(ctx context.Context, check precondition, step func(context.Context) error) error {
	if r.ticket.delayed.Load() {
		if err := check(ctx); err != nil {
			return err
		}
	}
	return step(r.recheckResends(ctx, check))
}

// onConferenceOf sends a step that acts on the user's conference, which must still have a half.
func (r *request) onConferenceOf(ctx context.Context, member xsiviews.Half, step func(context.Context) error) error {
	return r.sendIf(ctx, func(ctx context.Context) error {
		conference, err := r.user.Conference(ctx)
		return r.verdict(err, "operation", "invalidConnectionID", func() bool { return slices.Contains(xsiviews.Members(conference), member.ID) })
	}, step)
}

// isStillActive is the precondition that the request's connection is its user's active one.
func (r *request) isStillActive(ctx context.Context) error {
	return r.queryState(ctx, r.first, "noActiveCall", func(h xsiviews.Half) bool { return h.Local == fsmpb.ConnectionState_CONNECTED })
}

// stateCheck returns the precondition that a half is in a suitable state. The view can lag behind the client's
// previous request, so only the server's state rejects a request. After a wait, only that state permits one.
func (r *request) stateCheck(h xsiviews.Half, errorValue string, suits func(xsiviews.Half) bool) precondition {
	return func(ctx context.Context) error {
		if suits(h) && !r.ticket.delayed.Load() {
			return nil
		}
		return r.queryState(ctx, h, errorValue, suits)
	}
}

// queryState rejects a request unless the server has a half in a suitable state.
func (r *request) queryState(ctx context.Context, h xsiviews.Half, errorValue string, suits func(xsiviews.Half) bool) error {
	call, err := r.user.Call(ctx, h.ID, false)
	return r.verdict(err, "stateIncompatibility", errorValue, func() bool { return suits(xsiviews.HalfOf(call)) })
}

// verdict is the result of a precondition, given the error of its query. holds examines the response.
func (r *request) verdict(queryErr error, category, value string, holds func() bool) error {
	switch {
	case xsp.Refused(queryErr):
		return reject("operation", "invalidConnectionID")
	case queryErr != nil:
		return reject("systemResourceAvailibility", "resourceBusy")
	case !holds():
		return reject(category, value)
	}
	if err := r.still(); err != nil { // the query has taken a while
		return &rejection{err: err}
	}
	return nil
}
