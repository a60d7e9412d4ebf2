package alarms

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
)

func TestShortOutageAlsoRaisesSwitchImpaired(t *testing.T) {
	for name, c := range map[string]struct {
		lasts time.Duration
		want  []string
	}{
		"change of link": {1500 * time.Millisecond, []string{"events_lost pbx minor"}},
		"short":          {6 * time.Second, []string{"events_lost pbx minor", "switch_impaired pbx minor", "switch_impaired pbx cleared"}},
		"long":           {time.Minute, []string{"switch_out_of_service pbx critical", "events_lost pbx minor", "switch_out_of_service pbx cleared"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t)
			defer r.stopAll()
			r.lead()
			r.put(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta"}}}},
				&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "a", Switch: "pbx", Address: "192.0.2.1:1040"}}}})
			time.Sleep(11 * time.Second) // a new switch has no outage
			claim := &fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "a", Node: "n1", Term: 1}}}
			epoch := r.log.Put(claim)[0].ID

			r.put(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: "a", Epoch: epoch, Reason: "reset"}}})
			r.found(finding.SwitchOutOfService.New(finding.Unhealthy, "pbx", "", "is out of service"))
			time.Sleep(c.lasts)
			epoch = r.log.Put(claim)[0].ID
			lost := &fsmpb.Fact{Link: "a", Epoch: epoch, Ordinal: 1, Body: &fsmpb.Fact_Lost{Lost: new(fsmpb.EventsLost)}}
			r.put(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: lost}})
			r.found(finding.EventsLost.New(finding.Degraded, "pbx", "", "has a gap"))
			time.Sleep(time.Minute)
			r.want(name, c.want...)
			if name == "short" && !strings.Contains(r.message(1).Text, "no active link for up to 6s") {
				t.Errorf("the alarm lacks the outage's length: %q", r.message(1).Text)
			}
		})
	}
}
