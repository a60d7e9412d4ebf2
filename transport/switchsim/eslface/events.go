package eslface

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// translations has the model's call events that FreeSWITCH shows.
var translations = map[model.EventKind]func(*tenant, *call, *model.Event){
	model.EvServiceInitiated: (*tenant).initiated, model.EvOriginated: (*tenant).originated,
	model.EvNetworkReached: func(t *tenant, c *call, ev *model.Event) { t.called(c, ev) },
	model.EvDelivered:      (*tenant).delivered, model.EvEstablished: (*tenant).established,
	model.EvHeld: (*tenant).held, model.EvRetrieved: (*tenant).held,
	model.EvQueued: (*tenant).queued, model.EvDiverted: (*tenant).diverted, model.EvFailed: (*tenant).failed,
	model.EvConnectionCleared: (*tenant).cleared, model.EvTransferred: (*tenant).transferred, model.EvConferenced: (*tenant).conferenced,
}

func (t *tenant) hear(ev *model.Event) {
	switch translate := translations[ev.Kind]; {
	case translate != nil:
		c := t.call(ev.Conn.Call)
		if !t.hearConsultation(c, ev) {
			translate(t, c, ev)
		}
		if len(c.channels) == 0 && t.calls[c.id] == c {
			delete(t.calls, c.id)
		}
	case ev.AgentID != "":
		if a := t.agentAt(ev.Device); a != nil && a.status != t.status(a.device) {
			t.setStatus(a, t.status(a.device))
		}
	case ev.Kind == model.EvOutOfService, ev.Kind == model.EvBackInService:
		kind := "sofia::register"
		if t.absent[ev.Device] = ev.Kind == model.EvOutOfService; t.absent[ev.Device] {
			kind = "sofia::unregister"
		}
		t.f.announce(kind, nil, "profile-name", "internal", "from-user", ev.Device, "from-host", t.domain, "call-id", "register-"+ev.Device, "username", ev.Device, "realm", t.domain)
	}
}

// initiated rings the phone for which a call is made. A phone that is only off the hook has no channel.
func (t *tenant) initiated(c *call, ev *model.Event) {
	if ev.Cause != "makeCall" {
		return
	}
	x := t.outbound(c, ev.Called, ev.Device)
	x.set("Caller-Context", "default")
	if why := t.takeCause(c); why != nil {
		x.job = why.job
		x.set(why.headers...)
		if why.id != "" {
			x.id = why.id
			x.set("Channel-Call-UUID", x.id)
		}
	}
	t.create(x)
	t.progress(x, false)
}

func (t *tenant) originated(c *call, ev *model.Event) {
	x := c.at(ev.Device)
	if x == nil {
		t.arrive(c, ev.Device, ev.Called)
		return
	}
	t.pickUp(x)
	t.endJob(x, "+OK "+x.id)
	x.set("Caller-Caller-ID-Name", "Outbound Call", "Caller-Caller-ID-Number", x.device)
}

// caller returns the channel that calls an event's device. An external caller arrives with the call's first event.
func (t *tenant) caller(c *call, ev *model.Event) *channel {
	if x := c.other(c.at(ev.Device)); x != nil {
		return x
	}
	if !model.IsOutside(ev.Calling) || ev.Calling == ev.Device {
		return nil
	}
	return t.arrive(c, ev.Calling, ev.Called)
}

// called returns the channel of an event's device, and dials it if it has none. It is nil if the caller has left.
func (t *tenant) called(c *call, ev *model.Event) *channel {
	if x := c.at(ev.Device); x != nil {
		return x
	}
	from := t.caller(c, ev)
	switch a := t.agentAt(ev.Device); {
	case from == nil:
		return nil
	case from.waits() && ev.Cause == "distributed" && a != nil:
		return t.offer(c, from, a)
	}
	t.leaveQueue(from, "TIMEOUT")
	return t.dial(c, from, ev.Device)
}

// delivered has half of the carriers send early media, which is bridged at once.
func (t *tenant) delivered(c *call, ev *model.Event) {
	x := t.called(c, ev)
	if x == nil || x.dialler == nil {
		return
	}
	media := model.IsOutside(x.device) && x.dialler.loop == nil && t.f.rng.IntN(2) == 0
	t.f.either(func() { t.progress(x, media) }, func() { t.progress(x.dialler, media) })
	if media {
		t.bridge(x.dialler, x)
	}
}

func (t *tenant) established(c *call, ev *model.Event) {
	x := t.called(c, ev)
	if x == nil || x.dialler == nil {
		return
	}
	from := x.dialler
	if t.pickUp(x); from.answer != "hangup" {
		t.pickUp(from)
	}
	switch {
	case x.agent != nil:
		t.connect(from, x)
	case from.answer == "hangup": // it has transferred the ringing call
		t.destroy(from)
		t.complete(c.other(x))
		t.join(c.other(x), x)
	case x.peer == nil:
		t.join(from, x)
	}
}

// join bridges a channel to another, or adds it to the other's room.
func (t *tenant) join(a, b *channel) {
	if a.room != nil {
		t.enter(a.room, b)
	} else {
		t.bridge(a, b)
	}
}

func (t *tenant) held(c *call, ev *model.Event) {
	if x := c.at(ev.Device); x != nil {
		t.hold(x, ev.Kind == model.EvHeld)
	}
}

func (t *tenant) queued(c *call, ev *model.Event) {
	from := t.caller(c, ev)
	if from != nil && t.m.Own(ev.Device, model.Queue) != nil && !(from.waits() && from.member.queue == ev.Device+"@"+t.domain) {
		t.joinQueue(from, ev.Device)
	}
}

// diverted leaves a caller in its queue while an agent's phone rings.
func (t *tenant) diverted(c *call, ev *model.Event) {
	if x := c.at(ev.Device); x != nil {
		t.hangUp(c, x, "NO_ANSWER")
		t.detach(x)
		t.release(x)
	}
}

// failed ends the caller at once, although the model lets it listen to a tone.
func (t *tenant) failed(c *call, ev *model.Event) {
	cause := map[string]string{"destNotObtainable": "NO_ROUTE_DESTINATION", "destOutOfOrder": "USER_NOT_REGISTERED"}[ev.Cause]
	if cause == "" {
		cause = "USER_BUSY"
		if x := t.called(c, ev); x != nil {
			t.hangUp(c, x, cause)
		}
	} else {
		t.caller(c, ev)
	}
	for _, x := range c.channels {
		switch {
		case x.consults != nil:
			t.m.After(0, func() {
				if live := t.m.Calls.Live(c.id); live != nil {
					t.m.Calls.ClearAll(live, "", "normalClearing")
				}
			})
		case x.loop == nil && x.room == nil:
			t.hangUp(c, x, cause)
		}
	}
}

func (t *tenant) cleared(c *call, ev *model.Event) {
	x := c.at(ev.Conn.Device)
	if x == nil {
		return
	}
	cause, first := "NORMAL_CLEARING", !slices.ContainsFunc(t.f.batch, func(e event) bool { return e.kind == "CHANNEL_HANGUP" })
	switch {
	case x.answer == "answered":
	case x.dialler != nil && first && len(c.channels) > 1:
		cause = "CALL_REJECTED"
	default:
		cause = "ORIGINATOR_CANCEL"
	}
	if first && t.takeCause(c) == nil {
		x.set("variable_sip_term_status", "200") // the party has hung up
	}
	if from := x.dialler; from != nil && from.answer == "hangup" && from.headers["variable_transfer_to"] != "" {
		t.f.later = append(t.f.later, func() { t.destroy(from) })
	}
	near := cmp.Or(x.peer, x.dialler)
	t.hangUp(c, x, cause)
	t.afterHangUp(c, near)
}

func (t *tenant) transferred(c *call, ev *model.Event) {
	t.bowOut(c)
	one := c.at(ev.Device)
	far := c.other(one)
	switch second := t.calls[ev.Secondary.Call]; {
	case one == nil || far == nil:
	case ev.Secondary.Call == 0:
		t.transferBlind(c, one, far, ev.To)
	case second != nil && second.at(ev.Device) != nil:
		t.transferAttended(c, second, one, far)
		t.merge(c, second, ev)
	}
}

// transferBlind is a phone's REFER, or uuid_transfer. That leaves no mark, and may dial before the hang-up.
func (t *tenant) transferBlind(c *call, one, far *channel, to string) {
	far.set("Caller-Destination-Number", to)
	if t.takeCause(c) != nil {
		t.detach(far)
		c.channels = model.Without(c.channels, one)
		hangUp := func() { t.hangUp(c, one, "NORMAL_CLEARING") }
		if t.f.rng.IntN(2) == 0 {
			hangUp()
		} else {
			t.f.later = append(t.f.later, hangUp)
		}
		return
	}
	t.hold(one, t.f.rng.IntN(2) == 0) // as many phones do
	one.set("variable_transfer_disposition", "recv_replace", "variable_transfer_to", "blind:"+far.id, "variable_transfer_destination", "blind:"+to,
		"variable_endpoint_disposition", "BLIND_TRANSFER")
	t.hangUp(c, one, "NORMAL_CLEARING")
	t.detach(far)
	t.release(one)
}

// transferAttended is a phone's REFER with Replaces. The hang-ups precede the new bridge.
func (t *tenant) transferAttended(first, second *call, one, far *channel) {
	two := second.at(one.device)
	target := second.other(two)
	one.set("variable_transfer_disposition", "recv_replace", "variable_refer_uuid", two.id)
	two.set("variable_transfer_disposition", "replaced", "variable_endpoint_disposition", "ATTENDED_TRANSFER")
	if target != nil && target.dialler == two && target.agent == nil { // it rings on for the dead channel
		t.detach(target)
		two.set("variable_transfer_to", "satt:"+far.id, "Hangup-Cause", "NORMAL_CLEARING")
		far.set("variable_att_xfer_kill_uuid", two.id)
		two.answer, second.channels = "hangup", model.Without(second.channels, two)
		t.f.fire("CHANNEL_HANGUP", two)
		t.hangUp(first, one, "NORMAL_CLEARING")
		t.detach(far)
		t.execute(far, "endless_playback", "silence_stream://-1")
		return
	}
	queue := two.member
	if target != nil {
		t.hold(two, t.f.rng.IntN(2) == 0) // as many phones do; no UNHOLD follows
		two.state = "ACTIVE"
		one.set("variable_transfer_to", "att:"+target.id)
		target.set("variable_transfer_disposition", "bridge")
	}
	t.f.either(func() {
		t.detach(two)
		t.hangUp(second, two, "NORMAL_CLEARING")
	}, func() {
		t.hangUp(first, one, "NORMAL_CLEARING")
		if far.room == nil {
			t.detach(far)
		}
	})
	switch {
	case queue != nil && !queue.answered:
		t.leaveQueue(two, "BREAK_OUT")
		t.joinQueue(far, two.headers["Caller-Destination-Number"])
	case target != nil:
		t.complete(far)
		t.join(far, target)
	}
}

// merge moves the channels of two calls into the one that the model keeps.
func (t *tenant) merge(first, second *call, ev *model.Event) *call {
	delete(t.calls, first.id)
	delete(t.calls, second.id)
	keep := t.call(ev.List[0].New.Call)
	keep.channels = slices.Concat(first.channels, second.channels)
	return keep
}

// conferenced moves all parties into a room. A party that is added without a consultation dials it.
func (t *tenant) conferenced(c *call, ev *model.Event) {
	if t.bowOut(c); len(c.channels) == 0 {
		return
	}
	r := c.channels[0].room
	if r == nil {
		r = &room{name: "8" + c.id.String() + "@" + t.domain, id: t.f.uuid()}
	}
	var two *channel
	if second := t.calls[ev.Secondary.Call]; second != nil {
		two = second.at(ev.Device)
		second.channels = model.Without(second.channels, two)
		c = t.merge(c, second, ev)
	}
	for _, x := range c.channels {
		if t.hold(x, false); x.room != r && x.answer == "answered" {
			t.detach(x)
			t.enter(r, x)
		} else if two != nil && x.dialler == two {
			t.detach(x)
			x.dialler = c.channels[0]
		}
	}
	if two != nil {
		t.hangUp(c, two, "NORMAL_CLEARING")
	} else if c.at(ev.To) == nil {
		x := t.arrive(c, ev.To, "8"+c.id.String())
		t.pickUp(x)
		t.enter(r, x)
	}
}
