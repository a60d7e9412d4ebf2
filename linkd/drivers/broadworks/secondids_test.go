package broadworks

import (
	"testing"

	"github.com/holdline/holdline/transport/xsi"
)

func TestEventsUnderAnotherUserIDAreReported(t *testing.T) {
	r := newRig(t)
	r.watch("1000")
	r.c.link.users.Accept("1000", "1000@pbx.example")
	lacksAfter := func(target string) string {
		e := r.event("1000", &xsi.CallSnapshot{Type: xsi.CallSubscription})
		e.TargetID = target
		r.take(e)
		return r.c.Info().Warning
	}
	r.want(lacksAfter("u7@pbx.example"), `no calls are reported for 1000, whose events name another user ID: set user_id = "u7@pbx.example" for DN 1000`)
	r.want(lacksAfter("1000"), "")
}
