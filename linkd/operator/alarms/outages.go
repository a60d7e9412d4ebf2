package alarms

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/finding"
)

// shortestOutage is the time without an active link from which a gap also raises switch_impaired.
const shortestOutage = 2 * time.Second

// shortOutages returns switch_impaired for each newly reported gap whose outage has ended too soon for
// switch_out_of_service. Monitoring that was set up before events_lost existed relies on it.
func shortOutages(v *fsm.State, raised []*fsm.Alarm, active map[subject]string) (alarms []*fsm.Alarm) {
	for _, a := range raised {
		if a.Name != finding.EventsLost.Name || active[subject{finding.SwitchOutOfService.Name, a.Object}] != "" {
			continue
		}
		if lasted := lastOutage(v, a.Object); lasted >= shortestOutage {
			f := finding.SwitchImpaired.New(finding.Degraded, a.Object, "the leader's node log has the cause",
				"switch %s had no active link for up to %s, so events may have been lost", a.Object, lasted.Round(time.Second))
			alarms = append(alarms, alarmOf(f))
		}
	}
	return alarms
}

// lastOutage returns the time from the start of a switch's last gap to the claim of its link. That is 0 if no
// link was lost, or none is back.
func lastOutage(v *fsm.State, name string) time.Duration {
	sw, _ := v.Switch(name)
	gaps := v.Gaps(name)
	if !sw.GetLinkUp() || len(gaps) == 0 {
		return 0
	}
	last := gaps[len(gaps)-1]
	if last.Detail == "" { // a lost link gives its reason, also if leadership has moved
		return 0
	}
	link, _ := v.Link(sw.Link)
	return time.Duration(max(v.WallMS(link.GetSinceMs())-last.FromMs, 0)) * time.Millisecond
}
