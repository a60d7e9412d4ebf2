package links

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// namesPerFact bounds the call IDs in one fact, so that it fits into a log entry.
const namesPerFact = 256

// inherit lists what the buffer brings into a new epoch: the inheritance, if the cluster's feature
// level has one, and the facts that follow it. The caller holds mu.
func (s *factSink) inherit() (first *fsmpb.Fact, left []*fsmpb.Fact) {
	v := s.m.o.Replica.View()
	l, _ := v.Link(s.link)
	sw, ok := v.Switch(l.GetSwitch())
	if !ok {
		return nil, nil
	}
	h, left, events := s.buffer.Inherit(v, sw)
	if h == nil { // the monitors carry the call IDs
		for i, k := range s.knownCalls(v, sw.Name) {
			u := left[i%len(left)].GetMonitor()
			u.Calls = append(u.Calls, k)
		}
		return nil, append(left, events...)
	}
	if h.NameEpoch == 0 {
		for calls := range slices.Chunk(s.knownCalls(v, sw.Name), namesPerFact) {
			left = append(left, inheritanceFact(&fsmpb.Inheritance{Calls: calls}))
		}
		for calls := range slices.Chunk(s.knownRelayed(v, sw.Name), namesPerFact) {
			left = append(left, inheritanceFact(&fsmpb.Inheritance{RelayedCalls: calls}))
		}
	}
	return inheritanceFact(h), append(left, events...)
}

// inheritResumed keeps the monitors and call IDs of a connection that this node also drove in the
// epoch that the claim has replaced. v and sw are from before the claim, so they may lack a late claim
// of a former leader.
func (a *activeLink) inheritResumed(v *fsm.State, sw *fsm.Switch, replaced uint64) {
	if a.before != nil && a.before.epoch == replaced && v.Level() >= fsm.LevelInheritance {
		a.sink.resumed = inheritanceFact(&fsmpb.Inheritance{MonitorEpoch: fsm.MonitorEpoch(sw), NameEpoch: fsm.NameEpoch(sw)})
	}
}

// inheritLate returns the fact for a call ID that the buffer has learnt from a copy after the
// claim; nil if there is none. The caller holds mu.
func (s *factSink) inheritLate(device, own string) *fsmpb.Fact {
	v := s.m.o.Replica.View()
	c, ok := v.CallByName(s.buffer.Theirs(own))
	if !ok || len(c.Names) == 0 || v.Level() < fsm.LevelInheritance || s.buffer.Name(device, c.Names[0]) != own {
		return nil
	}
	return inheritanceFact(&fsmpb.Inheritance{Calls: []*fsmpb.KnownCall{{Call: c.Id, Name: own}}})
}

func inheritanceFact(h *fsmpb.Inheritance) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: h}}
}

// knownCalls lists the live calls whose IDs on this connection the buffer has learnt: from the
// monitor of a party, or from any while the call is on its way to its next device.
func (s *factSink) knownCalls(v *fsm.State, sw string) (known []*fsmpb.KnownCall) {
	if !s.buffer.Monitors("") {
		return nil
	}
	wanted := func(x *fsm.Connection) bool {
		d, ok := v.Device(sw, x.Device)
		return ok && v.Wanted(d)
	}
	for c := range v.Calls() {
		if c.Switch != sw || len(c.Names) == 0 {
			continue
		}
		own, monitored := "", false
		for _, x := range c.Connections {
			if own == "" && s.buffer.Monitors(x.Device) {
				own, monitored = s.ownID(x.Device, c), true
			}
		}
		if !monitored && !slices.ContainsFunc(c.Connections, wanted) {
			own = s.ownID("", c)
		}
		if own != "" {
			known = append(known, &fsmpb.KnownCall{Call: c.Id, Name: own})
		}
	}
	return known
}

// ownID returns a call's ID on this connection, by the newest of its IDs that the buffer has paired.
func (s *factSink) ownID(device string, c *fsm.Call) string {
	for _, theirs := range c.Names {
		if own := s.buffer.Name(device, theirs); own != "" {
			return own
		}
	}
	return ""
}

// knownRelayed is knownCalls for the relayed calls that the model does not have.
func (s *factSink) knownRelayed(v *fsm.State, sw string) (known []*fsmpb.KnownCall) {
	if !s.buffer.Monitors("") {
		return nil
	}
	for c := range v.Unmodelled(sw) {
		if own := s.buffer.Name("", c.Name); own != "" {
			known = append(known, &fsmpb.KnownCall{Call: c.Id, Name: own})
		}
	}
	return known
}
