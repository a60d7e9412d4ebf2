package broadworks

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// An agent logs on at another user's phone by hoteling. BroadWorks then reports the calls at the
// guest. With Settings.GenesysConnector, clients know only the host: it is forwarded to the guest,
// and its DN stands for the guest's user in subscriptions, events and requests. The state has the
// association as the agent ID at the host, so every leader knows it.

// vacateRetry follows a failure to end an association.
const vacateRetry = 2 * time.Second

// changeDesk runs change, unless the host or the guest has another association or is being changed.
func (l *link) changeDesk(host string, g xsiusers.Guest, change func() error) error {
	release, err := l.users.Reserve(host, g)
	switch {
	case errors.Is(err, xsiusers.ErrChanging):
		return reject("systemResourceAvailibility", "resourceBusy")
	case err != nil:
		return reject("operation", "invalidAgentState")
	}
	defer release()
	return change()
}

// inheritGuests reads the associations that earlier leaders made.
func (l *link) inheritGuests() {
	if l.o.Hoteling && l.o.GenesysConnector {
		for host, agent := range l.state.GuestAgents() {
			l.users.SetGuest(host, l.users.AsGuest(agent))
		}
	}
}

// hotDesk returns the act of a SetAgentState that concerns a hoteling guest, or nil for any other.
func (r *request) hotDesk(state xsi.AgentState) act {
	q := r.Params
	namesOther := q.AgentId != "" && q.AgentId != r.users.AgentID(q.Device)
	switch {
	case !r.o.Hoteling:
		return nil
	case r.o.GenesysConnector:
		return r.connectorHotDesk(state, namesOther)
	case namesOther && r.users.DN(q.AgentId) != "" && q.Group == "":
		return func(r *request, ctx context.Context) error { return r.visit(ctx, state) }
	}
	return nil
}

// connectorHotDesk is hotDesk with Settings.GenesysConnector. namesOther is true if the request's agent is not the
// one at its device.
func (r *request) connectorHotDesk(state xsi.AgentState, namesOther bool) act {
	device := r.Params.Device
	g, hosts := r.users.GuestAt(device)
	if namesOther {
		g = r.users.AsGuest(r.Params.AgentId)
	}
	guestSignsOut := hosts && state == xsi.AgentSignOut
	if !namesOther && !guestSignsOut || g.User == r.users.OwnUserID(device) {
		return nil
	}
	return func(r *request, ctx context.Context) error {
		return r.changeDesk(device, g, func() error {
			if state != xsi.AgentSignOut {
				return r.occupy(ctx, g, state)
			}
			err := r.conn.Client.User(g.User).SetAgent(ctx, xsi.CallCenter{State: state})
			if err == nil || hosts && xsp.Refused(err) { // a guest may have signed out already
				return r.vacate(ctx, device, g)
			}
			return err
		})
	}
}

// visit sets the state of a guest whose calls and events stay at its own DN.
func (r *request) visit(ctx context.Context, state xsi.AgentState) error {
	q := r.Params
	guest := r.userAt(r.users.DN(q.AgentId))
	if state == xsi.AgentSignIn {
		if err := guest.SetHotelingHost(ctx, r.users.UserID(q.Device)); err != nil {
			return err
		}
	}
	err := guest.SetAgent(ctx, agentSetting(state, q))
	switch {
	case state == xsi.AgentSignOut && err == nil:
		return guest.SetHotelingHost(ctx, "")
	case state == xsi.AgentSignIn && xsi.NotObeyed(err):
		leave := func(_ *request, ctx context.Context) error { return guest.SetHotelingHost(ctx, "") }
		if back := r.undo(ctx, leave); back != nil {
			r.conn.Log.Warn("hoteling guest stays at its host although its sign-in was refused", "device", q.Device, "error", back)
		}
	}
	return err
}

// occupy logs a guest on at the request's device. The association comes first, because BroadWorks
// checks both users with it. A later step that is refused undoes the association.
func (r *request) occupy(ctx context.Context, g xsiusers.Guest, state xsi.AgentState) error {
	device := r.Params.Device
	host, visitor := r.conn.Client.User(r.users.OwnUserID(device)), r.conn.Client.User(g.User)
	if err := visitor.SetHotelingHost(ctx, r.users.OwnUserID(device)); errors.Is(err, xsi.ErrNotFound) {
		return reject("operation", "invalidAgentIdentifier")
	} else if err != nil {
		return err
	}
	if state == xsi.AgentSignIn {
		state = xsi.AgentUnavailable
	}
	setting := agentSetting(state, r.Params)
	err := host.SetService(ctx, xsi.Service{Name: xsi.ServiceCallForwardingAlways, Active: new(true), ForwardTo: xsi.Address{URI: g.Agent}})
	if err == nil {
		err = signIn(ctx, visitor, setting)
	}
	if err != nil {
		leave := func(r *request, ctx context.Context) error { return r.vacate(ctx, device, g) }
		if back := r.undo(ctx, leave); back != nil {
			r.conn.Log.Warn("hoteling guest stays at its host although its sign-in was refused", "device", device, "error", back)
		}
		return err
	}
	var signedIn, known bool
	r.conn.WithEventLock(func() { signedIn, known = r.views.Agent(device) })
	if signedIn || !known {
		if err := host.SetAgent(ctx, xsi.CallCenter{State: xsi.AgentSignOut}); err != nil && !xsp.Refused(err) {
			r.conn.Log.Warn("hoteling host not signed out", "device", device, "error", err)
		}
	}
	r.rebind(ctx, device, g, &xsi.AgentStateInfo{State: state, UnavailableCode: setting.UnavailableCode})
	return nil
}

// signIn signs an agent in, who may be signed in already, and sets its state.
func signIn(ctx context.Context, agent xsi.User, to xsi.CallCenter) error {
	if err := agent.SetAgent(ctx, xsi.CallCenter{State: xsi.AgentSignIn}); err != nil && !xsp.Refused(err) {
		return err
	}
	return agent.SetAgent(ctx, to)
}

// vacate cancels a host's forwarding and ends its association with a guest.
func (q *requests) vacate(ctx context.Context, device string, g xsiusers.Guest) error {
	off := xsi.Service{Name: xsi.ServiceCallForwardingAlways, Active: new(false)}
	if err := q.conn.Client.User(q.users.OwnUserID(device)).SetService(ctx, off); err != nil && !xsp.Refused(err) {
		return err
	}
	if err := q.conn.Client.User(g.User).SetHotelingHost(ctx, ""); err != nil && !xsp.Refused(err) {
		return err
	}
	if _, hosts := q.users.GuestAt(device); hosts {
		q.rebind(ctx, device, xsiusers.Guest{}, nil)
	}
	return nil
}

// vacateLater ends the association of a guest that has signed out, however it did that.
func (q *requests) vacateLater(device string) {
	g, hosts := q.users.GuestAt(device)
	if !hosts {
		return
	}
	q.conn.Later(driver.PriorityMonitor, func(ctx context.Context) {
		var signedIn bool
		q.conn.WithEventLock(func() { signedIn, _ = q.views.Agent(device) })
		if now, _ := q.users.GuestAt(device); now != g || signedIn {
			return
		}
		if q.changeDesk(device, g, func() error { return q.vacate(ctx, device, g) }) != nil {
			q.conn.After(vacateRetry, func() { q.vacateLater(device) })
		}
	}, nil)
}

// rebind makes a host's DN stand for a guest in some state, or with the zero guest for its own user again.
func (q *requests) rebind(ctx context.Context, device string, g xsiusers.Guest, state *xsi.AgentStateInfo) {
	own := q.users.Device(g.User)
	unlock := q.subscribing.Lock(device, cmp.Or(own, device))
	defer unlock()
	watched := q.subs.HasMonitor(device)
	q.subs.Unsubscribe(ctx, device)
	ownWatched := q.subs.HasMonitor(own)
	q.subs.Unsubscribe(ctx, own)
	q.conn.WithEventLock(func() {
		if ownWatched {
			q.conn.Log.Warn("hoteling guest is also a monitored DN: its events are reported at the host until it logs off", "device", own, "host", device)
			q.emit(q.views.LogOff(own))
			q.subs.Ended(own)
		}
		q.emit(q.views.LogOff(device))
		q.users.SetGuest(device, g)
		q.emit(q.views.Rebind(device, state)...)
	})
	if !watched {
		return
	}
	q.subs.Subscribe(ctx, device) // the state's monitor goes on, and needs no fact
	if q.subs.HasMonitor(device) {
		q.services.query(device)
	} else {
		q.conn.WithEventLock(func() { q.subs.Ended(device) })
	}
}
