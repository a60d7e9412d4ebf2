package asterisk

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
)

func TestTenantJoinsOnlyItsOwnQueues(t *testing.T) {
	foreign := message("QueueMember", map[string]string{"Queue": "other", "Location": "Local/1051@beta/n", "StateInterface": "PJSIP/their-desk"})
	byMember := lists{}
	byMember.queues = append(byMember.queues, foreign)
	for name, c := range map[string]struct {
		p       *pbxModel
		tenants bool
	}{
		"no tenants":       {loadModel(lists{}, everybody, nobody), false},
		"foreign endpoint": {tenants(), true},
		"foreign member":   {loadModel(byMember, everybody, nobody), true},
	} {
		for queue, own := range map[string]bool{"7010": true, "sales": true, "other": false, "1003": false} {
			r := &request{Conn: &Conn{link: &link{Model: c.p}, own: new(Settings)}, Task: &softswitch.Task{Request: &driver.Request{Params: &fsmpb.Request{Device: "1051", Option: "loggedOn", Group: queue}}}}
			if actions, refusal := r.agent(); (len(actions) == 1) != (own || !c.tenants) || len(actions) == 0 && refusal.Value != "invalidAgentGroup" {
				t.Errorf("%s, queue %s: %v, %v", name, queue, actions, refusal)
			}
		}
	}
}
