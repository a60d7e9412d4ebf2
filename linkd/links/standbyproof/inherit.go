package standbyproof

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// namesPerFact bounds the call IDs in one fact, so that it fits into a log entry.
const namesPerFact = 256

// inherit lists what the buffer brings into a new epoch: the inheritance, and the facts that follow it.
// The caller holds mu.
func (a *anchors) inherit() (first *fsmpb.Fact, left []*fsmpb.Fact) {
	v := a.link.View()
	l, _ := v.Link(a.link.Name)
	sw, ok := v.Switch(l.GetSwitch())
	if !ok {
		return nil, nil
	}
	h, left, events := a.buffer.Inherit(v, sw)
	if h.NameEpoch == 0 {
		for calls := range slices.Chunk(a.knownCalls(v, sw.Name), namesPerFact) {
			left = append(left, inheritanceFact(&fsmpb.Inheritance{Calls: calls}))
		}
		for calls := range slices.Chunk(a.knownRelayed(v, sw.Name), namesPerFact) {
			left = append(left, inheritanceFact(&fsmpb.Inheritance{RelayedCalls: calls}))
		}
	}
	return inheritanceFact(h), append(left, events...)
}

// inheritLate returns the fact for a call ID that the buffer has learnt from a copy after the
// claim; nil if there is none. The caller holds mu.
func (a *anchors) inheritLate(device, own string) *fsmpb.Fact {
	v := a.link.View()
	c, ok := v.CallByName(a.buffer.Theirs(own))
	if !ok || len(c.Names) == 0 || a.buffer.Name(device, c.Names[0]) != own {
		return nil
	}
	return inheritanceFact(&fsmpb.Inheritance{Calls: []*fsmpb.KnownCall{{Call: c.Id, Name: own}}})
}

func inheritanceFact(h *fsmpb.Inheritance) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: h}}
}

// knownCalls lists the live calls whose IDs on this connection the buffer has learnt: from the
// monitor of a party, or from any while the call is on its way to its next device.
func (a *anchors) knownCalls(v *fsm.State, sw string) (known []*fsmpb.KnownCall) {
	if !a.buffer.Monitors("") {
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
			if own == "" && a.buffer.Monitors(x.Device) {
				own, monitored = a.ownID(x.Device, c), true
			}
		}
		if !monitored && !slices.ContainsFunc(c.Connections, wanted) {
			own = a.ownID("", c)
		}
		if own != "" {
			known = append(known, &fsmpb.KnownCall{Call: c.Id, Name: own})
		}
	}
	return known
}

// ownID returns a call's ID on this connection, by the newest of its IDs that the buffer has paired.
func (a *anchors) ownID(device string, c *fsm.Call) string {
	for _, theirs := range c.Names {
		if own := a.buffer.Name(device, theirs); own != "" {
			return own
		}
	}
	return ""
}

// knownRelayed is knownCalls for the relayed calls that the model does not have.
func (a *anchors) knownRelayed(v *fsm.State, sw string) (known []*fsmpb.KnownCall) {
	if !a.buffer.Monitors("") {
		return nil
	}
	for c := range v.Unmodelled(sw) {
		if own := a.buffer.Name("", c.Name); own != "" {
			known = append(known, &fsmpb.KnownCall{Call: c.Id, Name: own})
		}
	}
	return known
}
