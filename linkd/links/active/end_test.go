package active_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestRequestOfALostLinkCountsAsSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a")
		defer r.Close()
		r.Begin("a")
		time.Sleep(10 * time.Second)
		call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005550000", To: "1900"})
		r.Settle()
		r.Fault(switchsim.Fault{Kind: "mute", Services: []string{"AnswerCall"}})
		ringing := &fsmpb.Conn{Call: linktest.Phones{Rig: r}.CallAt("1900", "alerting"), Device: "1900"}
		intent := r.Request(&fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: ringing})
		r.Settle()
		r.Fault(switchsim.Fault{Kind: "drop", Link: 1})
		r.Await(time.Second, "the request counts as sent", func(v *fsm.State) bool {
			i, pending := v.Intent(intent)
			return !pending || i.Sent
		})
		if asked, _ := r.Asked("AnswerCall"); asked != 1 {
			t.Errorf("the switch received AnswerCall for call %s %d times, want once", call, asked)
		}
	})
}
