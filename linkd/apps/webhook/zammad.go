package webhook

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/http"

	"github.com/holdline/holdline/linkd/apps/appevent"
)

const zammad = "zammad"

// zammadStrikes is after how many strikes a message is skipped.
const zammadStrikes = 2

// zammadEvent is a request to Zammad's generic CTI endpoint.
type zammadEvent struct {
	Event           string `json:"event"`
	CallID          string `json:"callId"`
	From            string `json:"from"`
	To              string `json:"to"`
	Direction       string `json:"direction"`
	User            string `json:"user,omitempty"` // not the manual's list, on which an inbound answer fails
	Queue           string `json:"queue,omitempty"`
	AnsweringNumber string `json:"answeringNumber,omitempty"`
	Cause           string `json:"cause,omitempty"`
}

var zammadCauses = map[string]string{
	"answered": "normalClearing", "abandoned": "cancel", "busy": "busy", "no_answer": "noAnswer", "voicemail": "noAnswer",
	"transferred": "forwarded", "failed": "notFound", "unknown": "noAnswer",
}

// zammadType is Zammad's name for an event, or empty if it has none.
func zammadType(e *appevent.Event) string {
	switch {
	case e.Type == appevent.Started:
		return "newCall"
	case e.Type == appevent.Answered && e.Time == e.Call.Answered: // a later answer would restart Zammad's talk time
		return "answer"
	case e.Type == appevent.Ended:
		return "hangup"
	}
	return ""
}

func zammadMessage(cluster string, e *appevent.Event) message {
	m := message{id: e.ID, body: zammadBody(cluster, zammadType(e), e.Call)}
	if e.Type != appevent.Started {
		m.newCall = zammadBody(cluster, "newCall", e.Call)
	}
	return m
}

// zammadBody encodes a request. Zammad rejects a call ID that it knows, so IDs carry the cluster's.
func zammadBody(cluster, event string, c *appevent.Call) []byte {
	z := zammadEvent{
		Event: event, CallID: c.ID + "@" + cluster, From: cmp.Or(c.Calling, "anonymous"), To: cmp.Or(c.Called, "unknown"), Direction: "in",
		User: cmp.Or(c.Agent, c.AnsweredBy), Queue: c.Queue, AnsweringNumber: c.AnsweredBy,
	}
	if c.Direction == "outbound" {
		z.Direction, z.User = "out", c.Calling
		if event == "answer" {
			z.User = "" // Zammad would store it as the called party's name
		}
	}
	if event == "hangup" {
		z.Cause = zammadCauses[c.Outcome]
		if c.Cause == "networkCongestion" || c.Cause == "trunksBusy" {
			z.Cause = "congestion"
		}
	}
	body, _ := json.Marshal(z) // strings cannot fail
	return body
}

// deliverToZammad posts a message. Zammad fails the events of a call that it does not know, and shows
// that reason only to its administrators. So a failed message is followed by its call's newCall: if
// Zammad accepts that, the message can succeed, and if it has the call, the message itself is at fault.
func deliverToZammad(post func(message) response, m message) response {
	r := post(m)
	if m.newCall == nil || !zammadRejects(r) {
		return r
	}
	created := post(message{id: m.id + "-new", body: m.newCall})
	if created.err == nil {
		return post(m)
	}
	r.specific = created.duplicate
	return r
}

// zammadRejects reports whether a response is an exception in Zammad.
func zammadRejects(r response) bool {
	return r.status == http.StatusInternalServerError || r.status == http.StatusUnprocessableEntity
}

// zammadDuplicate recognises the response to a second newCall, whose text Zammad does not mask.
func zammadDuplicate(body []byte) bool { return bytes.Contains(body, []byte("already exists")) }

// zammadNeverAccepts reports whether a message is to be skipped, so that its call can go on.
func zammadNeverAccepts(r response, strikes int) bool {
	return zammadRejects(r) && (r.duplicate || strikes >= zammadStrikes)
}
