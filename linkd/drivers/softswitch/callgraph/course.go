package callgraph

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// While a switch has a journal, the graph follows its calls from the first channel to the last hang-up.
// Each event of such a call has a Course, which is what applications see.
//
// The events for CSTA and Cisco clients are the same either way. An event that only applications
// receive has no Via. One that they must not receive yet is silent, and is repeated without Via later.

// mayFollow reports whether a call is followed, or would be from its next event on.
func (g *Graph) mayFollow(c *Call) bool {
	if c.followed || !g.Follows() || c.isHidden() {
		return c.followed
	}
	if len(c.Parts)+len(c.left) == 0 && slices.ContainsFunc(c.Channels, (*Channel).isBeyond) {
		return false // its first party shows whether it is hidden
	}
	isDN := func(x *Part) bool { return g.Wanted(x.Device) }
	return c.via != "" || slices.ContainsFunc(c.Parts, isDN) || g.owns(c)
}

// follow is mayFollow, and makes the decision final. A call that is already under way, as when the journal
// has just been opened, is described first.
func (g *Graph) follow(c *Call) bool {
	if !c.followed && !c.isUnshown() && g.followFromStart(c) && g.isUnmonitored(c) {
		g.Emit(g.listing(c))
	}
	return c.followed
}

// isUnshown reports whether a call's only party so far is a caller that no list or monitor has shown.
// If it was not followed from its start, the driver may not know yet that the number is withheld.
func (c *Call) isUnshown() bool {
	return c.via == "" && len(c.Parts)+len(c.left) <= 1 && !slices.ContainsFunc(c.Channels, func(x *Channel) bool { return x.IsListed() })
}

// followFromStart is follow for a call of which applications have missed nothing.
func (g *Graph) followFromStart(c *Call) bool {
	if !c.followed && g.mayFollow(c) {
		c.followed = true
		g.changed.call(c)
	}
	return c.followed
}

// course describes a followed call after an event about a device.
func (c *Call) course(device string) *fsmpb.Course {
	course := &fsmpb.Course{Direction: c.direction, Silent: c.tentative, Unseen: c.fate == lostInRestart}
	states := make(map[string]*fsmpb.Hearer)
	set := func(device string, state fsmpb.ConnectionState) {
		if states[device] == nil {
			states[device] = &fsmpb.Hearer{Device: device}
			course.Parties = append(course.Parties, states[device])
		}
		states[device].State = state
	}
	for _, x := range c.shownParts() {
		set(x.Device, x.State)
	}
	for _, x := range c.Channels {
		if x.exited != "" && !isForeign(x.exited) {
			set(x.exited, fsmpb.ConnectionState_QUEUED_STATE)
		}
		if x.offer == announcing && !x.IsForeign() && x.state() != fsmpb.ConnectionState_NULL {
			set(x.Device, fsmpb.ConnectionState_ALERTING)
			course.Silent = course.Silent || x.Device == device
		}
	}
	if device != "" && states[device] == nil {
		set(device, fsmpb.ConnectionState_NULL)
	}
	return course
}

// supplement reports an event of a followed call to applications alone.
func (g *Graph) supplement(c *Call, typ fsmpb.EventType, device string, w detail) {
	if !isForeign(device) && g.follow(c) {
		g.send(c, g.event(c, typ, device, "", w), w)
	}
}

// A caller's call is tentative until it reaches something. A phone that picks up, retrieves a parked call
// or joins a room moves to another call first, so its own has no record. And the dialplan may still correct
// or withhold the number.

// startTentatively makes the call of a new caller tentative.
func (g *Graph) startTentatively(c *Call) {
	if len(c.Parts)+len(c.left) == 0 && !c.clicked && !c.requested {
		c.tentative, c.sinceMS = true, g.Now.UnixMilli()
	}
}

// maxTentativeMS exceeds the time for which carriers leave a call unanswered. A greater age means that the
// PBX's clock was set forward.
const maxTentativeMS = 5 * 60_000

// begin starts the record of a tentative call. c may be nil.
func (g *Graph) begin(c *Call) {
	if c == nil || !c.tentative {
		return
	}
	age := g.Now.UnixMilli() - c.sinceMS
	if age > maxTentativeMS {
		age = 0
	}
	c.tentative, c.sinceMS = false, 0
	g.changed.call(c)
	if c.Part(c.Calling) != nil && g.followFromStart(c) {
		g.supplement(c, fsmpb.EventType_ORIGINATED, c.Shown(c.Calling), detail{more: func(e *fsmpb.CallEvent) { e.Course.AgeMs = age }})
	}
}

// firstParty prepares the record of a call for the first connection, which a device gets by an event.
func (g *Graph) firstParty(c *Call, device string, typ fsmpb.EventType) {
	if !c.tentative {
		g.followFromStart(c)
	}
	x := c.Find(func(x *Channel) bool { return x.Device == device })
	switch {
	case x == nil || x.IsForeign():
		return
	case c.clicked && !x.IsPhone():
		c.direction = fsmpb.Course_OUTBOUND // a dialler calls the customer first
	case x.IsPhone() && g.DN(device) == "":
		c.direction = fsmpb.Course_INTERNAL
	}
	if c.clicked && typ == fsmpb.EventType_FAILED { // it never rang
		g.supplement(c, fsmpb.EventType_SERVICE_INITIATED, device, detail{more: withState(device, fsmpb.ConnectionState_INITIATED)})
	}
}

// withState returns a change of an event that gives a party of its course another state.
func withState(device string, state fsmpb.ConnectionState) func(*fsmpb.CallEvent) {
	return func(e *fsmpb.CallEvent) {
		for _, x := range e.Course.GetParties() {
			if x.Device == device {
				x.State = state
			}
		}
	}
}

// fromPhone reports whether a call's only party so far is the phone that has made it.
func (c *Call) fromPhone() bool {
	x := c.Caller()
	return x != nil && !x.isExternal() && len(c.Parts) == 1 && len(c.left) == 0
}

// reachesService notes that a channel reaches an application or a queue, whose number need not be a DN.
func (g *Graph) reachesService(c *Channel) {
	if c.Call.fromPhone() && !c.isAway() {
		c.Call.direction = fsmpb.Course_INTERNAL
	}
}

// dialsOut notes that a phone's call leaves the PBX, although it has passed an application or the phone
// is no DN.
func (c *Call) dialsOut(from, to *Channel) {
	if c.direction == fsmpb.Course_INTERNAL && to.isExternal() && (from.App != "" || c.fromPhone()) {
		c.direction = fsmpb.Course_OUTBOUND
	}
}

// renumber takes another spelling of an external caller's number from the dialplan, until a monitored
// device has received the call.
func (g *Graph) renumber(c *Channel, number string) {
	was := c.Device
	if number == was || !sameNumber(number, was) || !c.isExternal() || c.WasDialled() || !c.InCall() || c.Call.via != "" {
		return
	}
	if device := g.external(c, number); device != c.Endpoint && c.Call.Part(device) == nil {
		g.setDevice(c, device)
		if !c.Call.tentative && c.Call.Part(device) != nil {
			g.supplement(c.Call, fsmpb.EventType_CALL_INFORMATION, device, detail{more: func(e *fsmpb.CallEvent) { e.Course.FormerCaller = was }})
		}
	}
}

// minSubscriber is the length of the shortest number that is recognised behind a prefix.
const minSubscriber = 5

// sameNumber reports whether two numbers differ only by a prefix, as 030123456 and +4930123456 do.
func sameNumber(a, b string) bool {
	if !IsNumber(a) || !IsNumber(b) || a == b {
		return a == b
	}
	a, b = strings.TrimLeft(a, "+0"), strings.TrimLeft(b, "+0")
	return min(len(a), len(b)) >= minSubscriber && (strings.HasSuffix(a, b) || strings.HasSuffix(b, a))
}

// ending is a followed call whose last channel has left it during the present event.
type ending struct {
	call, into *Call // into is nil unless that channel has joined another call
}

// continuesIn notes where the last channel of a call has gone, if that has ended.
func (g *Graph) continuesIn(c, into *Call) {
	if i := slices.IndexFunc(g.endings, func(x ending) bool { return x.call == c }); i >= 0 {
		g.endings[i].into = into
	}
}

// reportEndings ends the calls of the present event, after its other facts.
func (g *Graph) reportEndings() {
	for _, x := range g.endings {
		if heir := g.Calls[x.call.Name]; heir != nil && heir.followed {
			continue // for the state, the call with this name goes on
		}
		e := &fsmpb.CallEvent{Type: fsmpb.EventType_CALL_CLEARED, Subject: &fsmpb.SwitchConn{Call: x.call.Name}, Course: g.lastCourse(x.call)}
		if x.into != nil {
			e.Course.Into = x.into.Name
		}
		g.Emit(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
	}
	g.endings = nil
}

// listing returns an event without a type, which only describes a call to applications.
func (g *Graph) listing(c *Call) *fsmpb.Fact {
	e := g.event(c, fsmpb.EventType_EVENT_UNKNOWN, "", "", detail{})
	e.Course, e.Calling = c.course(""), partyOr(c.Shown(cmp.Or(c.Calling, c.Parts[0].Device)))
	e.Course.Legs = g.legsOf(c)
	return &fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}}
}

// isUnmonitored reports whether a call has a record that no device snapshot would show.
func (g *Graph) isUnmonitored(c *Call) bool {
	return !c.tentative && len(c.Parts) > 0 && g.watched(c, "") == ""
}

// listBytes is the size at which the list of followed calls is continued in another fact. It fits the
// smallest Raft log entry that can be configured.
const listBytes = 2 << 10

// FollowedCalls returns the facts that list all followed calls. A driver sends them when its link
// becomes active, and when lists have corrected the graph.
func (g *Graph) FollowedCalls() (facts []*fsmpb.Fact) {
	lists, size := []*fsmpb.FollowedCalls{{}}, 0
	for _, name := range slices.Sorted(maps.Keys(g.Calls)) {
		c := g.Calls[name]
		if !g.mayFollow(c) || !c.followed && c.isUnshown() {
			continue
		}
		if g.isUnmonitored(c) {
			facts = append(facts, g.listing(c))
		}
		if size += len(name); size > listBytes {
			lists[len(lists)-1].Before = name
			lists, size = append(lists, &fsmpb.FollowedCalls{From: name}), len(name)
		}
		last := lists[len(lists)-1]
		last.Calls = append(last.Calls, name)
	}
	for _, list := range lists {
		facts = append(facts, &fsmpb.Fact{Body: &fsmpb.Fact_Followed{Followed: list}})
	}
	return facts
}
