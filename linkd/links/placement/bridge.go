package placement

import (
	"slices"
	"time"
)

// A bridge directly reaches a member that the leader does not. A member behind a detour still serves its
// clients, so the end of the detour alone is not worth a gap.

// bridge returns the candidate that should lead because it is a bridge, or nil. The first rule that a
// candidate meets decides.
func bridge(candidates []*Member, c *Cluster) (*Member, Reason, time.Duration) {
	partitioned := func(o Member) bool { return !o.Detoured }
	detoured := func(o Member) bool { return o.Detoured }
	for _, rule := range []struct {
		applies func(*Member) bool
		reason  Reason
		wait    time.Duration
	}{
		{func(m *Member) bool { return bridges(m, c, partitioned) }, Contact, contactWait},
		{func(m *Member) bool { return bridges(m, c, detoured) && !risksGap(m, c) }, Detour, detourWait},
		{func(m *Member) bool { return bridges(m, c, detoured) && needsTunnel(c) }, Contact, contactWait},
	} {
		if i := slices.IndexFunc(candidates, rule.applies); i >= 0 {
			return candidates[i], rule.reason, rule.wait
		}
	}
	return nil, "", 0
}

// bridges reports whether m is a bridge to a member that meets a condition.
func bridges(m *Member, c *Cluster, is func(Member) bool) bool {
	return slices.ContainsFunc(c.Others, func(o Member) bool {
		return !o.Drained && is(o) && slices.Contains(o.Through, m.ID)
	})
}

// risksGap reports whether a node lacks a hot standby, or some of its monitors, for a served switch.
func risksGap(m *Member, c *Cluster) bool {
	return slices.ContainsFunc(c.Switches, func(sw Switch) bool {
		path := m.Report[sw.Name]
		return sw.Served && (path.Standby == 0 || path.Limited || path.Starting)
	})
}

// needsTunnel reports whether the leader has no path to some switch. A member behind a detour may have one,
// but a cold standby does not report it, and no link is tunnelled over a detour.
func needsTunnel(c *Cluster) bool {
	unreached := func(sw Switch) bool { return !sw.Served && !has(&c.Leader, sw) }
	return slices.ContainsFunc(c.Switches, unreached)
}
