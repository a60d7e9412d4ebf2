package model

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// Calls are all live calls, and what can happen to them. Each of its moves changes the call and emits the events that
// ECMA-269 asks for; whether the move is allowed is checked by whoever makes it.
type Calls struct {
	m    *Model
	last CallID
	free []CallID // of calls that ended, for a switch that uses them again
	live map[CallID]*Call
	at   map[string][]*Call // by device
}

// Live returns a live call, or nil.
func (x *Calls) Live(id CallID) *Call { return x.live[id] }

// All returns the live calls by ID.
func (x *Calls) All() []*Call {
	return slices.SortedFunc(maps.Values(x.live), func(a, b *Call) int { return cmp.Compare(a.ID, b.ID) })
}

// At returns the calls that a device is in, the oldest of its connections first.
func (x *Calls) At(device string) []*Call { return x.at[device] }

// Active returns the device's call that isn't on hold, or nil.
func (x *Calls) Active(device string) *Call {
	for _, c := range x.at[device] {
		if c.State(device) != Hold {
			return c
		}
	}
	return nil
}

// talksBeside reports whether a device talks or dials in another call.
func (x *Calls) talksBeside(c *Call, device string) bool {
	return slices.ContainsFunc(x.at[device], func(other *Call) bool {
		s := other.State(device)
		return other != c && (s == Connected || s == Initiated)
	})
}

// begin makes a call with one connection.
func (x *Calls) begin(device string, s State) *Call {
	x.last++
	c := &Call{ID: x.last, Linkage: fmt.Sprintf("%08X%08X", uint32(x.m.opt.Seed), uint32(x.last)), began: x.m.Seq + 1}
	if n := len(x.free); n > 0 {
		c.ID, x.free = x.free[n-1], x.free[:n-1]
	}
	c.Calling = device
	x.live[c.ID] = c
	x.m.Counts.Calls++
	x.join(c, device, s)
	return c
}

// join gives a device a connection in a call, or changes the state of the one that it has.
func (x *Calls) join(c *Call, device string, s State) {
	if k := c.At(device); k != nil {
		k.State = s
		return
	}
	c.Conns = append(c.Conns, &Connection{Party: Party{device, s}})
	x.at[device] = append(x.at[device], c)
}

// leave takes a device's connection off a call without a word.
func (x *Calls) leave(c *Call, device string) {
	c.Conns = Without(c.Conns, c.At(device))
	x.at[device] = Without(x.at[device], c)
	if len(x.at[device]) == 0 {
		delete(x.at, device)
	}
	if x.m.Own(device, RoutePoint) != nil {
		x.m.Unrouted(c)
	}
}

// end forgets a call, and the connections that it still has. into is the call that it became a part of, if any.
func (x *Calls) end(c *Call, reason string, into *Call) {
	for len(c.Conns) > 0 {
		x.leave(c, c.Conns[0].Device)
	}
	c.Over = true
	delete(x.live, c.ID)
	if x.m.Habits.ReuseIDs {
		x.free = append(x.free, c.ID)
	}
	x.m.Counts.Ended++
	over := EndedCall{ID: c.ID.String(), Linkage: c.Linkage, Seq: x.m.Seq, Reason: reason}
	if into != nil {
		over.Into = into.ID.String()
	}
	x.m.ended.Add(over)
}

// Forget lets a call vanish without an event: whoever followed it is stuck with it.
func (x *Calls) Forget(c *Call) {
	x.m.Seq++
	x.m.Counts.Forgotten++
	if x.m.Forgetting != nil {
		x.m.Forgetting(c)
	}
	x.end(c, "forgotten", nil)
	x.m.Forgotten(c.ID)
}

// initiate takes a station off-hook.
func (x *Calls) initiate(device, cause string, d Data) *Call {
	c := x.begin(device, Initiated)
	c.Data = d
	x.m.tell(c, Event{Kind: EvServiceInitiated, Device: device, Cause: cause})
	return c
}

// originate dials from a station that is off-hook in c.
func (x *Calls) originate(c *Call, from, to, cause string) {
	c.Called = to
	x.join(c, from, Connected)
	x.m.tell(c, Event{Kind: EvOriginated, Device: from, Cause: cause})
	if cause == "makeCall" {
		cause = "newCall"
	}
	x.m.ways.place(c, to, cause)
}

// arrive begins a call from outside.
func (x *Calls) arrive(from, to string) *Call {
	c := x.begin(from, Connected)
	c.Called = to
	return c
}

// deliver lets a device ring.
func (x *Calls) deliver(c *Call, device, cause string) {
	x.join(c, device, Alerting)
	c.At(device).offered = false
	x.m.tell(c, Event{Kind: EvDelivered, Device: device, Cause: cause})
	x.m.people.hearRinging(c, device)
}

// offer asks a device whether the call may ring there. Its connection is alerting from here on (ECMA-269 6.1.5).
func (x *Calls) offer(c *Call, device, cause string) {
	x.join(c, device, Alerting)
	c.At(device).offered = true
	x.m.tell(c, Event{Kind: EvOffered, Device: device, Cause: cause})
}

// become changes the state of a device's connection with one event.
func (x *Calls) become(c *Call, device string, s State, kind EventKind, cause string) {
	x.join(c, device, s)
	x.m.tell(c, Event{Kind: kind, Device: device, Cause: cause})
}

func (x *Calls) answer(c *Call, device string) {
	x.become(c, device, Connected, EvEstablished, "normal")
	x.m.Agents.took(c, device)
	x.m.people.talk(c)
}

func (x *Calls) hold(c *Call, device, cause string) { x.become(c, device, Hold, EvHeld, cause) }

func (x *Calls) retrieve(c *Call, device, cause string) {
	x.become(c, device, Connected, EvRetrieved, cause)
}

// fail marks the connection of a destination that can't be reached, or the caller's own if there is no such device.
func (x *Calls) fail(c *Call, device, cause string) {
	x.become(c, device, Fail, EvFailed, cause)
	x.m.Counts.Failed++
	x.m.people.hearFailure(c)
}

// divert takes a call away from a device on its way to another one.
func (x *Calls) divert(c *Call, from, to, cause string) {
	x.leave(c, from)
	c.hops++
	x.m.tell(c, Event{Kind: EvDiverted, Device: from, NewDestination: to, Cause: cause}, from)
	c.LastRedirection = from
	x.m.Agents.left(from)
}

// redirect diverts a call and takes it to where it is to go.
func (x *Calls) redirect(c *Call, from, to, cause string) {
	x.divert(c, from, to, cause)
	x.m.ways.place(c, to, cause)
}

// Drop takes a device out of a call, and the others too if nobody is left to talk to.
func (x *Calls) Drop(c *Call, device, cause string) {
	if x.m.opt.BroadWorks && device == c.controller {
		x.ClearAll(c, device, cause)
		return
	}
	x.Clear(c, device, device, cause)
	if len(c.Conns) < 2 || !c.talking() {
		x.ClearAll(c, "", "normalClearing")
	}
}

// Clear takes one connection out of a call; the last one ends it.
func (x *Calls) Clear(c *Call, device, releasing, cause string) {
	x.leave(c, device)
	x.m.tell(c, Event{Kind: EvConnectionCleared, Conn: Ref{c.ID, device}, Device: releasing, Cause: cause}, device)
	if len(c.Conns) == 0 {
		x.m.tell(c, Event{Kind: EvCallCleared, Conn: Ref{c.ID, ""}, Cause: cause})
		x.end(c, cause, nil)
	}
	x.m.Agents.left(device)
}

// ClearAll ends a call. With releasing "" everybody leaves on their own.
func (x *Calls) ClearAll(c *Call, releasing, cause string) {
	for !c.Over {
		device := c.Conns[0].Device
		x.Clear(c, device, cmp.Or(releasing, device), cause)
	}
}

// giveData attaches new data to a call.
func (x *Calls) giveData(c *Call, device string, d Data) {
	c.Give(d)
	x.m.tell(c, Event{Kind: EvCallInformation, Device: device})
}

// consult holds a call and takes the same station off-hook again; the data goes along.
func (x *Calls) consult(c *Call, device string) *Call {
	x.hold(c, device, "consultation")
	return x.initiate(device, "consultation", c.Data)
}
