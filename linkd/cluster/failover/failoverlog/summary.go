package failoverlog

import (
	"time"

	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Span is how long a failover is measured after the election. A switch that is claimed later had an outage of its own.
const Span = time.Minute

// formingTerm is the Raft term of a new cluster's first election.
const formingTerm = 2

// Summarise returns the history entries of a node's traces.
func Summarise(node string, traces []failover.Trace) (all []*apipb.PastFailover) {
	for _, t := range traces {
		if t.Kind != failover.Start || t.Term > formingTerm {
			all = append(all, summary(node, t))
		}
	}
	return all
}

func summary(node string, t failover.Trace) *apipb.PastFailover {
	began := t.Marks[0].At
	f := &apipb.PastFailover{Node: node, Term: t.Term, Kind: string(t.Kind), BeganMs: began.UnixMilli(), Previous: t.Previous}
	var pause time.Duration
	for _, g := range t.Gaps {
		f.Gaps = append(f.Gaps, &apipb.FailoverGap{Switch: g.Switch, Devices: uint64(g.Devices)})
		pause = max(pause, pauseOf(t, g))
	}
	switch {
	case t.Marks[0].Step == failover.Elected: // the trace does not show since when there was no leader
	case len(t.Gaps) > 0:
		f.PauseUs = pause.Microseconds()
	case !t.Succeeded.IsZero() && t.Succeeded.Sub(t.ElectedAt()) <= Span:
		f.PassedOnUs = t.Succeeded.Sub(began).Microseconds()
	}
	return f
}

// pauseOf returns when a switch's events resumed: with the claim, or after a gap with the new monitors. The
// events of a link that was read until the claim have only waited for the new leader's Raft log.
func pauseOf(t failover.Trace, g failover.Gap) (pause time.Duration) {
	var applied time.Duration
	end := t.ElectedAt().Add(Span)
	for _, m := range t.Marks {
		switch after := m.At.Sub(t.Marks[0].At); {
		case m.Step == failover.Applied:
			applied = after
		case m.Switch != g.Switch || m.At.After(end):
		case m.Step == failover.Overlapped && pause == 0:
			return applied
		case m.Step == failover.Claimed, m.Step == failover.Normal && g.Devices > 0:
			pause = after
		}
	}
	return pause
}
