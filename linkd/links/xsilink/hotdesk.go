package xsilink

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// An agent logs on at another user's phone by hoteling. BroadWorks then reports the calls at the
// guest. With Settings.GenesysConnector, clients know only the host: it is forwarded to the guest,
// and its DN stands for the guest's user in subscriptions, events and requests. The state has the
// association as the agent ID at the host, so every leader knows it.

// guest is a user that is logged on at a host.
type guest struct{ agent, user string }

// desks are the associations of guests with hosts.
type desks struct {
	mu       sync.Mutex
	guests   map[string]guest  // by the host's DN
	hosts    map[string]string // DNs by the guest's user ID
	changing map[string]bool   // hosts' DNs and guests' user IDs
}

func (d *desks) guestAt(host string) (guest, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	g, ok := d.guests[host]
	return g, ok
}

func (d *desks) hostOf(user string) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.hosts[user]
}

// set stores a host's guest; the zero guest ends the association.
func (d *desks) set(host string, g guest) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.hosts, d.guests[host].user)
	if delete(d.guests, host); g != (guest{}) {
		d.guests[host], d.hosts[g.user] = g, host
	}
}

// change runs do, unless the host or the guest has another association or is being changed.
func (d *desks) change(host string, g guest, do func() error) error {
	d.mu.Lock()
	busy := d.changing[host] || d.changing[g.user]
	taken := cmp.Or(d.guests[host].user, g.user) != g.user || cmp.Or(d.hosts[g.user], host) != host
	if !busy && !taken {
		d.changing[host], d.changing[g.user] = true, true
	}
	d.mu.Unlock()
	switch {
	case busy:
		return reject("systemResourceAvailibility", "resourceBusy")
	case taken:
		return reject("operation", "invalidAgentState")
	}
	defer func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.changing, host)
		delete(d.changing, g.user)
	}()
	return do()
}

// agentID is the ID of the agent at a device, which is also its number.
func (l *link) agentID(device string) string {
	g, _ := l.desks.guestAt(device)
	return cmp.Or(g.agent, device)
}

func (l *link) guest(agent string) guest {
	return guest{agent, l.ownUserID(cmp.Or(l.dn(agent), agent))}
}

// inheritGuests reads the associations that earlier leaders made.
func (l *link) inheritGuests() {
	if l.o.Hoteling && l.o.GenesysConnector {
		for host, agent := range l.o.state().Guests() {
			l.desks.set(host, l.guest(agent))
		}
	}
}

// hotDesk finds the action of a SetAgentState that begins or ends hoteling; nil for any other.
func (r *request) hotDesk(state xsi.AgentState) act {
	q := r.Request
	g, hosts := r.desks.guestAt(q.Device)
	named := q.AgentId != "" && q.AgentId != r.agentID(q.Device)
	switch {
	case !r.o.Hoteling:
		return nil
	case !r.o.GenesysConnector && named && r.dn(q.AgentId) != "" && q.Group == "":
		return func(r *request, ctx context.Context) error { return r.visit(ctx, state) }
	case !r.o.GenesysConnector, !named && (!hosts || state != xsi.AgentSignOut):
		return nil
	case named:
		g = r.guest(q.AgentId)
	}
	if g.user == r.ownUserID(q.Device) {
		return nil
	}
	return func(r *request, ctx context.Context) error {
		return r.desks.change(q.Device, g, func() error {
			if state != xsi.AgentSignOut {
				return r.occupy(ctx, g, state)
			}
			if err := r.client.User(g.user).SetAgent(ctx, xsi.CallCenter{State: state}); err != nil && (!hosts || !refused(err)) {
				return err
			}
			return r.vacate(ctx, q.Device, g)
		})
	}
}

// visit sets the state of a guest whose calls and events stay at its own DN.
func (r *request) visit(ctx context.Context, state xsi.AgentState) error {
	q := r.Request
	guest := r.client.User(r.userID(r.dn(q.AgentId)))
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

// occupy logs a guest on at the request's device. The association comes first, because BroadWorks
// checks both users with it. A later step that is refused undoes the association.
func (r *request) occupy(ctx context.Context, g guest, state xsi.AgentState) error {
	device := r.Request.Device
	host, visitor := r.client.User(r.ownUserID(device)), r.client.User(g.user)
	if err := visitor.SetHotelingHost(ctx, r.ownUserID(device)); errors.Is(err, xsi.ErrNotFound) {
		return reject("operation", "invalidAgentIdentifier")
	} else if err != nil {
		return err
	}
	if state == xsi.AgentSignIn {
		state = xsi.AgentUnavailable
	}
	setting, hostIsAgent := agentSetting(state, r.Request), false
	err := host.SetService(ctx, xsi.Service{Name: xsi.ServiceCallForwardingAlways, Active: new(true), ForwardTo: xsi.Address{URI: g.agent}})
	if err == nil {
		err = signIn(ctx, visitor, setting)
	}
	if err != nil {
		if back := r.vacate(xsi.Unthrottled(ctx), device, g); back != nil {
			r.log.Warn("hoteling guest stays at its host although its sign-in was refused", "device", device, "error", back)
		}
		return err
	}
	r.InTurn(func() { v := r.views.of(device); hostIsAgent = v.agent != nil || !v.agentKnown })
	if hostIsAgent {
		if err := host.SetAgent(ctx, xsi.CallCenter{State: xsi.AgentSignOut}); err != nil && !refused(err) {
			r.log.Warn("hoteling host not signed out", "device", device, "error", err)
		}
	}
	r.rebind(ctx, device, g, &xsi.AgentStateInfo{State: state, UnavailableCode: setting.UnavailableCode})
	return nil
}

// signIn signs an agent in, who may be signed in already, and sets its state.
func signIn(ctx context.Context, agent xsi.User, to xsi.CallCenter) error {
	if err := agent.SetAgent(ctx, xsi.CallCenter{State: xsi.AgentSignIn}); err != nil && !refused(err) {
		return err
	}
	return agent.SetAgent(ctx, to)
}

// vacate cancels a host's forwarding and ends its association with a guest.
func (q *requests) vacate(ctx context.Context, device string, g guest) error {
	off := xsi.Service{Name: xsi.ServiceCallForwardingAlways, Active: new(false)}
	if err := q.client.User(q.ownUserID(device)).SetService(ctx, off); err != nil && !refused(err) {
		return err
	}
	if err := q.client.User(g.user).SetHotelingHost(ctx, ""); err != nil && !refused(err) {
		return err
	}
	if _, hosts := q.desks.guestAt(device); hosts {
		q.rebind(ctx, device, guest{}, nil)
	}
	return nil
}

// vacateLater ends the association of a guest that has signed out, however it did that.
func (q *requests) vacateLater(device string) {
	g, hosts := q.desks.guestAt(device)
	if !hosts {
		return
	}
	q.later(driver.Watching, func(ctx context.Context) {
		signedOut := false
		q.InTurn(func() { signedOut = q.views.of(device).agent == nil })
		if now, _ := q.desks.guestAt(device); now != g || !signedOut {
			return
		}
		if q.desks.change(device, g, func() error { return q.vacate(ctx, device, g) }) != nil {
			q.Go(func() {
				if q.Pause(tapRetry) {
					q.vacateLater(device)
				}
			})
		}
	}, nil)
}

// rebind makes a host's DN stand for a guest in some state, or with the zero guest for its own user again.
func (q *requests) rebind(ctx context.Context, device string, g guest, state *xsi.AgentStateInfo) {
	subs, vs := q.views.subs, q.views
	watched, own := subs.Watches(device), q.device(g.user)
	subs.end(ctx, device)
	ownWatched := subs.Watches(own)
	subs.end(ctx, own)
	q.InTurn(func() {
		if ownWatched {
			q.log.Warn("hoteling guest is also a monitored DN: its events are reported at the host until it logs off", "device", own, "host", device)
			q.Tell(vs.agentFact(fsmpb.EventType_AGENT_LOGGED_OFF, own, ""))
			vs.forget(own)
			subs.ended(own)
		}
		q.Tell(vs.agentFact(fsmpb.EventType_AGENT_LOGGED_OFF, device, ""))
		q.desks.set(device, g)
		vs.forget(device)
		q.Tell(vs.serviceFact(device, &xsi.ServiceEvent{Type: xsi.CallForwardingAlways}))
		if state != nil {
			for _, f := range vs.agentFacts(device, state) {
				q.Tell(f)
			}
		}
	})
	if !watched {
		return
	}
	if subs.subscribe(ctx, device); subs.Watches(device) {
		vs.lookAtServices(device)
	} else {
		q.InTurn(func() { subs.ended(device) })
	}
}
