package appevent

import (
	"maps"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// State is everything that a viewer sees at one place in the journal.
type State struct {
	SwitchUp bool     `json:"switch_up"`
	Calls    []*Call  `json:"calls"`
	Agents   []*Agent `json:"agents"`
}

// State returns the present state.
func (w Viewer) State(v *fsm.State) *State {
	return &State{SwitchUp: w.SwitchUp(v), Calls: w.Calls(v), Agents: w.LoggedOn(v)}
}

// SwitchUp agrees with the journal's last event about the link, so it stays true during a failover,
// which no switch.up follows. A switch's first link and an island start without such an event.
func (w Viewer) SwitchUp(v *fsm.State) bool {
	sw, _ := v.Switch(w.Switch)
	j, _ := v.Journal(w.Switch)
	return sw.GetLinkUp() || !j.GetDown() && sw.GetEpoch() != 0 && v.Island() == nil
}

// StateAtGap returns the state at the journal entry of a gap, however far the journal has advanced since:
// each call, device and link has what its first later entry replaced. Entries that a cluster wrote
// below feature level 13 lack that.
func (w Viewer) StateAtGap(v *fsm.State, gap uint64) *State {
	calls, agents := make(map[uint64]*fsmpb.CallRecord), make(map[string][]*fsmpb.Agent)
	var up *bool
	for x := range v.JournalAfter(w.Switch, gap) {
		switch k := fsm.BeforeOf(x).GetKind().(type) {
		case *fsmpb.Before_Call:
			if calls[k.Call.Id] == nil {
				calls[k.Call.Id] = k.Call
			}
		case *fsmpb.Before_Agents:
			if _, known := agents[k.Agents.Device]; !known {
				agents[k.Agents.Device] = k.Agents.Agents
			}
		case *fsmpb.Before_SwitchUp:
			if up == nil {
				up = &k.SwitchUp
			}
		}
	}
	for c := range v.CallRecords() {
		if c.AtGap != nil && c.SeenGap >= gap { // it has changed without an event
			c = c.AtGap
		}
		if calls[c.Id] == nil {
			calls[c.Id] = c
		}
	}
	s := &State{SwitchUp: w.SwitchUp(v), Calls: []*Call{}, Agents: w.loggedOn(v, agents)}
	if up != nil {
		s.SwitchUp = *up
	}
	for _, id := range slices.Sorted(maps.Keys(calls)) {
		if call := w.Live(v, calls[id]); call != nil && calls[id].FirstEvent <= gap {
			s.Calls = append(s.Calls, call)
		}
	}
	return s
}

// Calls returns the viewer's live calls.
func (w Viewer) Calls(v *fsm.State) []*Call {
	calls := []*Call{}
	for c := range v.CallRecords() {
		if call := w.Live(v, c); call != nil {
			calls = append(calls, call)
		}
	}
	return calls
}

// LoggedOn returns the viewer's agents that are logged on.
func (w Viewer) LoggedOn(v *fsm.State) []*Agent { return w.loggedOn(v, nil) }

// loggedOn is LoggedOn with the earlier agents of some devices in place of their present ones.
func (w Viewer) loggedOn(v *fsm.State, earlier map[string][]*fsmpb.Agent) []*Agent {
	agents := []*Agent{}
	add := func(d *fsm.Device) {
		list, changed := earlier[d.GetId()]
		if !changed {
			list = v.JournalAgents(d)
		}
		for _, a := range list {
			if a.LoggedOn && w.Has(v, d.Id, a.AgentId) {
				agents = append(agents, agentOf(v, w.Switch, d.Id, a))
			}
		}
	}
	if len(w.Devices) > 0 && len(w.Agents) == 0 { // the usual desktop, on a switch that may be large
		for _, id := range w.Devices {
			d, _ := v.Device(w.Switch, id)
			add(d)
		}
		return agents
	}
	for d := range v.Devices(w.Switch) {
		add(d)
	}
	return agents
}
