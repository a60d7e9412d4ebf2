package asterisk_test

import (
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestAsteriskConsultation(t *testing.T) {
	linktest.OnSwitch(t, "asterisk", func(t *testing.T, r *linktest.Router) {
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "1900"})
		r.Do(switchsim.Move{Action: "answer", Device: "1900"})
		ask := func(s fsmpb.Service, to string) uint64 {
			t.Helper()
			q := &fsmpb.Request{Service: s, First: &fsmpb.Conn{Call: r.CallAt("1900", "connected"), Device: "1900"}, Destination: to}
			if to == "" {
				q.Second = &fsmpb.Conn{Call: r.CallAt("1900", "hold"), Device: "1900"}
			}
			call := r.Asks("", q).GetConnection().GetCall()
			if to != "" {
				r.Do(switchsim.Move{Action: "answer", Device: to})
			}
			time.Sleep(time.Second)
			compareAMI(r.Rig)
			return call
		}
		call := r.CallAt("1900", "connected")
		second := ask(fsmpb.Service_CONSULTATION_CALL, "1901")
		r.Want(second, "1900 connected, 1901 connected")
		ask(fsmpb.Service_ALTERNATE_CALL, "")
		r.Want(second, "1900 hold, 1901 connected")
		ask(fsmpb.Service_ALTERNATE_CALL, "")
		ask(fsmpb.Service_RECONNECT_CALL, "")
		r.Want(call, "+19005550001 connected, 1900 connected")
		ask(fsmpb.Service_CONSULTATION_CALL, "1902")
		r.Want(ask(fsmpb.Service_CONFERENCE_CALL, ""), "+19005550001 connected, 1900 connected, 1902 connected")
		ask(fsmpb.Service_CONSULTATION_CALL, "1903")
		r.Want(ask(fsmpb.Service_TRANSFER_CALL, ""), "+19005550001 connected, 1902 connected, 1903 connected")
		r.AllInLine()
	})
}
