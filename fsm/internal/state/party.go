package state

import "github.com/holdline/holdline/fsm/fsmpb"

// MaxParties bounds the connections of one call.
const MaxParties = 64

// MaxGone bounds what a call remembers of connections that it lost.
const MaxGone = 64

// IsDevice tells whether a party is known by a device's ID.
func IsDevice(p *fsmpb.Party) bool {
	return p.GetKind() == fsmpb.Party_DEVICE && ValidName(p.GetId())
}

// IsParty tells whether a party is this device.
func IsParty(p *fsmpb.Party, device string) bool { return IsDevice(p) && p.Id == device }

// BothKnown tells whether both parties are devices.
func BothKnown(p, q *fsmpb.Party) bool { return IsDevice(p) && IsDevice(q) }

func DeviceParty(id string) *fsmpb.Party {
	return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: id}
}

// ConnOf finds a device's connection in a call; nil if it has no part in it.
func ConnOf(c *fsmpb.Call, device string) *fsmpb.Connection {
	return ConnIn(c.GetConnections(), device)
}

// ConnIn finds a device's connection in a list: of those that a call has, or lost lately.
func ConnIn(list []*fsmpb.Connection, device string) *fsmpb.Connection {
	for _, x := range list {
		if x.Device == device {
			return x
		}
	}
	return nil
}

func HasDevice(list []*fsmpb.Connection, device string) bool { return ConnIn(list, device) != nil }
