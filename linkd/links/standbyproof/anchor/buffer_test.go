package anchor_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

const ready, notReady = "1000 AGENT_READY_EVENT", "1000 AGENT_NOT_READY_EVENT"

func TestClaim(t *testing.T) {
	both := []string{"1000", "1001"}
	for name, c := range map[string]struct {
		play          func(*standby)
		backlog, gaps []string
	}{
		"without a round every device has a gap": {func(s *standby) { s.own(ready) }, []string{ready}, both},
		"one round is not enough":                {func(s *standby) { s.rounds(0) }, nil, both},
		"silent devices are anchored": {func(s *standby) {
			s.rounds(anchor.MinAgreement)
			s.own(ready, "1001 DELIVERED 7", notReady)
			s.log(ready)
		}, []string{"1001 DELIVERED 7", notReady}, nil},
		"a guess commits no event twice": {func(s *standby) {
			s.log(notReady, ready)
			s.own(ready, "1000 DELIVERED 7")
		}, []string{"1000 DELIVERED 7"}, both},
		"a guess passes over an event that the log lacks": {func(s *standby) {
			s.own("1000 DELIVERED 7", notReady, "1000 CONNECTION_CLEARED 7", ready)
			s.log("1000 DELIVERED 7", "1000 CONNECTION_CLEARED 7")
		}, []string{ready}, both},
		"a cycle of events from before the monitor cancels nothing": {func(s *standby) {
			s.own(notReady, ready)
			r := s.Begin()
			time.Sleep(3 * time.Second) // the Raft log stalls
			s.log(notReady, ready, notReady, ready)
			s.Commit(probeFact(r.Number))
			s.Finish(r, s.v)
			s.rounds(anchor.MinAgreement)
			s.own(notReady)
		}, []string{notReady}, nil},
		"a lagging monitor of the active link loses nothing": {func(s *standby) {
			s.rounds(anchor.MaxLag)
			s.own("1000 DELIVERED 7", "1000 CONNECTION_CLEARED 7")
			s.rounds(time.Minute)
			s.own("1001 DELIVERED 8")
			s.log("1001 DELIVERED 8")
		}, []string{"1000 DELIVERED 7", "1000 CONNECTION_CLEARED 7"}, nil},
		"rounds that disagree leave a gap": {func(s *standby) {
			s.rounds(time.Second)
			s.own(ready)
			s.rounds(time.Second)
		}, []string{ready}, []string{"1000"}},
		"a device that is never silent is anchored by a call": {func(s *standby) {
			s.rounds(0)
			s.own("1000 QUEUED 7 555", "1000 DIVERTED 6")
			s.log("1000 QUEUED 7 555")
		}, []string{"1000 DIVERTED 6"}, []string{"1001"}},
		"events during a round are told apart by content": {func(s *standby) {
			for _, call := range []string{"7", "8"} {
				time.Sleep(anchor.MinAgreement)
				r := s.Begin()
				s.own("1000 DIVERTED "+call, "1000 FAILED "+call)
				s.log("1000 DIVERTED " + call)
				s.Commit(probeFact(r.Number))
				s.log("1000 FAILED " + call)
				s.Finish(r, s.v)
			}
			s.own(ready)
		}, []string{ready}, nil},
		"a pair that differs removes the anchor": {func(s *standby) {
			s.rounds(anchor.MaxLag)
			s.own("1000 CONNECTION_CLEARED 7")
			s.log("1000 CONNECTION_CLEARED 8")
		}, nil, []string{"1000"}},
		"the next rounds restore it": {func(s *standby) {
			s.rounds(anchor.MaxLag)
			s.log(ready, notReady)
			s.own(notReady)
			s.rounds(anchor.MinAgreement)
			s.own(ready)
		}, []string{ready}, nil},
		"a restarted monitor of the active link removes the anchor": {func(s *standby) {
			s.rounds(anchor.MaxLag)
			s.own(ready)
			s.Commit(committed(monitorUp("1000")))
		}, nil, []string{"1000"}},
		"a loss on the standby's link removes all anchors": {func(s *standby) {
			s.rounds(anchor.MaxLag)
			s.Add(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: fsm.StatusMessagesLost}}})
		}, nil, both},
		"a Raft snapshot removes all anchors": {func(s *standby) {
			s.rounds(anchor.MaxLag)
			s.Commit(nil)
		}, nil, both},
		"another standby's probe proves nothing": {func(s *standby) {
			for range 3 {
				r := s.Begin()
				s.Commit(probeFact(r.Number + 1))
				s.Finish(r, s.v)
				time.Sleep(time.Second)
			}
		}, nil, both},
		"a device that the active link does not monitor stays uncovered": {func(s *standby) {
			s.Add(monitorUp("1002"))
			s.rounds(anchor.MaxLag)
		}, nil, []string{"1002"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newStandby(t, "a")
				c.play(s)
				backlog, gaps := s.claim()
				if diff := cmp.Diff([][]string{c.backlog, c.gaps}, [][]string{backlog, gaps}); diff != "" {
					t.Errorf("backlog and gaps (-want +got):\n%s", diff)
				}
			})
		})
	}
}

func TestCopiesAreSkippedByCountAfterTheClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStandby(t, "a")
		s.rounds(anchor.MaxLag)
		s.log(ready, notReady, "1001 DELIVERED 7")
		s.claim()
		s.Fence()
		time.Sleep(time.Minute)
		var got []anchor.Verdict
		for _, e := range []string{ready, notReady, ready, "1001 ESTABLISHED 7"} {
			got = append(got, s.Judge(event(e)))
		}
		want := []anchor.Verdict{anchor.Skip, anchor.Skip, anchor.Commit, anchor.CommitAfterGap}
		if diff := cmp.Diff(want, got); diff != "" || !s.Drained() {
			t.Errorf("drained: %t; verdicts (-want +got):\n%s", s.Drained(), diff)
		}
	})
}

// The copies that were due may be among the events that the switch has lost.
func TestLossAfterTheClaimEndsSkipping(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStandby(t, "a")
		s.rounds(anchor.MaxLag)
		s.log(ready)
		s.claim()
		s.Fence()
		s.Judge(driver.ResyncFact("", "the switch did not respond to a keepalive"))
		time.Sleep(time.Hour) // the gap has been repaired and reported
		if s.Judge(event(ready)) == anchor.Skip {
			t.Error("a new event was skipped as the copy of one from before the loss")
		}
	})
}

// The lagging copy arrives while probe L waits for a leader, so that round cannot refute the offset.
func TestSlowRoundProvesNoAgreement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStandby(t, "a")
		s.log(ready)
		s.rounds(0)
		r := s.Begin()
		s.own(ready)
		time.Sleep(2 * anchor.MinAgreement)
		s.Commit(probeFact(r.Number))
		s.Finish(r, s.v)
		if backlog, gaps := s.claim(); len(backlog) > 0 && len(gaps) == 0 {
			t.Errorf("the copy %v is committed again, without a gap", backlog)
		}
	})
}

func TestCallIDsArePaired(t *testing.T) {
	for _, link := range []string{"a", "b"} { // on link a the switch counts per association
		synctest.Test(t, func(t *testing.T) {
			s := newStandby(t, link)
			s.rounds(anchor.MaxLag)
			s.own("1000 DELIVERED 1", "1000 CONNECTION_CLEARED 1", "1001 DELIVERED 2")
			s.log("1000 DELIVERED 7", "1000 CONNECTION_CLEARED 7", "1001 DELIVERED 7")
			h, _, _ := s.Inherit(s.v, s.sw)
			if own := s.Name("1001", &fsmpb.CallName{Link: "a", Call: "7", Epoch: 1}); own != "2" || h.NameEpoch != 0 || len(h.Except) > 0 {
				t.Errorf("link %s: the reused ID 7 is %q here, want 2; inheritance %v, want only the monitors", link, own, h)
			}
		})
	}
}

// A call that is silent while another link is briefly active still has its ID from before in the state.
func TestCallIDsOutliveAChangeOfTheActiveLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStandby(t, "b")
		s.rounds(anchor.MaxLag)
		s.own("1000 DELIVERED 1", "1001 DELIVERED 2", "1001 CONNECTION_CLEARED 2", "1001 DELIVERED 2")
		s.log("1000 DELIVERED 7", "1001 DELIVERED 8", "1001 CONNECTION_CLEARED 8")
		reuse := event("1001 DELIVERED 30")
		reuse.Link, reuse.Epoch = "c", 2
		s.Commit(reuse)
		got := []string{s.Name("1000", &fsmpb.CallName{Link: "a", Call: "7", Epoch: 1}), s.Name("1001", &fsmpb.CallName{Link: "a", Call: "8", Epoch: 1})}
		if diff := cmp.Diff([]string{"1", ""}, got); diff != "" {
			t.Errorf("IDs of the silent call and of the one whose ID was reused (-want +got):\n%s", diff)
		}
	})
}

// countingReader parses the texts of event.
type countingReader struct{ parsed int }

func (r *countingReader) Parse(_ string, text []byte) *fsmpb.Fact {
	r.parsed++
	return event(string(text))
}

func TestOnlyTheBacklogIsParsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, reader := newStandby(t, "a"), new(countingReader)
		s.rounds(anchor.MaxLag)
		for i, text := range []string{ready, notReady, "1000 DELIVERED 7"} {
			s.AddUnread(driver.RawEvent{Device: "1000", Sum: uint32(i + 1), Text: []byte(text), Parser: reader})
			if f := committed(event(text)); i < 2 {
				f.TextSum = uint32(i + 1)
				s.Commit(f)
			}
		}
		if backlog, _ := s.claim(); !cmp.Equal(backlog, []string{"1000 DELIVERED 7"}) || reader.parsed != 1 {
			t.Errorf("backlog %q after parsing %d events, want the Delivered and 1", backlog, reader.parsed)
		}
	})
}

// The active link's monitor lags, so the rounds agree although an event from before the standby's
// monitor is still to come.
func TestKnownLagDelaysCover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const lag = 3 * time.Second
		s := newStandby(t, "b")
		s.Buffer = anchor.New(s.sw, "b", 100, lag)
		s.Add(monitorUp("1000"))
		if s.rounds(lag - time.Second); s.Covered() != 0 {
			t.Error("the device is covered before the lag has passed")
		}
		if s.rounds(time.Second); s.Covered() != 1 {
			t.Error("the device is not covered after the lag")
		}
	})
}

// Placement needs them to prefer this standby to a new link, which has none of the events.
func TestUncommittedEventsAreReportedWithoutAnAnchor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStandby(t, "a")
		s.own("1000 DELIVERED 7")
		if s.log("1000 DELIVERED 7"); !s.Oldest().IsZero() {
			t.Error("a committed event counts as missing")
		}
		time.Sleep(time.Second)
		if s.own("1000 ESTABLISHED 7"); !s.Oldest().Equal(time.Now()) {
			t.Errorf("the oldest missing event is from %v, want %v", s.Oldest(), time.Now())
		}
	})
}
