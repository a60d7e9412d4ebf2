package xsiface

import (
	"slices"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// A supervisor originates a call (§3.5.4.36, §3.5.4.43), and the agent's call takes its tracking ID
// (§4.7.1.1.14). That the supervisor then controls a conference of one call with the agent and one with the
// agent's other party is inferred from §3.5.4.32. The fault "farfirst" reports the join to the agent first; with
// "renumber" the second call has a tracking ID of its own, and the agent's remote party is the supervisor.

// conferenceTypes are those of the actions by which a supervisor joins.
var conferenceTypes = map[string]string{"SilentMonitor": "Silently Monitored", "DirectedCallPickupBargeIn": "Barge-In", "CoachAgent": "Supervisor Coached"}

// serveListen takes a supervisor into an agent's active call.
func serveListen(q *request, u *user) error {
	agent := q.f.book.dialled(q.query.Get("address"))
	c := q.m.Calls.Active(agent)
	if c == nil || c.State(agent) != model.Connected || q.m.Phones.Join(c, agent, u.device.ID, model.Data{}) != nil {
		return forbidden("There is no call to join.")
	}
	u.joinsAs = conferenceTypes[q.path[3]]
	q.f.s.Tell()
	h := u.in(c.ID)[0]
	q.say("CallStartInfo", func(w *writer) {
		w.text("callId", h.id)
		w.text("externalTrackingId", h.tracking)
	})
	return nil
}

// supervised reports that a supervisor has joined an agent's call.
func (b *book) supervised(agent *user, ev *model.Event) {
	u, own := b.at[ev.To], agent.in(ev.Conn.Call)[0]
	kind, event := u.joinsAs, "CallMonitoredEvent"
	if u.joinsAs = ""; kind == "Barge-In" {
		event = "CallBargedInEvent"
	}
	u.notice()
	first, second := b.begin(u, ev, clickToDial, agent.device.ID), b.begin(u, ev, originator, own.far)
	u.supervised = ev.Conn.Call
	first.tracking, second.tracking = b.sessions.begin(ev.Conn.Call, u.server), own.tracking
	if own.tracking = first.tracking; b.hit("renumber") {
		second.tracking, own.far = b.sessions.begin(ev.Conn.Call, u.server), u.device.ID
	}
	agentFirst := b.hit("farfirst")
	if agentFirst {
		b.tellCall(agent, event, own)
	}
	first.state, second.state = alerting, alerting
	b.tellCall(u, "CallOriginatingEvent", first)
	for _, h := range []*half{first, second} {
		u.takePhone(h)
		b.tellCall(u, "CallOriginatedEvent", h)
		b.answer(u, h, ev)
	}
	u.conference = &conference{call: ev.Conn.Call, state: active, kind: kind}
	b.tellConference(u, "ConferenceStartedEvent")
	if !agentFirst {
		b.tellCall(agent, event, own)
	}
}

// supervisorLeft reconnects the parties whose remote party was a supervisor.
func (b *book) supervisorLeft(supervisor *user, ev *model.Event) {
	for u := range b.others(ev, supervisor.device.ID) {
		for _, h := range u.in(ev.Conn.Call) {
			i := slices.IndexFunc(ev.Heard, func(p model.Party) bool { return p.Device != u.device.ID && p.State != model.Null })
			if h.far == supervisor.device.ID && i >= 0 && !u.controls(h.call) {
				h.far, h.farGone = ev.Heard[i].Device, false
				b.tellCall(u, "CallTransferredEvent", h)
			}
		}
	}
}

// leaveSupervision is the ConsultTransfer of a supervisor's two calls, which leaves the other parties connected.
func (q *request) leaveSupervision(u *user) error {
	first, c, err := q.half(u, q.path[3])
	if err != nil {
		return err
	}
	second, _, err := q.half(u, q.path[5])
	if err != nil {
		return err
	}
	if first == second || !u.controls(first.call) || !u.controls(second.call) {
		return errController
	}
	q.f.book.endConference(u)
	first.detach(q.m.Now, second.far, "transfer")
	second.detach(q.m.Now, first.far, "transfer")
	q.f.book.tellRedirected(u, []*half{first, second})
	q.m.Calls.Drop(c, u.device.ID, "normalClearing")
	return nil
}
