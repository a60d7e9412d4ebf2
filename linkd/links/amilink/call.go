package amilink

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// call is what ECMA-269 calls so: channels that belong together, however many bridges and Local
// pairs are between them. It keeps its name, which is that of its first channel and so the same on
// every connection, while channels come and go.
type call struct {
	name      string
	channels  []*channel
	parts     []*part  // that somebody may be told of, in their order
	left      []string // devices whose part ended, at most maxLeft
	calling   string
	called    string
	clicked   bool   // Asterisk calls its caller first
	ending    bool   // a party hung up, and nobody was dialled since
	requested bool   // a client asked for it, and called is the client's destination
	guest     bool   // an external party is in it, or was
	parked    string // where it waits to be taken back
	via       string // the last device for which it was told

	variables map[string]string // attached data on its channels
	unsent    []string          // variables that no event has carried yet
}

// part is a device's part in a call as it was last told.
type part struct {
	device string
	state  fsmpb.ConnectionState
	// kept is a part without a channel in the call: the device failed and the caller hears so, or
	// it holds the call with a channel that is in another one.
	kept bool
}

func (p *picture) newCall(name string) *call {
	for p.calls[name] != nil {
		name += "'" // its first channel is in another call by now
	}
	c := &call{name: name}
	p.calls[name] = c
	p.changed.call(c)
	return c
}

func (c *call) members() []*channel {
	if c == nil {
		return nil
	}
	return c.channels
}

func (c *call) part(device string) *part {
	if c == nil {
		return nil
	}
	for _, x := range c.parts {
		if x.device == device {
			return x
		}
	}
	return nil
}

// caller is the channel of whom the call is; nil: Asterisk's own, or not known.
func (c *call) caller() *channel {
	return c.find(func(x *channel) bool { return x.caller })
}

// find finds the first channel that is somebody's and so; nil: there is none.
func (c *call) find(is func(*channel) bool) *channel {
	for _, x := range c.channels {
		if !x.wire() && is(x) {
			return x
		}
	}
	return nil
}

// alone tells whether nobody in the call but one channel called or was called and answered.
func (c *call) alone(but *channel) bool {
	return c.find(func(x *channel) bool { return x != but && (x.caller || x.answered) }) == nil
}

// talking are the devices that are connected or hold, but for one.
func (c *call) talking(but string) (devices []string) {
	for _, x := range c.parts {
		if x.device != but && (x.state == fsmpb.ConnectionState_CONNECTED || x.state == fsmpb.ConnectionState_HOLD) {
			devices = append(devices, x.device)
		}
	}
	return devices
}

// state is a device's part as it is now. A phone that is called at several contacts has several
// channels: the one that is furthest counts.
func (c *call) state(device string) (state fsmpb.ConnectionState) {
	far := []fsmpb.ConnectionState{ // the last one is the furthest
		fsmpb.ConnectionState_NULL, fsmpb.ConnectionState_FAIL, fsmpb.ConnectionState_INITIATED, fsmpb.ConnectionState_ALERTING,
		fsmpb.ConnectionState_HOLD, fsmpb.ConnectionState_CONNECTED,
	}
	for _, x := range c.channels {
		if x.device == device && slices.Index(far, x.state()) > slices.Index(far, state) {
			state = x.state()
		}
		if x.queue == device && device != "" {
			return fsmpb.ConnectionState_QUEUED_STATE
		}
		if x.app == device && device != "" {
			return fsmpb.ConnectionState_CONNECTED
		}
	}
	if x := c.part(device); state == fsmpb.ConnectionState_NULL && x != nil && x.kept {
		return x.state
	}
	return state
}

// why says more of a change than the states before and after it.
type why struct {
	cause string
	by    string       // who did it, if it isn't the device itself
	to    *fsmpb.Party // the call goes on there without the device
	last  string       // the call came from there
	more  func(e *fsmpb.CallEvent)
}

// update tells what has changed for a device in a call, if anything has.
func (p *picture) update(c *call, device string, w why) {
	if c == nil || device == "" {
		return
	}
	p.changed.call(c)
	was, is := fsmpb.ConnectionState_NULL, c.state(device)
	x := c.part(device)
	if x != nil {
		was = x.state
	}
	if was == is {
		return
	}
	back := was == fsmpb.ConnectionState_NULL && slices.Contains(c.left, device)
	typ := eventOf(was, is, w.to != nil, c.calling == device && !back)
	if x == nil {
		x = &part{device: device}
		c.parts = append(c.parts, x)
	}
	x.state = is
	first := was == fsmpb.ConnectionState_NULL && p.wanted(device) && p.watched(c, device) == ""
	if first && !p.asReleased() { // the state ignores variables that are set while no party is monitored
		c.unsent = slices.Sorted(maps.Keys(c.variables))
	}
	if typ == fsmpb.EventType_ESTABLISHED && first {
		// Nobody who listens knows of the call, so that it begins here for them.
		p.tellCall(c, fsmpb.EventType_DELIVERED, device, why{last: w.last, more: func(e *fsmpb.CallEvent) { e.Local = fsmpb.ConnectionState_ALERTING }})
	}
	p.tellCall(c, typ, device, w)
	if is == fsmpb.ConnectionState_NULL {
		c.end(device)
		p.endIfEmpty(c)
	}
}

// maxLeft keeps the note of a standing conference within fsm.MaxNoteBytes.
const maxLeft = 100

// end ends a device's part.
func (c *call) end(device string) {
	c.parts = slices.DeleteFunc(c.parts, func(x *part) bool { return x.device == device })
	if !slices.Contains(c.left, device) {
		c.left = append(c.left, device)
	}
	if len(c.left) > maxLeft {
		oldest := slices.IndexFunc(c.left, func(x string) bool { return x != c.calling }) // the caller's return is no new call
		c.left = slices.Delete(c.left, oldest, oldest+1)
	}
}

// eventOf is the event by which a connection goes from one state to another.
func eventOf(was, is fsmpb.ConnectionState, goesOn, caller bool) fsmpb.EventType {
	switch is {
	case fsmpb.ConnectionState_INITIATED:
		return fsmpb.EventType_SERVICE_INITIATED
	case fsmpb.ConnectionState_ALERTING:
		return fsmpb.EventType_DELIVERED
	case fsmpb.ConnectionState_QUEUED_STATE:
		return fsmpb.EventType_QUEUED
	case fsmpb.ConnectionState_FAIL:
		return fsmpb.EventType_FAILED
	case fsmpb.ConnectionState_HOLD:
		return fsmpb.EventType_HELD
	case fsmpb.ConnectionState_CONNECTED:
		switch {
		case was == fsmpb.ConnectionState_HOLD:
			return fsmpb.EventType_RETRIEVED
		case caller && was != fsmpb.ConnectionState_ALERTING:
			return fsmpb.EventType_ORIGINATED
		}
		return fsmpb.EventType_ESTABLISHED
	}
	if goesOn {
		return fsmpb.EventType_DIVERTED
	}
	return fsmpb.EventType_CONNECTION_CLEARED
}

// causes of events that need none of their own.
var causes = map[fsmpb.EventType]string{
	fsmpb.EventType_SERVICE_INITIATED: "makeCall", fsmpb.EventType_ORIGINATED: "newCall", fsmpb.EventType_DELIVERED: "newCall",
	fsmpb.EventType_QUEUED: "newCall", fsmpb.EventType_CONNECTION_CLEARED: "normalClearing", fsmpb.EventType_DIVERTED: "redirected",
}

// tellCall tells an event of a call, if somebody watches a device that is in it.
func (p *picture) tellCall(c *call, typ fsmpb.EventType, device string, w why) *fsmpb.CallEvent {
	via := p.via(c, device)
	if via == "" {
		return nil
	}
	c.via = via
	p.changed.call(c)
	e := &fsmpb.CallEvent{
		Type: typ, Via: via, Subject: &fsmpb.SwitchConn{Call: c.name, Device: device}, Device: party(cmp.Or(w.by, device)),
		Linkage: c.name, Cause: cmp.Or(w.cause, causes[typ], "normal"), Calling: partyOr(c.calling), Called: partyOr(c.called),
		NewDestination: w.to, Local: c.state(via), HasLocal: true, Withheld: p.withheldIn(c),
	}
	if w.last != "" {
		e.LastRedirection = party(w.last)
	}
	c.addCallerName(e)
	c.addVariables(e)
	if w.more != nil {
		w.more(e)
	}
	p.tell(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
	return e
}

// via is the device for which something is told of a call: the one that it is about, if somebody
// watches that, else any; empty: nobody watches one.
func (p *picture) via(c *call, device string) string {
	if p.wanted(device) {
		return device
	}
	return cmp.Or(p.watched(c, device), c.via)
}

// watched is the first device with a part in a call that somebody watches, but for one; empty: there is
// none.
func (p *picture) watched(c *call, but string) string {
	for _, x := range c.parts {
		if x.device != but && p.wanted(x.device) {
			return x.device
		}
	}
	return ""
}

func party(device string) *fsmpb.Party {
	return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: device}
}

func partyOr(device string) *fsmpb.Party {
	if device == "" {
		return &fsmpb.Party{Kind: fsmpb.Party_NOT_KNOWN}
	}
	return party(device)
}

// refresh updates all that have channels in a call: somebody came whom they waited for.
func (p *picture) refresh(c *call, w why) {
	c.guest = c.guest || c.find((*channel).isExternal) != nil
	if x := c.caller(); x != nil && c.calling == "" {
		c.calling, c.called = x.device, cmp.Or(c.called, x.exten)
	}
	for _, x := range slices.Clone(c.channels) {
		p.update(c, x.device, w)
	}
}

// enter puts a channel into a call; what anybody was told of it where it was is the caller's affair.
func (p *picture) enter(x *channel, c *call) {
	p.changed.channel(x)
	if from := x.call; from != nil {
		from.channels = slices.DeleteFunc(from.channels, func(y *channel) bool { return y == x })
		p.endIfEmpty(from)
	}
	if x.call = c; c != nil {
		c.channels = append(c.channels, x)
	}
}

// absorb puts all of one call into another.
func (p *picture) absorb(into, from *call) {
	into.called, into.clicked = cmp.Or(into.called, from.called), into.clicked || from.clicked
	into.via = cmp.Or(into.via, from.via)
	into.inherit(from)
	p.changed.call(from)
	from.parts = nil
	for _, x := range slices.Clone(from.channels) {
		p.enter(x, into)
	}
	delete(p.calls, from.name)
}

// endIfEmpty forgets a call without channels, and tells that parts end that were kept for them.
func (p *picture) endIfEmpty(c *call) {
	if len(c.channels) > 0 || p.calls[c.name] != c {
		return
	}
	delete(p.calls, c.name)
	for _, x := range slices.Clone(c.parts) {
		x.kept = false
		p.update(c, x.device, why{})
	}
}
