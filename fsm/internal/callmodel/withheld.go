package callmodel

import (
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

// CallingOf is a call's calling party as clients may see it.
func CallingOf(c *fsmpb.Call) *fsmpb.Party {
	if c.GetWithheld() && state.IsDevice(c.Calling) {
		return &fsmpb.Party{Kind: fsmpb.Party_RESTRICTED}
	}
	return c.GetCalling()
}

// withhold removes a withheld number from a record's calling party.
func withhold(c *fsmpb.Call, ch *fsmpb.CallChange) {
	if c.Withheld && state.IsDevice(ch.Calling) && state.IsParty(c.Calling, ch.Calling.Id) {
		ch.Calling, ch.NetworkCalling = CallingOf(c), nil
	}
}

// IsWithheld reports whether a device is a caller who withholds the number.
func IsWithheld(model *fsmpb.Call, device string) bool {
	return model.GetWithheld() && state.IsParty(model.Calling, device)
}
