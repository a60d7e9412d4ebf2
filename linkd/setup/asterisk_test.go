package setup

import (
	"testing"

	"github.com/holdline/holdline/transport/ami"
	"github.com/holdline/holdline/transport/ami/inventory"
)

func TestTenantGetsOnlyTheQueuesOfItsMembers(t *testing.T) {
	var rows inventory.Lists
	add := func(event string, headers ...string) {
		rows = append(rows, &ami.Message{Headers: append([]ami.Header{{Key: "Event", Value: event}}, ami.NewAction("", headers...).Headers...)})
	}
	add("ExtensionStatus", "Exten", "100", "Context", "acme", "Hint", "PJSIP/acme-100")
	add("ExtensionStatus", "Exten", "100", "Context", "beta", "Hint", "PJSIP/beta-100")
	add("QueueParams", "Queue", "empty")
	add("QueueParams", "Queue", "sales")
	add("QueueMember", "Queue", "sales", "Location", "PJSIP/acme-100")
	h := newHost(t)
	d := &draft{run: &run{sys: h.System}}
	tenant, err := d.selectTenant(rows, "acme")
	if got := tenant.Devices(); err != nil || len(got) != 2 || got[1].Number != "sales" {
		t.Errorf("devices %v, error %v; want 100 and sales", got, err)
	}
	contains(t, h.out.String(), `Skipped the queues ["empty"]`)
}

func TestContextIsThatOfMostPhones(t *testing.T) {
	var rows inventory.Lists
	for endpoint, context := range map[string]string{"101": "inside", "102": "phones", "103": "phones", "trunk": "carrier"} {
		rows = append(rows,
			&ami.Message{Headers: ami.NewAction("", "Event", "ExtensionStatus", "Exten", endpoint, "Context", "lamps", "Hint", "PJSIP/"+endpoint).Headers},
			&ami.Message{Headers: ami.NewAction("", "Event", "EndpointContext", "Device", "PJSIP/"+endpoint, "DialContext", context).Headers})
	}
	for _, x := range []struct{ dns, flag, want string }{{"", "", "phones"}, {"100-101", "", "inside"}, {"", "lamps", "lamps"}} {
		d := &draft{run: &run{sys: newHost(t).System}, protocol: asterisk}
		d.DNs, d.Context = x.dns, x.flag
		d.recognise(rows)
		values, err := d.switchValues()
		if err != nil || values["Context"] != x.want {
			t.Errorf("%+v: context %v, error %v", x, values["Context"], err)
		}
	}
}
