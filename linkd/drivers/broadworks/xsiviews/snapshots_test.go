package xsiviews

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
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
	r.state.DeviceCalls["1000"] = []driver.Call{{Tracking: []string{"t1"}, Connections: []driver.Connection{{Device: "1000", State: fsmpb.ConnectionState_FAIL}}}}
	c := call("a1", "t1", xsi.Originator, xsi.CallAlerting, "")
	r.want(r.say("1000", &xsi.CallSnapshot{Type: xsi.CallSubscription, Calls: []xsi.Call{c}}), "snapshot 1000 t1:fail:")
}
