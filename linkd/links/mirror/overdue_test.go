package mirror

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// The standby's own connection lags by more than Quiet, so its copies arrive after their credits
// were discarded.
func TestMirror_DoesNotReplayOverdueCopies(t *testing.T) {
	for name, discard := range map[string]func(m *Mirror, commit func()){
		"expired": func(_ *Mirror, commit func()) { commit(); time.Sleep(2 * Quiet) },
		"swept": func(m *Mirror, commit func()) {
			commit()
			time.Sleep(2 * Quiet)
			arrive(m, "1001 HELD 800 1001", false)
			m.Sweep()
		},
		"forgotten": func(m *Mirror, commit func()) { commit(); m.Forget() },
		"committed just after a loss": func(m *Mirror, commit func()) {
			m.Forget()
			commit()
			time.Sleep(2 * Quiet)
			m.Sweep()
		},
	} {
		for link, call := range map[string]string{"ours": "900", "theirs": "77"} {
			t.Run(fmt.Sprint(name, " on ", link), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					m := New("ours", 1000)
					for _, device := range []string{"1000", "1002"} {
						m.Watched(device, 1)
						m.Keep(monitorUp(device))
					}
					commit := func(text string) {
						f := fact(text)
						f.Link, f.Epoch = link, 1
						m.Commit(f)
					}
					time.Sleep(2 * Quiet)
					discard(m, func() {
						commit("1000 DELIVERED " + call + " 1000")
						commit("1000 ESTABLISHED " + call + " 1000")
					})
					if link == "theirs" {
						time.Sleep(2 * Quiet)
						m.Sweep() // credits of a call whose ID is not paired yet are kept until then
					}
					arrive(m, "1000 DELIVERED 900 1000", false)
					arrive(m, "1000 ESTABLISHED 900 1000", false)
					if left := m.Left(false)[2:]; len(left) != 0 || !m.Dropped() {
						t.Errorf("left %v, dropped %t; want no event, and the loss reported", left, m.Dropped())
					}

					// A timely copy on any device shows that the connection has caught up.
					commit("1002 DELIVERED " + call + "1 1002")
					arrive(m, "1002 DELIVERED 9001 1002", false)
					arrive(m, "1000 DELIVERED 902 1000", false)
					if left := m.Left(false)[2:]; len(left) != 1 || words(left[0]) != "1000 DELIVERED 902 1000" {
						t.Errorf("left %v, want only the new call's Delivered", left)
					}
				})
			})
		}
	}
}
