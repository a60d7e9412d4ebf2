package state

import (
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func boundKey(link, name string) string { return link + Sep + name }

// SecondBindingFor returns the relayed call with a second binding to a switch's call ID, or nil.
func (s *Data) SecondBindingFor(link, call string) *fsmpb.RelayedCall {
	if s.secondBindings.Len() == 0 { // the usual case needs no key
		return nil
	}
	return s.RelayedCalls.At(s.secondBindings.At(boundKey(link, call)))
}

func (s *Data) bindingsOf(n *fsmpb.CallName) *Tree[string, uint64] {
	if n.Second {
		return &s.secondBindings
	}
	return &s.bindings
}

func streamKey(c *fsmpb.RelayedCall, device string) string {
	return DeviceKey(c.Switch, device) + Sep + IDKey(c.Id)
}

func (s *Data) relayedChanged(old, c *fsmpb.RelayedCall) {
	if was, is := old.GetName(), c.GetName(); was != is {
		s.callIDChanges++
		if was != nil && s.bindingsOf(was).At(boundKey(was.Link, was.Call)) == old.Id {
			s.bindingsOf(was).delete(boundKey(was.Link, was.Call))
		}
		if is != nil {
			s.bindingsOf(is).put(boundKey(is.Link, is.Call), c.Id)
		}
	}
	for _, p := range old.GetParts() {
		if Present(p) && !Present(PartIn(c, p.Device)) {
			s.streams.delete(streamKey(old, p.Device))
		}
	}
	for _, p := range c.GetParts() {
		if Present(p) && !Present(PartIn(old, p.Device)) {
			s.streams.put(streamKey(c, p.Device), c.Id)
		}
	}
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
		for _, id := range Under(&s.streams, DeviceKey(sw, device)+Sep) {
			if c := s.RelayedCalls.At(id); !yield(c, PartIn(c, device)) {
				return
			}
		}
	}
}
