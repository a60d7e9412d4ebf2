package journal_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// unseenStarts are the conditions in which a device may have calls that the model lacks.
func unseenStarts() map[string]func(*testing.T) *fsmtest.Rig {
	return map[string]func(*testing.T) *fsmtest.Rig{
		"gap": func(t *testing.T) *fsmtest.Rig { return compared(t, true).Failover(allDevices...) },
		"relayed gap": func(t *testing.T) *fsmtest.Rig {
			return compared(t, true).SetRelay(true).Failover(allDevices...)
		},
		"first monitors": func(t *testing.T) *fsmtest.Rig { return compared(t, false) },
	}
}

// compared is a subscribed switch whose devices have had a snapshot, or still wait for their first.
func compared(t *testing.T, is bool) *fsmtest.Rig {
	r := subscribed(t)
	for _, device := range allDevices {
		r.Change(device, func(d *fsmpb.Device) {
			if d.Compared = is; !is {
				d.VerifiedEpoch = 0
			}
		})
	}
	return r
}

// wantGaps checks the records that have not ended into another.
func wantGaps(r *fsmtest.Rig, want bool) {
	r.Helper()
	n := 0
	for id := uint64(1); id <= r.M.View().Counters().Call; id++ {
		c, ok := r.M.View().CallRecord("pbx", id)
		if !ok || c.Into != 0 {
			continue
		}
		if n++; c.Gap != want {
			r.Errorf("record %d (%s): gap is %t", id, brief(c), c.Gap)
		}
	}
	if n == 0 {
		r.Error("there is no record")
	}
}

const (
	consultsB = `A: Originated y/A calling=A called=B cause=consultation
		A: Delivered y/B calling=A called=B
		B: Delivered y/B calling=A called=B
		B: Established y/B calling=A called=B
		A: Established y/B calling=A called=B
		`
	conferenceEnds = `
		A: ConnectionCleared y/A
		B: ConnectionCleared y/B`
	conference = "Conferenced x/A second=y/A other=B list=y/55<x/55:connected,y/A<y/A:connected,y/B<y/B:connected"
)

func TestRecordWhoseStartWasNotSeenHasAGap(t *testing.T) {
	const found = "x:connected calling=55 called=A parties=55:connected,A:connected"
	for name, c := range map[string]struct {
		events    string
		snapshots map[string][]string
	}{
		"conferenced and ended":   {events: consultsB + "A: " + conference + "\nB: " + conference + conferenceEnds},
		"transferred and ended":   {events: consultsB + "A: Transferred x/A second=y/A other=B list=y/55<x/55:connected,y/B<y/B:connected\nB: ConnectionCleared y/B"},
		"answered, then found":    {events: "A: Established x/A calling=55 called=A", snapshots: map[string][]string{"A": {found}}},
		"redirected and ended":    {events: "B: Delivered x/B calling=55 called=A last=A\nB: ConnectionCleared x/B"},
		"distributed and ended":   {events: "B: Delivered x/B calling=55 called=Q\nB: ConnectionCleared x/B"},
		"dialled by a colleague":  {events: "B: Delivered x/B calling=A called=B\nB: ConnectionCleared x/B\nA: ConnectionCleared x/A"},
		"found by a snapshot":     {snapshots: map[string][]string{"A": {found}}},
		"found while it is alone": {snapshots: map[string][]string{"A": {"x:hold"}}},
	} {
		for condition, begin := range unseenStarts() {
			t.Run(name+"/"+condition, func(t *testing.T) {
				r := begin(t)
				r.Say(c.events)
				resync(r, c.snapshots)
				wantGaps(r, true)
			})
		}
	}
}

func TestCallThatIsSeenWholeBeforeASnapshotHasNoGap(t *testing.T) {
	for name, events := range map[string]string{
		"inbound":    answeredByA + "A: ConnectionCleared x/A",
		"outbound":   "A: Originated x/A calling=A called=55\nA: Delivered x/55 calling=A called=55\nA: ConnectionCleared x/A",
		"conference": answeredByA + "A: Held x/A\n" + consultsB + "A: " + conference + "\nB: " + conference + conferenceEnds,
	} {
		for condition, begin := range unseenStarts() {
			t.Run(name+"/"+condition, func(t *testing.T) {
				r := begin(t)
				r.Say(events)
				resync(r, nil)
				wantGaps(r, false)
			})
		}
	}
}

func TestCallThatEndsBetweenAGapAndItsSnapshotHasAGap(t *testing.T) {
	r := compared(t, true)
	r.Say("A: Delivered x/A calling=55 called=A linkage=L").Failover(allDevices...)
	r.Say("A: ConnectionCleared x/A linkage=L")
	resync(r, nil)
	wantGaps(r, true)
}

func TestCallFromAnUnmonitoredDeviceHasNoGap(t *testing.T) {
	r := compared(t, true)
	r.Say(`B: Delivered y/B calling=77 called=B
		B: Established y/B calling=77 called=B
		B: Transferred x/77 second=y/77 other=B list=y/55<x/55:connected,y/B<y/B:connected
		A: Delivered z/A calling=56 called=78 last=78`)
	wantGaps(r, false)
}

func TestHistoryMarksACallWhoseStartTheFeedHasDropped(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelUnseenStarts)
	feed := r.Say(answeredByA + "A: ConnectionCleared x/A").Seen()
	for dropped, want := range []bool{false, true} {
		history := fsm.NewCallHistory(r.M.View())
		for _, x := range feed[dropped:] {
			history.Add(x)
		}
		if got := history.Ended(1).GetGap(); got != want {
			t.Errorf("without %d records: gap is %t", dropped, got)
		}
	}
}

func TestConsultationHasTheGapOfAHeldCallThatWasFoundLate(t *testing.T) {
	r := compared(t, true)
	r.Say("A: Originated y/A calling=A called=B\nA: Established y/B calling=A called=B")
	r.Pass(state.Second)
	r.Change("A", func(d *fsmpb.Device) { d.VerifiedEpoch, d.DeferredOrdinal = 0, r.Ordinal })
	r.Snapshot("A", r.Ordinal, "y:connected", "x:hold")
	r.Say("A: " + conference)
	wantGaps(r, true)
}
