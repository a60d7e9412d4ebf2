package journal_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// timeline applies entries whose log time, wall time and term a test sets.
type timeline struct {
	*fsmtest.Rig
	term   uint64
	wallMS int64
}

func (l *timeline) pass(ms int64) { l.Now, l.wallMS = l.Now+ms, l.wallMS+ms }

func (l *timeline) apply(cs ...*fsmpb.Command) {
	l.Helper()
	l.Index++
	if _, err := l.M.ApplyEntry(l.Index, l.term, &fsmpb.Entry{TimeMs: l.Now, WallMs: l.wallMS, Commands: cs}); err != nil {
		l.Fatal(err)
	}
}

// event applies a call event that was received ageMS ago, dated as a link would date it.
func (l *timeline) event(line string, ageMS int64) {
	l.Helper()
	l.Ordinal++
	offset, _ := l.M.ClockOffset()
	l.apply(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: &fsmpb.Fact{
		Link: l.Link, Epoch: l.Epoch, Ordinal: l.Ordinal, ReceivedMs: l.Now + offset.GetPausedMs() - ageMS, Body: &fsmpb.Fact_Call{Call: l.Parse(line)},
	}}})
}

func (l *timeline) outage(ms int64) {
	l.term++
	l.wallMS += ms
	l.Now++
	l.apply()
}

func (l *timeline) catchUp() {
	l.apply(&fsmpb.Command{Kind: &fsmpb.Command_AdvanceClock{AdvanceClock: &fsmpb.AdvanceClock{ToMs: l.wallMS}}})
	l.Now = l.wallMS
}

func TestRecordsHaveWallTimesAndTrueDurations(t *testing.T) {
	const second, hour = state.Second, state.Hour
	for name, c := range map[string]struct {
		during func(*timeline) // between 10 s of talk and another 10 s
		ageMS  int64           // of the clearing event
		talkMS int64
	}{
		"no fault":                {func(*timeline) {}, 0, 20 * second},
		"outage":                  {func(l *timeline) { l.outage(20 * second) }, 0, 40 * second},
		"outage and catching up":  {func(l *timeline) { l.outage(hour); l.catchUp() }, 0, hour + 20*second},
		"buffered by a standby":   {func(l *timeline) { l.outage(3 * second) }, 12 * second, 11 * second},
		"clock steps forward":     {func(l *timeline) { l.wallMS += hour }, 0, 20 * second},
		"clock steps back":        {func(l *timeline) { l.wallMS -= 600 * second }, 0, 20 * second},
		"next leader's is behind": {func(l *timeline) { l.outage(-5 * second) }, 0, 20 * second},
		"log time jumps in an election": {func(l *timeline) {
			l.Now += hour
			l.outage(2 * second)
		}, 0, 22 * second},
		"wall time is known late": {func(l *timeline) {
			wallMS := l.wallMS
			l.wallMS = 0
			l.outage(0)
			l.wallMS = wallMS + hour
			l.apply()
		}, 0, hour + 20*second},
	} {
		t.Run(name, func(t *testing.T) {
			l := &timeline{Rig: subscribed(t), term: 1}
			l.wallMS = l.Now + 7*second // log time lagged before this level
			l.apply()
			began := l.wallMS
			l.event("A: Delivered x/A calling=55 called=A", 0)
			l.pass(2 * second)
			l.event("A: Established x/A calling=55 called=A", 0)
			answeredAt := l.Now
			l.pass(10 * second)
			l.apply()
			c.during(l)
			l.pass(10 * second)
			l.M = fsmtest.CheckRestored(t, l.M)
			if call, _ := l.M.View().Call(1); fsm.BeganWallMS(call) != began {
				t.Errorf("the live call began at %d, want %d", fsm.BeganWallMS(call), began)
			}
			l.event("A: ConnectionCleared x/A", c.ageMS)

			v := l.M.View()
			var last *fsmpb.JournalEvent
			for x := range v.JournalAfter("pbx", 0) {
				last = fsm.EventOf(x)
			}
			r, ended := last.Call, l.wallMS-c.ageMS
			fsmtest.Diff(t, "began, answered, ended, event's time, wait and talk",
				[]int64{r.BeganMs, r.AnsweredMs, r.ChangedMs, last.TimeMs, r.WaitMs, r.TalkMs},
				[]int64{began, began + 2*second, ended, ended, 2 * second, c.talkMS})
			records := l.Seen()
			fsmtest.Diff(t, "an earlier log time, the present one and the last record as wall times",
				[]int64{v.WallMS(answeredAt), v.WallMS(v.TimeMS()), fsm.RecordWallMS(records[len(records)-1])},
				[]int64{began + 2*second, l.wallMS, ended})
		})
	}
}

func TestFactOlderThanTheLastChangeTakesNoTime(t *testing.T) {
	l := &timeline{Rig: subscribed(t), term: 1}
	l.wallMS = l.Now
	l.event("A: Delivered x/A calling=55 called=A", 0)
	l.event("A: Established x/A calling=55 called=A", 3*state.Second)
	l.pass(state.Second)
	l.event("A: ConnectionCleared x/A", 0)
	var r *fsmpb.CallRecord
	for x := range l.M.View().JournalAfter("pbx", 0) {
		r = fsm.EventOf(x).Call
	}
	fsmtest.Diff(t, "answer after the start, wait and talk", []int64{r.AnsweredMs - r.BeganMs, r.WaitMs, r.TalkMs}, []int64{0, 0, state.Second})
}
