package broadworks

import (
	"context"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/transport/xsi"
)

// Only events show that a route point's call is offered to an agent. Where this link has not received them, the
// replicated routing dialogue and the agents' own calls decide.

// isOffered reports whether a route point's call rings at an agent, or has been answered.
func (r *request) isOffered(ctx context.Context, entry xsi.RoutePointEntry, o xsiviews.Offer) (bool, error) {
	var state xsiviews.OfferState
	var agent string
	r.conn.WithEventLock(func() { state, agent = o.State() })
	if entry.AnsweringUser != "" || state != xsiviews.OfferUnknown {
		return entry.AnsweringUser != "" || state == xsiviews.Offered, nil
	}
	if agent == "" && r.state.Offered(entry.CallID) {
		return true, nil
	}
	agents := []string{agent, r.users.Station(r.Params.Destination)} // an earlier leader may have sent this request
	for _, p := range r.liveCall(entry.ExtTrackingID).Connections {
		if p.State == fsmpb.ConnectionState_ALERTING {
			agents = append(agents, r.users.Station(p.Device))
		}
	}
	slices.Sort(agents)
	for _, agent := range slices.Compact(agents) {
		if has, err := r.receives(ctx, agent, entry.ExtTrackingID); has || err != nil {
			return has, err
		}
	}
	r.conn.WithEventLock(func() { state, _ = o.State() })
	return state == xsiviews.Offered, nil
}

// receives queries whether a station has an incoming call with a tracking ID.
func (r *request) receives(ctx context.Context, station, tracking string) (bool, error) {
	if station == "" {
		return false, nil
	}
	calls, err := r.callsOf(ctx, station)
	if xsp.Refused(err) {
		return false, nil
	}
	return slices.ContainsFunc(calls, func(c *xsi.Call) bool { return c.ExtTrackingID == tracking && c.Personality == xsi.Terminator }), err
}

// callsOf queries a station's calls.
func (r *request) callsOf(ctx context.Context, station string) (calls []*xsi.Call, err error) {
	user := r.userAt(station)
	list, err := user.Calls(ctx)
	if err != nil {
		return nil, err
	}
	for _, one := range list {
		switch call, err := user.Call(ctx, one.CallID, false); {
		case err == nil:
			calls = append(calls, call)
		case !xsp.Refused(err): // otherwise it has just ended
			return nil, err
		}
	}
	return calls, nil
}
