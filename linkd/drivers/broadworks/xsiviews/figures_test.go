package xsiviews

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// lastFact returns the last fact of an event.
func (r *rig) lastFact(device string, data xsi.EventData) *fsmpb.Fact {
	r.Facts = nil
	r.take(device, data)
	return r.Facts[len(r.Facts)-1]
}

func TestQueueSaysWhyACallLeft(t *testing.T) {
	r := newRig(t)
	entry := xsi.QueueEntry{CallID: "q1", ExtTrackingID: "t1"}
	for _, c := range []struct {
		typ    xsi.EventType
		reason string
		want   fsmpb.QueueExit
	}{
		{xsi.ACDCallAdded, "", fsmpb.QueueExit_EXIT_UNSPECIFIED},
		{xsi.ACDCallAnsweredByAgent, "", fsmpb.QueueExit_EXIT_ANSWERED},
		{xsi.ACDCallAbandoned, "", fsmpb.QueueExit_EXIT_ABANDONED},
		{xsi.ACDCallEscaped, "", fsmpb.QueueExit_EXIT_KEY},
		{xsi.ACDCallOverflowed, "time", fsmpb.QueueExit_EXIT_TIMEOUT},
		{xsi.ACDCallOverflowed, "size", fsmpb.QueueExit_EXIT_DIVERTED},
		{xsi.ACDCallStranded, "", fsmpb.QueueExit_EXIT_DIVERTED},
	} {
		if f := r.lastFact("7000", &xsi.QueueEvent{Type: c.typ, Entry: entry, OverflowReason: c.reason}); f.GetCall().GetQueueExit() != c.want {
			t.Errorf("%s %s: %v", c.typ, c.reason, f)
		}
	}
}

func TestJoinedQueuesAreMembershipsWithoutGroups(t *testing.T) {
	r := newRig(t)
	for i, c := range []struct {
		event xsi.EventData
		want  string
	}{
		{&xsi.AgentSubscriptionEvent{Joined: []xsi.JoinInfo{{QueueUserID: "7000@pbx.example", Joined: true}, {QueueUserID: "7001@pbx.example"}}}, "AGENT_LOGGED_OFF [7000]"},
		{&xsi.AgentJoinEvent{Info: &xsi.JoinInfo{QueueUserID: "7001@pbx.example", Joined: true}}, "EVENT_UNKNOWN [7000 7001]"},
		{&xsi.AgentJoinEvent{Info: &xsi.JoinInfo{QueueUserID: "7000@pbx.example"}}, "EVENT_UNKNOWN [7001]"},
	} {
		e := r.lastFact("1000", c.event).GetAgent()
		var queues []string
		for _, m := range e.GetQueues().GetItems() {
			queues = append(queues, m.Queue)
		}
		if got := fmt.Sprint(e.GetType(), " ", queues); got != c.want || e.GetGroup() != "" {
			t.Errorf("event %d: %s in group %q, want %s", i, got, e.GetGroup(), c.want)
		}
	}
}
