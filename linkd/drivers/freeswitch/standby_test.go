package freeswitch

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// makeStandby changes the dumps, so that 101 is a uuid-standby agent of queue 600. skips is that queue's
// skip-agents-with-external-calls.
func (d *desk) makeStandby(skips string) {
	d.c.WithEventLock(func() {
		d.answers["callcenter_config tier list"] = "queue|agent\n600@acme.test|ada\n601@acme.test|bob\n"
		d.answers["callcenter_config queue list"] = "name|skip_agents_with_external_calls\n600@acme.test|" + skips + "\n601@acme.test|false\n"
		for id, c := range d.c.Model.Channels {
			more := "variable_cc_queue: 600@acme.test\n"
			if c.Device == "101" {
				more += "variable_cc_agent: ada\nvariable_cc_agent_type: uuid-standby\n"
			}
			d.answers["uuid_dump "+id] = more + d.answers["uuid_dump "+id]
		}
	})
}

func TestStandbyAgentKeepsItsCaller(t *testing.T) {
	const reserves = "callcenter_track::${cc_agent}"
	for _, x := range []struct {
		recording, mark, skips string
		service                fsmpb.Service
		want                   string // in the commands or the refusal
	}{
		{"from-hold", "talking", "true", fsmpb.Service_CONSULTATION_CALL, reserves},
		{"from-hold", "held", "true", fsmpb.Service_CONSULTATION_CALL, reserves},
		{"lines-conference", "consulting", "true", fsmpb.Service_CONFERENCE_CALL, reserves},
		{"from-hold", "talking", "false", fsmpb.Service_CONSULTATION_CALL, "serviceNotSupported"},
		{"from-hold", "talking", "false", fsmpb.Service_SINGLE_STEP_TRANSFER, "callcenter:${cc_queue}"},
		{"from-hold", "talking", "true", fsmpb.Service_SINGLE_STEP_TRANSFER, "unset:bridge_uuid"},
	} {
		atMark(t, "steered/"+x.recording, x.mark, func(d *desk) {
			d.makeStandby(x.skips)
			sent := d.start(d.order("101", &fsmpb.Request{Service: x.service, Destination: "102"}))
			got := unfold(sent, "") + d.outcome().GetValue()
			if !strings.Contains(got, x.want) {
				t.Errorf("%s at %s: no %q in %s", x.service, x.mark, x.want, got)
			}
		})
	}
}
