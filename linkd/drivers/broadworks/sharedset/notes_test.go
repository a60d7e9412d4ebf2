package sharedset

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsitest"
	"github.com/holdline/holdline/transport/xsi"
)

func TestNextLeaderKnowsTheFormerCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.take(r.numbered(60, "old60"))
		r.take(r.numbered(1, "new1"))
		next := r.successor(r.Facts)
		next.take(next.numbered(58, "old58"))
		next.outwaitGap()
		next.outwaitGap() // no snapshot comes
		next.take(next.numbered(2, "new2"))
		if got := slices.DeleteFunc(next.numbers(), func(n uint32) bool { return n == 0 }); !slices.Equal(got, []uint32{2}) {
			t.Errorf("the events %v were mapped, want only 2", got)
		}
	})
}

// The new count has reached the number of an event that the last leader has applied or dropped.
func TestRedeliveredEventOfTheFormerCountIsIgnored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.take(r.numbered(3, "old3"))
		r.take(r.numbered(1, "new1"))
		r.take(r.numbered(4, "old4"))
		r.outwaitGap()
		r.take(r.numbered(2, "new2"))
		next := r.successor(r.Facts)
		for _, a := range []*xsi.SubscriptionEvent{next.numbered(3, "old3"), next.numbered(3, "new3"), next.numbered(4, "old4"), next.numbered(4, "new4")} {
			next.take(a)
		}
		var got []string
		for _, f := range next.Facts {
			got = append(got, f.Event)
		}
		if got = slices.Compact(got); !slices.Equal(got, []string{"new3", "new4"}) {
			t.Errorf("the events %v were mapped", got)
		}
	})
}

// The leader crashes between two facts of an event. The next event arrives before that one comes again.
func TestPartlyAppliedEventIsCompletedInItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		signOut := r.numbered(1, "a")
		signOut.Data = &xsi.AgentStateEvent{Info: xsi.AgentStateInfo{State: xsi.AgentSignOut}}
		r.take(signOut)
		r.take(r.numbered(2, "b")) // logged on, and ready
		next := r.successor(r.Facts[:2])
		next.take(next.numbered(3, "c"))
		next.take(next.numbered(2, "b"))
		next.want(next.Take(), "agentloggedon 1000; agentready 1000; agentnotready 1000")
	})
}

func TestNotesOfALongQueueCountOnlyWhole(t *testing.T) {
	r := newRig(t)
	s := &xsi.QueueSnapshot{Type: xsi.ACDSubscription}
	for i := range 2000 {
		s.Entries = append(s.Entries, xsi.QueueEntry{CallID: fmt.Sprint("c", i), ExtTrackingID: fmt.Sprint(i)})
	}
	for n, data := range []xsi.EventData{&xsi.QueueSnapshot{Type: xsi.ACDSubscription}, s} {
		a := r.event("7000", data)
		a.SequenceNumber = n + 1
		r.take(a)
	}
	if v := r.successor(r.Facts).views.Live("7000"); len(v) != 2000 || v[1999].ID != "c1999" {
		t.Error("the queue was not restored in its order")
	}
	if v := r.successor(r.Facts[:len(r.Facts)-1]).views.Live("7000"); v != nil {
		t.Errorf("a part of the notes gave a view of %d calls", len(v))
	}
	r.Facts = nil
	a := r.event("7000", &xsi.QueueEvent{Type: xsi.ACDCallAbandoned, Entry: s.Entries[0]})
	a.SequenceNumber = 3
	if r.take(a); len(r.Facts) != 1 || len(r.Facts[0].Notes) != 3 {
		t.Errorf("the end of one call caused %v; want one fact with three notes", r.Facts)
	}
}

// A user has a held call and a conference. A failover before any event changes no fact.
func TestNextLeaderMapsEventsAlike(t *testing.T) {
	event := func(typ xsi.EventType, id, tracking string, s xsi.CallState, far string) xsi.EventData {
		c := xsitest.Call(id, tracking, xsi.Terminator, s, far)
		if c.AnswerTime = 2; typ == xsi.CallWasReleased {
			c.ReleasedBy = xsi.RemoteRelease
		}
		return &xsi.CallEvent{Type: typ, Call: c}
	}
	conference := func(typ xsi.EventType) xsi.EventData {
		return &xsi.ConferenceEvent{Type: typ, Conference: xsi.Conference{Participants: []xsi.Participant{{CallID: "b"}, {CallID: "c"}}}}
	}
	events := []xsi.EventData{
		&xsi.CallSnapshot{Type: xsi.CallSubscription},
		event(xsi.CallAnswered, "a", "1", xsi.CallActive, "+1"),
		event(xsi.CallWasHeld, "a", "1", xsi.CallHeld, "+1"),
		event(xsi.CallAnswered, "b", "2", xsi.CallActive, "+2"),
		event(xsi.CallAnswered, "c", "3", xsi.CallActive, "+3"),
		conference(xsi.ConferenceStarted),
		event(xsi.CallTransferred, "a", "4", xsi.CallHeld, "+4"),
		conference(xsi.ConferenceWasHeld),
		conference(xsi.ConferenceRetrieved),
		event(xsi.CallWasReleased, "b", "2", xsi.CallReleased, "+2"),
		event(xsi.CallWasReleased, "c", "3", xsi.CallReleased, "+3"),
		conference(xsi.ConferenceReleased),
	}
	play := func(failover int) string {
		r := newRig(t)
		var earlier []*fsmpb.Fact
		for n, data := range events {
			if n == failover {
				earlier, r = r.Facts, r.successor(r.Facts)
			}
			a := r.event("1000", data)
			a.SequenceNumber = n + 1
			r.take(a)
		}
		r.Facts = append(earlier, r.Facts...)
		return r.Take()
	}
	want := play(-1)
	for _, fact := range []string{"conferenced 2/1000", "transferred 1/+1", "held 2/1000", "connectioncleared 2/+2"} {
		if !strings.Contains(want, fact) {
			t.Errorf("without a failover, %q is missing from %s", fact, want)
		}
	}
	for n := range events {
		if got := play(n); got != want {
			t.Errorf("with a failover before event %d\ngot  %s\nwant %s", n, got, want)
		}
	}
}
