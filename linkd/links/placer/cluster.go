package placer

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/placement"
)

// cluster returns what is known now, as the input of placement.Policy, and this node's links.
func (t *term) cluster() (*placement.Cluster, Links) {
	v, links := t.o.Local.View(), t.o.Local.Links(nil)
	c := new(placement.Cluster)
	t.addMembers(v, c)
	t.addSwitches(v, c, links)
	for link := range t.returning.Range {
		c.Returning = append(c.Returning, link.(string))
	}
	if len(t.down) > 0 {
		links = t.o.Local.Links(slices.Collect(maps.Keys(t.down)))
	}
	c.Leader.Report = t.placer.Report(links)
	return c, links
}

func (t *term) addMembers(v *fsm.State, c *placement.Cluster) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for n := range v.CoreNodes() {
		m := placement.Member{ID: n.Id, Site: n.Site, Drained: n.Drained, Voter: t.o.Peers.IsVoter(n.Id)}
		if n.Id == t.o.NodeID {
			c.Leader = m
			continue
		}
		from := t.sources[route{to: n.Id}]
		m.RTT = from.rtt()
		m.Detoured = t.o.Peers.Detoured(n.Id)
		if !from.fresh() {
			for other := range v.CoreNodes() {
				if s := t.sources[route{n.Id, other.Id}]; s.fresh() {
					from = s
					m.Through = append(m.Through, other.Id)
				}
			}
		}
		if from.fresh() {
			m.Report = aged(from.report, time.Since(from.at))
		}
		c.Others = append(c.Others, m)
	}
}

// addSwitches adds the switches that have an enabled link, and updates down.
func (t *term) addSwitches(v *fsm.State, c *placement.Cluster, links Links) {
	linked, down := make(map[string]bool), make(map[string]time.Time)
	for l := range v.Links() {
		linked[l.Switch] = linked[l.Switch] || !l.Disabled
	}
	for sw := range v.Switches() {
		if !linked[sw.Name] {
			continue
		}
		claimed, ok := v.Link(sw.Link)
		s := placement.Switch{Name: sw.Name, Island: sw.Island != "", Inherited: ok && claimed.Term != t.number}
		t.excludeFormerLeader(c, sw, claimed, links)
		s.Served = sw.LinkUp && t.isRead(c, sw, claimed, links)
		if !s.Served && !s.Inherited {
			s.Failed = sw.Link
		}
		if !s.Served {
			since := time.Now()
			if ok && !claimed.Up {
				since = since.Add(-time.Duration(v.TimeMS()-claimed.SinceMs) * time.Millisecond)
			}
			down[sw.Name] = cmp.Or(t.down[sw.Name], since)
			s.Down = time.Since(down[sw.Name])
		}
		c.Switches = append(c.Switches, s)
	}
	t.down = down
	if len(c.Switches) > 1 { // weights only matter between switches
		for i := range c.Switches {
			c.Switches[i].Calls = v.Census(c.Switches[i].Name).Calls
		}
	}
}

// abandonmentOf returns the abandonment of a switch's present epoch, if there is one.
func (t *term) abandonmentOf(sw *fsm.Switch) (abandonment, bool) {
	stored, _ := t.abandoned.Load(sw.Name)
	a, ok := stored.(abandonment)
	return a, ok && a.epoch == sw.Epoch
}

// excludeFormerLeader keeps a planned switchover from returning to the node that began it, while this node
// has a link to claim. Otherwise that node may have the only path, or the switch's last association.
func (t *term) excludeFormerLeader(c *placement.Cluster, sw *fsm.Switch, claimed *fsm.Link, links Links) {
	if a, ok := t.abandonmentOf(sw); !ok || !a.planned {
		return
	}
	if !links.any(sw.Name, func(l Link) bool { return l.Stage == health.Working }) {
		return
	}
	for _, m := range c.Others {
		if m.ID == claimed.GetNode() {
			delete(m.Report, sw.Name)
		}
	}
}

// isRead reports whether a link that is up in the state still commits its events. claimed may be nil.
func (t *term) isRead(c *placement.Cluster, sw *fsm.Switch, claimed *fsm.Link, links Links) bool {
	_, abandoned := t.abandonmentOf(sw)
	if claimed == nil {
		return !abandoned
	}
	readHere := claimed.Node == t.o.NodeID && links[claimed.Name].Epoch == claimed.Epoch
	switch {
	case claimed.Term == t.number: // its end may not have been committed
		return readHere || !abandoned
	case abandoned:
		return false
	}
	// A former leader reads its link until the next claim.
	return readHere || slices.ContainsFunc(c.Others, func(m placement.Member) bool {
		_, hasLink := m.Report[sw.Name]
		return m.ID == claimed.Node && hasLink && len(m.Through) == 0 && !t.o.Peers.Ended(m.ID)
	})
}
