package xsilink

import (
	"cmp"
	"context"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// Requests to record and to listen in.

func (r *request) record(ctx context.Context) error {
	r.result.Option = r.first.id // as its events name the recording
	return r.user.Record(ctx, r.first.id)
}

// listen is SingleStepConferenceCall. The joining user names the agent and not the call, so the
// call must be the agent's active one.
func (r *request) listen(ctx context.Context) error {
	joins := r.client.User(r.userID(r.Request.Destination))
	begin := joins.BargeIn
	if r.Request.Option == "silent" {
		begin = joins.SilentMonitor
	}
	r.result.Connection = &fsmpb.SwitchConn{Call: r.first.tracking, Device: r.Request.Destination}
	r.InTurn(func() { r.views.of(r.device).expected = cmp.Or(r.dn(r.Request.Destination), r.Request.Destination) })
	_, err := begin(ctx, r.agentID(r.device))
	if xsi.NotObeyed(err) {
		r.InTurn(func() { r.views.of(r.device).expected = "" })
	}
	return err
}

// leaveSupervision takes the request's device out of a call that it supervises, and reports whether
// there is one. A supervisor controls a conference of the other parties. Ending it would release
// them all, and releasing one of its calls would release that party (§3.5.4.32), so the two calls
// are transferred to each other. That is an inference: the specification has no action for leaving.
// If BroadWorks refuses it, nothing else is tried.
func (r *request) leaveSupervision(ctx context.Context) (supervises bool, err error) {
	var legs []string
	known, joined := false, false
	r.InTurn(func() {
		v := r.views.of(r.device)
		known, joined = v.whole, r.first.supervises != ""
		if r.meets && v.conference != nil && v.conference.supervised {
			legs = slices.Clone(v.conference.members)
			return
		}
		for _, h := range v.legs(r.first.supervises) {
			legs = append(legs, h.id)
		}
	})
	eventsLag := joined && !r.meets
	mayHaveJoined := !known && len(r.o.liveCall(r.First.Call).Parties) > 2 // a new leader, or a user that is not monitored
	if len(legs) < 2 && (eventsLag || mayHaveJoined) {
		switch x, err := r.user.Conference(ctx); {
		case err == nil && slices.Contains(members(x), r.first.id):
			if r.meets = true; joined || x.Type != "" {
				legs = members(x)
			}
		case err != nil && !refused(err):
			return true, reject("systemResourceAvailibility", "resourceBusy")
		}
	}
	switch {
	case len(legs) < 2:
		return false, nil
	case len(legs) > 2:
		return true, reject("operation", "requestIncompatibleWithConnection")
	}
	if err = r.user.ConsultTransfer(ctx, legs[0], legs[1]); err == nil && !r.views.subs.tells(r.device) {
		r.InTurn(func() { r.Tell(clearedFact(r.First.Call, r.device, r.device)) })
	}
	return true, err
}

// mayListen refuses a SingleStepConferenceCall that BroadWorks would misunderstand.
func (r *request) mayListen() *fsmpb.Outcome {
	switch q := r.Request; {
	case q.Service != fsmpb.Service_SINGLE_STEP_CONFERENCE:
	case q.Option != "" && q.Option != "silent" && q.Option != "active":
		return refuse("operation", "invalidParticipationType")
	case own(r.first) != fsmpb.ConnectionState_CONNECTED:
		return refuse("stateIncompatibility", "noActiveCall")
	}
	return nil
}
