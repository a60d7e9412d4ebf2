package anchor_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// Device 1001 is silent, but may have had events between the active link's last one and the standby's start.
func TestStandbyCoversNothingIfTheActiveLinkStoppedBeforeItsStart(t *testing.T) {
	for name, c := range map[string]struct {
		before, after []string // the active link's events around the standby's own
		wantGaps      []string
	}{
		"stopped before the start": {wantGaps: []string{"1000", "1001"}},
		"stopped after the start":  {before: []string{"1000 HELD 1"}, wantGaps: []string{"1000"}},
		"only late":                {after: []string{"1000 RETRIEVED 1", "1000 AGENT_BUSY"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newStandby(t, "b")
			s.own(c.before...)
			s.log(c.before...)
			s.rounds(4 * time.Second)
			s.own("1000 RETRIEVED 1", "1000 AGENT_BUSY")
			s.rounds(6 * time.Second)
			s.log(c.after...)
			s.rounds(7 * time.Second)
			if _, gaps := s.claim(); !slices.Equal(gaps, c.wantGaps) {
				t.Errorf("%s: the devices %v have a gap, want %v", name, gaps, c.wantGaps)
			}
		})
	}
}

// The active link is lost soon after it has stopped, and the standby has started in between.
func TestYoungStandbyCoversNothingIfTheActiveLinkHasOnlyMissedEvents(t *testing.T) {
	for name, c := range map[string]struct {
		before   []string // the events of both links
		after    []string // the active link's events after the standby's own
		missed   time.Duration
		wantGaps []string
	}{
		"no event since the start": {missed: 750 * time.Millisecond, wantGaps: []string{"1000", "1001"}},
		"an event since the start": {before: []string{"1000 HELD 1"}, missed: 750 * time.Millisecond},
		"lost within the lag":      {wantGaps: []string{"1000"}},
		"only late":                {missed: 750 * time.Millisecond, after: []string{"1000 RETRIEVED 1"}, wantGaps: []string{"1000"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newStandby(t, "b")
			s.own(c.before...)
			s.log(c.before...)
			s.rounds(2 * time.Second)
			s.own("1000 RETRIEVED 1")
			s.rounds(c.missed)
			s.log(c.after...)
			if _, gaps := s.claim(); !slices.Equal(gaps, c.wantGaps) {
				t.Errorf("%s: the devices %v have a gap, want %v", name, gaps, c.wantGaps)
			}
		})
	}
}

// The anchors are not final yet, and the rounds after the stop contradict them.
func TestYoungStandbyKeepsItsCoverIfTheActiveLinkStops(t *testing.T) {
	for _, worked := range []time.Duration{time.Second, 4 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			s := newStandby(t, "b")
			s.rounds(worked)
			time.Sleep(time.Millisecond)
			s.own("1001 AGENT_BUSY")
			s.log("1001 AGENT_BUSY")
			missed := []string{"1000 HELD 1", "1000 RETRIEVED 1", "1000 CONNECTION_CLEARED 1"}
			for _, event := range missed {
				s.own(event)
				s.rounds(3 * time.Second)
			}
			if backlog, gaps := s.claim(); !slices.Equal(backlog, missed) || len(gaps) > 0 {
				t.Errorf("after %v: the backlog is %v and %v have a gap, want %v and no gap", worked, backlog, gaps, missed)
			}
		})
	}
}

// A quiet device has its first event between the standby's report and its claim.
func TestCoverLastsFromTheReportOfAStoppedLinkToTheClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStandby(t, "b")
		s.rounds(time.Second)
		time.Sleep(time.Millisecond)
		s.own("1000 AGENT_BUSY")
		s.log("1000 AGENT_BUSY")
		s.rounds(250 * time.Millisecond)
		missed := []string{"1000 HELD 1", "1001 HELD 2"}
		s.own(missed[0])
		s.rounds(1500 * time.Millisecond)
		s.AssumeStopped()
		s.own(missed[1])
		s.rounds(500 * time.Millisecond)
		if backlog, gaps := s.claim(); !slices.Equal(backlog, missed) || len(gaps) > 0 {
			t.Errorf("the backlog is %v and %v have a gap, want %v and no gap", backlog, gaps, missed)
		}
	})
}

// A new leader commits its backlog after the standby has received the first events that the active link lacks.
func TestLateLastCommitDoesNotHideAStoppedLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStandby(t, "b")
		s.rounds(6 * time.Second)
		s.own("1001 AGENT_BUSY", "1000 HELD 1")
		time.Sleep(time.Second)
		s.log("1001 AGENT_BUSY")
		time.Sleep(time.Second)
		if n := s.Unheard(time.Now()); n != 0 {
			t.Errorf("%d devices are unheard before any event has followed the last commit, want none", n)
		}
		s.own("1000 RETRIEVED 1")
		time.Sleep(time.Second)
		if n := s.Unheard(time.Now()); n != 1 {
			t.Errorf("%d devices are unheard, want 1", n)
		}
	})
}
