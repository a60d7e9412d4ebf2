package scale

import (
	"fmt"
	"testing"
	"time"
)

func TestTServerChecksEventsAndTimesTheBacklog(t *testing.T) {
	const ms = time.Millisecond
	began := time.Now()
	s := newTServer(0, 1, began)
	receive := func(n int, callID string, sent, at time.Duration) {
		const event = "<HeldEvent><callID>%s</callID><extensions><privateData><string>%08x%08x%016x%016x</string></privateData></extensions></HeldEvent>"
		s.event(fmt.Appendf(nil, event, callID, 0, n, 9, int64(sent)), began.Add(at))
	}
	s.outage = outage{crash: 100 * ms}
	receive(1, "a", 99*ms, 101*ms)  // committed by the old leader
	receive(2, "a", 120*ms, 200*ms) // delivery resumes
	receive(3, "a", 190*ms, 230*ms) // the end of the backlog
	receive(4, "a", 210*ms, 240*ms)
	if got := s.outage.delivered - s.outage.crash; got != 130*ms {
		t.Errorf("the backlog took %v, want 130ms", got)
	}
	receive(4, "a", 210*ms, 250*ms)
	receive(6, "b", 260*ms, 270*ms)
	s.event([]byte("<HeldEvent/>"), began)
	if want := (Faults{Duplicated: 1, Renamed: 1, Synthesised: 1}); s.faults != want || s.received != 5 {
		t.Errorf("%d events received with faults %+v, want 5 with %+v", s.received, s.faults, want)
	}
}
