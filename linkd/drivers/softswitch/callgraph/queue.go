package callgraph

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// AddQueue notes that the PBX has a queue.
func (g *Graph) AddQueue(name string) { g.queues[strings.Clone(name)] = true }

// QueueNames returns the PBX's names of the known queues, in no order.
func (g *Graph) QueueNames() []string { return slices.Collect(maps.Keys(g.queues)) }

// JoinQueue takes the arrival of a channel in a queue, at a position from 1 among count callers.
func (g *Graph) JoinQueue(c *Channel, queue, exten string, position, count int32) {
	if !c.InCall() {
		return
	}
	queue = strings.Clone(queue)
	g.AddQueue(queue)
	g.presumeAnswer(c)
	g.originates(c, exten)
	g.Locate(c, g.ownerOf(queue), "")
	device := g.QueueDevice(c, queue)
	if isForeign(device) {
		queue, exten = device, ""
	}
	c.Call.reached(exten, device)
	g.reachesService(c)
	g.proceed(c)
	g.leaveRoutePoint(c, party(device))
	g.leaveDialplan(c, party(queue))
	g.setQueue(c, device)
	g.beginCallBack(c.Call)
	c.wait, c.addressee = waiting, ""
	g.forgetFailed(c.Call, detail{cause: "callForwardBusy", to: party(c.Queue)})
	g.update(c.Call, c.Queue, detail{more: func(e *fsmpb.CallEvent) {
		e.NumberQueued, e.CallsInFront = new(count), new(position-1)
	}})
}

// PresumeQueueDial precedes a dial by a channel whose call began with caller. Either may be nil. A member's
// local channel runs on a thread of its own, so its phone can ring and decline before the queue reports its dial.
func (g *Graph) PresumeQueueDial(caller, local *Channel) {
	if !caller.InCall() || !local.InCall() {
		return
	}
	if caller.isQueued() && local.IsSecondHalf() && !local.Pair.WasDialled() && len(local.Call.Parts) == 0 {
		g.changed.channel(caller)
		g.BeginDial(caller, local.Pair, "")
	}
}

// GiveUpQueue takes a queue's report that a caller leaves without an answer, and not by a key.
func (g *Graph) GiveUpQueue(c *Channel) {
	if c.InCall() && c.Queue != "" {
		c.markGivenUp()
	}
}

// LeaveQueue takes a channel's exit from its queue.
func (g *Graph) LeaveQueue(c *Channel) {
	if !c.InCall() || c.Queue == "" {
		return
	}
	g.answerByPickup(c)
	if c.wait == takenTooLate {
		c.forgetTaken()
	}
	g.releaseBefore(c)
	if c.request != 0 && !c.isTaken() {
		g.release(c) // the caller has hung up
	}
	queue := c.Queue
	g.setQueue(c, "")
	w, answered := detail{}, c.Call.Talking(c.Device)
	if c.isGivenUp() {
		answered = nil // an agent may still hear its announcement
	}
	if len(answered) > 0 && (c.isTaken() || !c.IsWire()) {
		w = detail{cause: "distributed", to: party(answered[len(answered)-1])}
	} else if !c.IsHangingUp() && !g.endsWithQueue(c.Call) {
		w = detail{to: partyOr("")} // its time in the queue is over
	}
	switch {
	case c.wait == taken && len(answered) > 0:
		g.connectAnnounced(c.Call)
		w.more = withExit(fsmpb.QueueExit_EXIT_ANSWERED)
	case c.IsHangingUp() && !g.mayOvertakeExit(c):
		w.more = withExit(fsmpb.QueueExit_EXIT_ABANDONED)
	case g.follow(c.Call):
		c.exited = queue
		w.more = func(e *fsmpb.CallEvent) { e.Course.Silent = true }
		defer g.awaitExit(c) // after the event for CSTA clients
	}
	g.update(c.Call, queue, w)
}

// proceed precedes a channel's next step in the dialplan, and reports what applications still lack.
func (g *Graph) proceed(c *Channel) {
	g.beginRecord(c.Call)
	g.settleExit(c)
}

// beginRecord starts the record of a call, which may be nil, unless it has one.
func (g *Graph) beginRecord(c *Call) {
	if c != nil {
		g.begin(c)
		g.follow(c)
	}
}

// A queue may play an announcement to the agent before it connects the caller. The phone is connected
// then, but for applications it rings until the caller leaves the queue.

// answersForQueue reports whether a phone answers a followed call whose caller waits in a queue.
func (g *Graph) answersForQueue(c *Channel) bool {
	return !c.IsWire() && slices.ContainsFunc(c.Call.Channels, (*Channel).isQueued) && g.follow(c.Call)
}

// connectAnnounced reports the answers that a call's queue has accepted.
func (g *Graph) connectAnnounced(c *Call) {
	if slices.ContainsFunc(c.Channels, func(x *Channel) bool { return x.isQueued() || x.IsCaller() && x.IsHangingUp() }) {
		return
	}
	for _, x := range c.Channels {
		if x.offer == announcing && !g.awaitsCustomer(c) {
			x.offer = noOpenOffer
			g.supplement(c, fsmpb.EventType_ESTABLISHED, x.Device, detail{})
		}
	}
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
