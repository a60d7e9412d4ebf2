package freeswitchtest

import (
	"net"
	"reflect"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
)

func TestOnlyLoopbackIsAccepted(t *testing.T) {
	lo := net.Interface{Name: "lo", Flags: net.FlagLoopback | net.FlagUp}
	if err := onlyLoopback([]net.Interface{lo}); err != nil {
		t.Error(err)
	}
	if err := onlyLoopback([]net.Interface{lo, {Name: "eth0"}}); err == nil || !strings.Contains(err.Error(), "eth0") {
		t.Errorf("with eth0: %v", err)
	}
}

func TestCDRGivesEachCallerItsAnswerAndVisit(t *testing.T) {
	var text string
	for _, r := range []row{
		{"uuid": "b", "direction": "outbound", "cc_member_session_uuid": "t", "presence_id": "1001@centre.test", "start_uepoch": "3", "answer_uepoch": "13500000"},
		{"uuid": "a", "direction": "outbound", "cc_member_session_uuid": "t", "presence_id": "1000@centre.test", "start_uepoch": "2", "answer_uepoch": "0"},
		{"uuid": "t", "direction": "inbound", "sip_P-Asserted-Identity": "<sip:3055501@127.0.0.1>", "sip_req_user": "7000", "start_uepoch": "1",
			"cc_queue": "7000@centre.test", "cc_queue_joined_epoch": "10", "cc_side": "member", "cc_cause": "answered"},
	} {
		var fields []string
		for _, name := range cdrFields {
			fields = append(fields, r[name])
		}
		text += strings.Join(fields, ",") + "\n"
	}
	callers, err := parseCDR(text)
	if err != nil || len(callers) != 1 {
		t.Fatalf("%d callers, %v", len(callers), err)
	}
	callers[0].Lines = nil
	want := &asterisktest.Caller{ID: "t", Number: "3055501", Dialed: "7000", Ended: true, LastApp: "Dial", AnsweredBy: "1001",
		Visits: []asterisktest.Visit{{Order: 10, Queue: "7000", Result: "CONNECT", Member: "1001", WaitSeconds: 3}}}
	if !reflect.DeepEqual(callers[0], want) {
		t.Errorf("got %+v, want %+v", callers[0], want)
	}
}
