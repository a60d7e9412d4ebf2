package amilink

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// A route point is the context holdline-route of docs/deploy/asterisk/holdline.conf. It reports each
// step in a channel variable, so that the events and the channel list show the same.
const (
	routeContext   = "holdline-route"
	stateVariable  = "HOLDLINE_STATE"
	digitsVariable = "HOLDLINE_DIGITS"
)

// visit is a caller's stay at a route point.
type visit struct {
	id      string // names the routing dialogue
	waitMS  int32  // until the dialplan gives up on the router
	playing string // the message; empty: none
	digits  string // collected by that message
	steps   int    // counts the dialplan's reports
}

// same reports whether two visits are at the same step. Either may be nil.
func (v *visit) same(o *visit) bool {
	return v == o || v != nil && o != nil && v.id == o.id && v.playing == o.playing
}

// step is a value of stateVariable.
type step struct {
	state, point, visit, detail string
	seconds                     float64
}

func parseStep(value string) (s step, ok bool) {
	f := strings.Split(strings.Clone(value), ",")
	if len(f) != 5 || address(f[1]) == "" || f[2] == "" {
		return s, false
	}
	s = step{state: f[0], point: f[1], visit: f[2], detail: f[4]}
	s.seconds, _ = strconv.ParseFloat(f[3], 64) // if it is no number, the cluster's reply time applies
	return s, true
}

// stays reports whether the caller still waits, and can be moved.
func (s step) stays() bool { return s.state == "waiting" || s.state == "playing" }

func (s step) newVisit() *visit {
	return &visit{id: s.visit, waitMS: int32(min(max(s.seconds, 0), 86400) * 1000)}
}

// endings are the causes of a treatment's end, by the dialplan's word for it.
var endings = map[string]string{
	"SUCCESS": "endOfMessageDetected", "elapsed": "messageDurationExceeded", "stopped": "earlyStop",
	"OK": "dTMFDigitDetected", "TIMEOUT": "timeout",
}

func (p *picture) routeStep(c *channel, value string) {
	s, ok := parseStep(value)
	if !ok {
		return
	}
	if c.visit == nil || c.visit.id != s.visit {
		if s.state != "waiting" || s.detail != "" {
			return
		}
		p.arrive(c, s)
	}
	c.visit.steps++
	switch s.state {
	case "waiting":
		p.endTreatment(c, cmp.Or(endings[s.detail], "resourcesNotAvailable"))
	case "playing":
		p.endTreatment(c, "nextMessage")
		c.visit.playing, c.visit.digits = s.detail, ""
		p.tellCall(c.call, fsmpb.EventType_PLAY, c.queue, why{more: func(e *fsmpb.CallEvent) { e.Message = s.detail }})
	case "left":
		p.endTreatment(c, "earlyStop")
		end := &fsmpb.RouteEnded{SwitchRoute: s.visit, Reason: "operation/routeingTimerExpired"}
		if s.detail != "" {
			end = &fsmpb.RouteEnded{SwitchRoute: s.visit, IsUsed: true, Used: party(p.resolve(s.detail))}
		}
		if p.wanted(c.queue) {
			p.tell(&fsmpb.Fact{Body: &fsmpb.Fact_RouteEnded{RouteEnded: end}})
		}
		p.leaveRoutePoint(c, partyOr(p.resolve(s.detail)))
	}
}

// arrive queues a caller at a route point and asks for a route.
func (p *picture) arrive(c *channel, s step) {
	point := p.resolve(s.point)
	p.leaveRoutePoint(c, party(point))
	if !c.wire() && !c.dialled && !c.ringing && !c.talks() {
		c.caller = true
		p.refresh(c.call, why{})
	}
	if p.leavesOthers(c) {
		p.depart(c, p.newCall(s.visit))
	}
	c.call.reached("", point)
	p.leaveDialplan(c, party(point))
	c.queue, c.taken, c.visit, c.call.ending = point, false, s.newVisit(), false
	p.forgetFailed(c.call, why{cause: "callForwardBusy", to: party(point)})
	p.update(c.call, point, why{})
	if p.wanted(point) && p.routes() {
		p.tell(c.routeRequest())
	}
}

func (c *channel) routeRequest() *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_RouteRequested{RouteRequested: &fsmpb.RouteRequested{
		SwitchRoute: c.visit.id, Device: c.queue, Call: &fsmpb.SwitchConn{Call: c.call.name, Device: c.queue},
		Calling: partyOr(c.call.calling), Current: party(c.queue), ReplyTimeoutMs: c.visit.waitMS, Durable: true, Data: c.call.allVariables(),
	}}}
}

func (p *picture) endTreatment(c *channel, cause string) {
	v := c.visit
	if v.playing == "" {
		return
	}
	p.tellCall(c.call, fsmpb.EventType_STOP, c.queue, why{cause: cause, more: func(e *fsmpb.CallEvent) {
		if e.Message = v.playing; v.digits != "" && p.keep != nil {
			e.Collected = p.keep([]byte(v.digits))
		}
	}})
	v.playing, v.digits = "", ""
}

// leaveRoutePoint diverts a caller from its route point, if it is at one. Another AMI client can
// redirect it without a report of the dialplan.
func (p *picture) leaveRoutePoint(c *channel, to *fsmpb.Party) {
	if c.visit == nil {
		return
	}
	p.endTreatment(c, "earlyStop")
	point := c.queue
	c.queue, c.visit = "", nil
	p.update(c.call, point, why{to: to})
}

// listedVisit restores a caller's visit from its row in the channel list.
func (p *picture) listedVisit(c *channel, m *ami.Message) {
	if s, ok := parseStep(variable(m, stateVariable)); ok && s.state != "left" && m.Get("Context") == routeContext {
		if c.queue, c.visit = p.resolve(s.point), s.newVisit(); s.state == "playing" {
			c.visit.playing = s.detail
		}
	}
}

// waitingAt lists the callers at a route point.
func (p *picture) waitingAt(point string) (list []*channel) {
	for _, c := range p.channels {
		if c.visit != nil && c.call != nil && c.queue == point && p.routes() {
			list = append(list, c)
		}
	}
	return sortedByAge(list)
}
