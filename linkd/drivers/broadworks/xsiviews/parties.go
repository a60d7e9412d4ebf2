package xsiviews

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// party returns a party as facts name it.
func (vs *Views) party(p xsi.Party) *fsmpb.Party {
	if d := vs.users.DeviceOf(p); d != "" {
		return named(d)
	}
	if p.Privacy {
		return &fsmpb.Party{Kind: fsmpb.Party_RESTRICTED}
	}
	return &fsmpb.Party{Kind: fsmpb.Party_NOT_KNOWN}
}

// withheld lists the far end of a call if BroadWorks identifies it although it asks for privacy. A
// user that dialled the number knows it anyway.
func (vs *Views) withheld(call *xsi.Call) []string {
	if call == nil || !call.RemoteParty.Privacy || call.Personality == xsi.Originator || call.Personality == xsi.ClickToDial {
		return nil
	}
	if far := vs.users.DeviceOf(call.RemoteParty); far != "" {
		return []string{far}
	}
	return nil
}

// named returns a device as a party, or nil for "".
func named(device string) *fsmpb.Party {
	if device == "" {
		return nil
	}
	return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: device}
}
