package state

import (
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// bindings finds a relayed call by its link and the switch's call ID.
type bindings map[binding]uint64

type binding struct{ link, call string }

func bindingOf(n *fsmpb.CallName) binding { return binding{n.Link, n.Call} }

// BindingFor returns the relayed call that a switch's call ID was last bound to on a link, or nil.
func (t *Txn) BindingFor(link, call string) *fsmpb.RelayedCall {
	return t.RelayedCalls.At(t.lastBinding.get(link, call, t.idChanges, func() uint64 { return t.bindings[binding{link, call}] }))
}

// SecondBindingFor returns the relayed call with a second binding to a switch's call ID, or nil.
func (t *Txn) SecondBindingFor(link, call string) *fsmpb.RelayedCall {
	if id, ok := t.secondBindings[binding{link, call}]; ok {
		return t.RelayedCalls.At(id)
	}
	return nil
}

func (s *Data) bindingsOf(n *fsmpb.CallName) bindings {
	if n.Second {
		return s.secondBindings
	}
	return s.bindings
}

func (s *Data) relayedChanged(old, c *fsmpb.RelayedCall) {
	if was, is := old.GetName(), c.GetName(); was != is {
		s.idChanges++
		if was != nil && s.bindingsOf(was)[bindingOf(was)] == old.Id {
			delete(s.bindingsOf(was), bindingOf(was))
		}
		if is != nil {
			s.bindingsOf(is)[bindingOf(is)] = c.Id
		}
	}
	for _, p := range old.GetParts() {
		if Present(p) && !Present(PartIn(c, p.Device)) {
			s.streams.remove(deviceTerm(old.Switch, p.Device), old.Id)
		}
	}
	for _, p := range c.GetParts() {
		if Present(p) && !Present(PartIn(old, p.Device)) {
			s.streams.add(deviceTerm(c.Switch, p.Device), c.Id)
		}
	}
	for _, device := range unreached(old) {
		s.unreached.remove(deviceTerm(old.Switch, device), old.Id)
	}
	for _, device := range unreached(c) {
		s.unreached.add(deviceTerm(c.Switch, device), c.Id)
	}
}

// unreached lists the awaited devices of a call that has ended on all other streams.
func unreached(c *fsmpb.RelayedCall) (devices []string) {
	for _, h := range c.GetAwaited() {
		if PartIn(c, h.Device) == nil && !Ongoing(c) {
			devices = append(devices, h.Device)
		}
	}
	return devices
}

// EndedWithout lists the relayed calls that have ended while they awaited a device's stream.
func (s *Data) EndedWithout(sw, device string) (calls []*fsmpb.RelayedCall) {
	for _, id := range s.unreached.of(deviceTerm(sw, device)) {
		calls = append(calls, s.RelayedCalls.At(id))
	}
	return calls
}

func PartIn(c *fsmpb.RelayedCall, device string) *fsmpb.RelayedPart {
	for _, p := range c.GetParts() {
		if p.Device == device {
			return p
		}
	}
	return nil
}

// Present reports whether a stream's device has a connection.
func Present(p *fsmpb.RelayedPart) bool { return p.GetState() != fsmpb.ConnectionState_NULL }

func Ongoing(c *fsmpb.RelayedCall) bool { return slices.ContainsFunc(c.GetParts(), Present) }

// Stream yields the calls in which a device has a connection according to its relayed stream,
// with that connection.
func (s *Data) Stream(sw, device string) iter.Seq2[*fsmpb.RelayedCall, *fsmpb.RelayedPart] {
	return func(yield func(*fsmpb.RelayedCall, *fsmpb.RelayedPart) bool) {
		for _, id := range s.streams.of(deviceTerm(sw, device)) {
			if c := s.RelayedCalls.At(id); !yield(c, PartIn(c, device)) {
				return
			}
		}
	}
}
