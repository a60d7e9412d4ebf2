package callmodel

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A caller who withholds the number is identified in its own monitor's copies, and restricted in
// the others. The model knows the number from the former and must not pass it on as the calling
// party.

// markWithheld marks the call of an event whose calling party is restricted.
func (src *Source) markWithheld(e *fsmpb.CallEvent) {
	if c, ok := src.Calls.Get(src.CallFor(src.Link.Name, e.GetSubject().GetCall())); ok && !c.Withheld {
		src.calls.Edit(c, func(c *fsmpb.Call) { c.Withheld = true })
	}
}

// noteWithheld takes what the copy or snapshot of the device via says of withheld numbers: its calling
// party, and the parties that it identifies although they withhold theirs.
func (d *draft) noteWithheld(via string, calling *fsmpb.Party, identified []string) {
	if d.Level < state.LevelWithheldParties {
		return
	}
	c := d.c
	d.addWithheld(identified...)
	own, restricted := via != "" && state.IsParty(c.Calling, via), calling.GetKind() == fsmpb.Party_RESTRICTED
	switch {
	case restricted && own: // an outgoing call without caller ID hides nothing from this switch's devices
	case restricted && state.IsDevice(c.Calling) && !c.Merged:
		d.addWithheld(c.Calling.Id)
	case restricted:
		c.Withheld = true
	case own && c.Withheld && !c.Answered && !c.Merged && state.IsParty(calling, via): // the restricted copy came first
		d.addWithheld(via)
	}
}

// addWithheld adds parties that withhold their numbers.
func (d *draft) addWithheld(devices ...string) {
	c := d.c
	for _, device := range devices {
		if device = d.DeviceID(c.Switch, device); d.Level < state.LevelWithheldParties || !state.ValidName(device) {
			continue
		}
		if !slices.Contains(c.WithheldParties, device) && len(c.WithheldParties) < state.MaxParties {
			c.WithheldParties = append(slices.Clip(c.WithheldParties), device)
		}
		c.Withheld = c.Withheld || state.IsParty(c.Calling, device)
	}
}

// CallingOf is a call's calling party as clients may see it.
func CallingOf(c *fsmpb.Call) *fsmpb.Party {
	if c.GetWithheld() && state.IsDevice(c.Calling) {
		return &fsmpb.Party{Kind: fsmpb.Party_RESTRICTED}
	}
	return cmp.Or(c.GetOrigin().GetCalling(), c.GetCalling())
}

// withhold removes a withheld number from a record's calling party, and lists the parties that
// listeners must hide. A call with an origin presents that.
func withhold(c *fsmpb.Call, ch *fsmpb.CallChange) {
	ch.Withheld = c.WithheldParties
	if ch.Context != nil && c.Withheld {
		ch.Context.Calling = CallingOf(c)
	}
	if c.Withheld && state.IsDevice(ch.Calling) && state.IsParty(c.Calling, ch.Calling.Id) {
		ch.Calling, ch.NetworkCalling = CallingOf(c), nil
	}
	presentOrigin(c.Origin, ch)
}

// IsWithheld reports whether a device is a caller who withholds the number.
func IsWithheld(model *fsmpb.Call, device string) bool {
	return model.GetWithheld() && state.IsParty(model.Calling, device) || slices.Contains(model.GetWithheldParties(), device)
}
