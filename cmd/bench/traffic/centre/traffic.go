package centre

import (
	"slices"
	"strconv"
	"time"
)

// The shape of the traffic. Times are shares of the mean call length, which is chosen so that
// five agents in six are in a call.
const (
	occupancy   = 5.0 / 6
	queueShare  = 0.03
	ringShare   = 0.02
	wrapShare   = 0.04
	transferred = 0.2 // of the calls
)

type call struct {
	id              uint64
	calling, called string
	parties         []party
}

type party struct {
	number string
	device *device // nil: external
	state  string
}

func (s *Switch) callLength() time.Duration {
	return time.Duration(occupancy * float64(s.o.Agents-s.o.Idle) / s.o.Rate * float64(time.Second))
}

// about is a random time around a share of the call length.
func (s *Switch) about(share float64) time.Duration {
	return time.Duration(share * (0.5 + s.rng.Float64()) * float64(s.callLength()))
}

func (s *Switch) newCall(calling, called string) *call {
	s.calls++
	c := &call{id: s.calls, calling: calling, called: called}
	s.live[c.id] = c
	return c
}

// set changes a party's state; "null" removes it.
func (s *Switch) set(c *call, number string, d *device, state string) {
	i := slices.IndexFunc(c.parties, func(p party) bool { return p.number == number })
	switch {
	case state == "null":
		if c.parties = slices.Delete(c.parties, i, i+1); len(c.parties) == 0 {
			delete(s.live, c.id)
		}
		if d != nil {
			d.calls = slices.DeleteFunc(d.calls, func(o *call) bool { return o == c })
		}
	case i >= 0:
		c.parties[i].state = state
	default:
		if c.parties = append(c.parties, party{number, d, state}); d != nil {
			d.calls = append(d.calls, c)
		}
	}
}

func (c *call) stateOf(d *device) string {
	for _, p := range c.parties {
		if p.device == d {
			return p.state
		}
	}
	return "null"
}

// take returns the agent who has been ready longest; nil if there is none.
func (s *Switch) take() *device {
	if len(s.free) == 0 {
		return nil
	}
	d := s.free[0]
	s.free = s.free[1:]
	return d
}

// arrive queues a new call.
func (s *Switch) arrive() {
	s.after(time.Duration(s.rng.ExpFloat64()/s.o.Rate*float64(time.Second)), s.arrive)
	queue := s.devices[s.o.Agents+s.rng.IntN(Queues(s.o.Agents))]
	c := s.newCall("+4930"+strconv.FormatUint(10_000_000+s.calls, 10), queue.number)
	s.set(c, c.calling, nil, "connected")
	s.change(c, queued, queue, "queued")
	s.after(s.about(queueShare), func() { s.distribute(c, queue) })
}

func (s *Switch) distribute(c *call, queue *device) {
	a := s.take()
	if a == nil { // the caller gives up
		s.hangUp(c, queue)
		return
	}
	s.set(c, queue.number, queue, "null")
	s.callEvent(queue, c, diverted, queue.number, appendDevice(nil, "newDestination", a.number))
	s.change(c, delivered, a, "alerting")
	s.after(s.about(ringShare), func() {
		s.change(c, established, a, "connected")
		s.agentEvent(a, "AgentBusyEvent", "agentBusy")
		talk := s.about(1 - queueShare - ringShare)
		if s.rng.Float64() < transferred {
			s.after(talk/2, func() { s.consult(c, a, talk/2) })
		} else {
			s.after(talk, func() { s.hangUp(c, a) })
		}
	})
}

// consult has agent a transfer a call to another agent, who talks for the rest of its time.
func (s *Switch) consult(c *call, a *device, rest time.Duration) {
	b := s.take()
	if b == nil {
		s.after(rest, func() { s.hangUp(c, a) })
		return
	}
	s.change(c, held, a, "hold")
	second := s.newCall(a.number, b.number)
	s.change(second, originated, a, "connected")
	s.change(second, delivered, b, "alerting")
	s.after(s.about(ringShare), func() {
		s.change(second, established, b, "connected")
		s.agentEvent(b, "AgentBusyEvent", "agentBusy")
		s.after(s.about(ringShare), func() {
			s.set(second, a.number, a, "null")
			s.set(second, b.number, b, "null")
			s.set(c, b.number, b, "connected")
			s.set(c, a.number, a, "null")
			s.transferEvent(a, c, second, a, b)
			s.transferEvent(b, c, second, a, b)
			s.wrapUp(a)
			s.after(max(rest-s.about(2*ringShare), 0), func() { s.hangUp(c, b) })
		})
	})
}

// hangUp has the caller leave, and then the device.
func (s *Switch) hangUp(c *call, d *device) {
	s.set(c, c.calling, nil, "null")
	s.callEvent(d, c, cleared, c.calling, nil)
	s.set(c, d.number, d, "null")
	s.callEvent(d, c, cleared, d.number, nil)
	if d.agent != "" {
		s.wrapUp(d)
	}
}

func (s *Switch) wrapUp(a *device) {
	s.agentEvent(a, "AgentWorkingAfterCallEvent", "agentWorkingAfterCall")
	s.after(s.about(wrapShare), func() {
		s.agentEvent(a, "AgentReadyEvent", "agentReady")
		s.free = append(s.free, a)
	})
}

// change gives a device a state in a call, and sends the event to every device in it.
func (s *Switch) change(c *call, f form, d *device, state string) {
	s.set(c, d.number, d, state)
	for _, p := range c.parties {
		if p.device != nil {
			s.callEvent(p.device, c, f, d.number, nil)
		}
	}
}
