package xsiface

import (
	"net/http"
	"slices"
	"strconv"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// withUser makes a service of what a user does; only stations have calls.
func withUser(do func(q *request, u *user) error) service {
	return func(q *request) error {
		u := q.f.book.named(q.path[1])
		if u == nil || u.device.Kind != model.Station {
			return errNoUser
		}
		q.log.Devices = []string{u.device.ID}
		return do(q, u)
	}
}

// withCall makes a service of what a user does with the half that the path names, in its call.
func withCall(do func(q *request, u *user, h *half, c *model.Call) error) service {
	return withUser(func(q *request, u *user) error {
		h, c, err := q.half(u, q.path[3])
		if err != nil {
			return err
		}
		return do(q, u, h, c)
	})
}

// half finds the user's half that an action is about. It can be controlled unless an application server died meanwhile.
func (q *request) half(u *user, id string) (*half, *model.Call, error) {
	q.log.Calls = append(q.log.Calls, id)
	h := u.named(id)
	if h == nil || q.m.Calls.Live(h.call) == nil {
		return nil, nil, errNoCall
	}
	if h.uncontrolled {
		return nil, nil, forbidden("The call can't be controlled.")
	}
	return h, q.m.Calls.Live(h.call), nil
}

func (u *user) named(id string) *half {
	if i := slices.IndexFunc(u.halves, func(h *half) bool { return h.id == id && h.visible() }); i >= 0 {
		return u.halves[i]
	}
	return nil
}

func serveCalls(q *request, u *user) error {
	q.say("Calls", func(w *writer) {
		for _, h := range u.shown() {
			w.within("call", func() {
				w.text("callId", h.id)
				w.text("uri", "/v2.0/user/"+q.path[1]+"/calls/"+h.id)
			}, "inConference", strconv.FormatBool(u.controls(h.call)))
		}
	})
	return nil
}

func serveCall(q *request, u *user) error {
	h := u.named(q.path[3])
	if h == nil {
		return errNoCall
	}
	q.say("Call", func(w *writer) { q.f.book.call(w, u, h) })
	return nil
}

func serveHookStatus(q *request, u *user) error {
	q.say("HookStatus", func(w *writer) { w.text("hookStatus", u.hook()) })
	return nil
}

// free puts a call on hold that is in the way of another one, as BroadWorks does.
func (q *request) free(u *user, c *model.Call) error {
	if q.f.hit("nohold") {
		return nil
	}
	return serveHold(q, u, nil, c)
}

// serveNewCall rings the user's own phone first; the call goes out once that is off the hook.
func serveNewCall(q *request, u *user) error {
	to := q.f.book.dialled(q.query.Get("address"))
	switch {
	case q.m.Device(to) == nil || to == u.device.ID:
		return forbidden("The address can't be dialled.")
	case u.device.Service != model.InService:
		return forbidden("The phone is out of service.")
	}
	if other := q.m.Calls.Active(u.device.ID); other != nil {
		if err := q.free(u, other); err != nil {
			return err
		}
	}
	c := q.m.Phones.RingBack(u.device.ID, to)
	q.f.s.Tell()
	h := u.toward(c.ID, to)
	q.log.Made = h.id
	q.say("CallStartInfo", func(w *writer) {
		w.text("callId", h.id)
		w.text("externalTrackingId", h.tracking)
	})
	q.reply.status = http.StatusCreated
	q.reply.header = map[string]string{"Location": actions + "user/" + q.path[1] + "/calls/" + h.id}
	return nil
}

// serveTalk answers a call that rings, or takes a held one back.
func serveTalk(q *request, u *user, h *half, c *model.Call) error {
	d := u.device.ID
	state := c.State(d)
	if state != model.Hold && (state != model.Alerting || h.personality != terminator) {
		return errWrongState
	}
	if other := q.m.Calls.Active(d); other != nil && other != c && other.State(d) == model.Connected {
		if err := q.free(u, other); err != nil {
			return err
		}
	}
	if state == model.Hold {
		return q.m.Phones.Retrieve(c, d)
	}
	return q.m.Phones.Answer(c, d, model.Data{})
}

func serveHold(q *request, u *user, _ *half, c *model.Call) error {
	if c.State(u.device.ID) != model.Connected {
		return errWrongState
	}
	return q.m.Phones.Hold(c, u.device.ID)
}

// serveReconnect takes a held call back and releases all others.
func serveReconnect(q *request, u *user, _ *half, c *model.Call) error {
	d := u.device.ID
	if c.State(d) != model.Hold || u.conference != nil {
		return errWrongState
	}
	q.m.Phones.Reconnect(c, d, model.Without(q.m.Calls.At(d), c)...)
	return nil
}

// serveRelease ends the user's part. An alerting call only stops ringing, unless it is declined.
func serveRelease(q *request, u *user, h *half, c *model.Call) error {
	d := u.device.ID
	rings := c.State(d) == model.Alerting
	switch {
	case rings && q.query.Get("decline") != "true":
	case rings && c.ACDQueue != "":
		q.m.Phones.Decline(c, d)
	case u.controls(c.ID) && len(u.in(c.ID)) > 1:
		q.m.Calls.Clear(c, h.far, h.far, "normalClearing")
	default:
		q.m.Calls.Drop(c, d, "normalClearing")
	}
	return nil
}

var errController = forbidden("The controller of a conference can't transfer it.")

// serveBlindTransfer sends a call on: one that was answered is transferred, one that rings is deflected.
func serveBlindTransfer(q *request, u *user, _ *half, c *model.Call) error {
	d, to := u.device.ID, q.f.book.dialled(q.query.Get("address"))
	switch state := c.State(d); {
	case q.m.Device(to) == nil || c.At(to) != nil:
		return forbidden("The address can't be dialled.")
	case u.controls(c.ID):
		return errController
	case state == model.Alerting && slices.ContainsFunc(u.in(c.ID), func(h *half) bool { return h.personality == terminator }):
		return q.m.Phones.Deflect(c, d, to, model.Data{})
	case state == model.Connected || state == model.Hold:
		return q.m.Phones.TransferTo(c, d, to, model.Data{})
	}
	return errWrongState
}

// twoCalls finds two calls of the user that can be merged: the held one first.
func (q *request) twoCalls(u *user, first, second string) (held, active *model.Call, err error) {
	if _, held, err = q.half(u, first); err != nil {
		return nil, nil, err
	}
	if _, active, err = q.half(u, second); err != nil {
		return nil, nil, err
	}
	return q.order(u, held, active)
}

func (q *request) order(u *user, held, active *model.Call) (*model.Call, *model.Call, error) {
	d := u.device.ID
	if active.State(d) == model.Hold {
		held, active = active, held
	}
	if held.State(d) != model.Hold || active.State(d) != model.Connected || q.m.Phones.MayMerge(held, active, d) != nil {
		return nil, nil, errWrongState
	}
	return held, active, nil
}

func serveConsultTransfer(q *request, u *user) error {
	if u.conference != nil && u.conference.kind != "" {
		return q.leaveSupervision(u)
	}
	held, active, err := q.twoCalls(u, q.path[3], q.path[5])
	if err != nil {
		return err
	}
	if u.conference != nil {
		return errController
	}
	_, _, err = q.m.Phones.Merge(held, active, u.device.ID, false)
	return err
}

func serveDTMF(q *request, u *user, _ *half, c *model.Call) error {
	if c.State(u.device.ID) != model.Connected {
		return errWrongState
	}
	q.m.Phones.SendDigits(c, u.device.ID, q.query.Get("playdtmf"))
	return nil
}

func serveRecording(q *request, u *user, _ *half, c *model.Call) error {
	return q.m.Calls.Record(c, u.device.ID, q.path[4])
}

// serveConfer makes a conference of two calls or more.
func serveConfer(q *request) error {
	n, err := q.document("Conference")
	if err != nil {
		return err
	}
	var ids []string
	if list := n.Get("conferenceParticipantList"); list != nil {
		for _, p := range list.Children {
			ids = append(ids, p.Value("callId"))
		}
	}
	if len(ids) < 2 {
		return q.bad("a conference needs two calls", "Two calls are needed.")
	}
	q.reply.status = http.StatusCreated
	return withUser(func(q *request, u *user) error {
		for _, id := range ids[1:] {
			held, active, err := q.twoCalls(u, ids[0], id)
			if err != nil {
				return err
			}
			q.m.Phones.Merge(held, active, u.device.ID, true)
			q.f.s.Tell()
		}
		return nil
	})(q)
}

// withConference makes a service of what a user does with the conference that they control.
func withConference(do func(q *request, u *user, c *model.Call) error) service {
	return withUser(func(q *request, u *user) error {
		if u.conference == nil || q.m.Calls.Live(u.conference.call) == nil {
			return notFound("Conference not found.")
		}
		return do(q, u, q.m.Calls.Live(u.conference.call))
	})
}

func serveConference(q *request, u *user, _ *model.Call) error {
	q.say("Conference", func(w *writer) { conferenceOf(w, u) })
	return nil
}

func serveEndConference(q *request, u *user, c *model.Call) error {
	q.m.Calls.ClearAll(c, u.device.ID, "normalClearing")
	return nil
}

func serveHoldConference(q *request, u *user, c *model.Call) error { return serveHold(q, u, nil, c) }

func serveTalkConference(q *request, u *user, c *model.Call) error {
	if c.State(u.device.ID) != model.Hold {
		return errWrongState
	}
	return q.m.Phones.Retrieve(c, u.device.ID)
}

func serveMuteConference(q *request, u *user, _ *model.Call) error {
	kind := "ConferenceUnmutedEvent"
	if u.conference.muted = q.path[4] == "Mute"; u.conference.muted {
		kind = "ConferenceMutedEvent"
	}
	q.f.book.tellConference(u, kind)
	return nil
}

// serveAddToConference takes another of the user's calls in.
func serveAddToConference(q *request, u *user, conference *model.Call) error {
	_, c, err := q.half(u, q.path[4])
	if err != nil {
		return err
	}
	held, active, err := q.order(u, conference, c)
	if err != nil {
		return err
	}
	_, _, err = q.m.Phones.Merge(held, active, u.device.ID, true)
	return err
}

func serveFeature(q *request, u *user) error {
	name := q.path[3]
	to, on := u.device.Forward(forwardings[name])
	if name == "DoNotDisturb" {
		on = u.device.DND
	}
	q.say(name, func(w *writer) { feature(w, name+"Event", on, to) })
	return nil
}

// serveSetFeature sets what is in the document and leaves the rest as it is. A forwarding that is on needs a number.
func serveSetFeature(q *request, u *user) error {
	name, d := q.path[3], u.device
	n, err := q.document(name)
	if err != nil {
		return err
	}
	active := n.Value("active")
	if n.Has("active") && active != "true" && active != "false" {
		return q.bad("active is "+active, "Invalid value.")
	}
	if name == "DoNotDisturb" {
		if on := active == "true"; n.Has("active") && on != d.DND {
			q.m.SetDND(d, on)
		}
		return nil
	}
	to, on := d.Forward(forwardings[name])
	if n.Has("active") {
		on = active == "true"
	}
	if n.Has("forwardToPhoneNumber") {
		to = q.f.book.dialled(n.Value("forwardToPhoneNumber"))
		q.log.Devices = append(q.log.Devices, to)
	}
	if q.m.Phones.Forward(d, forwardings[name], to, on) != nil {
		return forbidden("The number can't be forwarded to.")
	}
	return nil
}

// serveSetAgent changes the state of the agent in all queues; signing in, in one.
func serveSetAgent(q *request, u *user) error {
	n, err := q.document("CallCenter")
	if err != nil {
		return err
	}
	state := map[string]string{
		"Sign-In": "loggedOn", "Sign-Out": "loggedOff", "Available": "ready", "Unavailable": "notReady", "Wrap-Up": "workingAfterCall",
	}[n.Value("agentACDState")]
	if state == "" {
		return q.bad("unknown agent state "+n.Value("agentACDState"), "Invalid state.")
	}
	u.code = n.Value("agentUnavailableCode")
	if _, err := q.m.Agents.Request(q.m.Agents.Of(u.device), u.device, "", state); err != nil {
		return forbidden("The agent can't get into that state.")
	}
	return nil
}
