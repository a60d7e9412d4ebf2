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
			for _, unread := range []bool{false, true} {
				t.Run(fmt.Sprint(name, " on ", link, ", unread ", unread), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) { overdueCopies(t, link, call, unread, discard) })
				})
			}
		}
	}
}

func overdueCopies(t *testing.T, link, call string, unread bool, discard func(m *Mirror, commit func())) {
	m := New("ours", 1000)
	m.Watched("1000", 1)
	m.Keep(monitorUp("1000"))
	time.Sleep(2 * Quiet)
	tooEarly := time.Now().Add(-time.Millisecond)
	discard(m, func() {
		for _, event := range []string{"DELIVERED", "ESTABLISHED"} {
			f := fact("1000 " + event + " " + call + " 1000")
			f.Link, f.Epoch = link, 1
			m.Commit(f)
		}
	})
	if link == "theirs" {
		time.Sleep(2 * Quiet)
		m.Sweep() // credits of a call whose ID is not paired yet are kept until then
	}
	m.Probed(tooEarly)
	arrive(m, "1000 DELIVERED 900 1000", unread)
	arrive(m, "1000 ESTABLISHED 900 1000", unread)
	m.Probed(time.Now())
	if left := m.Left(false)[1:]; len(left) != 0 || !m.Dropped() {
		t.Errorf("left %v, dropped %t; want no event, and the loss reported", left, m.Dropped())
	}
	m.Probed(time.Now())
	arrive(m, "1000 DELIVERED 902 1000", unread)
	if left := m.Left(false)[1:]; len(left) != 1 || words(left[0]) != "1000 DELIVERED 902 1000" {
		t.Errorf("left %v after a probe, want only the new call's Delivered", left)
	}
}
