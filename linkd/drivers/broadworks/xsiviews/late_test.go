package xsiviews

import (
	"testing"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// What one user is told of another comes after what that one did next, once a leader
// died in between: it must not undo it.
func TestLateWordOfOthers(t *testing.T) {
	r := newRig(t)
	r.watch("1000", "1001")
	r.say("1000", told(xsi.CallOriginated, call("a1", "t1", xsi.Originator, xsi.CallAlerting, "1001")))
	r.say("1001", told(xsi.CallReceived, call("b1", "t1", xsi.Terminator, xsi.CallAlerting, "1000")))
	r.want(r.say("1001", told(xsi.CallAnswered, call("b1", "t1", xsi.Terminator, xsi.CallActive, "1000"))),
		"established t1/1001 calling=1000 called=1001")
	r.say("1001", told(xsi.CallWasHeld, call("b1", "t1", xsi.Terminator, xsi.CallHeld, "1000")))
	for _, late := range []*xsi.CallEvent{
		told(xsi.CallAnswered, call("a1", "t1", xsi.Originator, xsi.CallActive, "1001")),
		told(xsi.CallWasHeld, call("a1", "t1", xsi.Originator, xsi.CallRemoteHeld, "1001")),
		told(xsi.CallRetrieved, call("a1", "t1", xsi.Originator, xsi.CallActive, "1001")),
	} {
		r.want(r.say("1000", late), "")
	}
	sent := func(typ xsi.EventType, by string) *xsi.CallEvent {
		r.say("1002", told(xsi.CallOriginated, call("c1", "t5", xsi.Originator, xsi.CallAlerting, by)))
		return told(typ, call("c1", "t6", xsi.Originator, xsi.CallAlerting, "1004"))
	}
	for _, typ := range []xsi.EventType{xsi.CallTransferred, xsi.CallForwarded} {
		r.want(r.say("1002", sent(typ, "1001")), "callinformation t6/1002 was=t5")
	}
	r.want(r.say("1002", sent(xsi.CallForwarded, "1003")), "diverted t6/1003 to=1004 was=t5")
	r.want(r.say("1000", told(xsi.CallWasHeld, call("a1", "t2", xsi.Originator, xsi.CallRemoteHeld, "1001"))), "callinformation t2/1000 was=t1")
	offer := &xsi.QueueEvent{Type: xsi.ACDCallOfferedToAgent, Entry: xsi.QueueEntry{CallID: "q1", ExtTrackingID: "t1", AnsweringUser: "1001@pbx.example"}}
	r.want(r.say("7000", offer), "")
	offer.Entry.AnsweringUser = "1002@pbx.example" // nobody is told by this one
	r.want(r.say("7000", offer), "delivered t1/1002 called=7000 last=7000")
}

// Who is known to have left comes into no conference, and into no transferred call.
func TestLateWordOfWhoLeft(t *testing.T) {
	for _, left := range []bool{false, true} {
		r := newRig(t)
		r.watch("1000", "1001", "1002")
		r.views.of("1002") // of which not all is known
		r.say("1001", &xsi.CallSnapshot{Type: xsi.CallSubscription, Calls: []xsi.Call{call("b1", "t1", xsi.Terminator, xsi.CallActive, "1000")}})
		away := ""
		if left {
			away = "-"
			r.say("1001", told(xsi.CallWasReleased, call("b1", "t1", xsi.Terminator, xsi.CallReleased, "1000")))
		}
		r.say("1000", told(xsi.CallAnswered, call("a1", "t1", xsi.Originator, xsi.CallActive, "1001")))
		r.say("1000", told(xsi.CallWasHeld, call("a1", "t1", xsi.Originator, xsi.CallHeld, "1001")))
		r.say("1000", told(xsi.CallAnswered, call("a2", "t2", xsi.Originator, xsi.CallActive, "1002")))
		before := r.views.byDevice["1000"].copy()
		r.want(r.say("1000", &xsi.ConferenceEvent{Type: xsi.ConferenceStarted, Conference: xsi.Conference{
			State: xsi.ConferenceActive, Participants: []xsi.Participant{{CallID: "a1"}, {CallID: "a2"}},
		}}), "conferenced t1/1000 other=1002 second=t2 t1/1000<t1 t1/1001<t1"+away+" t1/1002<t2?")
		r.views.byDevice["1000"] = before
		gone := func(id, tracking, far string) xsi.Call {
			c := call(id, tracking, xsi.Originator, xsi.CallDetached, far)
			c.Redirect = &xsi.Redirect{Address: xsi.Address{URI: "tel:1002"}, Reason: xsi.RedirectTransfer}
			return c
		}
		r.want(r.say("1000", &xsi.CallsRedirected{Calls: []xsi.Call{gone("a2", "t2", "1002"), gone("a1", "t1", "1001")}}),
			"transferred t1/1000 other=1002 second=t2 t1/1001<t1"+away+" t1/1002<t2?")
		if i := r.views.farItem(&half{tracking: "t1", far: "+15550100"}, "t1", "t1"); i.HasState {
			t.Error("a party outside is told of by nobody but the other end")
		}
	}
}

// Who was heard to leave has left, also before a snapshot.
func TestWhoLeftBeforeASnapshot(t *testing.T) {
	r := newRig(t)
	r.watch("1001")
	r.say("1001", told(xsi.CallReceived, call("b1", "t1", xsi.Terminator, xsi.CallAlerting, "1000")))
	r.say("1001", told(xsi.CallWasReleased, call("b1", "t1", xsi.Terminator, xsi.CallReleased, "1000")))
	if there, known := r.views.hasPart("1001", "t1"); there || !known {
		t.Error("it is not known to have left")
	}
	if there, known := r.views.hasPart("1001", "t2"); there || known {
		t.Error("nothing is known of another call")
	}
	for range 2 * maxLeft {
		r.say("1001", told(xsi.CallReceived, call("b2", "t3", xsi.Terminator, xsi.CallAlerting, "1000")))
		r.say("1001", told(xsi.CallWasReleased, call("b2", "t3", xsi.Terminator, xsi.CallReleased, "1000")))
	}
	if n := len(r.views.byDevice["1001"].left); n != maxLeft {
		t.Errorf("%d calls are remembered", n)
	}
}

// A phone may be told to ring when the caller was told long ago that the call is over.
func TestCallerWhoLeft(t *testing.T) {
	r := newRig(t)
	r.watch("1000", "1001")
	received := told(xsi.CallReceived, call("b1", "t1", xsi.Terminator, xsi.CallAlerting, "1000"))
	ringing := "delivered t1/1001 calling=1000 called=1001"
	r.want(r.say("1001", received), ringing) // nothing is known of 1000
	r.say("1000", told(xsi.CallOriginated, call("a1", "t1", xsi.Originator, xsi.CallAlerting, "1001")))
	r.want(r.say("1001", received), ringing)
	r.say("1000", told(xsi.CallWasReleased, call("a1", "t1", xsi.Originator, xsi.CallReleased, "1001")))
	r.want(r.say("1001", received), ringing+"; connectioncleared t1/1000")
	r.say("1000", &xsi.CallSnapshot{Type: xsi.CallSubscription})
	r.want(r.say("1001", received), ringing+"; connectioncleared t1/1000")
	entry := &xsi.QueueEvent{Type: xsi.ACDCallAdded, Entry: xsi.QueueEntry{CallID: "q1", ExtTrackingID: "t1", RemoteParty: xsi.Party{UserID: "1000@pbx.example"}}}
	r.want(r.say("7000", entry), "queued t1/7000 calling=1000 called=7000; connectioncleared t1/1000")
	r.want(r.say("1001", told(xsi.CallReceived, call("b2", "t2", xsi.Terminator, xsi.CallAlerting, "1000"))),
		"delivered t2/1001 calling=1000 called=1001; lost 1000") // no snapshot and no event told of it
}

// What the state was told of a user too late to end again is found, and a snapshot of the
// user asked for; what is on its way into the state is left alone.
func TestDrift(t *testing.T) {
	r := newRig(t)
	r.watch("1000", "1001")
	r.say("1000", &xsi.CallSnapshot{Type: xsi.CallSubscription, Calls: []xsi.Call{call("a1", "t1", xsi.Originator, xsi.CallActive, "1001")}})
	r.state.DeviceCalls["1000"] = []driver.Call{{Tracking: []string{"t0", "t1"}}}
	r.state.DeviceCalls["1001"] = []driver.Call{{Tracking: []string{"t1"}}} // of whom the link knows nothing yet
	for _, c := range []struct {
		name  string
		parts []driver.Call
		lost  string
	}{
		{"what it has", r.state.DeviceCalls["1000"], ""},
		{"a call too many", []driver.Call{{Tracking: []string{"t1"}}, {Tracking: []string{"t2"}}}, "lost 1000"},
		{"a call too few", nil, "lost 1000"},
	} {
		r.state.DeviceCalls["1000"] = c.parts
		t.Log(c.name)
		r.want(r.checkDrift(), "")
		r.want(r.checkDrift(), c.lost)
	}
}

// The last event of a queue may be lost, by which a call left it: what others are told of the
// call shows it at the second look, and a snapshot is asked for once.
func TestLeftBehind(t *testing.T) {
	entry := xsi.QueueEntry{CallID: "q1", ExtTrackingID: "t1", RemoteParty: xsi.Party{Address: xsi.Address{URI: "tel:+15550100"}}}
	waits := &xsi.RoutePointEvent{Type: xsi.RoutePointCallAdded, Entry: xsi.RoutePointEntry{CallID: "p1", ExtTrackingID: "t1", RemoteParty: entry.RemoteParty}}
	left := *waits
	left.Type = xsi.RoutePointCallTransferred
	inQueue := &xsi.QueueEvent{Type: xsi.ACDCallAdded, Entry: entry}
	answers := told(xsi.CallAnswered, call("b1", "t1", xsi.Terminator, xsi.CallActive, "+15550100"))
	type said struct {
		device string
		data   xsi.EventData
	}
	for _, c := range []struct {
		name string
		said []said
		lost string
	}{
		{"it waits", nil, ""},
		{"it left", []said{{"6000", &left}, {"7000", inQueue}}, ""},
		{"it waits elsewhere", []said{{"7000", inQueue}}, "lost 6000"},
		{"it was answered", []said{{"1001", answers}}, "lost 6000"},
		{"it was answered and came back", []said{{"1001", answers}, {"6000", waits}}, ""},
	} {
		r := newRig(t)
		r.watch("1001", "6000", "7000")
		r.say("6000", waits)
		r.checkDrift()
		for _, s := range c.said {
			r.say(s.device, s.data)
		}
		t.Log(c.name)
		for _, want := range []string{"", c.lost, ""} { // the events may be on their way at the first look
			r.want(r.checkDrift(), want)
		}
	}
}
