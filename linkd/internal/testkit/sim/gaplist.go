package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	streams "github.com/holdline/holdline/linkd/internal/testkit/oracle"
	"google.golang.org/protobuf/proto"
)

// checkedGaps is the cluster's record of losses at the last check.
type checkedGaps struct {
	gaps  []*fsmpb.Outage
	alarm uint64 // the last loss of the T-Server alone
	feed  fsm.Position
}

// newGaps returns the gaps that have been listed or extended since the last check.
func (d *domain) newGaps(v *fsm.State) []*fsmpb.Outage {
	return slices.DeleteFunc(slices.Clone(v.Gaps(d.name)), func(g *fsmpb.Outage) bool {
		return slices.ContainsFunc(d.checked.gaps, func(old *fsmpb.Outage) bool { return proto.Equal(old, g) })
	})
}

func lastClientLoss(v *fsm.State) (id uint64) {
	for a := range v.Alarms() {
		if a.Name == fsm.ClientLostEvents && a.Object == "tserver" {
			id = a.Id
		}
	}
	return id
}

// listed returns oracle.Promise.Listed. A gap starts at an event's receipt, when later ones may have left the switch.
func (d *domain) listed(v *fsm.State, want *expectation) func(time.Time) bool {
	gaps := d.newGaps(v)
	hasOwnLoss := lastClientLoss(v) != d.checked.alarm
	hasWrongTimes := len(gaps) > 0 && want.episode.has(ClockStep)
	return func(sent time.Time) bool {
		return hasOwnLoss || hasWrongTimes || slices.ContainsFunc(gaps, func(g *fsmpb.Outage) bool {
			return g.FromMs <= sent.Add(inFlight+want.episode.heldFor()).UnixMilli() && (g.ToMs == 0 || sent.Add(-inFlight).UnixMilli() <= g.ToMs)
		})
	}
}

// gapDisagreement says why the list of gaps is not that of a whole cluster.
func (d *domain) gapDisagreement(v *fsm.State) string {
	gaps := d.newGaps(v)
	switch {
	case slices.ContainsFunc(gaps, func(g *fsmpb.Outage) bool { return g.ToMs == 0 || g.Provisional }):
		return "a gap has not ended: " + d.describeGaps(v)
	case len(gaps) > 0 && !d.reportedLoss(v):
		return "no loss was reported, but " + d.describeGaps(v)
	}
	return ""
}

// reportedLoss reports whether the feed has had messagesLost since the last check, or an island has reset it.
func (d *domain) reportedLoss(v *fsm.State) (reported bool) {
	err := v.Feed().After(d.checked.feed, func(r *fsm.Record) bool {
		reported = r.Switch == d.name && r.GetStatus().GetStatus() == fsm.StatusMessagesLost
		return !reported
	})
	return reported || err != nil || d.w.oracle.islands.Load()
}

// checkGaps requires a record of each messagesLost in a settled episode, and starts the next.
func (d *domain) checkGaps(v *fsm.State, verdict streams.Verdict) {
	gaps := d.newGaps(v)
	if verdict.Notices > 0 && len(gaps) == 0 && lastClientLoss(v) == d.checked.alarm {
		d.w.fail("the client of %s received messagesLost, but the cluster has recorded neither a gap nor its loss", d.name)
	}
	d.w.count(func(r *Result) { r.Gaps += len(gaps) })
	d.checked = checkedGaps{v.Gaps(d.name), lastClientLoss(v), v.Feed().Last()}
}

func (d *domain) describeGaps(v *fsm.State) string {
	seconds := func(ms int64) float64 { return time.UnixMilli(ms).Sub(d.w.began).Seconds() }
	var all []string
	for _, g := range d.newGaps(v) {
		all = append(all, fmt.Sprintf("%.3f to %.3f, %d devices: %s %s", seconds(g.FromMs), max(0, seconds(g.ToMs)), g.Devices, g.Cause, g.Detail))
	}
	return fmt.Sprintf("the new gaps of %s are %q", d.name, all)
}
