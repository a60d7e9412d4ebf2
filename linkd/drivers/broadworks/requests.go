package broadworks

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// request is a client's request that is being carried out.
type request struct {
	*requests
	*driver.Request
	still  func() error // returns why it may no longer be sent, or nil
	looked bool         // the server had to be queried for a call
	result *fsmpb.Outcome
	ticket *ticket
	// deadline ends the wait for an overloaded server, and paused is how long that has taken, in nanoseconds.
	deadline time.Time
	paused   atomic.Int64
	// changed is true once the server has carried out a step, and undone once all such steps are reversed.
	// Hot desking sends some steps concurrently.
	changed atomic.Bool
	undone  bool

	// device is the one whose user acts at BroadWorks.
	device string
	user   xsi.User
	// first and second are the halves of the order's connections.
	first, second xsiviews.Half
	// inConference is true if first is in a conference that the device controls, and secondInConference if second is.
	inConference, secondInConference bool
}

// act carries out a request, and completes its result.
type act func(*request, context.Context) error

// onCall are the requests about one call, onCalls those about an active call and a held one.
var (
	onCall = map[fsmpb.Service]act{
		fsmpb.Service_ANSWER_CALL:            (*request).answer,
		fsmpb.Service_RETRIEVE_CALL:          (*request).retrieve,
		fsmpb.Service_HOLD_CALL:              (*request).hold,
		fsmpb.Service_CLEAR_CONNECTION:       (*request).clear,
		fsmpb.Service_CLEAR_CALL:             (*request).clear,
		fsmpb.Service_CONSULTATION_CALL:      func(r *request, ctx context.Context) error { return r.aside(ctx, (*request).dial) },
		fsmpb.Service_SINGLE_STEP_TRANSFER:   (*request).sendOn,
		fsmpb.Service_DEFLECT_CALL:           (*request).sendOn,
		fsmpb.Service_SINGLE_STEP_CONFERENCE: (*request).listen,
		fsmpb.Service_RECORD_MESSAGE:         (*request).record,
		fsmpb.Service_SUSPEND_RECORDING:      func(r *request, ctx context.Context) error { return r.user.PauseRecording(ctx, r.first.ID) },
		fsmpb.Service_RESUME_RECORDING:       func(r *request, ctx context.Context) error { return r.user.ResumeRecording(ctx, r.first.ID) },
		fsmpb.Service_STOP_RECORDING:         func(r *request, ctx context.Context) error { return r.user.StopRecording(ctx, r.first.ID) },
		fsmpb.Service_GENERATE_DIGITS: func(r *request, ctx context.Context) error {
			return r.user.TransmitDTMF(ctx, r.first.ID, string(r.Secret.Digits))
		},
	}
	onCalls = map[fsmpb.Service]act{
		fsmpb.Service_ALTERNATE_CALL: func(r *request, ctx context.Context) error { return r.aside(ctx, (*request).talkToSecond) },
		fsmpb.Service_RECONNECT_CALL: (*request).reconnect,
		fsmpb.Service_TRANSFER_CALL: func(r *request, ctx context.Context) error {
			return r.user.ConsultTransfer(ctx, r.second.ID, r.first.ID)
		},
		fsmpb.Service_CONFERENCE_CALL: (*request).confer,
	}
)

// action returns the act of a client's request, or its outcome if it needs none.
func (r *request) action(ctx context.Context) (act, *fsmpb.Outcome) {
	r.by(r.Params.Device)
	if a, refusal := r.feature(); a != nil || refusal != nil {
		return a, refusal
	}
	if a, refusal := r.atRoutePoint(); a != nil || refusal != nil {
		return a, refusal
	}
	if a := r.atQueue(); a != nil {
		return a, nil
	}
	switch r.Params.Service {
	case fsmpb.Service_ASSOCIATE_DATA:
		return nil, r.result // the state keeps it
	case fsmpb.Service_MAKE_CALL:
		return (*request).dial, nil
	}
	return r.callControl(ctx)
}

// callControl is action for a request about a user's existing calls.
func (r *request) callControl(ctx context.Context) (act, *fsmpb.Outcome) {
	r.conn.WithEventLock(r.chooseConnection)
	if r.First.GetDevice() == "" {
		return nil, refuse("operation", "serviceNotSupported")
	}
	r.by(r.First.Device)
	switch err := r.findHalves(ctx); {
	case errors.Is(err, xsi.ErrOverload):
		return nil, refuse("systemResourceAvailibility", "resourceBusy")
	case err != nil:
		return nil, refuse("operation", "invalidConnectionID")
	}
	r.conn.WithEventLock(func() {
		r.inConference = r.views.InConference(r.device, r.first)
		r.secondInConference = r.views.InConference(r.device, r.second)
	})
	a := onCall[r.Params.Service]
	if a == nil && r.Second != nil {
		a = onCalls[r.Params.Service]
	}
	if a == nil {
		return nil, refuse("operation", "serviceNotSupported")
	}
	return a, r.mayListen()
}

// chooseConnection replaces a connection that is to be cleared, if BroadWorks can only clear it through another
// user. The caller must hold the event lock.
func (r *request) chooseConnection() {
	switch service := r.Params.Service; {
	case r.First == nil:
	case service == fsmpb.Service_CLEAR_CALL && r.First.Device == "":
		r.First = &fsmpb.SwitchConn{Call: r.First.Call, Device: r.views.Owner(r.First.Call)}
	case service == fsmpb.Service_CLEAR_CONNECTION:
		if controller, leg, ok := r.views.ConferenceLeg(r.First); ok {
			r.First = &fsmpb.SwitchConn{Call: leg.Tracking, Device: controller}
			r.first = leg // the controller's halves can share a tracking ID
		}
	}
}

// findHalves sets first, unless chooseConnection has done so, and second.
func (r *request) findHalves(ctx context.Context) (err error) {
	if r.first.ID == "" {
		r.first, err = r.find(ctx, r.First)
	}
	if err == nil && r.Second != nil {
		r.second, err = r.find(ctx, r.Second)
	}
	return err
}

// by sets the device whose user acts.
func (r *request) by(device string) { r.device, r.user = device, r.userAt(device) }

// find returns the half of a connection. It queries the server if the view lacks it.
func (r *request) find(ctx context.Context, x *fsmpb.SwitchConn) (h xsiviews.Half, err error) {
	var known bool
	var ids []string
	r.conn.WithEventLock(func() {
		h, known = r.views.Find(x)
		ids = r.views.TrackingIDs(x.Call)
	})
	if known {
		return h, nil
	}
	r.looked = true
	return r.queryHalf(ctx, x.Device, ids...)
}

// queryHalf queries a station's half with one of some tracking IDs, and prefers the earlier ones.
func (r *request) queryHalf(ctx context.Context, station string, ids ...string) (xsiviews.Half, error) {
	calls, err := r.callsOf(ctx, station)
	if err != nil {
		return xsiviews.Half{}, err
	}
	for _, id := range ids {
		if i := slices.IndexFunc(calls, func(c *xsi.Call) bool { return c.ExtTrackingID == id }); i >= 0 {
			return xsiviews.HalfOf(calls[i]), nil
		}
	}
	return xsiviews.Half{}, xsi.ErrNotFound
}
