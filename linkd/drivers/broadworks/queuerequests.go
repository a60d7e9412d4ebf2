package broadworks

import (
	"context"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// A queued call is no user's call: it is released and transferred through its call center
// (§3.5.10) or route point (§3.5.12).

// atQueue finds the action that releases a queued call, or sends it on from a call center. It is
// nil for any other request.
func (r *request) atQueue() act {
	device := r.First.GetDevice()
	switch r.Params.Service {
	case fsmpb.Service_CLEAR_CALL:
		device = r.queueOf(r.First.GetCall())
	case fsmpb.Service_CLEAR_CONNECTION:
		if r.isExternalCaller(device) {
			device = r.queueOf(r.First.Call)
		}
	case fsmpb.Service_DEFLECT_CALL, fsmpb.Service_SINGLE_STEP_TRANSFER:
	default:
		return nil
	}
	if device == "" || r.users.IsPerson(device) {
		return nil
	}
	return func(r *request, ctx context.Context) error {
		id, err := r.entryID(ctx, device)
		if err != nil {
			return lookupFailed(err, refuse("operation", "invalidConnectionID"))
		}
		if err := r.still(); err != nil {
			return &rejection{err: err}
		}
		switch user, s := r.users.UserID(device), r.Params.Service; {
		case r.users.IsRoutePoint(device):
			return r.conn.Client.RoutePoint(user).Release(ctx, id)
		case s == fsmpb.Service_CLEAR_CALL || s == fsmpb.Service_CLEAR_CONNECTION:
			return r.conn.Client.ACD(user).Release(ctx, id)
		default:
			return r.conn.Client.ACD(user).BlindTransfer(ctx, id, r.Params.Destination)
		}
	}
}

// isExternalCaller reports whether a device of the request's call is no DN, and is not the phone to which a queue
// offers that call.
func (r *request) isExternalCaller(device string) bool {
	if device == "" || r.users.DN(device) != "" {
		return false
	}
	return !slices.ContainsFunc(r.liveCall(r.First.Call).Connections, func(p driver.Connection) bool {
		return p.Device == device && p.State == fsmpb.ConnectionState_ALERTING
	})
}

// queueOf is the queue or route point at which a call's only talking party waits; empty if there is none.
func (r *request) queueOf(tracking string) (queue string) {
	talking := 0
	for _, p := range r.liveCall(tracking).Connections {
		switch {
		case xsiviews.Talks(p):
			talking++
		case p.State == fsmpb.ConnectionState_QUEUED_STATE:
			queue = p.Device
		}
	}
	if talking > 1 {
		return ""
	}
	return queue
}

// entryID is the callId of the request's call at a queue or route point.
func (r *request) entryID(ctx context.Context, queue string) (id string, err error) {
	names := append(r.liveCall(r.First.Call).Tracking, r.First.Call)
	r.conn.WithEventLock(func() {
		entries := r.views.Live(queue)
		if i := slices.IndexFunc(entries, func(h xsiviews.Half) bool { return h.GoesBy(names...) }); i >= 0 {
			id = entries[i].ID
		}
	})
	if id != "" {
		return id, nil
	}
	if r.users.IsRoutePoint(queue) {
		entry, err := r.queued(ctx, r.conn.Client.RoutePoint(r.users.UserID(queue)))
		return entry.CallID, err
	}
	all, err := r.conn.Client.ACD(r.users.UserID(queue)).Queue(ctx)
	if err != nil {
		return "", err
	}
	if i := slices.IndexFunc(all, func(x xsi.QueueEntry) bool { return slices.Contains(names, x.ExtTrackingID) }); i >= 0 {
		return all[i].CallID, nil
	}
	return "", xsi.ErrNotFound
}
