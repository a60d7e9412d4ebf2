package failoverlog

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/transport/api/apipb"
)

// LinkReleased is the stored reason for the end of an active link that has not failed.
const LinkReleased = "the leader released the link"

// CountGaps gives a term's claims the devices of the gaps that the state lists for that term. Until the resync
// has listed one, a claim keeps its own estimate.
func CountGaps(v *fsm.State, term uint64, claims []*apipb.FailoverGap) {
	for _, claim := range claims {
		for _, g := range v.Gaps(claim.Switch) {
			if includes(g, term) {
				claim.Devices = uint64(g.Devices)
			}
		}
	}
}

func includes(g *fsmpb.Outage, term uint64) bool { return g.FirstTerm <= term && term <= g.LastTerm }

// Gaps returns the gaps of all switches, oldest first. The history of failovers refines their causes.
func Gaps(v *fsm.State, history []*apipb.PastFailover) (all []*apipb.GapInfo) {
	for sw := range v.Switches() {
		for _, g := range v.Gaps(sw.Name) {
			devices := uint64(g.Devices)
			if g.ToMs == 0 && !sw.LinkUp { // only the next link counts them
				devices = uint64(v.Demand(sw.Name).Count)
			}
			all = append(all, &apipb.GapInfo{Switch: sw.Name, FromMs: g.FromMs, ToMs: g.ToMs, Cause: causeOf(g, history), Detail: g.Detail, Devices: devices})
		}
		for _, g := range v.LocalGaps(sw.Name) {
			all = append(all, &apipb.GapInfo{Switch: sw.Name, FromMs: g.FromMs, ToMs: g.ToMs, Cause: g.Cause, Detail: g.Detail, Devices: uint64(g.Devices), Local: true})
		}
	}
	slices.SortStableFunc(all, func(a, b *apipb.GapInfo) int { return cmp.Compare(a.FromMs, b.FromMs) })
	return all
}

// causeOf names a failover's gap after its first failover, or after a later time without a leader: a
// shutdown of all nodes begins with a switchover. If leadership has moved because of a failed link, that link is
// the cause.
func causeOf(g *fsmpb.Outage, history []*apipb.PastFailover) string {
	if g.Cause != fsm.GapOfFailover {
		return g.Cause
	}
	var kind string
	for _, f := range history {
		if includes(g, f.Term) && (kind == "" || f.Kind == string(failover.Start)) {
			kind = f.Kind
		}
	}
	linkFailed := g.Detail != "" && g.Detail != LinkReleased
	if kind == string(failover.Planned) && linkFailed {
		return "no_link"
	}
	return cmp.Or(kind, g.Cause)
}
