package alarms

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
)

// shortestOutage is the time without an active link from which an alarm is raised. A change of link takes less.
const shortestOutage = 2 * time.Second

// outages has the log time at which each switch without an active link lost it.
type outages map[string]int64

// reportShortOutages raises an alarm after each outage that has ended too soon to become one. Such an
// outage can lose events, and would otherwise be missing from the alarm history.
func (a *Alarms) reportShortOutages(ctx context.Context, term uint64, changed chan<- struct{}) {
	var before outages
	for wait(ctx, nil, shortestOutage) {
		v := a.o.Replica.View()
		a.publish(ctx, term, &fsmpb.ChangeAlarms{Raise: before.unreported(v)}, changed)
		before = outagesIn(v)
	}
}

// outagesIn omits new switches, which have never had a link.
func outagesIn(v *fsm.State) outages {
	all := make(outages)
	for sw := range v.Switches() {
		if sw.Epoch != 0 && !sw.LinkUp {
			all[sw.Name] = sw.SinceMs
		}
	}
	return all
}

// unreported returns an alarm for each of the outages that has ended in a later state, and has had none.
func (o outages) unreported(v *fsm.State) (alarms []*fsm.Alarm) {
	for sw := range v.Switches() {
		began, wasDown := o[sw.Name]
		if !wasDown || !sw.LinkUp {
			continue
		}
		link, _ := v.Link(sw.Link)
		lasted := time.Duration(link.GetSinceMs()-began) * time.Millisecond
		if lasted < shortestOutage || hasOutageAlarm(v, sw.Name) {
			continue
		}
		f := finding.SwitchImpaired.New(finding.Degraded, sw.Name, "the leader's node log has the cause",
			"switch %s had no active link for %s, so events may have been lost", sw.Name, lasted.Round(time.Second))
		alarms = append(alarms, alarmOf(f))
	}
	return alarms
}

func hasOutageAlarm(v *fsm.State, sw string) bool {
	name := finding.SwitchOutOfService.Name
	for a := range v.Alarms() {
		if a.ClearedMs == 0 && a.Name == name && a.Object == sw {
			return true
		}
	}
	return false
}
