package callgraph

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Call is a call in the sense of ECMA-269: channels that belong together, however many bridges and local
// pairs are between them. It keeps its name while channels come and go. That is the ID of its first
// channel, and so the same on every connection.
type Call struct {
	Name      string
	Channels  []*Channel
	Parts     []*Part // its connections, in the order of joining
	Calling   string
	Called    string
	left      []string // devices whose connection has ended, at most maxLeft
	clicked   bool     // the PBX calls its caller first
	ending    bool     // a party hung up, and no other was dialled since
	requested bool     // a client requested it, and Called is the client's destination
	guest     bool     // an external party is in it, or was
	parked    string   // the space where it waits to be retrieved
	via       string   // the monitored device of its last event; empty: it has had none

	followed  bool // see course.go
	tentative bool
	sinceMS   int64 // while it is tentative: when its caller was first seen
	direction fsmpb.Course_Direction
	hangUps   []string // the last devices that have hung up themselves
	fate      fate

	outer         Part     // stands for the foreign parties; without a Device, none has been reported
	withheldOuter string   // the outer party's device, if the caller after whom it is named has withheld that
	exit          string   // the public number by which a channel has last left for another tenant, if known
	foreignData   []string // digests of the values that other tenants have set on its channels

	Variables map[string]string // attached data on its channels
	unsent    []string          // variables that no event has carried yet
}

// Part is a device's connection in a call, as it was last reported.
type Part struct {
	Device string
	State  fsmpb.ConnectionState
	// kept is a part without a channel in the call: the device failed and the caller hears so, or
	// it holds the call with a channel that is in another one.
	kept bool
}

func (g *Graph) newCall(name string) *Call {
	for g.Calls[name] != nil {
		name += "'" // its first channel is in another call by now
	}
	c := &Call{Name: name}
	g.Calls[name] = c
	g.changed.call(c)
	return c
}

// Members returns the channels of a call, which may be nil.
func (c *Call) Members() []*Channel {
	if c == nil {
		return nil
	}
	return c.Channels
}

// Part returns a device's connection in a call, which may be nil; nil if it has none.
func (c *Call) Part(device string) *Part {
	if c == nil {
		return nil
	}
	for _, x := range c.Parts {
		if x.Device == device {
			return x
		}
	}
	return nil
}

// Caller returns the calling party's channel; nil if the PBX itself calls, or if it is unknown.
func (c *Call) Caller() *Channel {
	return c.Find(func(x *Channel) bool { return x.IsCaller() })
}

// Find returns the first party's channel that satisfies a condition, or nil.
func (c *Call) Find(is func(*Channel) bool) *Channel {
	for _, x := range c.Channels {
		if !x.IsWire() && is(x) {
			return x
		}
	}
	return nil
}

// alone reports whether no channel of the call but one has called or answered.
func (c *Call) alone(but *Channel) bool {
	return c.Find(func(x *Channel) bool { return x != but && x.isConnected() }) == nil
}

// Talking returns the devices that are connected or hold, apart from one.
func (c *Call) Talking(but string) (devices []string) {
	for _, x := range c.Parts {
		if x.Device != but && (x.State == fsmpb.ConnectionState_CONNECTED || x.State == fsmpb.ConnectionState_HOLD) {
			devices = append(devices, x.Device)
		}
	}
	return devices
}

// state is a device's part as it is now. A phone that is called at several contacts has several
// channels: the one that is furthest counts.
func (c *Call) state(device string) (state fsmpb.ConnectionState) {
	far := []fsmpb.ConnectionState{ // the last one is the furthest
		fsmpb.ConnectionState_NULL, fsmpb.ConnectionState_FAIL, fsmpb.ConnectionState_INITIATED, fsmpb.ConnectionState_ALERTING,
		fsmpb.ConnectionState_HOLD, fsmpb.ConnectionState_CONNECTED,
	}
	for _, x := range c.Channels {
		if x.Device == device && slices.Index(far, x.state()) > slices.Index(far, state) {
			state = x.state()
		}
		if x.Queue == device && device != "" {
			return fsmpb.ConnectionState_QUEUED_STATE
		}
		if x.App == device && device != "" {
			return fsmpb.ConnectionState_CONNECTED
		}
	}
	if x := c.Part(device); state == fsmpb.ConnectionState_NULL && x != nil && x.kept {
		return x.State
	}
	return state
}

// detail describes a change beyond the states before and after it.
type detail struct {
	cause string
	by    string       // the device that caused it, if not the subject
	to    *fsmpb.Party // the call goes on there without the device
	last  string       // the call came from there
	more  func(e *fsmpb.CallEvent)
}

// update reports the change of a device's connection in a call, if there is one.
func (g *Graph) update(c *Call, device string, w detail) {
	if c == nil || device == "" {
		return
	}
	g.changed.call(c)
	was, is := fsmpb.ConnectionState_NULL, c.state(device)
	x := c.Part(device)
	if x != nil {
		was = x.State
	}
	if was == is {
		return
	}
	if !isForeign(device) && c.isHidden() {
		g.admit(c, "")
	}
	back := was == fsmpb.ConnectionState_NULL && slices.Contains(c.left, device)
	typ := eventOf(was, is, w.to != nil, c.Calling == device && !back)
	if typ != fsmpb.EventType_ORIGINATED && typ != fsmpb.EventType_CONNECTION_CLEARED { // a hang-up has begun it already
		g.begin(c)
	}
	if len(c.Parts)+len(c.left) == 0 {
		g.firstParty(c, device, typ)
	} else if !c.tentative {
		g.follow(c) // before the change
	}
	if x == nil {
		x = &Part{Device: device}
		c.forgetHangUp(device)
		g.addPart(c, x)
	}
	x.State = is
	g.settleLater(c)
	first := was == fsmpb.ConnectionState_NULL && g.Wanted(device) && g.watched(c, device) == ""
	if first { // the state ignores variables that are set while no party is monitored
		c.unsent = slices.Sorted(maps.Keys(c.Variables))
		g.replaceGoneCaller(c, device)
	}
	if typ == fsmpb.EventType_ESTABLISHED && first {
		// The call is new to all monitors, so it must begin with Delivered.
		g.report(c, fsmpb.EventType_DELIVERED, device, detail{last: w.last, more: func(e *fsmpb.CallEvent) {
			e.Local = fsmpb.ConnectionState_ALERTING
			if withState(device, e.Local)(e); e.Course != nil {
				e.Course.Silent = false
			}
		}})
	}
	g.report(c, typ, device, w)
	if is == fsmpb.ConnectionState_NULL {
		g.end(c, device)
		g.keepOrphansAlerting(c)
		g.endIfEmpty(c)
	}
}

// maxLeft keeps the note of a standing conference within fsm.MaxNoteBytes.
const maxLeft = 100

// end ends a device's part.
func (g *Graph) end(c *Call, device string) {
	g.removeParts(c, func(x *Part) bool { return x.Device == device })
	if !slices.Contains(c.left, device) {
		c.left = append(c.left, device)
	}
	if len(c.left) > maxLeft {
		oldest := slices.IndexFunc(c.left, func(x string) bool { return x != c.Calling }) // the caller's return is no new call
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

// report produces an event of a call, if a monitored device is or was in it, or if it is followed.
func (g *Graph) report(c *Call, typ fsmpb.EventType, device string, w detail) {
	if isForeign(device) {
		g.reportForeign(c, typ, w.cause)
		return
	}
	via := g.via(c, device)
	if via == "" {
		if !c.tentative {
			g.supplement(c, typ, device, w)
		}
		return
	}
	c.via = via
	g.follow(c)
	g.send(c, g.event(c, typ, device, via, w), w)
}

// event makes an event about a device's connection. via is empty if it is only for applications.
func (g *Graph) event(c *Call, typ fsmpb.EventType, device, via string, w detail) *fsmpb.CallEvent {
	e := &fsmpb.CallEvent{
		Type: typ, Via: via, Subject: &fsmpb.SwitchConn{Call: c.Name, Device: device}, Device: party(cmp.Or(w.by, device)),
		Linkage: c.Name, Cause: cmp.Or(w.cause, causes[typ], "normal"), Calling: c.callingParty(), Called: partyOr(c.Called),
		NewDestination: w.to, Local: c.state(via), HasLocal: true, Withheld: g.withheldIn(c),
	}
	if isForeign(w.to.GetId()) {
		e.NewDestination = partyOr(c.outer.Device)
	}
	if w.last != "" {
		e.LastRedirection = party(w.last)
	}
	c.addCallerName(e, g.Dialect.Namespace)
	return e
}

// send completes an event and produces its fact.
func (g *Graph) send(c *Call, e *fsmpb.CallEvent, w detail) {
	g.changed.call(c)
	if c.followed {
		e.Course = c.course(e.Subject.Device)
		e.Course.Legs = g.legsOf(c)
	}
	if w.more != nil {
		w.more(e)
	}
	if e.Via == "" && e.Course.Silent {
		return
	}
	if e.Via != "" || c.via == "" { // otherwise the next event for all clients carries them
		c.addVariables(e)
	}
	g.Emit(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
}

// via returns the monitored device that carries an event about a device: that one, else another party,
// else the last carrier; empty if there is none.
func (g *Graph) via(c *Call, device string) string {
	if g.Wanted(device) {
		return device
	}
	return cmp.Or(g.watched(c, device), c.via)
}

// watched returns a call's first monitored party apart from one; empty if there is none.
func (g *Graph) watched(c *Call, but string) string {
	for _, x := range c.Parts {
		if x.Device != but && g.Wanted(x.Device) {
			return x.Device
		}
	}
	return ""
}

// callingParty returns the caller as clients know it.
func (c *Call) callingParty() *fsmpb.Party { return partyOr(c.Shown(c.Calling)) }

func party(device string) *fsmpb.Party {
	return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: device}
}

func partyOr(device string) *fsmpb.Party {
	if device == "" {
		return &fsmpb.Party{Kind: fsmpb.Party_NOT_KNOWN}
	}
	return party(device)
}

// refresh updates the connections of all channels in a call.
func (g *Graph) refresh(c *Call, w detail) {
	c.guest = c.guest || c.Find((*Channel).isExternal) != nil
	if x := c.Caller(); x != nil && c.Calling == "" {
		c.Calling, c.Called = x.Device, cmp.Or(c.Called, x.exten)
	}
	for _, x := range slices.Clone(c.Channels) {
		g.update(c, x.Device, w)
	}
}

// enter moves a channel into a call, which may be nil. It reports nothing about the channel's device.
func (g *Graph) enter(x *Channel, c *Call) {
	g.changed.channel(x)
	g.changed.call(c)
	if from := x.Call; from != nil {
		from.Channels = slices.DeleteFunc(from.Channels, func(y *Channel) bool { return y == x })
		g.endIfEmpty(from)
		g.settleLater(from)
	}
	if x.Call = c; c != nil {
		c.Channels = append(c.Channels, x)
	}
}

// absorb puts all of one call into another.
func (g *Graph) absorb(into, from *Call) {
	into.Called, into.clicked = cmp.Or(into.Called, from.Called), into.clicked || from.clicked
	into.via = cmp.Or(into.via, from.via)
	into.followed = into.followed || from.followed
	into.inherit(from)
	g.changed.call(from)
	into.exit = cmp.Or(into.exit, from.exit)
	g.removeParts(from, func(*Part) bool { return true })
	from.outer = Part{}
	for _, x := range slices.Clone(from.Channels) {
		g.enter(x, into)
	}
	g.endIfEmpty(from) // if it had no channel
	g.continuesIn(from, into)
}

// endIfEmpty ends a call without channels, and clears its remaining connections.
func (g *Graph) endIfEmpty(c *Call) {
	if len(c.Channels) > 0 || g.Calls[c.Name] != c {
		return
	}
	g.removeCall(c)
	for _, x := range slices.Clone(c.Parts) {
		x.kept = false
		g.update(c, x.Device, detail{})
	}
	if (len(c.Parts)+len(c.left) > 0 || c.followed) && g.follow(c) {
		g.endings = append(g.endings, ending{call: c})
	}
}
