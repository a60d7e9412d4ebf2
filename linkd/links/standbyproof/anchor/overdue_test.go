package anchor_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

func TestOnlyOverdueCopiesRemoveCover(t *testing.T) {
	const ready = "1000 AGENT_READY"
	events := []string{ready, ready, ready, "1001 AGENT_READY"}
	for name, tc := range map[string]struct {
		logged, arrived int
		probeAfter      time.Duration
		covered         int
	}{
		"a quiet night":         {0, 0, time.Hour, 2},
		"a lagging monitor":     {3, 0, anchor.MaxLag - 1, 2},
		"its own backlog":       {3, 3, time.Minute, 2},
		"one missing copy":      {1, 0, anchor.MaxLag, 1},
		"the last copy missing": {3, 2, anchor.MaxLag, 1},
		"no events at all":      {4, 0, anchor.MaxLag, 0},
		"no events of a device": {3, 0, anchor.MaxLag, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newStandby(t, "b")
			s.rounds(2 * anchor.MaxLag)
			s.log(events[:tc.logged]...)
			time.Sleep(tc.probeAfter)
			sent := time.Now()
			time.Sleep(time.Minute) // until its response is read
			s.own(events[:tc.arrived]...)
			s.DropOverdue(sent)
			s.rounds(2 * anchor.MaxLag)
			if covered, _ := s.Coverage(s.v); covered != tc.covered || s.Eventless(s.v) != (covered == 0) {
				t.Errorf("%s: %d devices covered, want %d; eventless: %t", name, covered, tc.covered, s.Eventless(s.v))
			}
			s.own(ready)
			s.log(ready)
			s.rounds(2 * anchor.MaxLag)
			if !s.Covers(s.v) {
				t.Errorf("%s: an event has not restored the cover", name)
			}
		})
	}
}

func TestRoundsWithASilentActiveLinkDropNoEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStandby(t, "b")
		s.rounds(time.Second) // the anchors are provisional
		s.own("1000 DELIVERED 7")
		s.rounds(3 * anchor.MaxLag)
		if backlog, gaps := s.claim(); len(backlog) != 1 || len(gaps) != 2 {
			t.Errorf("backlog %v and gaps %v, want the event and a gap for both devices", backlog, gaps)
		}
	})
}

// withOverdueCopies returns an anchored standby that has missed two events of device 1000.
func withOverdueCopies(t *testing.T) *standby {
	s := newStandby(t, "b")
	s.rounds(2 * anchor.MaxLag)
	s.log("1000 AGENT_READY", "1000 AGENT_BUSY")
	time.Sleep(anchor.MaxLag)
	s.DropOverdue(time.Now())
	return s
}

func TestOverdueCopiesThatStillArriveAreAReportedGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withOverdueCopies(t)
		s.own("1000 AGENT_READY")
		s.rounds(time.Second)
		if _, gaps := s.claim(); !slices.Equal(gaps, []string{"1000"}) {
			t.Errorf("gaps %v, although the second copy would be a duplicate", gaps)
		}
	})
}

func TestQuietDeviceRegainsItsCover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withOverdueCopies(t)
		time.Sleep(time.Minute)
		s.Sweep(s.v)
		s.rounds(2 * anchor.MaxLag)
		if !s.Covers(s.v) {
			t.Error("the device is not covered a minute after its last missing copy")
		}
	})
}

func TestDiscardedCopiesAreNotOverdue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		events := []string{"1000 AGENT_READY", "1001 AGENT_READY", "1000 AGENT_BUSY"}
		s := newStandby(t, "b")
		s.rounds(2 * anchor.MaxLag)
		s.log(events...)
		s.Forget()
		s.rounds(0)
		s.log(events...)
		time.Sleep(anchor.MaxLag)
		if s.AwaitsCopy() {
			t.Error("the standby awaits copies that it may have discarded")
		}
	})
}
