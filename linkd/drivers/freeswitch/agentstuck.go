package freeswitch

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// An offer occupies an agent and all of its tiers, and only the thread of that offer frees them. If the thread
// or its server dies, the agent is stuck: every queue skips it. A request frees it if no server has its call.

const (
	// stuckWait covers the moments in which a sound offer has no channel: before its event, and after its end.
	// It is shorter than the time for which an agent request waits for a second server.
	stuckWait = 500 * time.Millisecond
	// dialLimit is how long a reported offer may lack its channel, as when the directory is slow.
	dialLimit = 10 * time.Second
	// peerTimeout bounds the search for an agent's call on the other servers.
	peerTimeout = 2 * time.Second
)

var (
	errOccupied = softswitch.Refused("stateIncompatibility", "invalidObjectState", "mod_callcenter counts a call of the agent, which Holdline cannot prove to have ended")
	errNoLine   = softswitch.Refused("stateIncompatibility", "invalidDeviceState", "the uuid-standby agent must dial in first")
)

// isOccupied reports whether an agent has the state of an offer or a call.
func (a *agent) isOccupied() bool {
	return !strings.EqualFold(a.state, stateWaiting) && a.state != stateIdle
}

func isOccupiedTier(tier esl.Row) bool {
	return !strings.EqualFold(tier["state"], "Ready") && !strings.EqualFold(tier["state"], "No Answer")
}

// occupation is the trace of an offer in mod_callcenter's lists. The zero value means that the agent is free.
type occupation struct {
	agent   string
	state   string   // empty unless the agent itself is occupied
	queues  []string // whose tiers are occupied, by FreeSWITCH's names
	offered string   // last_offered_call
}

// rowOf returns an agent's row, or nil.
func rowOf(l esl.CallCenter, name string) esl.Row {
	for _, row := range l.Agents {
		if row["name"] == name {
			return row
		}
	}
	return nil
}

func occupationOf(l esl.CallCenter, name string) occupation {
	row := rowOf(l, name)
	o := occupation{agent: name, offered: row["last_offered_call"]}
	if agentOf(row).isOccupied() {
		o.state = row["state"]
	}
	for _, tier := range l.Tiers {
		if tier["agent"] == name && isOccupiedTier(tier) {
			o.queues = append(o.queues, tier["queue"])
		}
	}
	return o
}

func (o occupation) isFree() bool { return o.state == "" && len(o.queues) == 0 }

func (o occupation) freeTiers() (commands []esl.Command) {
	for _, queue := range o.queues {
		commands = append(commands, esl.API("callcenter_config tier set state %s %s Ready", esl.Name(queue), esl.Name(o.agent)))
	}
	return commands
}

// diagnoseAgent returns the occupation in which the request's agent is stuck, if the request must end it. The
// lists grow with the PBX, so an ordinary change of state does not read them.
func (r *request) diagnoseAgent() (occupation, error) {
	option := r.Params.Option
	if option == "loggedOff" || option == "notReady" {
		return occupation{}, nil
	}
	var a agent
	var changesNothing bool
	err := r.withModel(func(p *pbxModel) (err error) {
		a, err = r.findAgent(p)
		changesNothing = option == "ready" && len(p.readyCommands(&a)) == 0
		return err
	})
	mayBeStuck := a.isOccupied() || a.isObstructed || changesNothing
	if err != nil || !mayBeStuck {
		return occupation{}, err
	}
	if a.isOccupied() {
		hasCall, err := r.onAnyServer(&a, (*Conn).hasQueueCall)
		if err != nil || hasCall {
			return occupation{}, err
		}
	}
	l, err := r.server.read(r.Context(), false, nil)
	if err != nil {
		return occupation{}, err
	}
	a.channel = rowOf(l.CallCenter, a.name)["uuid"]
	if found := occupationOf(l.CallCenter, a.name); !found.isFree() {
		return r.confirmStuck(&a, found)
	}
	if changesNothing {
		err = r.refuseFutileReady(&a, l.CallCenter)
	}
	return occupation{}, err
}

// confirmStuck returns the remainder of an occupation that has no channel both now and after stuckWait.
func (r *request) confirmStuck(a *agent, first occupation) (occupation, error) {
	for _, wait := range []time.Duration{0, stuckWait} {
		r.Sleep(wait)
		hasCall, err := r.onAnyServer(a, (*Conn).hasQueueCall)
		if err != nil || hasCall {
			return occupation{}, err
		}
	}
	l, err := r.server.client.CallCenter(r.Context())
	if err != nil {
		return occupation{}, err
	}
	second := occupationOf(l, a.name)
	if second.isFree() || second.state != first.state || second.offered != first.offered {
		return occupation{}, nil
	}
	r.o.Logger.Info("agent is stuck in mod_callcenter without a call", "link", r.o.Name, "agent", a.name, "state", second.state, "queues", second.queues)
	return second, nil
}

// refuseFutileReady returns a refusal if the queues skip a free agent for a reason that no command ends.
func (r *request) refuseFutileReady(a *agent, l esl.CallCenter) error {
	row := rowOf(l, a.name)
	var refusal error
	switch tracked, _ := strconv.Atoi(row["external_calls_count"]); {
	case row["type"] == "uuid-standby":
		refusal = errNoLine
	case tracked > 0 && !ignoresTrackedCalls(l, a.name):
		refusal = errOccupied
	default:
		return nil
	}
	offHook, err := r.onAnyServer(a, (*Conn).isOffHook)
	if err != nil || offHook {
		return err
	}
	return refusal
}

// ignoresTrackedCalls reports whether one of an agent's queues offers calls in spite of callcenter_track.
func ignoresTrackedCalls(l esl.CallCenter, name string) bool {
	return slices.ContainsFunc(l.Queues, func(queue esl.Row) bool {
		isTier := func(tier esl.Row) bool { return tier["agent"] == name && tier["queue"] == queue["name"] }
		return queue["skip_agents_with_external_calls"] == "false" && slices.ContainsFunc(l.Tiers, isTier)
	})
}

// agentTest examines an agent's channels on one server.
type agentTest func(*Conn, context.Context, *agent) (bool, error)

// on runs the test after a server's events so far.
func (test agentTest) on(ctx context.Context, c *Conn, a *agent) (bool, error) {
	if err := c.awaitEvents(ctx); err != nil {
		return false, err
	}
	return test(c, ctx, a)
}

// onAnyServer reports whether a test holds for an agent on any connected server. Another server that does not
// respond, or is reconnecting, may have the agent's call, so the request is refused.
func (r *request) onAnyServer(a *agent, test agentTest) (bool, error) {
	holds, err := test.on(r.Context(), r.Conn, a)
	if holds || err != nil {
		return holds, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), peerTimeout)
	defer cancel()
	untested := r.tenant.state.ReachableServers()
	for _, peer := range r.peers.others(r.Conn) {
		if peer.Info().Silent > 0 { // it stays untested until it is lost
			continue
		}
		holds, err = test.on(ctx, peer, a)
		if holds {
			return true, nil
		}
		if err == nil {
			untested = slices.DeleteFunc(untested, func(link string) bool { return link == peer.o.Name })
		} else if peer.server.client.Err() == nil {
			return false, errOccupied
		}
	}
	if len(untested) > 0 {
		return false, errOccupied
	}
	return false, nil
}

// awaitEvents waits until the model has the events that the server has fired so far.
func (c *Conn) awaitEvents(ctx context.Context) error {
	passed := make(chan error, 1)
	socket{c}.barrier(false, func(err error) { passed <- err })
	select {
	case err := <-passed:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// hasQueueCall reports whether a queue of this server rings an agent or has connected it. The model does not
// know whose mobile rings, nor the call of an agent that has logged off, so the variable cc_agent decides those.
func (c *Conn) hasQueueCall(ctx context.Context, a *agent) (bool, error) {
	var isCertain bool
	var queries []esl.Command
	c.WithEventLock(func() {
		device := c.Model.Resolve(a.user)
		isCertain = c.Model.Agents[device].Serves() || c.Model.isOfferedCall(a)
		for id, x := range c.Model.Channels {
			if isOffer(x) || isPartyFor(x, device, a.channel) {
				queries = append(queries, esl.API("uuid_getvar %s cc_agent", esl.ID(id)))
			}
		}
	})
	if isCertain {
		return true, nil
	}
	results, err := c.server.client.Do(ctx, queries...)
	return slices.ContainsFunc(results, func(r esl.Result) bool { return strings.TrimSpace(r.Text) == a.name }), err
}

// isOfferedCall reports whether a queue rings an agent's phone, or has just begun to dial the agent.
func (p *pbxModel) isOfferedCall(a *agent) bool {
	began, isOpen := p.offers[a.name]
	return isOpen && p.Now.Sub(began) < dialLimit || slices.ContainsFunc(p.ChannelsOf(a.user), isOffer)
}

// isOffer reports whether a channel was dialled for a caller who still waits in a queue.
func isOffer(x *callgraph.Channel) bool { return x.Dialler != nil && x.Dialler.Queue != "" }

// isPartyFor reports whether a channel is a party of a call, and has a given device or ID.
func isPartyFor(x *callgraph.Channel, device, id string) bool {
	return x.InCall() && !x.IsWire() && (x.Device == device || x.ID == id)
}

// isOffHook reports whether an agent has any channel on this server.
func (c *Conn) isOffHook(ctx context.Context, a *agent) (bool, error) {
	var usesPhone bool
	c.WithEventLock(func() { usesPhone = len(c.Model.ChannelsOf(a.user)) > 0 })
	if usesPhone || a.channel == "" {
		return usesPhone, nil
	}
	results, err := c.server.client.Do(ctx, esl.API("uuid_exists %s", esl.ID(a.channel)))
	return err == nil && strings.TrimSpace(results[0].Text) == "true", err
}
