package amilink

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/graphlink"
)

func TestTenantJoinsOnlyItsOwnQueues(t *testing.T) {
	foreign := message("QueueMember", map[string]string{"Queue": "other", "Location": "Local/1051@beta/n", "StateInterface": "PJSIP/their-desk"})
	byMember := lists{}
	byMember.queues = append(byMember.queues, foreign)
	for name, c := range map[string]struct {
		p       *picture
		tenants bool
	}{
		"no tenants":       {draw(lists{}, everybody, nobody), false},
		"foreign endpoint": {tenants(), true},
		"foreign member":   {draw(byMember, everybody, nobody), true},
	} {
		for queue, own := range map[string]bool{"7010": true, "sales": true, "other": false, "1003": false} {
			r := &request{Conn: &Conn{link: &link{Picture: c.p}, own: new(Settings)}, Task: &graphlink.Task{Order: &driver.Order{Request: &fsmpb.Request{Device: "1051", Option: "loggedOn", Group: queue}}}}
			if actions, refusal := r.agent(); (len(actions) == 1) != (own || !c.tenants) || len(actions) == 0 && refusal.Value != "invalidAgentGroup" {
				t.Errorf("%s, queue %s: %v, %v", name, queue, actions, refusal)
			}
		}
	}
}
