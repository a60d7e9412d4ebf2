package fsm

import "github.com/holdline/holdline/fsm/fsmpb"

// A caller who withholds the number is identified in its own monitor's copies, and restricted in
// the others. The model knows the number from the former and must not pass it on as the calling
// party.

// withheld marks the call of an event whose calling party is restricted.
func (src *source) withheld(e *fsmpb.CallEvent) {
	if c, ok := src.calls.get(src.named(src.link.Name, e.GetSubject().GetCall())); ok && !c.Withheld {
		src.calls.edit(c, func(c *Call) { c.Withheld = true })
	}
}

// CallingOf is a call's calling party as clients may see it.
func CallingOf(c *Call) *fsmpb.Party {
	if c.GetWithheld() && isDevice(c.Calling) {
		return &fsmpb.Party{Kind: fsmpb.Party_RESTRICTED}
	}
	return c.GetCalling()
}

// withhold removes a withheld number from a record's calling party.
func withhold(c *Call, ch *fsmpb.CallChange) {
	if c.Withheld && isDevice(ch.Calling) && isParty(c.Calling, ch.Calling.Id) {
		ch.Calling, ch.NetworkCalling = CallingOf(c), nil
	}
}
