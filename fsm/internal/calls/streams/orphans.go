package streams

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
)

// The operations by which package tracks applies its decisions to the streams. It calls them between
// facts, so each takes the source.

// Bound returns the relayed call for which a switch's call ID is valid, or nil.
func (t *Relay) Bound(src *callmodel.Source, name string) *fsmpb.RelayedCall {
	if t.RelayedCalls.Len() == 0 {
		return nil
	}
	if c := t.BindingFor(src.Link.Name, name); c.GetName().GetEpoch() == src.NameEpoch() {
		return c
	}
	return nil
}

// Carrying returns the relayed call of one of the model's, or nil.
func (t *Relay) Carrying(model *fsmpb.Call) *fsmpb.RelayedCall {
	c := t.RelayedCalls.At(model.Id)
	if c.GetModel() != model.Id && len(model.Names) > 0 {
		c = t.BindingFor(model.Names[0].Link, model.Names[0].Call)
	}
	if c.GetModel() != model.Id {
		return nil
	}
	return c
}

// Overdue lists the ended calls without a valid ID whose events a lagging monitor has yet to send. A busy
// device may receive none.
func (t *Relay) Overdue(src *callmodel.Source, device string) []*fsmpb.RelayedCall {
	t.SetSource(src)
	return slices.DeleteFunc(t.EndedWithout(src.Switch, device), func(c *fsmpb.RelayedCall) bool {
		h := t.awaited(c, device)
		return h == nil || h.State == fsmpb.ConnectionState_FAIL || c.Name.GetEpoch() == 0 || t.current(c)
	})
}

// Observed reports whether a stream would have carried the end of a call.
func (t *Relay) Observed(src *callmodel.Source, c *fsmpb.RelayedCall) bool {
	t.SetSource(src)
	return t.observed(c)
}

// Awaits reports whether a device's stream has yet to carry a call in which other messages have shown it.
func (t *Relay) Awaits(src *callmodel.Source, c *fsmpb.RelayedCall, device string) bool {
	t.SetSource(src)
	return t.awaits(c, device)
}

// Continue binds a switch's call ID to a relayed call, unless that is nil.
func (t *Relay) Continue(src *callmodel.Source, c *fsmpb.RelayedCall, name string) {
	if c != nil {
		t.SetSource(src)
		t.bind(t.RelayedCalls.At(c.Id), name, 0)
	}
}

// VoidCallID notes that a switch's call ID may no longer mean the relayed call that has it.
func (t *Relay) VoidCallID(src *callmodel.Source, name string) {
	if c := t.Bound(src, name); c != nil {
		t.edit(c, voidBinding)
	}
}
