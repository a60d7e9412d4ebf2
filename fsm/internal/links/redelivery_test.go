package links_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
)

// An event that is delivered again changes nothing, whatever link and epoch it
// comes in; what was not yet applied of it is.
func TestEventDeliveredAgain(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Deliver("e1", 1, `B: Delivered x/B calling=555 called=B`)
	r.Deliver("e2", 1, `B: Established x/B`)
	r.Want(`1 delivered B | 555=connected B=alerting
		1 established B | 555=connected B=connected`)
	r.Claim("two")
	r.Seen()
	r.Deliver("e1", 1, `B: Delivered x/B calling=555 called=B`)
	r.Deliver("e2", 1, `B: Established x/B`)
	r.Deliver("e2", 2, `B: Held x/B linkage=`)
	if n := fsmtest.Data(r.M).Counters.RepeatedFacts; n != 2 {
		t.Errorf("%d repeated facts were counted, want 2", n)
	}
	if n, _ := fsmtest.Live(r.M).Heard("pbx", "e2"); n != 2 {
		t.Errorf("%d parts of e2 were heard, want 2", n)
	}
	for _, rec := range r.Seen() {
		if ch := rec.GetCall(); ch != nil && ch.Type != fsmpb.EventType_HELD {
			t.Errorf("told again: %v", ch)
		}
	}
}

// A node that restores a snapshot knows what was heard.
func TestHeardSurvivesSnapshot(t *testing.T) {
	r := fsmtest.NewRig(t, "B")
	r.Raise(state.LevelWholeEvents)
	r.Fact(&fsmpb.Fact{Event: "e1", Part: 1, Last: true, Body: &fsmpb.Fact_Call{Call: r.Parse(`B: Delivered x/B calling=555 called=B`)}})
	var b bytes.Buffer
	if err := r.M.View().WriteSnapshot(&b); err != nil {
		t.Fatal(err)
	}
	m := fsm.New()
	if err := m.Restore(&b); err != nil {
		t.Fatal(err)
	}
	if n, whole := m.View().Heard("pbx", "e1"); n != 1 || !whole {
		t.Errorf("%d parts of e1 after the restore, want 1; whole: %v", n, whole)
	}
	fsmtest.LayersOf(m).Store.TakeHash()
	fsmtest.LayersOf(r.M).Store.TakeHash()
	if fsmtest.Data(m).Hash != fsmtest.Data(r.M).Hash {
		t.Errorf("hash %x after the restore, %x before", fsmtest.Data(m).Hash, fsmtest.Data(r.M).Hash)
	}
}

// An event is whole once its last part is applied, as far as all nodes know of last parts.
func TestHeardWhole(t *testing.T) {
	for level, want := range map[uint32]bool{state.LevelWholeEvents - 1: false, state.LevelWholeEvents: true} {
		r := fsmtest.NewRig(t, "B")
		r.Raise(level)
		r.Deliver("e1", 1, `B: Delivered x/B calling=555 called=B`)
		if parts, whole := fsmtest.Live(r.M).Heard("pbx", "e1"); parts != 1 || whole {
			t.Errorf("level %d: %d parts were heard, all: %v; the last one is missing", level, parts, whole)
		}
		r.Fact(&fsmpb.Fact{Event: "e1", Part: 2, Last: true, Body: &fsmpb.Fact_Call{Call: r.Parse(`B: Established x/B`)}})
		if parts, whole := fsmtest.Live(r.M).Heard("pbx", "e1"); parts != 2 || whole != want {
			t.Errorf("level %d: %d parts were heard, all: %v, want %v", level, parts, whole, want)
		}
	}
}

func TestHeardIsBounded(t *testing.T) {
	r := fsmtest.NewRig(t, "B")
	x := r.Txn()
	for n := range links.MaxSeenEvents + 10 {
		x.Links.Obsolete("pbx", &fsmpb.Fact{Event: fmt.Sprint("e", n), Part: 1})
	}
	x.Store.End()
	if n, m := fsmtest.Data(r.M).SeenEvents.Len(), fsmtest.Data(r.M).SeenByID.Len(); n != links.MaxSeenEvents || m != links.MaxSeenEvents {
		t.Errorf("%d events and %d keys are remembered, want %d", n, m, links.MaxSeenEvents)
	}
	old, _ := fsmtest.Live(r.M).Heard("pbx", "e9")
	if next, _ := fsmtest.Live(r.M).Heard("pbx", "e10"); old != 0 || next != 1 {
		t.Error("not the oldest ones were forgotten")
	}
}

// Entries with an event's ID need the level that brought it.
func TestNeeds(t *testing.T) {
	fact := func(f *fsmpb.Fact) *fsmpb.Command { return &fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}} }
	call := &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{RenamedFrom: "x"}}
	snapshot := &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Calls: []*fsmpb.SnapshotCall{{NoControl: true}}}}
	joined := &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Calls: []*fsmpb.SnapshotCall{{Joined: []string{"y"}}}}}
	for i, c := range []struct {
		command *fsmpb.Command
		want    uint32
	}{
		{fact(&fsmpb.Fact{}), 1},
		{fact(&fsmpb.Fact{Event: "e"}), 2},
		{fact(&fsmpb.Fact{Body: call}), 2},
		{fact(&fsmpb.Fact{Body: snapshot}), 2},
		{fact(&fsmpb.Fact{Body: joined}), 2},
		{fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{}}}), 1},
		{fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "A"}}}), 2},
		{&fsmpb.Command{}, 1},
	} {
		if got := fsm.Needs(c.command); got != c.want {
			t.Errorf("%d: needs level %d, want %d", i, got, c.want)
		}
	}
}

// What comes after later events of its subscription is over; where the switch counts
// anew it is not.
func TestEventsOutOfOrder(t *testing.T) {
	r := fsmtest.NewRig(t, "B")
	say := func(event string, sequence uint32, restarted bool, line string) {
		r.Fact(&fsmpb.Fact{Event: event, Part: 1, Target: "B", Subscription: "s", Sequence: sequence, Restarted: restarted,
			Body: &fsmpb.Fact_Call{Call: r.Parse(line)}})
	}
	say("e7", 7, false, `B: Delivered x/B calling=555 called=B`)
	say("e9", 9, false, `B: Held x/B`)
	say("e8", 8, false, `B: Established x/B`)
	r.WantCalls("1 555=connected B=hold")
	d, _ := fsmtest.Live(r.M).Device("pbx", "B")
	if d.Subscription != "s" || d.Sequence != 9 || fsmtest.Data(r.M).Counters.LateFacts != 1 {
		t.Errorf("subscription %q at %d, %d facts came late", d.Subscription, d.Sequence, fsmtest.Data(r.M).Counters.LateFacts)
	}
	say("f1", 1, true, `B: Retrieved x/B`)
	say("f2", 2, false, `B: ConnectionCleared x/B`)
	r.WantCalls("")
}

func TestAhead(t *testing.T) {
	for _, c := range []struct {
		a, b uint32
		want int
	}{{1, 2, 1}, {2, 1, -1}, {5, 5, 0}, {links.MaxSequence, 1, 1}, {1, links.MaxSequence, -1}, {links.MaxSequence - 1, 3, 4}} {
		if got := fsm.Ahead(c.a, c.b); got != c.want {
			t.Errorf("Ahead(%d, %d) = %d, want %d", c.a, c.b, got, c.want)
		}
	}
}

// Events of one device were lost: that one is asked for.
func TestLostEventsOfADevice(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "A"}}})
	r.WantVerified("A", false).WantVerified("B", true)
	r.Snapshot("A", r.Ordinal-1) // asked for before
	r.WantVerified("A", false)
	r.Snapshot("A", r.Ordinal)
	r.WantVerified("A", true)
}

// A consulted C and transferred a call to it, and C's events came before any of A's.
func TestLaggingSubscriptionDoesNotRestartAConnection(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "C")
	fsmtest.Data(r.M).Level = state.LevelLagging
	r.Say(`C: Delivered x/C calling=A called=C
		C: ConnectionCleared x/C`)
	r.Seen()
	own := func(event string) {
		r.Fact(&fsmpb.Fact{Target: "A", Subscription: "s", Sequence: uint32(r.Ordinal), Body: &fsmpb.Fact_Call{Call: r.Parse(event)}})
	}
	own("A: Delivered x/A called=A")
	own("A: Held x/A")
	own("A: Originated x/A calling=A called=C")
	r.Want(`1 held A | A=hold`)
	own("A: Delivered x/A called=A") // a hold recall
	r.Want(`1 delivered A | A=alerting`)
}

// B called A and transferred it, and the others' events came before A's own answer.
func TestLaggingAnswerIsNotEmittedForAConnectedParty(t *testing.T) {
	const call = `B: Originated x/B calling=B called=A
		B: Transferred x/B other=C list=x/A<x/A
		C: Delivered x/C calling=A called=C`
	for name, c := range map[string]struct {
		level   uint32
		events  string
		later   string
		emitted bool
	}{
		"reconstructed as the caller": {level: state.LevelLaggingAnswer, events: call},
		"at the level before":         {level: state.LevelLaggingAnswer - 1, events: call, emitted: true},
		"connected before the merger": {
			level: state.LevelLaggingAnswer,
			events: `B: Delivered y/B calling=P called=B
				B: Established y/B calling=P called=B
				B: Held y/B
				B: Delivered x/B calling=A called=B
				B: Established x/B calling=A called=B`,
			later: "B: Transferred y/B second=x/B other=A list=x/P<y/P,x/A<x/A",
		},
		"connected by the merger alone": {
			level: state.LevelLaggingAnswer,
			events: `B: Delivered x/B calling=P called=B
				B: Established x/B calling=P called=B`,
			later:   "B: Conferenced x/B other=A list=x/P<x/P,x/B<x/B,x/A<x/A",
			emitted: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.NewRig(t, "A", "B", "C")
			fsmtest.Data(r.M).Level = c.level
			r.Say(c.events)
			if c.later != "" {
				r.Now += 100
				r.Say(c.later)
			}
			r.Seen()
			r.Fact(&fsmpb.Fact{Target: "A", Subscription: "s", Sequence: 1, Body: &fsmpb.Fact_Call{Call: r.Parse("A: Established x/A called=A")}})
			if got := r.Seen(); (len(got) > 0) != c.emitted {
				t.Errorf("events %q, want one: %t", got, c.emitted)
			}
		})
	}
}

// Other users' events have ended the call that A transfers.
func TestLaggingTransferOfAnEndedCallContinuesTheConsultation(t *testing.T) {
	for level, want := range map[uint32]string{state.LevelLaggingMerger - 1: "3", state.LevelLaggingMerger: "2"} {
		r := fsmtest.NewRig(t, "A", "B", "C")
		fsmtest.Data(r.M).Level = level
		r.Say(`B: Delivered x/B calling=P called=B
			B: ConnectionCleared x/B
			C: Delivered y/C calling=A called=C`)
		own := func(device, event string) {
			r.Fact(&fsmpb.Fact{Target: device, Subscription: device, Sequence: 1, Body: &fsmpb.Fact_Call{Call: r.Parse(event)}})
		}
		own("A", "A: Transferred x/A second=y/A other=C list=x/P<x/P,x/C<y/C")
		own("C", "C: Established x/C called=C")
		r.WantCalls(want + " C=connected P=connected")
	}
}

func TestGapIsReportedAfterItsRepairOnBroadWorks(t *testing.T) {
	lost := func(l *fsmpb.EventsLost) *fsmpb.Fact { return &fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: l}} }
	monitor := func(m *fsmpb.UpstreamMonitor) *fsmpb.Fact {
		m.Device = "B"
		return &fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: m}}
	}
	var claim *fsmpb.Fact // stands for a failover
	for name, c := range map[string]struct {
		facts []*fsmpb.Fact
		gap   bool
	}{
		"missing sequence number":   {[]*fsmpb.Fact{lost(&fsmpb.EventsLost{Device: "B", Missed: true})}, true},
		"gap before the monitor":    {[]*fsmpb.Fact{claim, lost(&fsmpb.EventsLost{Missed: true}), monitor(&fsmpb.UpstreamMonitor{Up: true})}, true},
		"failover before a repair":  {[]*fsmpb.Fact{lost(&fsmpb.EventsLost{Device: "B", Missed: true}), claim, monitor(&fsmpb.UpstreamMonitor{Up: true})}, true},
		"subscription ended":        {[]*fsmpb.Fact{monitor(&fsmpb.UpstreamMonitor{Ended: true}), monitor(&fsmpb.UpstreamMonitor{Up: true})}, true},
		"subscription replaced":     {[]*fsmpb.Fact{claim, monitor(&fsmpb.UpstreamMonitor{Up: true, Incomplete: true})}, true},
		"subscription continued":    {[]*fsmpb.Fact{claim, monitor(&fsmpb.UpstreamMonitor{Up: true})}, false},
		"numbered anew":             {[]*fsmpb.Fact{{Target: "B", Subscription: "s", Sequence: 1, Restarted: true}}, true},
		"doubt about its own calls": {[]*fsmpb.Fact{lost(&fsmpb.EventsLost{Device: "B"})}, false},
	} {
		for _, level := range []uint32{state.LevelMissedEvents - 1, state.LevelMissedEvents} {
			r := broadWorksRig(t, level, "B")
			for _, f := range c.facts {
				if f == claim {
					r.Claim("two")
					r.Change("B", func(d *fsmpb.Device) { d.MonitoredEpoch = 0 })
					r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: state.StatusNormal}}})
				} else {
					r.Fact(f)
				}
			}
			if reportsLoss(r) {
				t.Errorf("%s, level %d: messagesLost came before the snapshot", name, level)
			}
			r.Snapshot("B", r.Ordinal)
			if got, want := reportsLoss(r), c.gap && level == state.LevelMissedEvents; got != want {
				t.Errorf("%s, level %d: messagesLost = %v, want %v", name, level, got, want)
			}
		}
	}
}

func TestLossWithoutAGapIsReportedOnBroadWorks(t *testing.T) {
	for _, level := range []uint32{state.LevelMissedEvents - 1, state.LevelMissedEvents} {
		r := broadWorksRig(t, level, "A", "C")
		want := func(after string, loss bool) {
			t.Helper()
			if got, want := reportsLoss(r), loss && level == state.LevelMissedEvents; got != want {
				t.Errorf("level %d, after %s: messagesLost = %v, want %v", level, after, got, want)
			}
		}
		r.Say(`C: Delivered x/C calling=A called=C
			C: ConnectionCleared x/C`)
		want("events in order", false)
		r.Fact(&fsmpb.Fact{Target: "A", Subscription: "s", Sequence: 1, Body: &fsmpb.Fact_Call{Call: r.Parse("A: Delivered x/A called=A")}})
		want("an overtaken Delivered", true)
		r.Snapshot("A", r.Ordinal)
		want("a snapshot that clears a call", true)
		r.Snapshot("A", r.Ordinal)
		want("a snapshot that agrees", false)
	}
}

// broadWorksRig has a client's monitor on the first device.
func broadWorksRig(t *testing.T, level uint32, devices ...string) *fsmtest.Rig {
	r := fsmtest.NewRig(t, devices...)
	r.Raise(level)
	fsmtest.Data(r.M).Switches.At("pbx").Protocol = "broadworks"
	fsmtest.LayersOf(r.M).Store.Writers().Monitors.Put(&fsmpb.Monitor{Xref: 1, Session: 7, Switch: "pbx", Device: devices[0], Claimed: true})
	return r
}

func reportsLoss(r *fsmtest.Rig) bool {
	return slices.ContainsFunc(r.Seen(), func(x *fsmpb.Record) bool { return x.GetStatus().GetStatus() == state.StatusMessagesLost })
}

// sequenced applies events as parts of their monitors' subscriptions.
func sequenced(r *fsmtest.Rig, events ...string) {
	for _, line := range events {
		e := r.Parse(line)
		r.Fact(&fsmpb.Fact{Target: e.Via, Subscription: "s", Sequence: uint32(r.Ordinal + 1), Body: &fsmpb.Fact_Call{Call: e}})
	}
}

func TestOriginationAfterTheCalleeHasLeftIsDropped(t *testing.T) {
	r := broadWorksRig(t, state.LevelUserOrder, "A", "B")
	sequenced(r, "B: Delivered x/B calling=A called=B linkage=L", "B: ConnectionCleared x/B")
	r.Pass(10 * state.Second).Seen()
	sequenced(r, "A: ServiceInitiated x/A linkage=L", "A: Originated x/A calling=A called=B linkage=L")
	r.Want("")
}

func TestEventThatPrecedesItsUsersReturnIsALoss(t *testing.T) {
	r := broadWorksRig(t, state.LevelUserOrder, "A", "B")
	sequenced(r, "A: Delivered x/A calling=P called=A", "B: Delivered x/B calling=P called=A", "A: ConnectionCleared x/A")
	r.Seen()
	if sequenced(r, "A: Held x/A"); !reportsLoss(r) {
		t.Error("no messagesLost")
	}
}

// A call is transferred back to a user, whose half has the call's tracking ID before the transfer is reported.
func TestRenamingThatPrecedesItsUsersReturnIsNoLoss(t *testing.T) {
	r := broadWorksRig(t, state.LevelUserOrder, "A", "B")
	sequenced(r, "A: Delivered x/A calling=P called=A", "B: Delivered x/B calling=P called=A", "A: ConnectionCleared x/A")
	r.Seen()
	if sequenced(r, "A: CallInformation x/A"); reportsLoss(r) {
		t.Error("messagesLost, although no event was dropped")
	}
	r.Pass(10 * state.Second)
	before, _ := fsmtest.Live(r.M).Device("pbx", "A")
	sequenced(r, "A: CallInformation x/A")
	if after, _ := fsmtest.Live(r.M).Device("pbx", "A"); after.Resync != before.Resync || after.DeferredOrdinal != before.DeferredOrdinal {
		t.Error("a snapshot was requested, which can overtake the transfer")
	}
}

// A conference's controller reports a party's exit before that party reports its answer.
func TestAnswerAfterAnotherUserHasReportedTheExitIsALoss(t *testing.T) {
	for _, exits := range [][]string{{"A: ConnectionCleared x/B"}, {"A: ConnectionCleared x/B", "A: ConnectionCleared x/A"}} {
		r := broadWorksRig(t, state.LevelUserOrder, "B", "A")
		sequenced(r, "A: Originated x/A calling=A called=B", "B: Delivered x/B calling=A called=B")
		sequenced(r, exits...)
		r.Seen()
		if sequenced(r, "B: Established x/B"); !reportsLoss(r) {
			t.Errorf("no messagesLost after %q", exits)
		}
	}
}

func TestExitAfterASnapshotHasRestoredAUserIsNoCopy(t *testing.T) {
	r := broadWorksRig(t, state.LevelUserOrder, "A", "B")
	sequenced(r, "A: Originated x/A calling=A called=B", "B: Delivered x/B calling=A called=B", "B: ConnectionCleared x/A")
	r.Fact(&fsmpb.Fact{Target: "A", Subscription: "s", Sequence: 4, Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
		Device: "A", Began: r.Ordinal, CallsKnown: true, Calls: []*fsmpb.SnapshotCall{{Call: "x", State: fsmpb.ConnectionState_CONNECTED}},
	}}})
	r.Seen()
	sequenced(r, "A: ConnectionCleared x/A")
	r.Want("1 connectioncleared A | B=alerting A=null")
}

// The first snapshot may be one that an earlier leader requested before the call rang.
func TestSnapshotMustBeRepeatedToRestartAConnection(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "C")
	fsmtest.Data(r.M).Level = state.LevelUserOrder
	r.Say("C: Delivered x/C calling=A called=C").Change("A", callmodel.MarkForResync)
	snapshot := func(st fsmpb.ConnectionState) {
		r.Fact(&fsmpb.Fact{Target: "A", Subscription: "s", Sequence: uint32(r.Ordinal), Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
			Device: "A", Began: r.Ordinal, CallsKnown: true, Calls: []*fsmpb.SnapshotCall{{Call: "x", State: st}},
		}}})
	}
	snapshot(fsmpb.ConnectionState_INITIATED)
	r.WantCalls("1 A=connected C=alerting").WantVerified("A", false)
	snapshot(fsmpb.ConnectionState_ALERTING) // a recall
	r.WantCalls("1 A=alerting C=alerting").WantVerified("A", true)
}
