package webhook

import (
	"cmp"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/holdline/holdline/linkd/internal/apps/appevent"
)

const zammad = "zammad"

// zammadEvent is a request to Zammad's generic CTI endpoint.
type zammadEvent struct {
	Event           string   `json:"event"`
	CallID          string   `json:"callId"`
	From            string   `json:"from"`
	To              string   `json:"to"`
	Direction       string   `json:"direction"`
	User            []string `json:"user,omitempty"`
	Queue           string   `json:"queue,omitempty"`
	AnsweringNumber string   `json:"answeringNumber,omitempty"`
	Cause           string   `json:"cause,omitempty"`
}

var zammadCauses = map[string]string{
	"answered": "normalClearing", "abandoned": "cancel", "busy": "busy", "no_answer": "noAnswer", "voicemail": "noAnswer",
	"transferred": "forwarded", "failed": "notFound", "unknown": "noAnswer",
}

// zammadBody returns an event in Zammad's format, or nil if that has no such event. Call IDs start
// again in a new cluster, and Zammad rejects one that it knows, so they carry the cluster's ID.
func zammadBody(cluster string, e *appevent.Event) []byte {
	c := e.Call
	if c == nil {
		return nil
	}
	z := zammadEvent{
		CallID: c.ID + "@" + cluster, From: cmp.Or(c.Calling, "anonymous"), To: cmp.Or(c.Called, "unknown"), Direction: "in",
		Queue: c.Queue, AnsweringNumber: c.AnsweredBy,
	}
	user := cmp.Or(c.Agent, c.AnsweredBy)
	if c.Direction == "outbound" {
		z.Direction, user = "out", c.Calling
	}
	if user != "" {
		z.User = []string{user}
	}
	switch {
	case e.Type == appevent.Started:
		z.Event = "newCall"
	case e.Type == appevent.Answered && e.Time == c.Answered: // a later answer would restart Zammad's talk time
		z.Event = "answer"
	case e.Type == appevent.Ended:
		z.Event, z.Cause = "hangup", zammadCauses[c.Outcome]
		if c.Cause == "networkCongestion" || c.Cause == "trunksBusy" {
			z.Cause = "congestion"
		}
	default:
		return nil
	}
	body, _ := json.Marshal(z) // strings cannot fail
	return body
}

// Zammad does not recognise a duplicate. It fails a second newCall, and the events of a call that it
// does not know, however often they are sent.

// zammadRejects reports whether a response may be such a failure.
func zammadRejects(r response) bool {
	return r.status == http.StatusInternalServerError || r.status == http.StatusUnprocessableEntity
}

// zammadExplains reports whether it certainly is one.
func zammadExplains(r response) bool {
	return strings.Contains(r.body, "already exists") || strings.Contains(r.body, "No such call_id")
}
