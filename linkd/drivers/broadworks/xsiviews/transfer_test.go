package xsiviews

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// The far end may hear of a transfer before the one who makes it, under a tracking ID that
// is the other call's or a new one: it is still in the call that the transfer is about.
func TestFarEndHearsOfATransferFirst(t *testing.T) {
	for _, now := range []string{"t1", "t2", "t3"} {
		r := newRig(t)
		r.watch("1000", "1001", "1002")
		for _, d := range []string{"1000", "1001", "1002"} {
			r.say(d, &xsi.CallSnapshot{Type: xsi.CallSubscription})
		}
		r.say("1000", told(xsi.CallAnswered, call("a1", "t1", xsi.Originator, xsi.CallActive, "1001")))
		r.say("1001", told(xsi.CallAnswered, call("b1", "t1", xsi.Terminator, xsi.CallActive, "1000")))
		r.say("1001", told(xsi.CallWasHeld, call("b1", "t1", xsi.Terminator, xsi.CallHeld, "1000")))
		r.say("1001", told(xsi.CallAnswered, call("b2", "t2", xsi.Originator, xsi.CallActive, "1002")))
		r.say("1002", told(xsi.CallAnswered, call("c1", "t2", xsi.Terminator, xsi.CallActive, "1001")))

		r.say("1000", told(xsi.CallTransferred, call("a1", now, xsi.Originator, xsi.CallActive, "1002")))
		r.say("1002", told(xsi.CallTransferred, call("c1", now, xsi.Terminator, xsi.CallActive, "1000")))
		r.say("1000", &xsi.CallSnapshot{Type: xsi.CallSubscription, Calls: []xsi.Call{
			call("a0", "t0", xsi.Originator, xsi.CallHeld, "1003"), call("a1", now, xsi.Originator, xsi.CallActive, "1002"),
		}})
		if h, _ := r.views.Find(&fsmpb.SwitchConn{Call: "t1", Device: "1000"}); h.ID != "a1" {
			t.Errorf("1000 can't control its call any more: %v", h)
		}
		gone := func(id, tracking, far string) xsi.Call {
			c := call(id, tracking, xsi.Originator, xsi.CallDetached, far)
			c.Redirect = &xsi.Redirect{Address: xsi.Address{URI: "tel:1002"}, Reason: xsi.RedirectTransfer}
			return c
		}
		r.want(r.say("1001", &xsi.CallsRedirected{Calls: []xsi.Call{gone("b1", "t1", "1000"), gone("b2", "t2", "1002")}}),
			"transferred t1/1001 other=1002 second=t2 t1/1000<t1 t1/1002<t2")
	}
}

// The controller of a conference lets another call go elsewhere: the conference stays, and
// who leaves it is known.
func TestControllerRedirectsAnotherCall(t *testing.T) {
	r := newRig(t)
	r.say("1000", told(xsi.CallAnswered, call("a", "ta", xsi.Originator, xsi.CallActive, "1001")))
	r.say("1000", told(xsi.CallAnswered, call("b", "tb", xsi.Originator, xsi.CallActive, "1002")))
	r.say("1000", &xsi.ConferenceEvent{Type: xsi.ConferenceStarted, Conference: xsi.Conference{Participants: []xsi.Participant{{CallID: "a"}, {CallID: "b"}}}})
	r.say("1000", told(xsi.CallReceived, call("c", "tc", xsi.Terminator, xsi.CallAlerting, "1003")))
	c := call("c", "tc", xsi.Terminator, xsi.CallDetached, "1003")
	c.Redirect = &xsi.Redirect{Address: xsi.Address{URI: "tel:1004"}, Reason: xsi.RedirectNoAnswer}
	r.want(r.say("1000", &xsi.CallsRedirected{Calls: []xsi.Call{c}}), "diverted tc/1000 to=1004")
	over := call("b", "tb", xsi.Originator, xsi.CallReleased, "1002")
	over.ReleasedBy = xsi.RemoteRelease
	r.want(r.say("1000", told(xsi.CallWasReleased, over)), "connectioncleared tb/1002")
}

// A link that just began to lead learns from the state which call it is that goes on under
// another tracking ID.
func TestTransferredWithoutAView(t *testing.T) {
	r := newRig(t)
	r.watch("1000", "1001")
	r.state.DeviceCalls["1000"] = []driver.Call{{Tracking: []string{"t2", "t1"}, Talking: 2}}
	r.state.DeviceCalls["1001"] = []driver.Call{{Tracking: []string{"t2"}}, {Tracking: []string{"t4"}}}
	r.want(r.say("1000", told(xsi.CallTransferred, call("a1", "t3", xsi.Originator, xsi.CallActive, "1002"))), "callinformation t3/1000 was=t2")
	r.want(r.say("1001", told(xsi.CallTransferred, call("b1", "t3", xsi.Originator, xsi.CallActive, "1002"))), "") // no telling which
}

// A user that was called and then transferred receives CallAnswered again when its new far end answers.
func TestAnsweredAgainWithoutAView(t *testing.T) {
	r := newRig(t)
	r.watch("1000", "1001")
	r.state.DeviceCalls["1000"] = []driver.Call{{Tracking: []string{"t1"}, Talking: 1}}
	r.want(r.say("1000", told(xsi.CallAnswered, call("a1", "t1", xsi.Terminator, xsi.CallActive, "+15550100"))), "established t1/+15550100")
	r.state.DeviceCalls["1001"] = []driver.Call{{Tracking: []string{"t2"}}}
	r.want(r.say("1001", told(xsi.CallAnswered, call("b1", "t2", xsi.Terminator, xsi.CallActive, "+15550101"))), "established t2/1001 calling=+15550101 called=1001")
}

// The far end's view lacks the call, because it began with a snapshot after the transfer, or has a gap.
func TestTransferKeepsAFarEndInDoubt(t *testing.T) {
	for name, doubt := range map[string]func(*rig){
		"snapshot": func(r *rig) {
			r.say("1000", &xsi.CallSnapshot{Type: xsi.CallSubscription, Calls: []xsi.Call{call("a1", "t3", xsi.Originator, xsi.CallActive, "1002")}})
		},
		"gap": func(r *rig) {
			r.say("1000", &xsi.CallSnapshot{Type: xsi.CallSubscription})
			r.views.NoteGap("1000")
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.watch("1000", "1001")
			doubt(r)
			c := call("b1", "t1", xsi.Terminator, xsi.CallDetached, "1000")
			c.Redirect = &xsi.Redirect{Address: xsi.Address{URI: "tel:1002"}, Reason: xsi.RedirectTransfer}
			r.want(r.say("1001", &xsi.CallsRedirected{Calls: []xsi.Call{c}}), "transferred t1/1001 other=1002 t1/1000<t1?")
		})
	}
}

// The state, and so the client, may still have the call that has just ended.
func TestRequestForAnEndedCallFindsNoOther(t *testing.T) {
	r := newRig(t)
	r.say("1000", told(xsi.CallWasReleased, call("a1", "t1", xsi.Terminator, xsi.CallReleased, "+15550100")))
	r.say("1000", told(xsi.CallAnswered, call("a2", "t2", xsi.Terminator, xsi.CallActive, "+15550101")))
	if h, found := r.views.Find(&fsmpb.SwitchConn{Call: "t1", Device: "1000"}); found {
		t.Errorf("a request for the ended call would act on %s", h.ID)
	}
}

// The consulted party's events are ahead: it holds the call under the other tracking ID already. The
// state may then have it in both calls, and must not take the consultation's outdated state.
func TestLateTransferKeepsTheHoldOfAPartyThatIsAhead(t *testing.T) {
	r := newRig(t)
	r.watch("1001", "1002")
	r.say("1001", told(xsi.CallWasHeld, call("b1", "t1", xsi.Terminator, xsi.CallHeld, "+15550100")))
	r.say("1001", told(xsi.CallAnswered, call("b2", "t2", xsi.Originator, xsi.CallActive, "1002")))
	r.say("1002", told(xsi.CallAnswered, call("c1", "t2", xsi.Terminator, xsi.CallActive, "1001")))
	r.say("1002", told(xsi.CallTransferred, call("c1", "t1", xsi.Terminator, xsi.CallActive, "+15550100")))
	r.say("1002", told(xsi.CallWasHeld, call("c1", "t1", xsi.Terminator, xsi.CallHeld, "+15550100")))
	r.take("1001", &xsi.CallsRedirected{Calls: []xsi.Call{
		call("b1", "t1", xsi.Terminator, xsi.CallDetached, "+15550100"), call("b2", "t2", xsi.Originator, xsi.CallDetached, "1002"),
	}})
	list := r.Facts[0].GetCall().GetConnections()
	if len(list) != 2 || list[0].HasState || list[1].State != fsmpb.ConnectionState_HOLD {
		t.Errorf("the connections are %v, want 1002 on hold", list)
	}
}

// Hot standbys compare the checksum of the event as the server sent it.
func TestTransferLeavesTheCallsOfItsEventInTheirOrder(t *testing.T) {
	r := newRig(t)
	r.say("1000", told(xsi.CallWasHeld, call("held", "t1", xsi.Terminator, xsi.CallHeld, "+15550100")))
	r.say("1000", told(xsi.CallAnswered, call("active", "t2", xsi.Originator, xsi.CallActive, "1002")))
	e := &xsi.CallsRedirected{Calls: []xsi.Call{
		call("active", "t2", xsi.Originator, xsi.CallDetached, "1002"), call("held", "t1", xsi.Terminator, xsi.CallDetached, "+15550100"),
	}}
	r.want(r.say("1000", e), "transferred t1/1000 other=1002 second=t2 t1/+15550100<t1 t1/1002<t2")
	r.want(e.Calls[0].CallID, "active")
}
