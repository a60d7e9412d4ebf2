package callgraph

import (
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// AddQueue notes that the PBX has a queue.
func (g *Graph) AddQueue(name string) { g.queues[strings.Clone(name)] = true }

// JoinQueue takes the arrival of a channel in a queue, at a position from 1 among count callers.
func (g *Graph) JoinQueue(c *Channel, queue, exten string, position, count int32) {
	if !c.InCall() {
		return
	}
	queue = strings.Clone(queue)
	g.AddQueue(queue)
	g.originates(c, exten)
	c.Call.reached(exten, g.Resolve(queue))
	g.leaveRoutePoint(c, party(g.Resolve(queue)))
	g.leaveDialplan(c, party(queue))
	c.Queue, c.taken = g.Resolve(queue), false
	g.forgetFailed(c.Call, detail{cause: "callForwardBusy", to: party(c.Queue)})
	g.update(c.Call, c.Queue, detail{more: func(e *fsmpb.CallEvent) {
		e.NumberQueued, e.CallsInFront = new(count), new(position-1)
	}})
}

// LeaveQueue takes a channel's exit from its queue.
func (g *Graph) LeaveQueue(c *Channel) {
	if !c.InCall() || c.Queue == "" {
		return
	}
	if g.releaseBefore(c); c.request != 0 && !c.taken {
		g.release(c) // the caller abandoned
	}
	queue := c.Queue
	c.Queue = ""
	w := detail{}
	if answered := c.Call.Talking(c.Device); len(answered) > 0 && (c.taken || !c.IsWire()) {
		w = detail{cause: "distributed", to: party(answered[len(answered)-1])}
	} else if !c.Hanging {
		w = detail{to: partyOr("")} // its time in the queue is over
	}
	g.update(c.Call, queue, w)
}

// QueueName returns the PBX's name for the queue that a client calls group.
func (g *Graph) QueueName(group string) string {
	if !g.queues[group] {
		for _, name := range g.Names(g.Resolve(group)) {
			if g.queues[name] {
				return name
			}
		}
	}
	return group
}
