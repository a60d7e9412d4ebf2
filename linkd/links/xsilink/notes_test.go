package xsilink

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
	"google.golang.org/protobuf/testing/protocmp"
)

// notebook is a state with notes.
type notebook struct {
	known
	notes map[string]string
}

func (n notebook) Note(key string) string   { return n.notes[key] }
func (n notebook) Notes() map[string]string { return maps.Clone(n.notes) }

func notingRig(t *testing.T) *rig {
	r := newRig(t)
	r.c.link.o.State = notebook{known{r: r}, make(map[string]string)}
	return r
}

// successor is the next leader, after a crash that has let some of r's facts into the state.
func (r *rig) successor(facts []*fsmpb.Fact) *rig {
	next := notingRig(r.T)
	next.events = r.events
	notes := next.c.link.o.State.(notebook).notes
	for _, f := range facts {
		for _, n := range f.Notes {
			if notes[n.Key] = string(n.Value); len(n.Value) == 0 {
				delete(notes, n.Key)
			}
		}
		next.heard[f.Event], next.whole[f.Event] = f.Event != "", f.Last
		if f.Subscription != "" {
			next.places[f.Target] = driver.Place{Subscription: f.Subscription, Sequence: f.Sequence}
		}
	}
	next.c.inbox.restoreNotes()
	return next
}

func TestNotesHaveEveryFieldOfAView(t *testing.T) {
	h := &half{
		id: "a", tracking: "2", formerly: []string{"0", "1"}, personality: xsi.Terminator, state: xsi.CallHeld, far: "1001", answered: true, detached: true,
		allowAnswer: true, allowTalk: true, old: true, noControl: true, recording: recordingPaused,
		lasting: lasting{rank: 1, treated: true, failed: true, dialled: true, supervises: "3", joined: true, supervisors: []string{"1002"}, barged: true, peer: "1003"},
	}
	v := &view{
		halves: []*half{h}, conference: &conference{[]string{"a"}, true, true}, conferenceOver: true, mayHaveLeft: "4", agent: &fsmpb.Agent{AgentId: "1000"},
		agentKnown: true, queues: []string{"7000"}, expected: "1004", whole: true, left: []*half{{tracking: "5", formerly: []string{"6"}}},
	}
	*v.offer("a") = offer{state: offered, agent: "1005", announced: true, bounced: true}
	for _, x := range []any{*h, h.lasting, *v, *v.conference} {
		for field, value := range reflect.ValueOf(x).Fields() {
			if value.IsZero() && field.Name != "busySince" { // the audit starts again
				t.Errorf("%T.%s is new: give it a place in the notes, and a value here", x, field.Name)
			}
		}
	}
	r := notingRig(t)
	r.c.views.byDevice["1000"], r.c.views.barged["2"] = v, barge{"1000", "a"}
	next := r.successor(r.c.inbox.withNotes("1000", []*fsmpb.Fact{{}}))
	next.c.views.byDevice["1000"].offers["a"].moving = nil
	all := cmp.Exporter(func(reflect.Type) bool { return true })
	if d := cmp.Diff(v, next.c.views.byDevice["1000"], all, protocmp.Transform()); d != "" || !maps.Equal(r.c.views.barged, next.c.views.barged) {
		t.Errorf("barged %v, and the view (-written +restored):\n%s", next.c.views.barged, d)
	}
}

func TestNextLeaderKnowsTheFormerCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := notingRig(t)
		r.c.inbox.take(r.numbered(60, "old60"))
		r.c.inbox.take(r.numbered(1, "new1"))
		next := r.successor(r.facts)
		next.c.inbox.take(next.numbered(58, "old58"))
		next.outwaitGap()
		next.outwaitGap() // no snapshot comes
		next.c.inbox.take(next.numbered(2, "new2"))
		if got := slices.DeleteFunc(next.numbers(), func(n uint32) bool { return n == 0 }); !slices.Equal(got, []uint32{2}) {
			t.Errorf("the events %v were mapped, want only 2", got)
		}
	})
}

// The new count has reached the number of an event that the last leader has applied or dropped.
func TestRedeliveredEventOfTheFormerCountIsIgnored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := notingRig(t)
		r.c.inbox.take(r.numbered(3, "old3"))
		r.c.inbox.take(r.numbered(1, "new1"))
		r.c.inbox.take(r.numbered(4, "old4"))
		r.outwaitGap()
		r.c.inbox.take(r.numbered(2, "new2"))
		next := r.successor(r.facts)
		for _, a := range []arrival{next.numbered(3, "old3"), next.numbered(3, "new3"), next.numbered(4, "old4"), next.numbered(4, "new4")} {
			next.c.inbox.take(a)
		}
		var got []string
		for _, f := range next.facts {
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
		r := notingRig(t)
		signOut := r.numbered(1, "a")
		signOut.event.Data = &xsi.AgentStateEvent{Info: xsi.AgentStateInfo{State: xsi.AgentSignOut}}
		r.c.inbox.take(signOut)
		r.c.inbox.take(r.numbered(2, "b")) // logged on, and ready
		next := r.successor(r.facts[:2])
		next.c.inbox.take(next.numbered(3, "c"))
		next.c.inbox.take(next.numbered(2, "b"))
		next.want(next.new(), "agentloggedon 1000; agentready 1000; agentnotready 1000")
	})
}

func TestNotesOfALongQueueCountOnlyWhole(t *testing.T) {
	r := notingRig(t)
	s := &xsi.QueueSnapshot{Type: xsi.ACDSubscription}
	for i := range 2000 {
		s.Entries = append(s.Entries, xsi.QueueEntry{CallID: fmt.Sprint("c", i), ExtTrackingID: fmt.Sprint(i)})
	}
	for n, data := range []xsi.EventData{&xsi.QueueSnapshot{Type: xsi.ACDSubscription}, s} {
		a := r.event("7000", data)
		a.event.SequenceNumber = n + 1
		r.c.inbox.take(a)
	}
	if v := r.successor(r.facts).c.views.byDevice["7000"]; v == nil || len(v.halves) != 2000 || v.halves[1999].id != "c1999" {
		t.Error("the queue was not restored in its order")
	}
	if v := r.successor(r.facts[:len(r.facts)-1]).c.views.byDevice["7000"]; v != nil {
		t.Errorf("a part of the notes gave a view of %d calls", len(v.halves))
	}
	r.facts = nil
	a := r.event("7000", &xsi.QueueEvent{Type: xsi.ACDCallAbandoned, Entry: s.Entries[0]})
	a.event.SequenceNumber = 3
	if r.c.inbox.take(a); len(r.facts) != 1 || len(r.facts[0].Notes) != 3 {
		t.Errorf("the end of one call caused %v; want one fact with three notes", r.facts)
	}
}

// A user has a held call and a conference. A failover before any event changes no fact.
func TestNextLeaderMapsEventsAlike(t *testing.T) {
	event := func(typ xsi.EventType, id, tracking string, s xsi.CallState, far string) xsi.EventData {
		c := call(id, tracking, xsi.Terminator, s, far)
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
		r := notingRig(t)
		var earlier []*fsmpb.Fact
		for n, data := range events {
			if n == failover {
				earlier, r = r.facts, r.successor(r.facts)
			}
			a := r.event("1000", data)
			a.event.SequenceNumber = n + 1
			r.c.inbox.take(a)
		}
		r.facts = append(earlier, r.facts...)
		return r.new()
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
