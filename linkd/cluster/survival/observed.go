package survival

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Observed returns the layout that the members have reported in a status.
func Observed(v *fsm.State, r *apipb.StatusResponse) *Layout {
	layout := Configured(v)
	layout.Leader = r.Leader
	var nodes []Node // a member counts towards the quorum before it has registered in the state
	for _, m := range r.Members {
		if m.Edge {
			continue
		}
		n := Node{ID: m.Id, Site: cmp.Or(m.Site, layout.Node(m.Id).Site), Voter: m.Voter, Drained: layout.Node(m.Id).Drained}
		n.Behind = int(m.Behind)
		n.Lag = time.Duration(m.LagMs) * time.Millisecond
		n.Excluded = finding.IsExcluded(m)
		n.Up = slices.Contains([]string{"leader", "follower", "candidate", "drained"}, m.State) && !n.Excluded
		n.FullDisk = slices.ContainsFunc(m.Findings, finding.IsFullDisk)
		for _, f := range m.Findings {
			if finding.DiskSlow.Matches(f) {
				n.SlowDisk = true
				n.Up = n.Up && !finding.IsStalledDisk(f) // a stalled disk acknowledges nothing
			}
		}
		for _, other := range m.Unreached {
			n.Unreached = append(n.Unreached, other.Id)
		}
		for _, l := range r.Links {
			if l.Node == m.Id && l.LoginError != "" && !slices.Contains(n.NoLogin, l.Switch) {
				n.NoLogin = append(n.NoLogin, l.Switch)
			}
		}
		nodes = append(nodes, n)
	}
	layout.Nodes = nodes
	layout.Edges = observedEdges(v, r)
	layout.Clients = observedClients(r)
	for i, sw := range layout.Switches {
		layout.Switches[i].observe(r, v.WantedMonitors(sw.Name))
	}
	return layout
}

// observe adds the switch's devices and connections. wanted counts the monitors that clients need.
func (sw *Switch) observe(r *apipb.StatusResponse, wanted int) {
	for _, status := range r.Switches {
		if status.Name == sw.Name {
			sw.Devices = max(int(status.Monitored), wanted)
		}
	}
	for _, l := range r.Links {
		if l.Switch != sw.Name {
			continue
		}
		c := Connection{Node: l.Node, Link: l.Name, Via: l.Via}
		switch {
		case l.State == "active" && l.Node == r.Leader:
			sw.Active = c
			if sw.SeparateServers {
				sw.Servers = append(sw.Servers, c)
			}
		case l.Standby != "" && l.SilentMs == 0:
			needed := sw.Devices
			if l.CoversAll { // by that node's state, which can lack the newest devices
				needed = wanted
			}
			c.Uncovered = max(needed-int(l.Covered), 0)
			sw.Standbys = append(sw.Standbys, c)
		}
	}
}
