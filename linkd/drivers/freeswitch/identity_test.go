package freeswitch

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestConsultationHasTheCallerIDOfThePhonesOwnCall(t *testing.T) {
	atMark(t, "inbound-hold", "talking", func(d *desk) {
		d.answers["user_data 101@acme.test var "+effectiveNumber] = "5550000"
		d.answers["user_data 101@acme.test var "+effectiveName] = "O'Neil, ${x}"
		sent := d.start(d.order("101", &fsmpb.Request{Service: fsmpb.Service_CONSULTATION_CALL, Destination: "102"}))
		for _, want := range []string{"multiunset:loopback_leg ", "!set:" + effectiveNumber + "=5550000!transfer:102 XML", "O'Neil, ${x}"} {
			if !strings.Contains(unfold(sent, ""), want) {
				t.Errorf("no %q in %s", want, unfold(sent, ""))
			}
		}
		if strings.Contains(sent, "${x}") || strings.Contains(sent, "origination_caller_id_name=") {
			t.Errorf("the name is expanded or overridden: %s", sent)
		}
	})
}

// uuid_bridge gives the CDR row to the channel that it names first.
func TestCancelledConsultationKeepsTheOriginator(t *testing.T) {
	for role, want := range map[string]string{"originator": "uuid_bridge(<5559001> <101>)", "originatee": "uuid_bridge(<101> <5559001>)"} {
		atMark(t, "inbound-hold", "talking", func(d *desk) {
			d.addToDump("101", otherType+": "+role)
			if sent := d.ask(fsmpb.Service_CONSULTATION_CALL, "102"); !strings.Contains(sent, want) {
				t.Errorf("the caller is the %s: no %s in %s", role, want, sent)
			}
		})
	}
}
