package appserver

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
)

// expire lets time pass, and expires the deadlines that are then due.
func (r *rig) expire(d time.Duration) {
	pass(d)
	for d, ok := fsm.NextDeadline(r.View()); ok && d.DueMs <= r.NowMS(); d, ok = fsm.NextDeadline(r.View()) {
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
	}
}

// gap loses events of an idle DN, and repairs that.
func (r *rig) gap() {
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "1003"}}})
	r.Snapshot("1003")
	r.expire(2 * time.Second)
}

func (r *rig) agent(dn string, typ fsmpb.EventType) {
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: typ, Via: dn, Device: dn, AgentId: "a" + dn}}})
}

func TestLateReaderGetsTheStateAtEachGap(t *testing.T) {
	inBubble(t, func(r *rig) {
		live := map[string]*reader{"": r.stream(""), "dn=1001&": r.stream("?dn=1001")}
		r.agent("1001", fsmpb.EventType_AGENT_READY_EVENT)
		r.event(fsmpb.EventType_DELIVERED, "ends", "1001")
		r.event(fsmpb.EventType_DELIVERED, "continues", "1002")
		r.event(fsmpb.EventType_DELIVERED, "caller leaves", "1001")
		r.event(fsmpb.EventType_ESTABLISHED, "caller leaves", "1001")
		r.gap()
		r.event(fsmpb.EventType_CONNECTION_CLEARED, "ends", "1001")
		r.event(fsmpb.EventType_DELIVERED, "starts", "1001")
		r.agent("1001", fsmpb.EventType_AGENT_NOT_READY_EVENT)
		r.agent("1002", fsmpb.EventType_AGENT_LOGGED_ON)
		r.gap()
		r.event(fsmpb.EventType_CONNECTION_CLEARED, "caller leaves", "5550100", func(e *fsmpb.CallEvent) { e.Via = "1001" })
		r.event(fsmpb.EventType_ESTABLISHED, "continues", "1002")
		r.event(fsmpb.EventType_ESTABLISHED, "starts", "1001")
		r.agent("1001", fsmpb.EventType_AGENT_LOGGED_OFF)
		r.Lose()
		pass(2 * time.Second)
		for filter, rd := range live {
			rd.brief()
			want, _ := json.Marshal(rd.events[1:])
			late := r.stream("?" + filter + "after=" + rd.events[0].ID)
			if got, _ := json.Marshal(late.events); string(got) != string(want) {
				t.Errorf("the late reader with %q has\n%s\nand the live one\n%s", filter, got, want)
			}
		}
		var states []string
		for _, e := range r.stream("?after=" + live[""].events[0].ID).events {
			if e.Type == appevent.Reset {
				text := fmt.Sprint(e.State.SwitchUp)
				for _, c := range e.State.Calls {
					text += " " + c.ID + ":" + c.State
				}
				for _, a := range e.State.Agents {
					text += " " + a.DN + ":" + a.State
				}
				states = append(states, text)
			}
		}
		r.want(fmt.Sprintf("%q", states), `["true 1:ringing 2:ringing 3:connected 1001:busy" "true 2:ringing 3:connected 4:ringing 1001:not_ready 1002:logged_on"]`)
	})
}

func TestStateShowsNoOutageDuringAFailover(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.Lose()
		during := r.stream("")
		pass(2 * time.Second)
		r.wantEvents(during, "reset:start switch.down:")
		r.want(during.raw(), `"switch_up":true`)
		r.want(r.stream("").text, `"switch_up":false`)
	})
}

func TestSuspendedCallIsListedButNotControlled(t *testing.T) {
	inBubble(t, func(r *rig) {
		own, other := r.client(&fsm.Client{Name: "own"}), r.client(&fsm.Client{Name: "other", Dns: []string{"1002"}})
		r.event(fsmpb.EventType_DELIVERED, "x", "1001")
		r.Lose()
		r.expire(time.Minute)
		r.want(r.do("GET /v1/calls", own), `"state":"ringing"`, `"gap":true`)
		r.want(r.do("POST /v1/calls/1/answer", own), "503", "successor")
		r.want(r.do("POST /v1/calls/1/answer", other), "404")
	})
}
