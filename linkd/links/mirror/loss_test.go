package mirror

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func commitLate(m *Mirror, f *fsmpb.Fact, late time.Duration) {
	f.Link, f.Epoch = "a", 1
	m.CommitLate(f, late)
}

func TestEventsOfALaggingMonitorAreReportedUntilItCatchesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := New("a", 100)
		for _, device := range []string{"1000", "1001"} {
			m.Watched(device, 1)
			m.Keep(monitorUp(device))
		}
		time.Sleep(time.Minute)
		m.Arrive(fact("1000 DELIVERED 77 1000"), true)
		time.Sleep(1500 * time.Millisecond)
		m.Arrive(fact("1001 DELIVERED 78 1001"), true)
		commitLate(m, fact("1001 DELIVERED 78 1001"), 0)
		if !m.WouldDrop() {
			t.Error("a claim would lose the event of 1000 without a report")
		}
		if commitLate(m, fact("1000 DELIVERED 77 1000"), 0); m.WouldDrop() {
			t.Error("a claim would report a gap although the Raft log has all events")
		}
	})
}

func TestFactFromBeforeTheMonitorCancelsNoLaterEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := New("a", 100)
		m.Watched("1000", 1)
		time.Sleep(time.Second)
		m.Keep(monitorUp("1000"))
		time.Sleep(time.Second)
		m.Arrive(agentFact("1000 AGENT_READY"), true)
		commitLate(m, agentFact("1000 AGENT_READY"), 1500*time.Millisecond)
		if !m.WaitsSince(time.Now().Add(time.Second)) {
			t.Error("the event was taken for a copy")
		}
	})
}
