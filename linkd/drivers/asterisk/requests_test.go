package asterisk

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
)

// What clients ask for while 1001 holds 5550100, 1003 calls 1002, and somebody waits in queue 7001.
func TestActions(t *testing.T) {
	events, _, n := recorded(t, "snapshots")
	p := loadModel(before(t), everybody, nobody)
	for _, m := range events[:n] {
		p.Take(m)
	}
	const held, ringing = "1797494364.83", "1797494366.85"
	on := func(s fsmpb.Service, call, device, to string) *driver.Request {
		return &driver.Request{Params: &fsmpb.Request{Service: s, Destination: to}, First: &fsmpb.SwitchConn{Call: call, Device: device}}
	}
	agent := func(state, group string) *driver.Request {
		return &driver.Request{Params: &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1001", Option: state, Group: group, Reason: "lunch"}}
	}
	for name, x := range map[string]struct {
		order  *driver.Request
		notify bool
		want   []string // actions with the values of their headers, or the refusal
	}{
		"clear one":                    {on(fsmpb.Service_CLEAR_CONNECTION, held, "1001", ""), false, []string{"Hangup 1797494365.84 16"}},
		"clear all":                    {on(fsmpb.Service_CLEAR_CALL, held, "1001", ""), false, []string{"Hangup 1797494364.83 16", "Hangup 1797494365.84 16"}},
		"clear who isn't there":        {on(fsmpb.Service_CLEAR_CONNECTION, held, "1002", ""), false, []string{"invalidConnectionID"}},
		"answer":                       {on(fsmpb.Service_ANSWER_CALL, ringing, "1002", ""), false, []string{"serviceNotSupported"}},
		"answer at a phone that obeys": {on(fsmpb.Service_ANSWER_CALL, ringing, "1002", ""), true, []string{"PJSIPNotify PJSIP/1002-0000004a Event=talk"}},
		"hold at a phone that obeys":   {on(fsmpb.Service_HOLD_CALL, held, "1001", ""), true, []string{"PJSIPNotify PJSIP/1001-00000048 Event=hold"}},
		"escape":                       {on(fsmpb.Service_ESCAPE, held, "1001", "1004"), true, []string{"serviceNotSupported"}},
		"pause everywhere":             {agent("notReady", ""), false, []string{"QueuePause Local/1001@from-queue/n true lunch", "QueuePause PJSIP/1001 true lunch"}},
		"pause in one queue":           {agent("notReady", "7001"), false, []string{"QueuePause 7001 PJSIP/1001 true lunch"}},
		"log on":                       {agent("loggedOn", "7003"), false, []string{"QueueAdd 7003 PJSIP/1001 PJSIP/1001 1001"}},
		"log on nowhere":               {agent("loggedOn", ""), false, []string{"invalidAgentGroup"}},
		"log a static member off":      {agent("loggedOff", ""), false, []string{"invalidAgentState"}},
	} {
		r := &request{Conn: &Conn{link: &link{Model: p}, names: p.Directory, own: &Settings{Context: "from-internal", Notify: x.notify}, o: &driver.Link{}}, Task: &softswitch.Task{Request: x.order}}
		actions, refusal := r.actions()
		var got []string
		for _, a := range actions {
			text := a.Name
			for _, h := range a.Headers {
				text += " " + h.Value
			}
			got = append(got, text)
		}
		if refusal != nil {
			got = append(got, refusal.Value)
		}
		if !slices.Equal(got, x.want) {
			t.Errorf("%s: %q, want %q", name, got, x.want)
		}
	}
}
