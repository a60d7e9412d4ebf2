package mirror

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/internal/anchor"
)

// stamps are the epochs under which the state has the other connection's monitors and call IDs.
type stamps struct {
	epoch           uint64
	link            string
	monitors, names uint64
	lacking         bool // the epoch inherited monitors that the mirror has not been told of
}

// Follow takes the stamps from the state of the switch, after Watched was called for its monitors.
func (m *Mirror) Follow(sw *fsm.Switch) {
	m.followed = stamps{epoch: sw.GetEpoch(), link: sw.GetLink(), monitors: fsm.MonitorEpoch(sw), names: fsm.NameEpoch(sw)}
	if m.stamps.lacking = false; m.epoch != 0 && m.epoch == sw.GetEpoch() {
		m.stamps = m.followed
	}
}

// LacksMonitors reports whether the mirror needs Watched and Follow again: it was started between
// a claim and its inheritance.
func (m *Mirror) LacksMonitors() bool { return m.stamps.lacking }

// inherited follows another connection's inheritance.
func (m *Mirror) inherited(h *fsmpb.Inheritance) {
	m.stamps.monitors, m.stamps.names = cmp.Or(h.MonitorEpoch, m.epoch), cmp.Or(h.NameEpoch, m.epoch)
	if h.MonitorEpoch == 0 {
		return
	}
	if m.stamps.lacking = h.MonitorEpoch != m.beforeStamps.monitors || m.beforeMonitors == nil; m.stamps.lacking {
		return
	}
	m.theirMonitors, m.beforeMonitors = m.beforeMonitors, m.theirMonitors
	for _, device := range h.Except {
		m.beforeMonitors[device] = m.theirMonitors[device]
		delete(m.theirMonitors, device)
	}
}

// ownMonitor notes a monitor of our connection.
func (m *Mirror) ownMonitor(f *fsmpb.Fact, now time.Time) {
	u := f.GetMonitor()
	was := m.ownMonitors[u.Device].fact.GetMonitor()
	if was != nil {
		if u.Up && bytes.Equal(was.Data, u.Data) {
			return
		}
		m.ownTally.Remove(was.Device, was.Data)
		delete(m.ownMonitors, u.Device)
	}
	if u.Up {
		m.ownTally.Add(u.Device, u.Data)
		m.ownMonitors[u.Device], m.newest = keptFact{fact: f, at: now, started: now}, now
	}
}

// Monitors reports whether our connection has a monitor on a device, or on any if device is empty.
func (m *Mirror) Monitors(device string) bool {
	return m.ownMonitors[device].fact != nil || device == "" && len(m.ownMonitors) > 0
}

// OwnMonitors lists the facts of our connection's monitors.
func (m *Mirror) OwnMonitors() (facts []*fsmpb.Fact) {
	for _, u := range m.ownMonitors {
		facts = append(facts, u.fact)
	}
	return facts
}

// Covers reports whether our connection has each wanted monitor that the other one had.
func (m *Mirror) Covers(v *fsm.State, sw string) bool {
	if v.MonitorsIn(sw, m.stamps.monitors) == m.ownTally {
		return true
	}
	for d := range v.MonitoredIn(sw, m.stamps.monitors) {
		if v.Wanted(d) && m.ownMonitors[d.Id].fact == nil {
			return false
		}
	}
	return true
}

// Shared counts the monitors that run both in state v and on our connection.
func (m *Mirror) Shared(v *fsm.State, sw string) (n int) {
	s, _ := v.Switch(sw)
	epoch := fsm.MonitorEpoch(s)
	if v.MonitorsIn(sw, epoch) == m.ownTally {
		return m.ownTally.Count
	}
	for d := range v.MonitoredIn(sw, epoch) {
		if m.ownMonitors[d.Id].fact != nil {
			n++
		}
	}
	return n
}

// Left is what is to be put into a new epoch, in its order: our monitors, then
// what did not take effect. all says that the other connection is known to have
// been read until now: then also what isn't aligned counts.
func (m *Mirror) Left(all bool) []*fsmpb.Fact {
	events, incomplete := m.backlog(all)
	return append(m.stood(slices.Collect(maps.Keys(m.ownMonitors)), incomplete), events...)
}

// Inherit is Left with the monitors that state v already has replaced by an inheritance. If our
// monitors equal the state's, its cost does not depend on their number.
func (m *Mirror) Inherit(v *fsm.State, sw *fsm.Switch, all bool) (h *fsmpb.Inheritance, monitors, events []*fsmpb.Fact) {
	events, incomplete := m.backlog(all)
	h = new(fsmpb.Inheritance)
	if len(m.ownMonitors) == 0 {
		return h, nil, events
	}
	if m.stamps.link == m.link {
		h.NameEpoch = m.stamps.names
	}
	differ := make(map[string]bool)
	if sw.Relayed { // only relayed streams record their gaps
		maps.Copy(differ, incomplete)
	}
	if v.MonitorsIn(sw.Name, m.stamps.monitors) != m.ownTally {
		for d := range v.MonitoredIn(sw.Name, m.stamps.monitors) {
			if u := m.ownMonitors[d.Id].fact; u == nil || !bytes.Equal(u.GetMonitor().Data, d.MonitorData) {
				differ[d.Id] = true
			}
		}
		for id := range m.ownMonitors {
			if d, _ := v.Device(sw.Name, id); d.GetId() != id || d.MonitoredEpoch != m.stamps.monitors {
				differ[id] = true
			}
		}
	}
	if m.stamps.monitors == 0 || len(differ) > anchor.MaxExcept {
		return h, m.stood(slices.Collect(maps.Keys(m.ownMonitors)), incomplete), events
	}
	h.MonitorEpoch, h.Except = m.stamps.monitors, slices.Sorted(maps.Keys(differ))
	return h, m.stood(slices.Clone(h.Except), incomplete), events
}

// stood lists the facts of our monitors on some devices, sorted by device.
func (m *Mirror) stood(devices []string, incomplete map[string]bool) (facts []*fsmpb.Fact) {
	slices.Sort(devices)
	for _, id := range devices {
		if f := m.ownMonitors[id].fact; f != nil {
			f.GetMonitor().Stood, f.GetMonitor().Incomplete = true, incomplete[id]
			facts = append(facts, f)
		}
	}
	return facts
}

// backlog lists what did not take effect, in its order, and the devices of which it may lack events.
func (m *Mirror) backlog(all bool) (events []*fsmpb.Fact, incomplete map[string]bool) {
	now := time.Now()
	m.readAll(now)
	incomplete = make(map[string]bool)
	if !all && now.Sub(m.newest) < Quiet {
		for device, u := range m.ownMonitors {
			if now.Sub(u.at) < Quiet {
				incomplete[device] = true
			}
		}
	}
	kept := slices.Clone(m.single)
	m.passOverAll() // which may say of another flow that it isn't aligned
	for device, calls := range m.flows {
		for _, s := range calls {
			if s.aligned || all {
				kept = append(kept, s.waiting...)
			} else if m.ownMonitors[device].fact != nil {
				incomplete[device] = true
				m.dropped = m.dropped || len(s.waiting) > 0
			}
		}
	}
	if !all {
		for device := range m.overdue {
			incomplete[device], m.dropped = true, true
		}
	}
	slices.SortFunc(kept, func(a, b *keptFact) int { return cmp.Compare(a.seq, b.seq) })
	for _, k := range kept {
		events = append(events, k.fact)
	}
	return events, incomplete
}
