package mirror

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A partitioned node receives a call's events, and only later applies the epoch that carried them.
// A second call looks the same, and is committed before its copies arrive.
func TestMirror_CatchesUpOnANewEpoch(t *testing.T) {
	for link, names := range map[string][2]string{"ours": {"900", "901"}, "theirs": {"77", "78"}} {
		t.Run(link, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := New("ours", 1000)
				m.Watched("1000", 1)
				m.Keep(monitorUp("1000"))
				commit := func(late time.Duration, facts ...*fsmpb.Fact) {
					for _, f := range facts {
						f.Link, f.Epoch = link, 2
						m.CommitLate(f, late)
					}
				}
				time.Sleep(2 * Quiet)
				arrive(m, "1000 DELIVERED 900 1000", false)
				arrive(m, "1000 ESTABLISHED 900 1000", false)
				arrive(m, "1000 HELD 900 1000", false) // the Raft log never gets it
				time.Sleep(settle / 4)
				commit(300*time.Millisecond, monitorUp("1000"), &fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "1000", CallsKnown: true}}},
					fact("1000 DELIVERED "+names[0]+" 1000"), fact("1000 ESTABLISHED "+names[0]+" 1000"))
				time.Sleep(settle / 2)
				commit(0, fact("1000 DELIVERED "+names[1]+" 1000"))
				arrive(m, "1000 DELIVERED 901 1000", false)
				for i, want := range []string{"900", "901"} {
					if got := m.Name("1000", &fsmpb.CallName{Link: link, Call: names[i], Epoch: 2}); got != want {
						t.Errorf("call %s is %q on our connection, want %s", names[i], got, want)
					}
				}
				if left := m.Left(false)[1:]; len(left) != 1 || words(left[0]) != "1000 HELD 900 1000" || m.Mismatches() != 0 {
					t.Errorf("left %v after %d mismatches, want only Held and none", left, m.Mismatches())
				}
			})
		})
	}
}

// An old fact that is applied late is no evidence that the other connection missed what waits.
func TestMirror_KeepsItsBacklogWhileCatchingUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := New("ours", 1000)
		m.Watched("1000", 1)
		m.Keep(monitorUp("1000"))
		time.Sleep(2 * Quiet)
		arrive(m, "1000 DELIVERED 900 1000", false)
		arrive(m, "1000 DELIVERED 901 1000", false)
		time.Sleep(2 * Quiet)
		f := fact("1000 DELIVERED 900 1000")
		f.Link, f.Epoch = "ours", 1
		m.CommitLate(f, 2*Quiet)
		m.Sweep()
		if left := m.Left(false)[1:]; len(left) != 1 || words(left[0]) != "1000 DELIVERED 901 1000" {
			t.Errorf("left %v, want only the second call's Delivered", left)
		}
	})
}

// A restarted node starts its monitors while it is 8 s behind. What it applies for the next 8 s has no copy.
func TestMirror_StartsItsMonitorsWhileCatchingUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const behind = 8 * time.Second
		m := New("ours", 1000)
		m.Watched("1000", 1)
		m.Keep(monitorUp("1000"))
		commit := func(late time.Duration, text string) {
			f := fact(text)
			f.Link, f.Epoch = "ours", 1
			m.CommitLate(f, late)
		}
		time.Sleep(1500 * time.Millisecond)
		commit(behind, "1000 DELIVERED 900 1000")
		time.Sleep(Quiet + 500*time.Millisecond)
		arrive(m, "1000 HELD 900 1000", false)
		commit(behind, "1000 ESTABLISHED 900 1000")
		time.Sleep(3 * time.Second)
		commit(3*time.Second, "1000 HELD 900 1000")
		arrive(m, "1000 RETRIEVED 900 1000", false)
		if left := m.Left(false)[1:]; len(left) != 1 || words(left[0]) != "1000 RETRIEVED 900 1000" || m.Mismatches() != 0 {
			t.Errorf("left %v after %d mismatches, want only Retrieved and none", left, m.Mismatches())
		}
	})
}

// On a node that is 8 s behind, a new event resembles a fact from before its monitor.
func TestMirror_IsNotAlignedByAnOldFact(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := New("ours", 1000)
		m.Watched("1000", 1)
		m.Keep(monitorUp("1000"))
		time.Sleep(2 * time.Second)
		f := agentFact("1000 AGENT_READY")
		f.Link, f.Epoch = "ours", 1
		m.CommitLate(f, 8*time.Second)
		arrive(m, "1000 AGENT_READY", false)
		arrive(m, "1000 AGENT_BUSY", false)
		if !m.WouldDrop() {
			t.Error("the flow is aligned by a match between events that are 8 s apart")
		}
	})
}
