package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	streams "github.com/holdline/holdline/linkd/testkit/oracle"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
	"google.golang.org/protobuf/proto"
)

const (
	// quietBefore bounds the time from the last call event to a fault. The traffic pauses between two episodes.
	quietBefore = 10 * time.Second
	// reportLag bounds the time between a device's report in the feed and the end of its gap.
	reportLag = 2 * time.Second
)

// lossRecord is what the cluster has admitted about a switch since the last check.
type lossRecord struct {
	gaps    []*fsmpb.Outage // that were listed or extended
	reports []gapReport
	// feedIsWhole is false if the feed has dropped records, or an island has replaced it. So it is after a restart
	// of the island's node: the feed reports no gap of a device whose monitors have ended with their sessions.
	feedIsWhole bool
	ownLoss     time.Time // when the T-Server alone lost events; zero if it did not
}

// gapReport is a messagesLost in the feed.
type gapReport struct {
	device string // empty: all
	at     time.Time
}

// checkedLosses is the cluster's state at the last check.
type checkedLosses struct {
	gaps  []*fsmpb.Outage
	alarm uint64 // the last loss of the T-Server alone
	feed  fsm.Position
}

// readLosses brings domain.losses up to date.
func (d *domain) readLosses(v *fsm.State) {
	var l lossRecord
	l.gaps = slices.DeleteFunc(slices.Clone(v.Gaps(d.name)), func(g *fsmpb.Outage) bool {
		return slices.ContainsFunc(d.checked.gaps, func(old *fsmpb.Outage) bool { return proto.Equal(old, g) })
	})
	err := v.Feed().After(d.checked.feed, func(r *fsm.Record) bool {
		if s := r.GetStatus(); r.Switch == d.name && s.GetStatus() == fsm.StatusMessagesLost {
			l.reports = append(l.reports, gapReport{s.Device, time.UnixMilli(r.TimeMs + r.WallOffsetMs)})
		}
		return true
	})
	l.feedIsWhole = err == nil && !d.w.islandFormed.Load() && !d.w.islandRestarted.Load()
	if a := lastClientLoss(v); a.GetId() != d.checked.alarm {
		l.ownLoss = time.UnixMilli(a.GetRaisedMs())
	}
	d.losses = l
}

func lastClientLoss(v *fsm.State) (last *fsmpb.Alarm) {
	for a := range v.Alarms() {
		if a.Name == fsm.ClientLostEvents && a.Object == "tserver" {
			last = a
		}
	}
	return last
}

// listedGaps gives each gap its devices. The list only counts them, so they are those that the feed has
// reported during the gap. A gap of all devices that runs into the next one is reported with that.
func (d *domain) listedGaps() (all streams.Gaps) {
	for i, g := range d.losses.gaps {
		listed := streams.Gap{From: time.UnixMilli(g.FromMs), To: time.UnixMilli(g.ToMs)}
		for _, device := range d.monitored {
			if !d.losses.feedIsWhole || d.losses.isReported(d.dn(device), i, d.lastOfRun(i)) {
				listed.Devices = append(listed.Devices, device)
			}
		}
		all = append(all, listed)
	}
	return all
}

// lastOfRun returns the index of the gap that ends an unbroken run, in which all earlier gaps count all devices.
func (d *domain) lastOfRun(first int) int {
	gaps, last := d.losses.gaps, first
	for last+1 < len(gaps) && gaps[last].ToMs == gaps[last+1].FromMs && int(gaps[last].Devices) >= len(d.monitored) {
		last++
	}
	return last
}

// isReported reports whether the feed has a device's report between the start of one gap and the end of another.
func (l lossRecord) isReported(device string, first, last int) bool {
	isOpenEnded := last == len(l.gaps)-1
	return slices.ContainsFunc(l.reports, func(r gapReport) bool {
		isInGap := r.at.UnixMilli() >= l.gaps[first].FromMs && (isOpenEnded || r.at.Add(-reportLag).UnixMilli() <= l.gaps[last].ToMs)
		return isInGap && (r.device == "" || r.device == device)
	})
}

// gapDisagreement says why the list of gaps is not that of a whole cluster.
func (d *domain) gapDisagreement() string {
	l := d.losses
	switch {
	case slices.ContainsFunc(l.gaps, func(g *fsmpb.Outage) bool { return g.ToMs == 0 || g.Provisional }):
		return "a gap has not ended: " + d.describeGaps()
	case len(l.gaps) > 0 && len(l.reports) == 0 && l.feedIsWhole:
		return "no loss was reported, but " + d.describeGaps()
	}
	return ""
}

// checkGaps requires a record of each messagesLost in a settled episode, and that each gap is allowed and no
// longer than its cause.
func (d *domain) checkGaps(ep *episodeRun, verdict streams.Verdict) {
	l, terms := d.losses, d.terms(ep, conduct{})
	if verdict.Notices > 0 && len(l.gaps) == 0 && l.ownLoss.IsZero() {
		d.w.fail("the client of %s received messagesLost, but the cluster has recorded neither a gap nor its loss", d.name)
	}
	if len(l.gaps) > 0 && !terms.Excuses(promise.Deviation{Check: promise.NoLoss, Subject: listedGap}) {
		d.w.fail("a gap was listed under the promise: %s", d.describeGaps())
	}
	for _, g := range l.gaps {
		if excess := d.excessOf(g, ep); excess > 0 && !terms.Excuses(promise.Deviation{Check: promise.ShortGap, By: excess}) {
			d.w.fail("a gap is %s longer than its cause: %s", excess, d.describeGaps())
		}
	}
	d.w.count(func(r *Result) { r.Gaps += len(l.gaps) })
}

// excessOf returns how far a gap reaches beyond the last calls before the episode, and beyond the last report.
func (d *domain) excessOf(g *fsmpb.Outage, ep *episodeRun) (excess time.Duration) {
	continues := slices.ContainsFunc(d.checked.gaps, func(old *fsmpb.Outage) bool { return old.FromMs == g.FromMs })
	if !continues {
		excess = max(0, ep.began.Add(-quietBefore).Sub(time.UnixMilli(g.FromMs)))
	}
	if reports := d.losses.reports; d.losses.feedIsWhole && len(reports) > 0 {
		excess += max(0, time.UnixMilli(g.ToMs).Sub(reports[len(reports)-1].at)-reportLag)
	}
	return excess
}

// acceptLosses starts the next episode's record.
func (d *domain) acceptLosses(v *fsm.State) {
	d.checked = checkedLosses{v.Gaps(d.name), lastClientLoss(v).GetId(), v.Feed().Last()}
	d.losses = lossRecord{}
}

func (d *domain) describeGaps() string {
	seconds := func(t time.Time) float64 { return max(0, t.Sub(d.w.began).Seconds()) }
	var all []string
	for i, listed := range d.listedGaps() {
		g := d.losses.gaps[i]
		all = append(all, fmt.Sprintf("%.3f to %.3f, %d devices %v: %s %s", seconds(listed.From), seconds(listed.To), g.Devices, listed.Devices, g.Cause, g.Detail))
	}
	return fmt.Sprintf("the new gaps of %s are [%s]", d.name, strings.Join(all, "; "))
}

func (w *world) describeGaps() string {
	var all []string
	for _, d := range w.domains {
		all = append(all, d.describeGaps())
	}
	return strings.Join(all, "\n")
}
