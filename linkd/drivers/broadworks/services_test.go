package broadworks

import (
	"testing"

	"github.com/holdline/holdline/transport/xsi"
)

// An event about a service counts for more than an answer, which may be older.
func TestServiceIsNotQueriedAfterItsEvent(t *testing.T) {
	r := newRig(t, xsi.PackageDoNotDisturb, xsi.PackageCallForwardingBusy)
	r.watch("1000")
	r.say("1000", &xsi.ServiceEvent{Type: xsi.DoNotDisturb, Active: new(true)})
	r.c.services.queryNow(t.Context(), userService{"1000", xsi.ServiceDoNotDisturb})
	r.want(r.Take(), "")
	r.c.services.query("7000")
	if n := r.c.Info().Waiting; n != 0 {
		t.Errorf("%d services of a queue are queried", n)
	}
	r.c.services.query("1000")
	if n := r.c.Info().Waiting; n != 2 {
		t.Errorf("%d services of a user are queried, want 2", n)
	}
}
