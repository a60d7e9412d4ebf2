package xsiface

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/model"
)

const (
	namespace = "http://schema.broadsoft.com/xsi"
	instance  = "http://www.w3.org/2001/XMLSchema-instance"
	head      = `<?xml version="1.0" encoding="UTF-8"?>` + "\n"
)

// A writer writes the documents of Xsi: events with the prefix "xsi:", which BroadWorks binds to its own namespace,
// everything else without one.
type writer struct {
	strings.Builder
	prefix string
}

var escapes = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;")

// document is a whole document that isn't an event.
func document(root string, body func(w *writer)) string {
	return head + element(&writer{}, root, ` xmlns="`+namespace+`"`, body)
}

// event is a whole event of a kind: SubscriptionEvent, ChannelTerminatedEvent or ErrorEvent.
func event(kind string, body func(w *writer)) string {
	w := &writer{prefix: "xsi:"}
	body(w)
	return head + `<xsi:Event xmlns:xsi="` + namespace + `" xmlns:xsi1="` + instance + `" xsi1:type="xsi:` + kind + `">` + w.String() + "</xsi:Event>"
}

// eventData is what an event of a subscription tells.
func eventData(kind string, body func(w *writer)) string {
	return element(&writer{prefix: "xsi:"}, "eventData", ` xsi1:type="xsi:`+kind+`"`, body)
}

// element is an element with what body writes into it.
func element(w *writer, name, attrs string, body func(w *writer)) string {
	body(w)
	if w.Len() == 0 {
		return "<" + w.prefix + name + attrs + "/>"
	}
	return "<" + w.prefix + name + attrs + ">" + w.String() + "</" + w.prefix + name + ">"
}

// text writes a leaf, unless it is empty; attrs are names and values in turn.
func (w *writer) text(name, value string, attrs ...string) {
	if value != "" {
		w.within(name, func() { w.WriteString(escapes.Replace(value)) }, attrs...)
	}
}

// number writes a leaf, unless it is 0.
func (w *writer) number(name string, n int64) {
	if n != 0 {
		w.text(name, strconv.FormatInt(n, 10))
	}
}

// moment writes a time in milliseconds, unless it is zero.
func (w *writer) moment(name string, t time.Time) {
	if !t.IsZero() {
		w.number(name, t.UnixMilli())
	}
}

// flag writes an empty element if it is set.
func (w *writer) flag(name string, set bool) {
	if set {
		w.WriteString("<" + w.prefix + name + "/>")
	}
}

// within writes an element and what f writes into it.
func (w *writer) within(name string, f func(), attrs ...string) {
	w.WriteString("<" + w.prefix + name)
	for i := 0; i+1 < len(attrs); i += 2 {
		w.WriteString(" " + attrs[i] + `="` + escapes.Replace(attrs[i+1]) + `"`)
	}
	w.WriteString(">")
	f()
	w.WriteString("</" + w.prefix + name + ">")
}

// typed gives an element's attributes the type of the schema that it has.
func (w *writer) typed(name string) []string {
	if w.prefix == "" {
		return []string{"xmlns:xsi1", instance, "xsi1:type", name}
	}
	return []string{"xsi1:type", w.prefix + name}
}

func (w *writer) userNumber(name, device, more string) {
	w.text(name, "tel:"+numberPrefix+device+more, "countryCode", "1")
}

// party writes who is at the other end of a call.
func (x *users) party(w *writer, name, device string) {
	w.within(name, func() {
		if x.at[device] == nil {
			w.text("address", "tel:"+device, "countryCode", "1")
			w.text("callType", "Network")
			return
		}
		w.text("address", "tel:"+device)
		w.text("userId", x.id(device))
		w.userNumber("userDN", device, ";ext="+device)
		w.text("callType", "Group")
	})
}

// call writes a half, which is a Call in Xsi.
func (x *users) call(w *writer, u *user, h *half) {
	w.text("callId", h.id)
	w.text("extTrackingId", h.tracking)
	w.text("personality", h.personality)
	w.text("state", h.state)
	if h.releaseCause != "" {
		w.within("releaseCause", func() { w.text("internalReleaseCause", h.releaseCause) })
	}
	w.text("releasingParty", h.releasedBy)
	x.party(w, "remoteParty", h.far)
	if d := h.diversion; d != nil {
		w.within("redirections", func() {
			w.within("redirection", func() {
				x.party(w, "party", d.from)
				w.text("reason", d.reason)
			})
		})
	}
	if h.redirectWhy != "" {
		redirect(w, h.redirectTo, h.redirectWhy, h.detached)
	}
	if h.onPhone {
		w.within("endpoint", func() { w.text("addressOfRecord", "1555012"+x.id(u.device.ID)) }, w.typed("AccessEndpoint")...)
		w.number("appearance", int64(h.appearance))
	}
	w.flag("allowAnswer", h.personality == terminator && h.state == alerting && !h.uncontrolled)
	w.flag("allowRetrieve", h.state == held && !h.uncontrolled)
	w.moment("startTime", h.start)
	w.moment("answerTime", h.answered)
	w.moment("heldTime", h.held)
	w.number("totalHeldTime", h.totalHeld.Milliseconds())
	w.moment("detachedTime", h.detached)
	w.moment("releaseTime", h.released)
	if h.queue != "" {
		w.within("acdCallInfo", func() {
			w.text("acdUserId", x.id(h.queue))
			w.text("acdName", "Queue "+h.queue)
			w.userNumber("acdNumber", h.queue, "")
			w.text("numCallsInQueue", strconv.Itoa(h.inQueue))
			w.text("waitTime", strconv.Itoa(int(h.waited.Seconds())))
			x.party(w, "callingPartyInfo", h.far)
		})
	}
	if w.flag("recorded", h.recorded); h.recorded {
		w.text("allowedRecordingControls", recordingControls[h.recording])
	}
	w.text("recordingState", string(h.recording))
}

var recordingControls = map[model.Recording]string{model.RecordingOff: "record", model.RecordingOn: "pause-stop", model.RecordingPaused: "resume-stop"}

func redirect(w *writer, to, reason string, at time.Time) {
	w.within("redirect", func() {
		if to != "" {
			w.text("address", "tel:"+to)
		}
		w.text("reason", reason)
		w.moment("redirectTime", at)
	})
}

// calls writes halves as a list.
func (x *users) calls(w *writer, u *user, halves []*half) {
	if len(halves) == 0 {
		return
	}
	w.within("calls", func() {
		for _, h := range halves {
			w.within("call", func() { x.call(w, u, h) })
		}
	})
}

// conferenceOf writes the conference that a user controls.
func conferenceOf(w *writer, u *user) {
	w.text("state", u.conference.state)
	w.flag("muted", u.conference.muted)
	w.text("conferenceType", u.conference.kind)
	if halves := u.in(u.conference.call); len(halves) > 0 {
		w.within("conferenceParticipantList", func() {
			for _, h := range halves {
				w.within("conferenceParticipant", func() { w.text("callId", h.id) })
			}
		})
	}
}

// entry writes a queue's or route point's entry.
func (x *users) entry(w *writer, u *user, e *entry) {
	w.within("queueEntry", func() {
		w.text("callId", e.id)
		w.text("extTrackingId", e.tracking)
		x.party(w, "remoteParty", e.far)
		w.moment("addTime", e.added)
		w.moment("removeTime", e.removed)
		w.flag("bounced", e.bounced)
		if u.device.Kind == model.RoutePoint {
			w.text("routePointName", "Route Point "+u.device.ID)
			w.userNumber("routePointNumber", u.device.ID, "")
		} else {
			w.text("acdName", "Queue "+u.device.ID)
			w.userNumber("acdNumber", u.device.ID, "")
			w.text("acdPriority", "0-Highest")
			w.moment("addTimeInPriorityBucket", e.added)
		}
		if e.answered { // an offer leaves no trace in the entry (§4.7.2.2)
			w.text("answeringUserId", x.id(e.agent.device.ID))
			w.text("answeringCallId", e.agentCall)
		}
	})
}

// everything writes all that a user has, as the …SubscriptionEvents do.
func (x *users) everything(w *writer, u *user) {
	if u.device.Kind != model.Station {
		if len(u.entries) > 0 {
			w.within("queueEntries", func() {
				for _, e := range u.entries {
					x.entry(w, u, e)
				}
			})
		}
		return
	}
	x.calls(w, u, u.shown())
	if u.conference != nil {
		w.within("conference", func() { conferenceOf(w, u) })
	}
	w.text("hookStatus", u.hook())
}

// agent writes an AgentSubscriptionEvent.
func (x *users) agent(w *writer, u *user) {
	w.within("joinData", func() {
		if len(u.groups) > 0 {
			w.within("joinInfos", func() {
				for _, q := range slices.Sorted(maps.Keys(u.groups)) {
					x.join(w, q, true)
				}
			})
		}
	})
	if u.agent != "" {
		w.within("stateInfo", func() { agentStateOf(w, u) })
	}
}

func (x *users) join(w *writer, queue string, joined bool) {
	w.within("joinInfo", func() {
		w.text("acdUserId", x.id(queue))
		w.flag("joined", joined)
	})
}

func agentStateOf(w *writer, u *user) {
	w.text("state", u.agent)
	w.within("stateTimestamp", func() { w.moment("value", u.agentSince) })
	if u.agent == "Unavailable" {
		w.text("unavailableCode", u.code)
	}
}

// feature writes how do not disturb or a forwarding is set, which an event of that kind tells.
func feature(w *writer, kind string, on bool, to string) {
	w.text("active", strconv.FormatBool(on))
	if to != "" {
		w.text("forwardToPhoneNumber", "tel:"+to)
	}
	switch kind {
	case "DoNotDisturbEvent", "CallForwardingAlwaysEvent":
		w.text("ringSplash", "false")
	case "CallForwardingNoAnswerEvent":
		w.text("numberOfRings", "3")
	}
}
