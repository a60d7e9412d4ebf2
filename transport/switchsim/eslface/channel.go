package eslface

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// tenant has the channels of one SIP domain. It follows the model's events, because the model itself may be further on.
type tenant struct {
	f      *Face
	m      *model.Model
	domain string
	calls  map[model.CallID]*call
	agents []*agent
	absent map[string]bool // stations that are not registered
	// causes are the commands that the next events of calls result from.
	causes map[model.CallID]*cause
}

// call is a call of the model with its channels.
type call struct {
	id       model.CallID
	channels []*channel
}

// channel is a device's connection.
type channel struct {
	id, device string
	core       string // Core-UUID of the process that made it
	state      string // Channel-Call-State
	answer     string // Answer-State
	headers    map[string]string

	dialler  *channel // until the answer
	peer     *channel // in a bridge
	bridgeA  *channel // of that bridge
	loop     *channel // the other leg of a loopback channel
	room     *room
	member   *member // its stay in a queue, until member-queue-end
	agent    *agent  // whom a queue has dialled with it
	consults *consultation
	music    *holdMusic // of its hold; nil for a hold by SIP
	app      string     // the application that waits for EXECUTE_COMPLETE
	job      string     // Job-UUID of the originate that waits for its answer

	afterBridge string // the inline dialplan in transfer_after_bridge
	nextInline  string // the inline dialplan in holdline_next

	created, destroyed time.Time
}

// room is a conference.
type room struct {
	name, id string
	members  []*channel
}

func newTenant(f *Face, domain string) *tenant {
	t := &tenant{f: f, m: f.s.Model, domain: domain, calls: map[model.CallID]*call{}, absent: map[string]bool{}, causes: map[model.CallID]*cause{}}
	t.makeAgents()
	return t
}

func (t *tenant) call(id model.CallID) *call {
	if t.calls[id] == nil {
		t.calls[id] = &call{id: id}
	}
	return t.calls[id]
}

func (t *tenant) all() []*call {
	return slices.SortedFunc(maps.Values(t.calls), func(a, b *call) int { return cmp.Compare(a.id, b.id) })
}

// forget removes a call without an event.
func (t *tenant) forget(id model.CallID) {
	for _, x := range t.call(id).channels {
		if x.destroyed = t.m.Now; x.agent != nil {
			x.agent.state = waiting
		}
		if x.consults = nil; x.loop != nil {
			x.loop.destroyed = t.m.Now
		}
	}
	delete(t.calls, id)
}

func (c *call) at(device string) *channel {
	for _, x := range c.channels {
		if x.device == device {
			return x
		}
	}
	return nil
}

// other returns the oldest channel but one, or nil.
func (c *call) other(but *channel) *channel {
	for _, x := range c.channels {
		if x != but {
			return x
		}
	}
	return nil
}

// set changes headers; an empty value removes one.
func (x *channel) set(headers ...string) {
	for i := 0; i < len(headers); i += 2 {
		x.headers[headers[i]] = headers[i+1]
	}
}

func (x *channel) describe() string {
	state := x.state
	if x.holdsByMusic() {
		state = "ACTIVE"
	}
	all := []string{"Unique-ID", x.id, "Channel-Call-State", state, "Answer-State", x.answer}
	if x.peer.holdsByMusic() {
		all = append(all, "scope_variable_holdline_held", "true", "scope_variable_holdline_held_by", x.peer.id)
	}
	for _, name := range slices.Sorted(maps.Keys(x.headers)) {
		all = append(all, name, x.headers[name])
	}
	return plain(all...)
}

func (t *tenant) newChannel(device, direction, from, to string) *channel {
	x := &channel{id: t.f.uuid(), device: device, core: t.f.core, state: "DOWN", answer: "ringing", headers: map[string]string{}}
	x.set("Call-Direction", direction, "Channel-Call-UUID", x.id, "Caller-Caller-ID-Name", from, "Caller-Caller-ID-Number", from,
		"Caller-Destination-Number", to, "Caller-Context", t.domain)
	return x
}

func (t *tenant) create(x *channel) {
	x.created, t.f.listed = t.m.Now, append(t.f.listed, x)
	t.f.fire("CHANNEL_CREATE", x)
	t.f.pruneList()
}

// arrive makes the channel of a caller. That of an external one has no tenant until the dialplan has run.
func (t *tenant) arrive(c *call, from, to string) *channel {
	x := t.newChannel(from, "inbound", from, to)
	x.set("variable_endpoint_disposition", "RECEIVED")
	if model.IsOutside(from) {
		x.set("Channel-Name", "sofia/external/"+from+"@192.0.2.1", "Caller-Context", "public", "Caller-Destination-Number", "555"+to)
		if t.m.Habits.HideCallers {
			x.set("Caller-Privacy-Hide-Number", "true")
		}
	} else {
		user := from + "@" + t.domain
		x.set("Channel-Name", "sofia/internal/"+user, "Channel-Presence-ID", user, "variable_sip_authorized", "true", "variable_user_name", from, "variable_domain_name", t.domain)
	}
	c.channels = append(c.channels, x)
	t.create(x)
	x.state = "RINGING"
	x.set("Caller-Context", t.domain, "Caller-Destination-Number", to, "variable_domain_name", t.domain)
	return x
}

// outbound prepares the channel of a called device.
func (t *tenant) outbound(c *call, calling, device string) *channel {
	x := t.newChannel(device, "outbound", calling, device)
	if model.IsOutside(device) {
		x.set("Channel-Name", "sofia/external/"+device, "variable_sip_gateway_name", "carrier")
	} else {
		x.set("Channel-Name", "sofia/internal/"+device+"@192.0.2.2", "Channel-Presence-ID", device+"@"+t.domain,
			"variable_dialed_user", device, "variable_dialed_domain", t.domain, "variable_domain_name", t.domain)
	}
	c.channels = append(c.channels, x)
	return x
}

func (t *tenant) dialString(device string) string {
	if model.IsOutside(device) {
		return "sofia/gateway/carrier/" + device
	}
	return "user/" + device + "@" + t.domain
}

// dial is the application bridge.
func (t *tenant) dial(c *call, from *channel, device string) *channel {
	from.set("Caller-Destination-Number", device, "Caller-Context", t.domain)
	t.execute(from, "bridge", t.dialString(device))
	x := t.outbound(c, from.headers["Caller-Caller-ID-Number"], device)
	t.createFor(from, x)
	if !model.IsOutside(device) {
		from.set("variable_dialed_user", device, "variable_dialed_domain", t.domain)
	}
	return x
}

// createFor creates a channel that another one dials.
func (t *tenant) createFor(from, x *channel) {
	x.dialler = from
	x.set("Channel-Call-UUID", from.headers["Channel-Call-UUID"], "Other-Type", "originator", "Other-Leg-Unique-ID", from.id, "variable_originator", from.id,
		"variable_signal_bond", from.id, "Caller-Privacy-Hide-Number", from.headers["Caller-Privacy-Hide-Number"])
	t.create(x)
}

func (t *tenant) execute(x *channel, app, data string) {
	t.complete(x)
	x.app = app
	x.set("variable_current_application", app, "variable_current_application_data", data)
	t.f.fire("CHANNEL_EXECUTE", x, "Application", app, "Application-Data", data)
}

func (t *tenant) complete(x *channel) {
	if x.app != "" {
		t.f.fire("CHANNEL_EXECUTE_COMPLETE", x, "Application", x.app, "Application-Data", x.headers["variable_current_application_data"])
		x.app = ""
	}
}

// progress reports a 180, or with media a 183.
func (t *tenant) progress(x *channel, media bool) {
	switch {
	case x.answer != "ringing":
	case media:
		x.answer = "early"
		t.f.fire("CHANNEL_PROGRESS_MEDIA", x)
		x.state = "EARLY"
	default:
		t.f.fire("CHANNEL_PROGRESS", x)
		x.state = "RINGING"
		if x.loop != nil && x.loop.dialler != nil {
			t.progress(x.loop, false)
		}
	}
}

// pickUp answers a channel. The event still has the former call state.
func (t *tenant) pickUp(x *channel) {
	if x.answer != "answered" {
		x.answer = "answered"
		t.f.fire("CHANNEL_ANSWER", x)
		x.state, x.dialler = "ACTIVE", nil
		x.set("variable_endpoint_disposition", "ANSWER")
		if x.loop != nil && x.loop.dialler != nil {
			t.answerWire(x.loop)
		}
	}
}

func (t *tenant) hold(x *channel, on bool) {
	switch {
	case on == (x.state == "HELD"):
	case on && x.music != nil:
		x.state = "HELD"
		t.f.fire("CHANNEL_EXECUTE", x.music.listener, "Application", "playback")
	case x.holdsByMusic() && x.music.isBroken:
		t.f.fire("CHANNEL_EXECUTE_COMPLETE", x.music.listener, "Application", "playback")
		x.state, x.music = "ACTIVE", nil
	case on:
		x.state = "HELD"
		t.f.fire("CHANNEL_HOLD", x)
	default:
		x.state, x.music = "UNHELD", nil
		t.f.fire("CHANNEL_UNHOLD", x)
		x.state = "ACTIVE"
	}
}

func (t *tenant) bridge(a, b *channel) {
	a.peer, b.peer, a.bridgeA, b.bridgeA = b, a, a, a
	a.set("Other-Type", "originatee", "Other-Leg-Unique-ID", b.id, "variable_signal_bond", b.id)
	b.set("Other-Type", "originator", "Other-Leg-Unique-ID", a.id, "variable_signal_bond", a.id, "Channel-Call-UUID", a.id)
	t.f.fire("CHANNEL_BRIDGE", a, "Bridge-A-Unique-ID", a.id, "Bridge-B-Unique-ID", b.id)
	for _, x := range []*channel{a, b} {
		x.set("variable_bridge_uuid", x.peer.id, "variable_bridge_channel", x.peer.headers["Channel-Name"])
		t.planBowOut(x)
	}
}

// detach takes a channel out of its bridge or room. If a transfer moves the bridge's first channel, the
// event does not name the bridge.
func (t *tenant) detach(x *channel) {
	if a := x.bridgeA; a != nil {
		b := a.peer
		a.peer, b.peer, a.bridgeA, b.bridgeA = nil, nil, nil, nil
		if x == a && x.answer != "hangup" {
			a.set("Other-Leg-Unique-ID", "", "variable_signal_bond", "")
			t.f.fire("CHANNEL_UNBRIDGE", a)
		} else {
			t.f.fire("CHANNEL_UNBRIDGE", a, "Bridge-A-Unique-ID", a.id, "Bridge-B-Unique-ID", b.id)
		}
		b.set("Other-Leg-Unique-ID", "", "variable_signal_bond", "", "Channel-Call-UUID", b.id)
	}
	if r := x.room; r != nil {
		x.room, r.members = nil, model.Without(r.members, x)
		if t.roomEvent(r, x, "del-member"); len(r.members) == 0 {
			t.roomEvent(r, nil, "conference-destroy")
		}
	}
}

func (t *tenant) enter(r *room, x *channel) {
	x.set("Caller-Destination-Number", strings.TrimSuffix(r.name, "@"+t.domain))
	t.execute(x, "conference", r.name+"@default")
	if len(r.members) == 0 {
		t.roomEvent(r, nil, "conference-create")
	}
	x.room, r.members = r, append(r.members, x)
	x.set("variable_conference_name", r.name, "variable_conference_uuid", r.id)
	t.roomEvent(r, x, "add-member")
}

func (t *tenant) roomEvent(r *room, x *channel, action string) {
	t.f.fire("conference::maintenance", x, "Conference-Name", r.name, "Conference-Size", itoa(len(r.members)), "Conference-Unique-ID", r.id, "Action", action)
}

// hangUp fires a channel's HANGUP. Its bridge ends and it is destroyed at the end of the batch, unless
// that has happened by then.
func (t *tenant) hangUp(c *call, x *channel, cause string) {
	t.hold(x, false)
	x.answer, c.channels = "hangup", model.Without(c.channels, x)
	x.set("Hangup-Cause", cause)
	for _, partner := range c.channels {
		if partner == x.peer || partner == x.dialler || partner.dialler == x {
			partner.set("variable_last_bridge_hangup_cause", cause)
		}
	}
	t.f.fire("CHANNEL_HANGUP", x)
	if t.f.rng.IntN(2) == 0 {
		t.detach(x)
	}
	t.f.later = append(t.f.later, func() { t.destroy(x) })
}

func (t *tenant) destroy(x *channel) {
	t.detach(x)
	t.leaveQueue(x, "BREAK_OUT")
	t.release(x)
	t.complete(x)
	t.endJob(x, "-ERR "+x.headers["Hangup-Cause"])
	x.state, x.destroyed = "HANGUP", t.m.Now
	t.f.later = append(t.f.later, func() { t.f.fire("CHANNEL_DESTROY", x) })
}
