package anchor_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

func TestClaimDropsTheOvertakenBacklogOfADeviceWithAGap(t *testing.T) {
	const held, busy, retrieved = "1000 HELD 1", "1000 AGENT_BUSY_EVENT", "1000 RETRIEVED 1"
	for name, c := range map[string]struct {
		monitorEnds bool          // that of 1000, on the active link
		pause       time.Duration // from the first events of 1000 to one of 1001
		other       string        // that event, which is committed
		want        []string
	}{
		"overtaken":             {true, time.Second, "1001 HELD 2", []string{busy, retrieved}},
		"within the lag":        {true, anchor.MinAgreement, "1001 HELD 2", []string{held, busy, retrieved}},
		"by an agent event":     {true, time.Second, "1001 AGENT_READY_EVENT", []string{held, busy, retrieved}},
		"the device has no gap": {false, time.Second, "1001 HELD 2", []string{held, busy, retrieved}},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newStandby(t, "b")
			s.rounds(2 * anchor.MaxLag)
			if c.monitorEnds {
				s.Commit(committed(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: "1000", Ended: true})))
			}
			s.own(held, busy)
			time.Sleep(c.pause)
			s.own(c.other, retrieved)
			s.log(c.other)
			if backlog, _ := s.claim(); !slices.Equal(backlog, c.want) {
				t.Errorf("%s: the backlog is %q, want %q", name, backlog, c.want)
			}
		})
	}
}
