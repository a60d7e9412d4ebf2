package model

import (
	"strings"
	"time"
)

const maxHops = 5

// ways take calls to where they are to go: a station, a queue and from there an agent, a route point, somebody outside.
type ways struct {
	m                   *Model
	queues, routePoints []*Device
	kicked              map[string]bool // queues whose distribution is planned
}

// place takes a call to a destination: it rings, waits in a queue, is routed, is forwarded, or fails.
func (x *ways) place(c *Call, to, cause string) {
	calls, d := &x.m.Calls, x.m.Device(to)
	switch {
	case d == nil || c.At(to) != nil || c.hops > maxHops:
		x.failCaller(c, "destNotObtainable")
	case d.Service == OutOfService:
		calls.fail(c, to, "destOutOfOrder")
	case d.Kind == Station:
		x.ring(c, d, cause)
	case d.Kind == Queue || d.Kind == RoutePoint:
		calls.join(c, to, Queued)
		x.m.tell(c, Event{Kind: EvQueued, Device: to, Cause: "enteringDistribution", NumberQueued: len(calls.At(to))})
		if d.Kind == RoutePoint {
			x.route(c, to)
			return
		}
		x.m.people.wait(c, to)
		x.kick(to)
	default:
		x.leaveNetwork(c, d, cause)
	}
}

func (x *ways) failCaller(c *Call, cause string) {
	for _, k := range c.Conns {
		if k.State == Connected {
			x.m.Calls.fail(c, k.Device, cause)
			return
		}
	}
	x.m.Calls.ClearAll(c, "", cause)
}

// ring lets a station ring, unless it is forwarded or can't take a call.
func (x *ways) ring(c *Call, d *Device, cause string) {
	for _, obstacle := range []struct {
		is                         bool
		forwarding, cause, failure string
	}{
		{true, "forwardImmediate", "callForwardImmediate", ""},
		{d.DND, "forwardDND", "callForward", "doNotDisturb"},
		{!d.Manual && x.m.Calls.Active(d.ID) != nil, "forwardBusy", "callForwardBusy", "busy"},
	} {
		if !obstacle.is {
			continue
		}
		if to, on := d.Forward(obstacle.forwarding); on {
			c.LastRedirection = d.ID
			c.hops++
			x.place(c, to, obstacle.cause)
			return
		}
		if obstacle.failure != "" {
			x.m.Calls.fail(c, d.ID, obstacle.failure)
			return
		}
	}
	x.m.Calls.deliver(c, d.ID, cause)
}

// leaveNetwork sends a call outside, where the far end rings a moment later.
func (x *ways) leaveNetwork(c *Call, d *Device, cause string) {
	x.m.Calls.become(c, d.ID, Connected, EvNetworkReached, cause)
	x.m.people.laterIn(c, networkTime, func() {
		switch {
		case c.State(d.ID) != Connected:
		case strings.HasPrefix(d.ID, busyPrefix):
			x.m.Calls.fail(c, d.ID, "busy")
		default:
			x.m.Calls.deliver(c, d.ID, "networkSignal")
		}
	})
}

// kick plans a look at a queue: is there an agent for the next call?
func (x *ways) kick(queue string) {
	if x.kicked[queue] || len(x.m.Calls.At(queue)) == 0 {
		return
	}
	x.kicked[queue] = true
	x.m.people.later(distributionTime, func() {
		x.kicked[queue] = false
		x.distribute(queue)
	})
}

// distribute takes the first waiting call to the agent who has been ready longest.
func (x *ways) distribute(queue string) {
	waiting := x.m.Calls.At(queue)
	if len(waiting) == 0 {
		return
	}
	a := x.readyAgent(queue)
	if a == nil {
		return
	}
	c := waiting[0]
	if x.m.PaceLeft(c) > 0 {
		x.kick(queue)
		return
	}
	c.ACDQueue = queue
	x.m.Calls.divert(c, queue, a.Device, "distributed")
	c.hops = 0
	x.m.Calls.deliver(c, a.Device, "distributed")
	x.kick(queue)
}

func (x *ways) readyAgent(queue string) *Agent {
	var best *Agent
	for _, a := range x.m.Agents.All {
		g, d := a.In(queue), x.m.devices[a.Device]
		free := g != nil && g.State == AgentReady && len(x.m.Calls.At(a.Device)) == 0 && !d.DND && d.Service == InService
		if free && (best == nil || g.since < best.In(queue).since) {
			best = a
		}
	}
	return best
}

// route asks the registered router about a call at a route point, or takes the default way.
func (x *ways) route(c *Call, point string) {
	if !x.m.Router(c, point) {
		x.m.people.laterIn(c, distributionTime, func() { x.m.RouteDefault(c, point) })
	}
}

// RouteDefault sends a call that still waits at a route point to the default destination: the queue of the same rank.
func (m *Model) RouteDefault(c *Call, point string) {
	if c.At(point) == nil {
		return
	}
	to := ""
	for i, d := range m.ways.routePoints {
		if queues := m.ways.queues; d.ID == point && len(queues) > 0 {
			to = queues[i%len(queues)].ID
		}
	}
	m.Calls.redirect(c, point, to, "redirected")
}

// Route sends a call from a route point to a destination.
func (m *Model) Route(c *Call, point, to string) { m.Calls.redirect(c, point, to, "redirected") }

// RouteWait is Options.RouteWait.
func (m *Model) RouteWait() time.Duration { return m.opt.RouteWait }

// Distribute offers a call at a route point to a station. It comes back if the station declines it.
func (m *Model) Distribute(c *Call, point, station string) {
	c.ACDQueue = point
	m.Calls.divert(c, point, station, "distributed")
	c.hops = 0
	m.Calls.deliver(c, station, "distributed")
}
