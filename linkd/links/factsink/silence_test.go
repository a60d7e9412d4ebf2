package factsink

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/linkd/links/standbyproof"
)

type ownMonitors struct{ standbyproof.Continuity }

func (ownMonitors) Traits() standbyproof.Traits { return standbyproof.Traits{OwnMonitors: true} }

// A standby proposes its backlog long after the silence, so only the time of receipt may count.
func TestOnlyEventsThatEndASilenceAreMarked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		watch := silence.New(silence.Tolerance{})
		steady := func() (int64, bool) { return time.Now().UnixMilli(), true }
		s := New(t.Context(), Options{Proof: ownMonitors{}, LastSilence: watch.LastSilence, SteadyMS: steady})
		began := time.Now()
		watch.Probed()
		time.Sleep(8 * time.Second)
		watch.Responded(time.Now())
		time.Sleep(time.Minute)

		for received, want := range map[time.Duration]int64{
			-time.Second:            0,
			8 * time.Second:         8000,
			8100 * time.Millisecond: 8100,
			10 * time.Second:        0,
		} {
			f := &fsmpb.Fact{ReceivedMs: began.Add(received).UnixMilli(), Body: &fsmpb.Fact_Call{Call: new(fsmpb.CallEvent)}}
			s.noteSilence(f)
			if f.SilentMs != want {
				t.Errorf("received at %v: SilentMs is %d, want %d", received, f.SilentMs, want)
			}
		}
	})
}
