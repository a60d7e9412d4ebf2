package model

import "slices"

// What people do in a call, one thing after the other.

// hearRinging lets the person at a device react to a ringing phone.
func (p *people) hearRinging(c *Call, device string) {
	d := p.m.Device(device)
	to, forwarded := d.Forward("forwardNoAns")
	switch {
	case forwarded:
		p.laterIn(c, 2*ringTime, func() {
			if c.State(device) == Alerting {
				p.m.Calls.redirect(c, device, to, "callForwardNoAnswer")
			}
		})
	case d.Manual:
	case c.script && p.chance(0.06):
		p.laterIn(c, ringTime/2, func() { p.abandon(c, device, Alerting) })
	case c.script && c.ACDQueue != "" && d.Kind == Station && p.chance(0.03):
		p.laterIn(c, 2*ringTime, func() { p.miss(c, device) })
	default:
		p.laterIn(c, ringTime, func() { p.pickUp(c, device) })
	}
}

// pickUp answers, as soon as the person is free.
func (p *people) pickUp(c *Call, device string) {
	switch {
	case c.State(device) != Alerting:
	case p.m.Calls.talksBeside(c, device):
		p.laterIn(c, ringTime, func() { p.pickUp(c, device) })
	default:
		p.m.Calls.answer(c, device)
	}
}

// miss takes a call from an agent who doesn't answer back to its queue, and the agent out of it.
func (p *people) miss(c *Call, device string) {
	if c.State(device) != Alerting {
		return
	}
	if a := p.m.devices[device].agent; a != nil {
		p.m.Agents.put(a, c.ACDQueue, AgentNotReady)
	}
	p.m.Calls.redirect(c, device, c.ACDQueue, "callNotAnswered")
}

// abandon lets the caller of a traffic call, or who is left in their place, hang up before an answer.
func (p *people) abandon(c *Call, device string, was State) {
	if c.State(device) != was {
		return
	}
	who := c.Calling
	if c.At(who) == nil {
		who = c.Far(device)
	}
	p.m.Counts.Abandoned++
	p.m.Calls.Drop(c, who, "callCancelled")
}

// wait lets the caller of a traffic call lose patience in a queue.
func (p *people) wait(c *Call, queue string) {
	if c.script {
		p.laterIn(c, patienceTime, func() { p.abandon(c, queue, Queued) })
	}
}

// hearFailure lets the caller of a traffic call hang up on a failed call.
func (p *people) hearFailure(c *Call) {
	if c.script {
		p.then(c, hangUpTime, func() { p.m.Calls.ClearAll(c, "", "normalClearing") })
	}
}

// talk plans what comes next in a traffic call whose people talk.
func (p *people) talk(c *Call) {
	switch {
	case !c.script:
	case c.purpose != nil:
		p.then(c, consultTime, c.purpose)
	default:
		p.then(c, talkTime, func() { p.act(c) })
	}
}

// act is what happens after a while of talking in a traffic call: the first station of the traffic that is connected does
// something, or somebody hangs up.
func (p *people) act(c *Call) {
	i := slices.IndexFunc(c.Conns, func(k *Connection) bool {
		d := p.m.Own(k.Device, Station)
		return d != nil && !d.Manual && k.State == Connected
	})
	if i < 0 {
		p.hangUp(c)
		return
	}
	device := c.Conns[i].Device
	switch roll := p.rng.Float64(); {
	case roll < 0.62 || len(c.Conns) > 2:
		p.hangUp(c)
	case roll < 0.76:
		p.m.Calls.hold(c, device, "normal")
		p.then(c, holdTime, func() { p.resume(c, device) })
	case roll < 0.92:
		p.consult(c, device)
	case roll < 0.95:
		if to := p.idleStation(); to != nil {
			p.m.Calls.transferTo(c, device, to.ID)
			return
		}
		p.hangUp(c)
	case roll < 0.97:
		if to := p.idleStation(); to != nil && !p.m.opt.BroadWorks {
			p.m.Calls.joinTo(c, device, to.ID)
		}
		p.talk(c)
	case roll < 0.985:
		p.m.Phones.SendDigits(c, device, "5")
		p.talk(c)
	default:
		p.m.Calls.giveData(c, device, Data{Correlator: []byte("looked up")})
		p.talk(c)
	}
}

// hangUp lets one of the people in the call go; a manual station's never.
func (p *people) hangUp(c *Call) {
	var devices []string
	for _, k := range c.Conns {
		if !p.m.Device(k.Device).Manual && k.State == Connected {
			devices = append(devices, k.Device)
		}
	}
	if len(devices) > 0 {
		p.m.Calls.Drop(c, devices[p.rng.IntN(len(devices))], "normalClearing")
	}
	if !c.Over {
		p.talk(c)
	}
}

// resume takes the held call back as soon as the station is free.
func (p *people) resume(c *Call, device string) {
	if c.State(device) == Hold {
		if p.m.Calls.Active(device) != nil {
			p.then(c, holdTime, func() { p.resume(c, device) })
			return
		}
		p.m.Calls.retrieve(c, device, "normal")
	}
	p.talk(c)
}

// consult asks somebody else, to transfer the call to them, to take them into a conference, or just so.
func (p *people) consult(c *Call, device string) {
	to := p.outsider()
	if other := p.idleStation(); other != nil && p.chance(0.8) {
		to = other.ID
	}
	second := p.m.Calls.consult(c, device)
	second.script = true
	roll := p.rng.Float64()
	second.purpose = func() { p.conclude(c, second, device, roll) }
	p.then(c, 3*(ringTime+consultTime), func() { p.giveUp(c, second, device) })
	p.m.Calls.originate(second, device, to, "consultation")
	if roll < 0.35 && !second.Over { // transfer while it rings
		p.then(second, ringTime/3, func() {
			if far := second.Far(device); second.State(far) == Alerting {
				p.conclude(c, second, device, roll)
			}
		})
	}
}

func (p *people) conclude(first, second *Call, device string, roll float64) {
	if first.State(device) != Hold || second.State(device) != Connected || first.shares(second, device) || roll >= 0.85 {
		p.giveUp(first, second, device)
		return
	}
	p.m.Calls.merge(first, second, device, roll >= 0.65)
}

// giveUp ends a consultation and returns to the first call.
func (p *people) giveUp(first, second *Call, device string) {
	if second.At(device) != nil {
		p.m.Calls.Drop(second, device, "normalClearing")
	}
	if !first.Over {
		p.resume(first, device)
	}
}
