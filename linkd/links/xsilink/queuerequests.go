package xsilink

import (
	"context"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// A queued call is no user's call: it is released and transferred through its call center
// (§3.5.10) or route point (§3.5.12).

// atQueue finds the action that releases a queued call, or sends it on from a call center. It is
// nil for any other request.
func (r *request) atQueue() act {
	device := r.First.GetDevice()
	switch r.Request.Service {
	case fsmpb.Service_CLEAR_CALL:
		device = r.queueOf(r.First.GetCall())
	case fsmpb.Service_CLEAR_CONNECTION:
		if device != "" && r.dn(device) == "" { // an external caller
			device = r.queueOf(r.First.Call)
		}
	case fsmpb.Service_DEFLECT_CALL, fsmpb.Service_SINGLE_STEP_TRANSFER:
	default:
		return nil
	}
	if device == "" || r.o.kind(device) == person {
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
		switch user, s := r.userID(device), r.Request.Service; {
		case r.o.kind(device) == routePoint:
			return r.client.RoutePoint(user).Release(ctx, id)
		case s == fsmpb.Service_CLEAR_CALL || s == fsmpb.Service_CLEAR_CONNECTION:
			return r.client.ACD(user).Release(ctx, id)
		default:
			return r.client.ACD(user).BlindTransfer(ctx, id, r.Request.Destination)
		}
	}
}

// queueOf is the queue or route point at which a call's only talking party waits; empty if there is none.
func (r *request) queueOf(tracking string) (queue string) {
	talking := 0
	for _, p := range r.o.liveCall(tracking).Parties {
		switch {
		case talks(p):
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
	names := append(r.o.liveCall(r.First.Call).Tracking, r.First.Call)
	r.InTurn(func() {
		if found := r.views.of(queue).which(func(h *half) bool { return h.goesBy(names...) }); len(found) > 0 {
			id = found[0].id
		}
	})
	if id != "" {
		return id, nil
	}
	if r.o.kind(queue) == routePoint {
		entry, err := r.queued(ctx, r.client.RoutePoint(r.userID(queue)))
		return entry.CallID, err
	}
	all, err := r.client.ACD(r.userID(queue)).Queue(ctx)
	if err != nil {
		return "", err
	}
	if i := slices.IndexFunc(all, func(x xsi.QueueEntry) bool { return slices.Contains(names, x.ExtTrackingID) }); i >= 0 {
		return all[i].CallID, nil
	}
	return "", xsi.ErrNotFound
}
