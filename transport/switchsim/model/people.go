package model

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"
)

// The mean lengths of what people do, at speed 1. Each is drawn between half and one and a half times its mean.
const (
	networkTime      = 500 * time.Millisecond
	distributionTime = 200 * time.Millisecond
	ringTime         = 2 * time.Second
	talkTime         = 10 * time.Second
	holdTime         = 3 * time.Second
	consultTime      = 3 * time.Second
	wrapUpTime       = 4 * time.Second
	patienceTime     = 20 * time.Second
	hangUpTime       = 1 * time.Second
	breakTime        = 10 * time.Second
	workTime         = 2 * time.Minute // between two breaks of an agent

	// agentTimePerCall is about what a call of the traffic costs in agents' time; it sets the speed if none is given.
	agentTimePerCall = 25 * time.Second
	occupancy        = 0.6
)

// people begin the calls of the traffic, react to what they hear, and take their breaks.
type people struct {
	m        *Model
	rng      *rand.Rand
	scale    float64 // of all durations
	rate     float64 // calls per second
	arrivals *Timer
	pause    pause
	stations []*Device // whose people make traffic
}

// later plans a move after about a time.
func (p *people) later(mean time.Duration, move func()) *Timer {
	return p.after(time.Duration(float64(mean)*p.scale*(0.5+p.rng.Float64())), move)
}

// then replaces what happens next in a call.
func (p *people) then(c *Call, mean time.Duration, move func()) {
	c.next.Stop()
	c.next = p.laterIn(c, mean, func() {
		if !c.Over {
			move()
		}
	})
}

// chance returns true with the given probability.
func (p *people) chance(share float64) bool { return p.rng.Float64() < share }

// setRate changes the traffic at once. Without an explicit speed the length of what people do follows the rate, so that
// the agents can carry it.
func (p *people) setRate(rate float64) {
	p.rate = rate
	speed := p.m.opt.Speed
	if speed == 0 {
		speed = max(1, rate*agentTimePerCall.Seconds()/(occupancy*float64(max(1, len(p.stations)))))
	}
	p.scale = 1 / speed
	p.arrivals.Stop()
	if rate > 0 {
		p.nextArrival()
	}
}

func (p *people) nextArrival() {
	gap := -math.Log(1-p.rng.Float64()) / p.rate
	p.arrivals = p.after(time.Duration(gap*float64(time.Second)), func() {
		p.nextArrival()
		p.newCall()
	})
}

// newCall begins one call of the traffic.
func (p *people) newCall() {
	ways := &p.m.ways
	switch roll := p.rng.Float64(); {
	case roll < 0.12:
		p.callOut(p.idleStation(), p.outsider())
	case roll < 0.25:
		from := p.idleStation()
		p.callOut(from, p.someStation(from))
	case roll < 0.35:
		p.callIn(p.someStation(nil))
	case roll < 0.45 && len(ways.routePoints) > 0:
		p.callIn(ways.routePoints[p.rng.IntN(len(ways.routePoints))].ID)
	case len(ways.queues) > 0:
		p.callIn(ways.queues[p.rng.IntN(len(ways.queues))].ID)
	}
}

func (p *people) callIn(to string) {
	if to == "" {
		return
	}
	from := p.outsider()
	if len(p.m.Calls.At(from)) > 0 {
		return
	}
	c := p.m.Calls.arrive(from, to)
	c.script = true
	p.someData(c)
	p.m.ways.place(c, to, "newCall")
}

func (p *people) callOut(from *Device, to string) {
	if from == nil || to == "" {
		return
	}
	c := p.m.Calls.initiate(from.ID, "normal", Data{})
	c.script = true
	p.then(c, distributionTime, func() {
		if c.State(from.ID) == Initiated {
			p.someData(c) // not before: no event would tell of it
			p.m.Calls.originate(c, from.ID, to, "newCall")
		}
	})
}

// someData gives one call in three data of its own.
func (p *people) someData(c *Call) {
	if p.chance(0.33) {
		c.Correlator = fmt.Appendf(nil, "cid%d", c.ID)
	}
	if p.chance(0.1) {
		c.User = fmt.Appendf(nil, "uui%d", c.ID)
	}
}

// outsider draws somebody outside.
func (p *people) outsider() string {
	if p.chance(0.01) {
		return fmt.Sprintf("%s%04d", busyPrefix, p.rng.IntN(10000))
	}
	return fmt.Sprintf("+1555%07d", 1000000+p.rng.IntN(8999999))
}

// idleStation draws a station of the traffic that has no call.
func (p *people) idleStation() *Device {
	for range 8 {
		if len(p.stations) == 0 {
			return nil
		}
		d := p.stations[p.rng.IntN(len(p.stations))]
		if len(p.m.Calls.At(d.ID)) == 0 && d.Service == InService {
			return d
		}
	}
	return nil
}

// someStation draws a station that may be busy.
func (p *people) someStation(not *Device) string {
	if len(p.stations) < 2 {
		return ""
	}
	for {
		if d := p.stations[p.rng.IntN(len(p.stations))]; d != not {
			return d.ID
		}
	}
}

// startWork gives every agent of the traffic a life.
func (p *people) startWork() {
	for _, d := range p.stations {
		if d.agent != nil {
			p.work(d.agent)
		}
	}
}

func (p *people) work(a *Agent) { p.later(workTime, func() { p.takeBreak(a) }) }

// takeBreak lets an agent do something other than calls, if there is traffic at all.
func (p *people) takeBreak(a *Agent) {
	if p.rate == 0 || a.Device == "" || len(a.Groups) == 0 {
		p.work(a)
		return
	}
	d, group := p.m.devices[a.Device], a.Groups[0].Group
	switch roll := p.rng.Float64(); {
	case roll < 0.6:
		p.m.Agents.want(a, group, AgentNotReady)
	case roll < 0.75 && len(p.m.Calls.At(d.ID)) == 0:
		p.m.Agents.logOff(a, group)
	case roll < 0.9:
		p.m.SetDND(d, true)
	default:
		p.m.SetForwarding(d, "forwardNoAns", p.someStation(d), true)
	}
	p.later(breakTime, func() { p.comeBack(a, group) })
}

func (p *people) comeBack(a *Agent, group string) {
	d := p.m.devices[a.home]
	if d.DND {
		p.m.SetDND(d, false)
	}
	if to, on := d.Forward("forwardNoAns"); on {
		p.m.SetForwarding(d, "forwardNoAns", to, false)
	}
	if a.In(group) == nil && (a.Device == d.ID || a.Device == "" && d.agent == nil) {
		p.m.Agents.logOn(a, d, group)
	}
	if g := a.In(group); g != nil && (g.State == AgentNotReady || g.State == AgentWrapUp || g.Pending == AgentNotReady) {
		p.m.Agents.want(a, group, AgentReady)
	}
	p.work(a)
}
