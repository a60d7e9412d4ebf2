package xsiviews

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// A half keeps its state while the caller hears the failure treatment.
func TestSnapshotKeepsAFailedConnection(t *testing.T) {
	r := newRig(t)
	c := call("a1", "t1", xsi.Originator, xsi.CallAlerting, "")
	r.say("1000", told(xsi.CallOriginated, c))
	r.say("1000", told(xsi.CallReleasing, c))
	r.want(r.say("1000", &xsi.CallSnapshot{Type: xsi.CallSubscription, Calls: []xsi.Call{c}}), "snapshot 1000 t1:fail:")
}

func TestNewLeadersSnapshotKeepsAFailedConnection(t *testing.T) {
	r := newRig(t)
	r.state.Calls["1000"] = []driver.Part{{Tracking: []string{"t1"}, Parties: []driver.Party{{Device: "1000", State: fsmpb.ConnectionState_FAIL}}}}
	c := call("a1", "t1", xsi.Originator, xsi.CallAlerting, "")
	r.want(r.say("1000", &xsi.CallSnapshot{Type: xsi.CallSubscription, Calls: []xsi.Call{c}}), "snapshot 1000 t1:fail:")
}
