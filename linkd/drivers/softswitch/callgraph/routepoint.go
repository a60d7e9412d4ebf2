package callgraph

import (
	"cmp"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// At a route point the dialplan waits for a client to route the caller, and reports each step.

// Visit is a caller's stay at a route point.
type Visit struct {
	ID      string // names the routing dialogue
	waitMS  int32  // until the dialplan gives up on the router
	Playing string // the message; empty: none
	digits  string // collected by that message
	Steps   int    // counts the dialplan's reports
}

// same reports whether two visits are at the same step. Either may be nil.
func (v *Visit) same(o *Visit) bool {
	return v == o || v != nil && o != nil && v.ID == o.ID && v.Playing == o.Playing
}

// The states of a step.
const (
	StepWaiting = "waiting"
	StepPlaying = "playing"
	StepLeft    = "left"
)

// Step is a report of the dialplan about a visit.
type Step struct {
	State, Point, Visit string
	// Detail is the ECMA-269 cause with which a treatment has ended, the message that plays, or the
	// destination, for the three states.
	Detail  string
	Seconds float64 // until the dialplan gives up; 0: the cluster's reply time applies
}

// Stays reports whether the caller still waits, and can be moved.
func (s Step) Stays() bool { return s.State == StepWaiting || s.State == StepPlaying }

func (s Step) newVisit() *Visit {
	return &Visit{ID: s.Visit, waitMS: int32(min(max(s.Seconds, 0), 86400) * 1000)}
}

// RouteStep takes a step of a channel at a route point.
func (g *Graph) RouteStep(c *Channel, s Step) {
	if c.Visit == nil || c.Visit.ID != s.Visit {
		if s.State != StepWaiting || s.Detail != "" {
			return
		}
		g.arrive(c, s)
	}
	c.Visit.Steps++
	switch s.State {
	case StepWaiting:
		g.endTreatment(c, cmp.Or(s.Detail, "resourcesNotAvailable"))
	case StepPlaying:
		g.endTreatment(c, "nextMessage")
		c.Visit.Playing, c.Visit.digits = s.Detail, ""
		g.report(c.Call, fsmpb.EventType_PLAY, c.Queue, detail{more: func(e *fsmpb.CallEvent) { e.Message = s.Detail }})
	case StepLeft:
		g.endTreatment(c, "earlyStop")
		end := &fsmpb.RouteEnded{SwitchRoute: s.Visit, Reason: "operation/routeingTimerExpired"}
		if s.Detail != "" {
			end = &fsmpb.RouteEnded{SwitchRoute: s.Visit, IsUsed: true, Used: party(g.Resolve(s.Detail))}
		}
		if g.Wanted(c.Queue) {
			g.Emit(&fsmpb.Fact{Body: &fsmpb.Fact_RouteEnded{RouteEnded: end}})
		}
		g.leaveRoutePoint(c, partyOr(g.Resolve(s.Detail)))
	}
}

// arrive queues a caller at a route point and asks for a route.
func (g *Graph) arrive(c *Channel, s Step) {
	g.presumeAnswer(c)
	g.Locate(c, g.ownerOf(s.Point), "")
	point := g.QueueDevice(c, s.Point)
	g.leaveRoutePoint(c, party(point))
	if !c.IsWire() && !c.WasDialled() && !c.isRinging() && !c.Talks() {
		c.becomeCaller()
		g.refresh(c.Call, detail{})
	}
	if g.splitsOff(c) {
		g.depart(c, g.newCall(s.Visit))
	}
	c.Call.reached("", point)
	g.reachesService(c)
	g.proceed(c)
	g.leaveDialplan(c, party(point))
	g.setQueue(c, point)
	c.forgetTaken()
	c.Visit, c.Call.ending = s.newVisit(), false
	g.forgetFailed(c.Call, detail{cause: "callForwardBusy", to: party(point)})
	g.update(c.Call, point, detail{})
	if g.Wanted(point) {
		g.Emit(c.RouteRequest())
	}
}

// RouteRequest returns the fact that opens the routing dialogue of a channel's visit.
func (c *Channel) RouteRequest() *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_RouteRequested{RouteRequested: &fsmpb.RouteRequested{
		SwitchRoute: c.Visit.ID, Device: c.Queue, Call: &fsmpb.SwitchConn{Call: c.Call.Name, Device: c.Queue},
		Calling: c.Call.callingParty(), Current: party(c.Queue), ReplyTimeoutMs: c.Visit.waitMS, Durable: true, Data: c.Call.allVariables(),
	}}}
}

func (g *Graph) endTreatment(c *Channel, cause string) {
	v := c.Visit
	if v.Playing == "" {
		return
	}
	g.report(c.Call, fsmpb.EventType_STOP, c.Queue, detail{cause: cause, more: func(e *fsmpb.CallEvent) {
		if e.Message = v.Playing; v.digits != "" && g.Keep != nil {
			e.Collected = g.Keep([]byte(v.digits))
		}
	}})
	v.Playing, v.digits = "", ""
}

// leaveRoutePoint diverts a caller from its route point, if it is at one. Another program can
// redirect it without a report of the dialplan.
func (g *Graph) leaveRoutePoint(c *Channel, to *fsmpb.Party) {
	if c.Visit == nil {
		return
	}
	g.endTreatment(c, "earlyStop")
	point := c.Queue
	g.setQueue(c, "")
	c.Visit = nil
	g.update(c.Call, point, detail{to: to})
}

// WaitingAt lists the callers at a route point.
func (g *Graph) WaitingAt(point string) (list []*Channel) {
	for _, c := range g.QueuedAt(point) {
		if c.Visit != nil && c.Call != nil {
			list = append(list, c)
		}
	}
	return g.sortedByAge(list)
}

// Collect takes the digits that a caller has entered during a treatment.
func (g *Graph) Collect(c *Channel, digits string) {
	if c.Visit != nil && digits != "" {
		c.Visit.digits = strings.Clone(digits)
	}
}
