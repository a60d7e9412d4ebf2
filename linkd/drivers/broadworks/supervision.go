package broadworks

import (
	"cmp"
	"context"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
)

// Requests to record and to listen in.

func (r *request) record(ctx context.Context) error {
	r.result.Option = r.first.ID // as its events name the recording
	return r.user.Record(ctx, r.first.ID)
}

// listen is SingleStepConferenceCall. The joining user names the agent and not the call, so the
// call must be the agent's active one.
func (r *request) listen(ctx context.Context) error {
	joins := r.userAt(r.Params.Destination)
	begin := joins.BargeIn
	if r.Params.Option == "silent" {
		begin = joins.SilentMonitor
	}
	r.result.Connection = &fsmpb.SwitchConn{Call: r.first.Tracking, Device: r.Params.Destination}
	r.conn.WithEventLock(func() {
		r.views.ExpectSupervisor(r.device, cmp.Or(r.users.DN(r.Params.Destination), r.Params.Destination))
	})
	err := r.sendIf(ctx, r.isStillActive, func(ctx context.Context) error {
		_, err := begin(ctx, r.users.AgentID(r.device))
		return err
	})
	if hadNoEffect(err) {
		r.conn.WithEventLock(func() { r.views.ExpectSupervisor(r.device, "") })
	}
	return err
}

// leaveSupervision takes the request's device out of a call that it supervises, and reports whether
// there is one. A supervisor controls a conference of the other parties. Ending it would release
// them all, and releasing one of its calls would release that party (§3.5.4.32), so the two calls
// are transferred to each other. That is an inference: the specification has no action for leaving.
// If BroadWorks refuses it, nothing else is tried.
func (r *request) leaveSupervision(ctx context.Context) (supervises bool, err error) {
	legs, err := r.supervisorLegs(ctx)
	if err != nil {
		return true, reject("systemResourceAvailibility", "resourceBusy")
	}
	switch {
	case len(legs) < 2:
		return false, nil
	case len(legs) > 2:
		return true, reject("operation", "requestIncompatibleWithConnection")
	}
	err = r.user.ConsultTransfer(ctx, legs[0], legs[1])
	if err == nil && !r.subs.Reports(r.device) {
		r.conn.WithEventLock(func() { r.emit(xsiviews.ClearedFact(r.First.Call, r.device, r.device)) })
	}
	return true, err
}

// supervisorLegs returns the callIds by which the request's device supervises its call. It queries the server if the
// view may lack them.
func (r *request) supervisorLegs(ctx context.Context) (legs []string, err error) {
	var whole bool
	r.conn.WithEventLock(func() {
		whole = r.views.IsWhole(r.device)
		if r.inConference {
			legs = r.views.SupervisedConference(r.device)
		}
		if legs == nil {
			legs = r.views.Legs(r.device, r.first.Supervises)
		}
	})
	joined := r.first.Supervises != ""
	eventsLag := joined && !r.inConference
	mayHaveJoined := !whole && len(r.liveCall(r.First.Call).Connections) > 2 // a new leader, or a user that is not monitored
	if len(legs) >= 2 || !eventsLag && !mayHaveJoined {
		return legs, nil
	}
	conference, err := r.user.Conference(ctx)
	switch {
	case xsp.Refused(err): // it has none
		return legs, nil
	case err != nil:
		return nil, err
	case !slices.Contains(xsiviews.Members(conference), r.first.ID):
		return legs, nil
	}
	r.inConference = true
	if joined || conference.Type != "" {
		return xsiviews.Members(conference), nil
	}
	return legs, nil
}

// mayListen refuses a SingleStepConferenceCall that BroadWorks would misunderstand.
func (r *request) mayListen() *fsmpb.Outcome {
	switch q := r.Params; {
	case q.Service != fsmpb.Service_SINGLE_STEP_CONFERENCE:
	case q.Option != "" && q.Option != "silent" && q.Option != "active":
		return refuse("operation", "invalidParticipationType")
	case r.first.Local != fsmpb.ConnectionState_CONNECTED:
		return refuse("stateIncompatibility", "noActiveCall")
	}
	return nil
}
