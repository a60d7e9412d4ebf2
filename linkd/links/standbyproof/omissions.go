package standbyproof

import (
	"context"
	"errors"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// A CSTA server can omit a link's events and go on responding. Only a hot standby sees that. While the Raft log
// receives no event, the standby has the leader leave that link, and its backlog loses nothing. If the log goes on
// without the events, it reports their loss.
//
// A probe through the active link precedes each report. Its commit shows that the switch responds, that the leader
// reads its link, and that this node is not behind.

const (
	// LeaveAfter is the least time for which the active link may lack a covering standby's events.
	LeaveAfter = 1500 * time.Millisecond
	// LeaveLateAfter applies instead if leaving could be a gap, or a needless change.
	LeaveLateAfter = 15 * time.Second
	// lagMargin is added to the monitors' lag.
	lagMargin = time.Second
	// differingDevices replaces anchor.OmittedDevices between links whose events differ.
	differingDevices = 3
	// commitMargin is the age from which an event without a copy is worth a probe.
	commitMargin = 250 * time.Millisecond
	// omissionPoll is the period of the checks while there are omissions, and reportGap follows a report.
	omissionPoll, reportGap = 125 * time.Millisecond, time.Second
)

// watchOmissions runs while the connection stands by, and then until its omissions are committed or reported.
func (a *anchors) watchOmissions(standing context.Context) {
	node := a.link.Reporter.Context()
	isEmpty := func() (empty bool) {
		a.withOmissions(func(o *anchor.Omissions) { empty = o.Empty() })
		return empty
	}
	for standing.Err() == nil {
		if isEmpty() {
			select {
			case <-a.omitted:
			case <-standing.Done():
			}
		}
		clock.Sleep(standing, omissionPoll)
		a.checkOmissions(standing, true)
	}
	a.noteClosing()
	a.withOmissions((*anchor.Omissions).Detach)
	for node.Err() == nil && !isEmpty() {
		a.checkOmissions(node, false)
		clock.Sleep(node, omissionPoll)
	}
}

func (a *anchors) withOmissions(f func(*anchor.Omissions)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f(&a.omissions)
}

// wakeIfOmitted follows each addition to the buffer. The caller holds mu.
func (a *anchors) wakeIfOmitted() {
	if !a.omissions.Empty() {
		a.omitted.Raise()
	}
}

// checkOmissions takes the step that is due. hasBuffer is false once the connection has closed or is active.
func (a *anchors) checkOmissions(ctx context.Context, hasBuffer bool) {
	v := a.link.View()
	overdueBefore := time.Now().Add(-max(anchor.MaxLag, a.link.lag(v)+lagMargin))
	if lateLink(v, a.link.Switch) != "" {
		overdueBefore = time.Now().Add(-LeaveLateAfter)
	}
	var silent int
	var respondedAt time.Time
	var hasOverdue bool
	a.withOmissions(func(o *anchor.Omissions) {
		if v.Level() < fsm.LevelStoppedLinks {
			o.Forget()
		}
		o.DropUnmonitored(v, a.link.Switch)
		silent, respondedAt = o.Silence(time.Now().Add(-commitMargin))
		hasOverdue = o.HasOverdue(overdueBefore)
	})
	switch {
	case hasOverdue && silent < anchor.OmittedDevices: // otherwise a backlog may yet bring them
		a.reviewOverdue(ctx, overdueBefore, hasBuffer)
	case silent == 0:
	case respondedAt.IsZero():
		a.awaitFirstResponse(ctx)
	case a.isDueToLeave(v, silent, time.Since(respondedAt)+commitMargin, hasBuffer):
		a.reportSilence(ctx, respondedAt)
	}
}

// probeActive reports whether a probe of the active link has been committed. If not, it pauses.
func (a *anchors) probeActive(ctx context.Context) bool {
	var r *anchor.Round
	a.withOmissions(func(o *anchor.Omissions) { r = o.BeginProbe() })
	if probe := a.link.ActiveProber(); probe != nil && ctx.Err() == nil && probe(ctx, r) {
		return true
	}
	clock.Sleep(ctx, commitMargin)
	return false
}

// awaitFirstResponse starts the wait for the active link. A switch that has paused gets all of it after resuming.
func (a *anchors) awaitFirstResponse(ctx context.Context) {
	before := time.Now().Add(-commitMargin)
	if !a.probeActive(ctx) {
		return
	}
	a.withOmissions(func(o *anchor.Omissions) {
		if silent, _ := o.Silence(before); silent > 0 {
			o.SetResponded(time.Now())
		}
	})
}

// isDueToLeave reports whether the active link must be left, after it has lacked some devices' events for a time.
func (a *anchors) isDueToLeave(v *fsm.State, devices int, lacked time.Duration, hasBuffer bool) bool {
	differ := false
	a.withOmissions(func(o *anchor.Omissions) { differ = o.LinksDiffer() })
	switch {
	case devices < anchor.OmittedDevices, differ && devices < differingDevices:
		return false
	case lacked >= LeaveLateAfter:
		return true
	case differ, !hasBuffer, !a.link.Reporter.CanLead(v), lateLink(v, a.link.Switch) != "":
		return false
	case lacked < max(LeaveAfter, a.link.lag(v)+lagMargin):
		return false
	}
	a.beforeClaim((*anchor.Buffer).AssumeStopped)
	return a.Continues(v)
}

// reportSilence reports the active link, unless the Raft log receives an event before a further probe.
func (a *anchors) reportSilence(ctx context.Context, respondedAt time.Time) {
	sw, _ := a.link.View().Switch(a.link.Switch)
	if !a.probeActive(ctx) {
		return
	}
	continues := false
	a.withOmissions(func(o *anchor.Omissions) {
		_, now := o.Silence(time.Now())
		continues = now.Equal(respondedAt)
	})
	if continues {
		a.link.Reporter.ReportMissedEvents(ctx, sw.GetEpoch())
		clock.Sleep(ctx, reportGap)
	}
}

// reviewOverdue reports a loss if the overdue omissions prove one. Without a buffer, any device may be affected.
func (a *anchors) reviewOverdue(ctx context.Context, before time.Time, hasBuffer bool) {
	if !a.probeActive(ctx) {
		return
	}
	finding, v := placement.Finding{Switch: a.link.Switch}, a.link.View()
	a.withOmissions(func(o *anchor.Omissions) {
		var since time.Time
		if since, finding.Lost = o.Review(before); finding.Lost && hasBuffer && !a.claimed {
			finding.Devices = a.buffer.Affected(v, since)
		}
	})
	if len(finding.Devices) > anchor.MaxExcept {
		finding.Devices = nil
	}
	if finding.Lost {
		a.link.Reporter.Report(ctx, finding)
		clock.Sleep(ctx, reportGap)
	}
}

// noteClosing takes a link that fails while it owes copies for one that has omitted them.
func (a *anchors) noteClosing() {
	var owed []string
	a.beforeClaim(func(b *anchor.Buffer) { owed, _ = b.Missing() })
	if len(owed) == 0 {
		return
	}
	if err := a.link.Conn.Err(); err != nil && !errors.Is(err, driver.ErrClosed) {
		a.noteOwnOmission(a.link.View())
	}
}

// noteOwnOmission notes that this connection has missed events. If its link was left for that, it was not only late.
func (a *anchors) noteOwnOmission(v *fsm.State) {
	if lateLink(v, a.link.Switch) == a.link.Name {
		a.report(placement.Finding{Switch: a.link.Switch, Omits: a.link.Name})
	}
}

// report sends a finding in the background.
func (a *anchors) report(f placement.Finding) {
	if r := a.link.Reporter; r != nil {
		a.link.Go(func() { r.Report(r.Context(), f) })
	}
}
