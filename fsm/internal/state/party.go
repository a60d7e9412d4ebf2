package state

import "github.com/holdline/holdline/fsm/fsmpb"

// MaxParties bounds the connections of one call.
const MaxParties = 64

// MaxGone bounds the former connections that a call remembers.
const MaxGone = 64

// IsDevice reports whether a party is identified by a device ID.
func IsDevice(p *fsmpb.Party) bool {
	return p.GetKind() == fsmpb.Party_DEVICE && ValidName(p.GetId())
}

// IsParty reports whether a party is this device.
func IsParty(p *fsmpb.Party, device string) bool { return IsDevice(p) && p.Id == device }

// BothKnown reports whether both parties are devices.
func BothKnown(p, q *fsmpb.Party) bool { return IsDevice(p) && IsDevice(q) }

func DeviceParty(id string) *fsmpb.Party {
	return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: id}
}

// ConnOf returns a device's connection in a call, or nil.
func ConnOf(c *fsmpb.Call, device string) *fsmpb.Connection {
	return ConnIn(c.GetConnections(), device)
}

// ConnIn returns a device's connection in a list of present or former ones, or nil.
func ConnIn(list []*fsmpb.Connection, device string) *fsmpb.Connection {
	for _, x := range list {
		if x.Device == device {
			return x
		}
	}
	return nil
}

func HasDevice(list []*fsmpb.Connection, device string) bool { return ConnIn(list, device) != nil }
