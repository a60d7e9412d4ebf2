package factsink

import (
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A silence can begin between two monitors' copies of one event. The call model would take the later copy
// for a new event, so it must know how long the silence has delayed it.

// delayedFor is how long after a silence such a copy can arrive. It includes the lag of its monitor.
const delayedFor = time.Second

// noteSilence sets the SilentMs of a dated fact.
func (s *Sink) noteSilence(f *fsmpb.Fact) {
	began, ended := s.o.LastSilence()
	if ended.IsZero() || f.ReceivedMs == 0 || f.GetCall() == nil || !s.o.Proof.Traits().OwnMonitors {
		return
	}
	nowMS, _ := s.o.SteadyMS()
	received := time.Now().Add(time.Duration(f.ReceivedMs-nowMS) * time.Millisecond)
	if received.After(began) && received.Sub(ended) < delayedFor {
		f.SilentMs = received.Sub(began).Milliseconds()
	}
}
