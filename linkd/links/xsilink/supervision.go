package xsilink

import (
	"context"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// Recording, listening in, and agents at other users' phones.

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
	_, err := begin(ctx, r.device)
	return err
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

// hotDesk logs an agent on or off at another user's phone. It is nil unless the agent is a DN.
func (r *request) hotDesk(state xsi.AgentState) act {
	q := r.Request
	names, ok := r.o.State.(driver.Directory)
	if !ok || names.DN(q.AgentId) == "" || !r.o.Hoteling || q.Group != "" {
		return nil
	}
	guest := r.client.User(r.userID(names.DN(q.AgentId)))
	return func(r *request, ctx context.Context) error {
		if state == xsi.AgentSignIn {
			if err := guest.SetHotelingHost(ctx, r.userID(q.Device)); err != nil {
				return err
			}
		}
		err := guest.SetAgent(ctx, agentSetting(state, q))
		switch {
		case state == xsi.AgentSignOut && err == nil:
			return guest.SetHotelingHost(ctx, "")
		case state == xsi.AgentSignIn && refused(err):
			if back := guest.SetHotelingHost(xsi.Unthrottled(ctx), ""); back != nil {
				r.log.Warn("hoteling guest stays at its host although its sign-in was refused", "device", q.Device, "error", back)
			}
		}
		return err
	}
}

func agentSetting(state xsi.AgentState, q *fsmpb.Request) xsi.CallCenter {
	if state != xsi.AgentUnavailable {
		return xsi.CallCenter{State: state}
	}
	return xsi.CallCenter{State: state, UnavailableCode: q.Reason}
}
