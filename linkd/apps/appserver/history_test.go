package appserver

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
)

func TestTokenDoesNotReadThePreviousShift(t *testing.T) {
	inBubble(t, func(r *rig) {
		crm := r.client(&fsm.Client{Name: "crm", May: allRights})
		unlimited := r.delegate(crm, `{"dn":"1001"}`)
		oldCursor := r.stream("", unlimited).events[0].ID
		pass(time.Minute)
		r.call("1 ended", "1001")
		for _, call := range []string{"2 passed on before", "3 passed on after"} {
			r.event(fsmpb.EventType_ESTABLISHED, call, "1001")
			r.event(fsmpb.EventType_ESTABLISHED, call, "1002")
		}
		r.event(fsmpb.EventType_CONNECTION_CLEARED, "2 passed on before", "1001")
		pass(time.Minute)
		desk := r.delegate(crm, fmt.Sprintf(`{"dn":"1001","history_from":%q}`, appevent.Time(r.s.nowMS(r.View()))))
		events := r.stream("?after="+oldCursor, desk)
		r.want(r.do("GET /v1/calls", desk), `"id":"3"`, `!"id":"2"`)
		pass(time.Minute)
		r.event(fsmpb.EventType_CONNECTION_CLEARED, "3 passed on after", "1001")
		r.event(fsmpb.EventType_CONNECTION_CLEARED, "2 passed on before", "1002")
		r.event(fsmpb.EventType_CONNECTION_CLEARED, "3 passed on after", "1002")
		r.call("4 new", "1001")

		const shift = "left:3 ended:3 started:4 ringing:4 answered:4 ended:4"
		r.wantEvents(events, "reset:cursor_too_old "+shift)
		r.wantEvents(r.stream("?after="+events.events[0].ID, desk), shift)
		r.want(r.do("GET /v1/ended-calls?number=5550100", desk), `!"id":"1"`, `!"id":"2"`, `"id":"3"`, `"id":"4"`)
		r.want(r.do("GET /v1/ended-calls?format=csv", desk), "!\n1,", "!\n2,", "\n3,")
		for id, status := range map[string]string{"1": "404 ", "2": "404 ", "3": "200 "} {
			r.want(r.do("GET /v1/calls/"+id, desk), status)
			r.want(r.do("GET /v1/calls/"+id, unlimited), "200 ")
		}
	})
}

func TestHistoryFromMustBeAPastTime(t *testing.T) {
	inBubble(t, func(r *rig) {
		crm := r.client(&fsm.Client{Name: "crm", May: allRights})
		for value, want := range map[string]string{`""`: "RFC 3339", `"08:00"`: "RFC 3339", `3600`: "must be a string", `"2999-01-01T00:00:00Z"`: "in the future"} {
			r.want(r.do(`POST /v1/tokens {"dn":"1001","history_from":`+value+`}`, crm), "400 ", want)
		}
	})
}
