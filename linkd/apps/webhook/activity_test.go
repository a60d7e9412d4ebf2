package webhook

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/activity"
)

func TestFailedDeliveryIsRecordedWithoutItsURL(t *testing.T) {
	inBubble(t, func(*Options) {}, func(r *rig) {
		r.fail(503, "")
		ringing := &fsmpb.CallEvent{Type: fsmpb.EventType_DELIVERED, Via: "1001", Subject: &fsmpb.SwitchConn{Call: "x", Device: "1001"}}
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: ringing}})
		synctest.Wait()
		got := r.hooks.d.Activity.Reports()[activity.Client{Kind: activity.Webhook, Name: "crm", Configured: true}]
		if got.Last != activity.Failed || !strings.Contains(got.Rejection, "503") || strings.Contains(fmt.Sprint(got), "SECRET") {
			t.Errorf("got %+v", got)
		}
	})
}
