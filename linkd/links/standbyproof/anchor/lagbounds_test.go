package anchor_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

func TestClaimWithAKnownLag(t *testing.T) {
	const lag, late = 1750 * time.Millisecond, 1500 * time.Millisecond
	const held, cleared = "1000 HELD 7", "1000 CONNECTION_CLEARED 7"
	for name, c := range map[string]struct {
		play                   func(*standby)
		backlog, gaps, skipped []string
	}{
		"the standby's monitor lags from its start": {play: func(s *standby) {
			s.rounds(0)
			s.log(held)
			s.rounds(late)
			s.own(held)
			s.rounds(late)
			s.log(cleared)
			s.rounds(late)
		}, skipped: []string{cleared}},
		"the active link's monitor lags": {play: func(s *standby) {
			s.rounds(lag)
			s.own(held)
			s.rounds(late)
		}, backlog: []string{held}},
		"a copy is always on its way": {play: func(s *standby) {
			s.own("1000 HELD 0")
			for call := range 20 {
				s.rounds(late / 2)
				s.own(fmt.Sprint("1000 HELD ", call+1))
				s.log(fmt.Sprint("1000 HELD ", call))
			}
		}, backlog: []string{"1000 HELD 20"}},
		"a copy is later than the lag": {play: func(s *standby) {
			s.rounds(lag)
			s.own(held)
			s.rounds(lag)
		}, backlog: []string{held}, gaps: []string{"1000"}},
		"a pair differs": {play: func(s *standby) {
			s.rounds(lag)
			s.own(held)
			s.log(cleared)
		}, backlog: []string{held}, gaps: []string{"1000"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newStandby(t, "a")
				s.Buffer = anchor.New(s.sw, "a", 100, lag)
				s.Add(monitorUp("1000"))
				c.play(s)
				backlog, gaps := s.claim()
				if diff := cmp.Diff([][]string{c.backlog, c.gaps}, [][]string{backlog, gaps}); diff != "" {
					t.Errorf("backlog and gaps (-want +got):\n%s", diff)
				}
				s.Fence()
				for _, e := range c.skipped {
					if s.Judge(event(e)) != anchor.Skip {
						t.Errorf("the late copy of %q is committed again", e)
					}
				}
			})
		})
	}
}

// A planned switchover waits only 3 s for anchors. A lag that needs no monitor_lag must not outlast that.
func TestShortLagDoesNotKeepADeviceUncovered(t *testing.T) {
	const held, retrieved = "1000 HELD 7", "1000 RETRIEVED 7"
	synctest.Test(t, func(t *testing.T) {
		s := newStandby(t, "a")
		s.rounds(0)
		s.log(held)
		s.rounds(0) // the standby's copy is on its way
		s.own(held)
		s.rounds(time.Second)
		s.own(retrieved)
		s.rounds(0)
		if s.Unsettled() {
			t.Error("a planned claim would still wait")
		}
		backlog, gaps := s.claim()
		if diff := cmp.Diff([][]string{{retrieved}, nil}, [][]string{backlog, gaps}); diff != "" {
			t.Errorf("backlog and gaps (-want +got):\n%s", diff)
		}
	})
}

func TestLongUndeclaredLagIsAReportedGap(t *testing.T) {
	const held, retrieved = "1000 HELD 7", "1000 RETRIEVED 7"
	for name, play := range map[string]func(*standby){
		"the standby's monitor lags": func(s *standby) {
			s.log(held)
			s.rounds(time.Second)
			s.own(held)
			s.rounds(750 * time.Millisecond)
		},
		"the active link's monitor lags": func(s *standby) {
			s.own("1001 AGENT_BUSY") // without any event, that link might have stopped before the standby's start
			s.log("1001 AGENT_BUSY")
			s.own(held)
			s.rounds(time.Second)
			s.own(retrieved)
			s.rounds(anchor.MinAgreement)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newStandby(t, "a")
			play(s)
			if _, gaps := s.claim(); !cmp.Equal(gaps, []string{"1000"}) {
				t.Errorf("%s: the gaps are %q, want one at 1000", name, gaps)
			}
		})
	}
}
