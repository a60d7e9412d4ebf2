package oracle

import (
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// Gap is a period for which the cluster admits that it may have lost events of some devices.
type Gap struct {
	From, To time.Time
	Devices  []string
}

// Gaps are the gaps that the cluster has listed since the last check.
type Gaps []Gap

// List reports whether an event that the switch has sent to a device may be lost.
func (gaps Gaps) List(device string, sent time.Time, terms *promise.Terms) bool {
	own := slices.DeleteFunc(slices.Clone(gaps), func(g Gap) bool { return !slices.Contains(g.Devices, device) })
	if slices.ContainsFunc(own, func(g Gap) bool { return !sent.Before(g.From) && !sent.After(g.To) }) {
		return true
	}
	for _, g := range own {
		miss := promise.Deviation{Check: promise.GapStartsInTime, Subject: device, At: sent, By: g.From.Sub(sent)}
		if sent.After(g.To) {
			miss.Check, miss.By = promise.GapEndsInTime, sent.Sub(g.To)
		}
		if terms.Excuses(miss) {
			return true
		}
	}
	return false
}

// checkListed requires the client to have every event that the switch has sent outside the device's gaps. A
// reconstructed event of the same type and subject passes for the switch's.
func (r *review) checkListed(required []*message, got []receipt) {
	got = slices.Clone(got)
	for _, e := range required {
		if r.gaps.List(r.view.device, e.at, r.terms) {
			continue
		}
		i := slices.IndexFunc(got, func(x receipt) bool { return x.summary() == e.summary() && !x.at.Before(e.at) })
		if i < 0 {
			r.fail(e.at, "an event was lost outside the listed gaps: %s", e)
			return
		}
		got = slices.Delete(got, i, i+1)
	}
}
