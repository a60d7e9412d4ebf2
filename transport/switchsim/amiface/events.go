package amiface

import (
	"slices"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// How the model's events look in Asterisk. Those that aren't here have no event there.
var heard = map[model.EventKind]func(*book, *call, *model.Event){
	model.EvServiceInitiated: (*book).initiated, model.EvOriginated: (*book).originated, model.EvDelivered: (*book).delivered,
	model.EvNetworkReached: func(b *book, c *call, ev *model.Event) { b.dial(c, ev) },
	model.EvEstablished:    (*book).established, model.EvHeld: (*book).holds, model.EvRetrieved: (*book).holds,
	model.EvQueued: (*book).queued, model.EvDiverted: (*book).diverted, model.EvFailed: (*book).fails,
	model.EvConnectionCleared: (*book).cleared, model.EvTransferred: (*book).transferred, model.EvConferenced: (*book).conferenced,
	model.EvDigitsGenerated: (*book).pressed,
}

func (b *book) hear(ev *model.Event) {
	if f := heard[ev.Kind]; f != nil {
		if c := b.call(ev.Conn.Call); !b.hearConsultation(c, ev) {
			f(b, c, ev)
		}
		if c := b.calls[ev.Conn.Call]; c != nil && len(c.channels) == 0 {
			delete(b.calls, c.id)
		}
		return
	}
	if b.has(Reloads) && (ev.Kind == model.EvAgentLoggedOn || ev.Kind == model.EvAgentLoggedOff) {
		b.f.tell("Reload", "Module", "app_queue.so", "Status", 0)
		return
	}
	switch ev.Kind {
	case model.EvAgentLoggedOff:
		m := b.member(&model.Agent{ID: ev.AgentID}, ev.Device, model.Group{Group: ev.Group})
		b.f.tell("QueueMemberRemoved", m...)
	case model.EvAgentLoggedOn, model.EvAgentNotReady, model.EvAgentReady, model.EvAgentWrapUp, model.EvAgentBusy:
		g := model.Group{Group: ev.Group, State: model.AgentState(ev.Kind), Pending: ev.Pending}
		name := "QueueMemberPause"
		if ev.Kind == model.EvAgentLoggedOn {
			name, g.State = "QueueMemberAdded", model.AgentNotReady
			if b.addsReady {
				g.State, b.addsReady = model.AgentReady, false
			}
		}
		b.f.tell(name, b.member(&model.Agent{ID: ev.AgentID}, ev.Device, g)...)
	}
}

// initiated: only the phone of somebody for whom a call is made rings; another one is just off the hook.
func (b *book) initiated(c *call, ev *model.Event) {
	if ev.Cause == "makeCall" {
		x := b.begin(c, ev.Device, "Down", "s")
		b.f.tell("VarSet", "", x, "Variable", "HOLDLINE_TO", "Value", ev.Called)
		b.f.tell("DialBegin", "Dest", x, "DialString", b.dialString(ev.Device))
		b.become(x, "Ringing")
	}
}

func (b *book) originated(c *call, ev *model.Event) {
	if x := c.at(ev.Device); x != nil {
		b.become(x, "Up")
		b.dialEnds(x, "ANSWER")
		x.exten = ev.Called
		return
	}
	b.begin(c, ev.Device, "Ring", ev.Called)
}

func (b *book) delivered(c *call, ev *model.Event) {
	var x *channel
	if c.queue != "" && ev.Cause == "distributed" {
		if x = b.dial(c, ev); x.dialler != nil {
			member, _ := b.interfaces(ev.Device)
			b.f.tell("AgentCalled", "Queue", b.queueName(c.queue), "Interface", member, "", x.dialler, "Dest", x)
		}
		x.app = "AppQueue"
	} else {
		x = b.dial(c, ev)
	}
	if x.early = b.has(EarlyMedia) && model.IsOutside(x.device) && x.dialler != nil; x.early {
		b.f.tell("DialState", "", x.dialler, "Dest", x, "DialStatus", "PROGRESS")
		return
	}
	b.become(x, "Ringing")
	b.ringApp(x)
}

func (b *book) established(c *call, ev *model.Event) {
	x := b.dial(c, ev)
	from := x.dialler
	b.become(x, "Up")
	b.dialEnds(x, "ANSWER")
	b.cancelApp(x, 26)                                      // answered elsewhere
	if queue := c.queue; queue != "" && c.other(x) != nil { // otherwise x itself waits in the queue
		b.leaveQueue(c)
		if d := b.m.Own(x.device, model.Station); d != nil && d.Agent() != nil && d.Agent().In(queue) != nil {
			x.agent = queue
			b.versions[x.device] = b.m.Seq
			member, _ := b.interfaces(x.device)
			b.f.tell("AgentConnect", "Queue", b.queueName(queue), "Interface", member, "", c.other(x), "Dest", x)
		}
	}
	if from == nil {
		from = c.other(x)
	}
	if from == nil {
		return
	}
	b.become(from, "Up")
	if from.bridge == "" {
		b.newBridge(c)
		b.enter(c.bridge, nil, x, from)
	} else {
		b.enter(from.bridge, nil, x)
	}
}

func (b *book) holds(c *call, ev *model.Event) {
	if x := c.at(ev.Device); x != nil && x.held != (ev.Kind == model.EvHeld) {
		x.held = !x.held
		if x.held {
			b.f.tell("Hold", "", x)
		} else {
			b.f.tell("Unhold", "", x)
		}
	}
}

func (b *book) queued(c *call, ev *model.Event) {
	from := b.caller(c, ev)
	if from != nil && b.m.RouteWait() > 0 && b.m.Own(ev.Device, model.RoutePoint) != nil {
		b.leaveQueue(c)
		b.arrive(c, from, ev.Device)
		return
	}
	if d := b.m.Own(ev.Device, model.Queue); d == nil || from == nil || c.queue == ev.Device {
		return // a route point is a piece of dialplan
	}
	b.leaveQueue(c)
	b.become(from, "Up")
	clear(c.failed)
	c.queue = ev.Device
	b.f.tell("QueueCallerJoin", "", from, "Queue", b.queueName(c.queue), "Position", ev.NumberQueued, "Count", ev.NumberQueued)
}

func (b *book) leaveQueue(c *call) {
	if c.queue != "" {
		queue := c.queue
		c.queue = ""
		b.f.tell("QueueCallerLeave", "", c.other(nil), "Queue", b.queueName(queue), "Position", 1, "Count", 0)
	}
}

// diverted: a call that leaves a queue for an agent waits there until he has answered.
func (b *book) diverted(c *call, ev *model.Event) {
	x := c.at(ev.Device)
	switch {
	case x != nil:
		if x.dialler != nil {
			b.dialEnds(x, "NOANSWER")
		}
		b.hangUp(c, 0, false, x)
	case c.queue == ev.Device && ev.Cause != "distributed":
		b.leaveQueue(c)
	}
}

func (b *book) fails(c *call, ev *model.Event) {
	if c.at(ev.Device) != nil && !model.IsOutside(ev.Device) {
		return // a caller who hears that there is no such number
	}
	x := b.dial(c, ev)
	from := x.dialler
	b.cancelApp(x, 16)
	b.f.tell("HangupRequest", "", x, "Cause", 17)
	b.dialEnds(x, "BUSY")
	b.leave(x)
	c.channels = slices.DeleteFunc(c.channels, func(y *channel) bool { return y == x })
	b.f.tell("Hangup", "", x, "Cause", 17)
	if from != nil {
		c.failed[ev.Device] = true
		if from.state != "Up" {
			b.become(from, "Busy")
		}
	}
}

// cleared: who else is left without anybody to talk to is told by events of their own.
func (b *book) cleared(c *call, ev *model.Event) {
	x := c.at(ev.Conn.Device)
	if x == nil {
		return
	}
	if x == c.channels[0] && c.queue != "" {
		b.f.tell("HangupRequest", "", x, "Cause", 16)
		b.f.tell("QueueCallerAbandon", "", x, "Queue", b.queueName(c.queue))
		b.leaveQueue(c)
	}
	b.hangUp(c, 16, true, x)
}

func (b *book) transferred(c *call, ev *model.Event) {
	one := c.at(ev.Device)
	if one == nil {
		return
	}
	if ev.Secondary.Call == 0 {
		far := c.other(one)
		if far == nil {
			return
		}
		b.either(func() {
			b.f.tell("BlindTransfer", "Result", "Success", "Transferer", one, "Transferee", far, "Extension", ev.To)
		}, func() { b.leave(far) })
		b.hangUp(c, 16, false, one)
		b.leave(c.channels...)
		return
	}
	second := b.call(ev.Secondary.Call)
	two := second.at(ev.Device)
	if two == nil {
		return
	}
	far, target := c.other(one), second.other(two)
	all := []any{"Result", "Success", "OrigTransferer", one, "SecondTransferer", two, "Transferee", far}
	switch {
	case far != nil && second.queue != "" && target == nil: // the caller takes the transferer's place in the queue
		b.f.tell("AttendedTransfer", append(all, "DestType", "App", "DestApp", "Queue")...)
		b.leave(one, far)
	case far != nil && two.visit != nil: // or at the route point
		b.f.tell("AttendedTransfer", append(all, "DestType", "App", "DestApp", "Wait")...)
		b.leave(one, far)
		far.visit, far.variables, two.visit = two.visit, two.variables, nil
		b.wait(far, "stopped")
	case far == nil || target == nil:
		b.f.tell("AttendedTransfer", append(all, "DestType", "App")...)
	case target.state != "Up":
		b.f.tell("AttendedTransfer", append(all, "DestType", "App", "DestApp", "Dial")...)
		target.dialler, far.app = far, "Dial"
		b.leave(one, far)
	case len(c.channels) > 2 || len(second.channels) > 2:
		b.f.tell("BridgeMerge", "ToBridgeUniqueid", one.bridge, "FromBridgeUniqueid", two.bridge)
		for _, x := range slices.Clone(second.channels) {
			if x != two && x.state == "Up" {
				b.leave(x)
				b.enter(one.bridge, nil, x)
			}
		}
		b.f.tell("AttendedTransfer", append(all, "TransferTarget", target, "DestType", "Bridge")...)
	case b.f.rng.IntN(2) == 0: // the first far end moves
		bridge := two.bridge
		b.leave(far, two)
		b.enter(bridge, two, far)
		b.f.tell("AttendedTransfer", append(all, "TransferTarget", target, "DestType", "Bridge")...)
	default:
		bridge := one.bridge
		b.leave(target, one)
		b.enter(bridge, one, target)
		b.f.tell("AttendedTransfer", append(all, "TransferTarget", target, "DestType", "Bridge")...)
	}
	b.either(func() { b.hangUp(c, 16, false, one) }, func() { b.hangUp(second, 16, false, two) })
	b.merge(c, second, ev)
}

// merge puts the channels of two calls into the one that goes on, and gives those that talk the older Linkedid
// without a word.
func (b *book) merge(first, second *call, ev *model.Event) {
	keep := b.call(ev.List[0].New.Call)
	all := slices.Concat(first.channels, second.channels)
	if first.queue == "" {
		first.queue = second.queue
	}
	delete(b.calls, first.id)
	delete(b.calls, second.id)
	keep.queue, keep.channels, keep.ids = first.queue, all, slices.Concat(first.ids, second.ids)
	b.calls[keep.id] = keep
	for _, x := range all {
		if x.visit != nil {
			x.visit.call = keep
		}
		if x.state == "Up" {
			x.linked = all[0].linked
		}
	}
	for _, id := range keep.ids {
		b.tracking[id] = keep.id.String()
	}
}

// conferenced: all of them go into a room.
func (b *book) conferenced(c *call, ev *model.Event) {
	if b.spy != "" {
		b.spies(c, ev)
		return
	}
	if ev.Secondary.Call == 0 {
		x := b.begin(c, ev.To, "Down", "s")
		b.f.tell("DialBegin", "Dest", x, "DialString", b.dialString(ev.To))
		b.become(x, "Up")
		b.dialEnds(x, "ANSWER")
		if one := c.at(ev.Device); one != nil {
			b.enter(one.bridge, nil, x)
		}
		return
	}
	second := b.call(ev.Secondary.Call)
	if two := second.at(ev.Device); two != nil {
		b.hangUp(second, 16, true, two)
	}
	b.merge(c, second, ev)
	keep := b.call(ev.List[0].New.Call)
	room := b.newBridge(keep)
	for _, x := range keep.channels {
		if x.held {
			x.held = false
			b.f.tell("Unhold", "", x)
		}
	}
	b.leave(keep.channels...)
	b.enter(room, nil, keep.channels...)
}
