package oracle

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// reviewer has the arguments of one call of Judge.Review.
type reviewer struct {
	*Judge
	terms *promise.Terms
	gaps  Gaps
}

// review judges one reading of a monitor's events since the last check. completeness.go compares them with
// the switch's, listed.go with the gaps, and legality.go with each other.
type review struct {
	reviewer
	*monitor
	events    []receipt // all, without replays
	view      *view
	paired    pairing
	matches   map[*message]*message // the switch's event for a received one, where it is certain
	compared  int
	lost      bool
	problem   string // the first
	problemAt time.Time
}

func (r *review) fail(at time.Time, format string, args ...any) {
	if r.problem == "" {
		r.problem, r.problemAt = fmt.Sprintf(format, args...)+" at "+r.clock(at), at
	}
}

// excuses reports whether the terms allow a deviation of the monitor at a time.
func (r *review) excuses(check promise.Check, at time.Time) bool {
	return r.terms.Excuses(promise.Deviation{Check: check, Subject: r.view.device, At: at})
}

// bestReview reviews the most favourable reading of a monitor's replays. Identical events can make them ambiguous.
func (rv reviewer) bestReview(m *monitor, paired pairing) (best *review) {
	window := promise.ReplayTime + rv.terms.Slack(promise.ShortReplay)
	floor := func(connection int) time.Time { return replayFloor(rv.spans, connection, window) }
	for events := range withoutReplays(m.known, m.received, floor) {
		r := &review{reviewer: rv, monitor: m, events: events, view: m.belief.clone(), paired: maps.Clone(paired), matches: map[*message]*message{}}
		fresh := events[len(m.known):]
		// Holdline reports the service state of its own monitor, which the switch does not send.
		r.checkCompleteness(slices.DeleteFunc(slices.Clone(fresh), func(e receipt) bool { return e.setting == service }))
		r.checkLegality(fresh)
		if r.problem == "" && !r.lost {
			return r
		}
		if best == nil || r.betterThan(best) {
			best = r
		}
	}
	return best
}

func (r *review) betterThan(o *review) bool {
	if r.problem == "" && o.problem == "" {
		return r.inStep() && !o.inStep()
	}
	return o.problem != "" && (r.problem == "" || r.problemAt.After(o.problemAt))
}

// inStep reports whether the events lead to the switch's state of the device.
func (r *review) inStep() bool {
	missing, stuck := difference(describe([]*view{r.truth}), describe([]*view{r.view}))
	return len(missing)+len(stuck) == 0
}

// reports returns the times of the messagesLost since the last check.
func (j *Judge) reports() []time.Time { return j.notices[j.checkedNotices:] }

// isNearReport reports whether the terms excuse a deviation from a check for its distance from a messagesLost.
// An event that starts a connection's replay may be as old as the last one of the connection before.
func (r *review) isNearReport(check promise.Check, at time.Time) bool {
	earliest := at
	if i := slices.IndexFunc(r.spans, func(s span) bool { return s.first.Equal(at) }); i > 0 {
		earliest = r.spans[i-1].last
	}
	return slices.ContainsFunc(r.reports(), func(report time.Time) bool {
		return r.isWithinSlack(check, min(at.Sub(report).Abs(), earliest.Sub(report).Abs()))
	})
}

func (r *review) isWithinSlack(check promise.Check, distance time.Duration) bool {
	return distance < r.terms.Slack(check)
}
