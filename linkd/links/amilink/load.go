package amilink

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/ami"
)

// A picture begins with Asterisk's lists. They run ahead of the events: what came between the first
// list and the fence behind the last one is shown to the new picture again. Each event says how a
// thing is from there on, so that it does no harm if the lists knew it already.

// lists are what a picture begins with.
type lists struct {
	devices, queues, channels, bridges []*ami.Message

	span   []*ami.Message // events from the first list to the fence
	wrapUp time.Duration  // as the settings have it
}

// maxSpan bounds the events that may come while the lists are read.
const maxSpan = 1 << 16

var errSpan = errors.New("the event buffer overflowed while Asterisk's channel and queue lists were read")

// known are the IDs under which the state knows a device's calls.
type known func(device string) []driver.Part

// draw makes a picture of the lists. It tells nothing.
func draw(l lists, names directory, known known) *picture {
	p := newPicture(names, func(*fsmpb.Fact) {})
	p.wrapUp = l.wrapUp
	for _, m := range l.devices {
		p.deviceState(m)
	}
	l.channels = slices.DeleteFunc(slices.Clone(l.channels), func(m *ami.Message) bool { return m.Get("Uniqueid") == "" || unlisted(m.Get("Channel")) })
	var inSubroutine []string
	l.channels, inSubroutine = answeredInSubroutine(l.channels)
	rooms := make(map[string]bool)
	holding, agents := make(map[string]bool), make(map[string]bool)
	for _, m := range l.bridges {
		holding[m.Get("BridgeUniqueid")], agents[m.Get("BridgeUniqueid")] = holds(m), m.Get("BridgeType") == agentHold
		rooms[m.Get("BridgeUniqueid")] = isRoom(m)
	}
	for _, m := range l.channels {
		p.listed(m, holding).room = rooms[m.Get("BridgeID")]
	}
	for _, m := range l.queues {
		p.learnContexts(keyOf(m), m.Get("StateInterface"))
	}
	for _, m := range l.queues {
		switch m.Event() {
		case "QueueParams":
			p.queues[strings.Clone(m.Get("Queue"))] = true
		case "QueueMember":
			p.memberTold(m)
			if m.Get("InCall") == "1" {
				p.inCall(keyOf(m), l.channels)
			}
		case "QueueEntry":
			if c := p.channels[m.Get("Uniqueid")]; c != nil {
				c.queue = p.resolve(strings.Clone(m.Get("Queue")))
			}
		}
	}
	p.connect(l.channels)
	p.listedScreening(inSubroutine)
	for _, m := range l.channels {
		p.listedState(m)
	}
	p.identifyListed(l.channels)
	for _, m := range l.channels {
		if agents[m.Get("BridgeID")] {
			p.agentWaits(p.channels[m.Get("Uniqueid")])
		}
	}
	p.name(l.channels, known)
	for _, c := range p.calls {
		p.refresh(c, why{})
		for _, x := range c.channels {
			p.update(c, x.queue, why{})
		}
	}
	for _, m := range l.span {
		p.event(m)
	}
	p.adopt(known)
	return p
}

// inCall marks a member as busy with a queue's call. The list does not name the channel: it is the
// phone's, that of its AgentLogin, or else the Local channel through which the queue reached it.
func (p *picture) inCall(key memberKey, rows []*ami.Message) {
	device := p.members[key]
	var found *channel
	for _, m := range rows {
		c := p.channels[m.Get("Uniqueid")]
		login, _, _ := strings.Cut(m.Get("Data"), ",")
		if c.device == device && c.answered || m.Get("Application") == "AgentLogin" && p.resolve(login) == device {
			found = c
			break
		}
		if through, _ := split(c.name); c.answered && dials(key.interf, through) != "" {
			found = c
		}
	}
	if found != nil {
		p.serves(found, device)
	}
}

// identifyListed corrects the devices of dialled channels from the arguments of the Dial that called
// them, and separates external parties that have the same number.
func (p *picture) identifyListed(rows []*ami.Message) {
	data := make(map[*call][]string)
	for _, m := range rows {
		if c := p.channels[m.Get("Uniqueid")]; m.Get("Application") == "Dial" {
			data[c.call] = append(data[c.call], m.Get("Data"))
		}
	}
	for _, m := range rows {
		c := p.channels[m.Get("Uniqueid")]
		to, _ := split(c.name)
		for _, d := range data[c.call] {
			if dialString := dials(d, to); c.dialled && dialString != "" {
				p.identifyDialled(c, dialString, m.Get("CallerIDNum"))
			}
		}
	}
	for _, c := range p.calls {
		for _, x := range slices.SortedFunc(slices.Values(c.channels), func(a, b *channel) int { return byAge(b.id, a.id) }) {
			if x.talks() && x.collides(c) {
				x.device = x.distinct()
			}
		}
	}
}

// listed takes one row of Status. It doesn't say which bridges hold their channels apart.
func (p *picture) listed(m *ami.Message, holding map[string]bool) *channel {
	c := p.seen(m, "")
	p.learn(c)
	outgoing := wasCalled(m)
	switch m.Get("ChannelStateDesc") {
	case "Ring", "Busy": // it hears that whom it called is busy
		c.caller = true
	case "Ringing":
		c.ringing = true
	case "Up":
		c.caller, c.answered = !outgoing, outgoing
	}
	app := m.Get("Application")
	c.dialled = strings.HasPrefix(app, "App") || outgoing && (c.ringing || c.answered)
	c.listed, c.unsure, c.runs = true, true, !outgoing && !slices.Contains(callingApplications, app)
	c.offHold = has(m, "CHANNEL(onhold)=0")
	c.exten = address(m.Get("DNID"))
	if bridge := m.Get("BridgeID"); !holding[bridge] && bridge != "" {
		p.enterBridge(c, bridge)
	}
	return c
}

// callingApplications call other parties.
var callingApplications = []string{"Dial", "Queue", "FollowMe"}

// runsNothing reports whether a row's channel has no application.
func runsNothing(m *ami.Message) bool {
	return m.Get("Application") == "" || m.Get("Application") == "(null)"
}

// wasCalled reports whether a row's channel was called by another one. Its application is AppDial or
// AppQueue then, and none if a phone sent the call on to it. A caller has none between two priorities
// of the dialplan, but it has not inherited its Linkedid.
func wasCalled(m *ami.Message) bool {
	inherited := m.Get("Linkedid") != m.Get("Uniqueid")
	return strings.HasPrefix(m.Get("Application"), "App") || runsNothing(m) && inherited && m.Get("ChannelStateDesc") != "Ring"
}

// connect joins the channels of the rows to calls. Nobody says who was called by whom until they meet
// in a bridge: what they say of themselves and each other has to do.
func (p *picture) connect(rows []*ami.Message) {
	byName := make(map[string]*channel)
	for _, c := range p.channels {
		byName[c.name] = c
	}
	for _, m := range rows {
		c := p.channels[m.Get("Uniqueid")]
		if half, ok := strings.CutSuffix(c.name, ";1"); ok && byName[half+";2"] != nil {
			c.pair, byName[half+";2"].pair = byName[half+";2"], c
			p.join(c, c.pair)
		}
		for _, x := range p.bridges[c.bridge] {
			p.join(c, x)
			if isHeld(m) && x != c && !x.wire() {
				x.held = true // it is the other end that holds
			}
		}
	}
	for _, m := range rows {
		c := p.channels[m.Get("Uniqueid")]
		if !wasCalled(m) || !p.waits(c) || isHeld(m) {
			continue
		}
		best := 0
		for _, o := range rows {
			x := p.channels[o.Get("Uniqueid")]
			if x.call == c.call || !p.waits(x) || isHeld(o) { // those whom c leads to didn't call it
				continue
			}
			if fits := called(o, m); fits > best {
				c.dialler, best = x, fits
			}
		}
		if m.Get("Application") == "AppDial2" { // Asterisk itself calls it, for itself or for who pages it
			if by := p.channels[m.Get("Linkedid")]; by != c {
				c.dialler = by
			} else {
				c.call.clicked = true
			}
		}
		if c.dialler != nil {
			p.join(c, c.dialler)
		}
	}
	for _, m := range rows {
		if c := p.channels[m.Get("Uniqueid")]; isHeld(m) && c.bridge != "" && p.waits(c) {
			p.consults(rows, m)
		}
	}
}

// consults finds the channel that holds the call of a row while it talks in another one: a phone that
// consults by feature code has only one channel. Asterisk names it on the consultation's Local channel;
// without that, the held party's connected line does.
func (p *picture) consults(rows []*ami.Message, held *ami.Message) {
	waiting := p.channels[held.Get("Uniqueid")]
	var found *channel
	for _, m := range rows {
		x := p.channels[m.Get("Uniqueid")]
		if x.call == waiting.call || x.wire() || x.bridge == "" || x.double || m.Get("Linkedid") != held.Get("Linkedid") {
			continue
		}
		if slices.ContainsFunc(rows, func(o *ami.Message) bool { return variable(o, transfererVariable) == x.name }) {
			found = x
			break
		}
		if found == nil && m.Get("CallerIDNum") == held.Get("ConnectedLineNum") {
			found = x
		}
	}
	if found != nil {
		waiting.call.parts = append(waiting.call.parts, &part{device: found.device, state: fsmpb.ConnectionState_HOLD, kept: true})
		found.double, found.swapped = true, waiting.wire() && runsNothing(held)
		found.caller = found.caller || !found.swapped
	}
}

// called rates how well two rows fit together as who calls and who is called; 0: not at all. Each names the
// other's number, and both have one Linkedid, unless the call was transferred while it rang. Of the phones
// of a group the caller names none, but Dial's data do.
func called(caller, other *ami.Message) (fits int) {
	app := caller.Get("Application")
	if !slices.Contains(callingApplications, app) || strings.HasPrefix(other.Get("Application"), "App") && other.Get("Application") != "App"+app {
		return 0
	}
	if caller.Get("Linkedid") == other.Get("Linkedid") {
		fits++
	}
	if n := caller.Get("CallerIDNum"); n != "" && n == other.Get("ConnectedLineNum") && caller.Get("ConnectedLineNum") == other.Get("CallerIDNum") {
		fits += 2
	}
	if fits == 0 && runsNothing(other) { // Dial gives its targets AppDial, and its data fit every channel of a trunk
		return 0
	}
	if to, _ := split(other.Get("Channel")); app == "Dial" && dials(caller.Get("Data"), to) != "" {
		fits += 1 + 3*min(fits, 1) // alone it is the weakest evidence: several callers may dial one phone
	}
	return fits
}

// dials returns the entry of Dial's arguments, Local/1010@group/n&PJSIP/5550142@trunk,30,tT, that
// calls the endpoint with the dial string to; empty if there is none.
func dials(data, to string) string {
	data, _, _ = strings.Cut(data, ",")
	tech, endpoint, _ := strings.Cut(to, "/")
	for x := range strings.SplitSeq(data, "&") {
		if x == to || strings.HasPrefix(x, to+"/") || strings.HasPrefix(x, tech+"/") && strings.HasSuffix(x, "@"+endpoint) {
			return x
		}
	}
	return ""
}

// waits tells whether a channel is in no bridge with another one.
func (p *picture) waits(c *channel) bool { return len(p.bridges[c.bridge]) < 2 }

// isHeld reports whether another party holds the channel of a row.
func isHeld(m *ami.Message) bool { return has(m, "CHANNEL(onhold)=1") }

func has(m *ami.Message, variable string) bool {
	return slices.ContainsFunc(m.Headers, func(h ami.Header) bool { return h.Key == "Variable" && h.Value == variable })
}

// name gives the calls names that the state has for them. A call is named for its first channel, which
// may be gone: it is the Linkedid of the others then, and perhaps that of another call of theirs, too. So
// the state is asked first; but that of a node that has just begun is of long ago.
func (p *picture) name(rows []*ami.Message, known known) {
	linked, logins := make(map[string]string), make(map[string]bool)
	for _, m := range rows {
		linked[m.Get("Uniqueid")], logins[m.Get("Uniqueid")] = m.Get("Linkedid"), m.Get("Application") == "AgentLogin"
	}
	calls := slices.SortedFunc(maps.Values(p.calls), func(a, b *call) int { return byAge(a.name, b.name) })
	for _, c := range calls {
		p.rename(c, c.oldest(func(x *channel) string { return x.id }))
	}
	named := p.nameConsultations(known)
	for _, of := range []func(*channel) []string{
		func(x *channel) []string { return []string{x.id, x.bridge} },
		func(x *channel) []string { return []string{linked[x.id]} },
	} {
		for _, c := range calls {
			if part := c.partIn(known, of); part != nil && !named[c] {
				named[c] = true
				p.rename(c, part.Tracking[0])
				c.calling, c.called = part.Calling, part.Called
			}
		}
	}
	for _, c := range calls {
		if named[c] {
			continue
		}
		switch part := p.onlyCall(c, known); {
		case part != nil:
			p.rename(c, part.Tracking[0])
			c.calling, c.called = part.Calling, part.Called
		case c.find(func(x *channel) bool { return logins[x.id] }) != nil: // its Linkedid is the agent's, for the whole shift
			if caller := c.find(func(x *channel) bool { return !logins[x.id] }); caller != nil {
				p.rename(c, caller.id)
			}
		default:
			p.rename(c, c.oldest(func(x *channel) string { return linked[x.id] }))
		}
	}
}

// nameConsultations names the second call of each consulting channel, and returns those calls. Such a
// call is named after its bridge. The channel's ID and Linkedid belong to the first call.
func (p *picture) nameConsultations(known known) map[*call]bool {
	named := make(map[*call]bool)
	for _, x := range p.channels {
		c := x.call
		if x.swapped {
			c = p.held(x)
		}
		if !x.double || c == nil {
			continue
		}
		bridge := x.bridge
		for _, y := range c.channels {
			if x.swapped && y.bridge != "" && p.waits(y) {
				bridge = y.bridge
			}
		}
		named[c], c.calling = true, x.device
		part := c.partIn(known, func(y *channel) []string {
			if y == x {
				return []string{bridge}
			}
			return []string{y.id, y.bridge}
		})
		if part != nil {
			bridge, c.called = part.Tracking[0], part.Called
		}
		p.rename(c, bridge)
	}
	return named
}

// onlyCall finds the state's call for a phone that shares no ID with it, as when the others have left
// a conference room. A channel has been in the phone's only known call if it is older than that call,
// or is in the room that the call went to.
func (p *picture) onlyCall(c *call, known known) *driver.Part {
	for _, x := range c.channels {
		parts := known(x.device)
		if len(parts) != 1 || len(parts[0].Tracking) == 0 || p.calls[parts[0].Tracking[0]] != nil {
			continue
		}
		if name := parts[0].Tracking[0]; sameSystem(x.id, name) && byAge(x.id, name) < 0 || x.runs && x.bridge != "" && x.exten != "" && x.exten == parts[0].Called {
			return &parts[0]
		}
	}
	return nil
}

// sameSystem reports whether two IDs are both of the form [systemname-]seconds.counter.
func sameSystem(a, b string) bool {
	const stamp = "0123456789."
	return strings.Contains(a, ".") && strings.Contains(b, ".") && strings.TrimRight(a, stamp) == strings.TrimRight(b, stamp)
}

// oldest is the oldest of the IDs that a call's channels have.
func (c *call) oldest(of func(*channel) string) string {
	return of(slices.MinFunc(c.channels, func(x, y *channel) int { return byAge(of(x), of(y)) }))
}

// byAge compares two channels' IDs, which are seconds.counter: 5.9 is older than 5.10.
func byAge(a, b string) int {
	return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b))
}

// partIn is what the state has of a call, which it knows by one of its channels' IDs; nil: it doesn't.
func (c *call) partIn(known known, of func(*channel) []string) *driver.Part {
	var ids []string
	for _, x := range c.channels {
		ids = append(ids, of(x)...)
	}
	var devices []string
	for _, x := range c.channels {
		devices = append(devices, x.device, x.queue)
	}
	for _, x := range c.parts { // a consulting device has no channel in the call that it holds
		devices = append(devices, x.device)
	}
	for _, device := range devices {
		for _, part := range known(device) {
			if slices.ContainsFunc(part.Tracking, func(id string) bool {
				return id != "" && (slices.Contains(ids, id) || slices.Contains(ids, strings.TrimRight(id, "'"))) // see newCall
			}) {
				return &part
			}
		}
	}
	return nil
}

func (p *picture) rename(c *call, name string) {
	if p.calls[name] == nil {
		delete(p.calls, c.name)
		c.name = strings.Clone(name)
		p.calls[c.name] = c
	}
}
