package xsiviews

import (
	"testing"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// 1001 transfers a call to 1002, whose call gets the tracking ID t3.
func TestMergeCheck(t *testing.T) {
	for name, c := range map[string]struct {
		parts [][]string // of 1002 in the state
		want  string
	}{
		"renamed": {[][]string{{"t3", "t2"}}, ""},
		"the transfer's own event is yet to come": {[][]string{{"t2"}}, ""},
		"another party's snapshot came first":     {[][]string{{"t1", "t2"}, {"t3"}}, "lost 1002"},
		"the call is missing":                     {nil, "lost 1002"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.watch("1001", "1002")
			r.say("1002", &xsi.CallSnapshot{Type: xsi.CallSubscription})
			r.say("1002", told(xsi.CallReceived, call("c1", "t2", xsi.Terminator, xsi.CallAlerting, "1001")))
			r.say("1002", told(xsi.CallTransferred, call("c1", "t3", xsi.Terminator, xsi.CallAlerting, "1000")))
			for _, tracking := range c.parts {
				r.state.DeviceCalls["1002"] = append(r.state.DeviceCalls["1002"], driver.Call{Tracking: tracking})
			}
			for _, want := range []string{"", c.want, ""} {
				r.Facts = r.views.CheckMergers()
				r.want(r.Take(), want)
			}
		})
	}
}

// A late transfer event lists a party whose call the state already has under its new tracking ID.
func TestMergeCheckAfterALateTransfer(t *testing.T) {
	r := newRig(t)
	r.watch("1001", "1002")
	r.say("1002", &xsi.CallSnapshot{Type: xsi.CallSubscription, Calls: []xsi.Call{call("c1", "t3", xsi.Terminator, xsi.CallActive, "1000")}})
	gone := call("b2", "t2", xsi.Originator, xsi.CallDetached, "1002")
	gone.Redirect = &xsi.Redirect{Address: xsi.Address{URI: "tel:1000"}, Reason: xsi.RedirectTransfer}
	r.say("1001", &xsi.CallsRedirected{Calls: []xsi.Call{gone}})
	r.state.DeviceCalls["1002"] = []driver.Call{{Tracking: []string{"t2"}}, {Tracking: []string{"t3"}}}
	for _, want := range []string{"", "lost 1002", ""} {
		r.Facts = r.views.CheckMergers()
		r.want(r.Take(), want)
	}
}
