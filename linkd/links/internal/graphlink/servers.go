package graphlink

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A call between two of a switch's separate servers has the same SIP Call-ID on both. The active link reads
// that of each external party. It is no part of the picture, so a new leader reads them all again.

// DialogReader must be implemented by a PBX that can be one of several servers.
type DialogReader interface {
	// ReadCallID returns an empty ID if the channel has none. It is called out of turn.
	ReadCallID(channel string) string
}

// Registered reports whether a device's phone is registered. It is called out of turn.
func (c *Conn[E, L, P]) Registered(device string) (is bool) {
	c.InTurn(func() { is = c.graph().Registered(device) })
	return is
}

// readDialogs reports the dialogs of a call that have not been read yet.
func (c *Conn[E, L, P]) readDialogs(call string) {
	if c.dialogs == nil || c.Sink == nil {
		return
	}
	for _, x := range c.graph().ExternalChannels(call) {
		id := x.ID
		if c.dialogs[id] {
			continue
		}
		c.dialogs[id] = true
		c.Go(func() {
			callID := c.pbx.(DialogReader).ReadCallID(id)
			c.InTurn(func() { c.reportDialog(id, callID) })
		})
	}
}

// reviewDialogs is readDialogs for the calls that have had no event since the claim, and forgets ended channels.
func (c *Conn[E, L, P]) reviewDialogs() {
	if c.dialogs == nil {
		return
	}
	maps.DeleteFunc(c.dialogs, func(id string, _ bool) bool { return c.graph().Channels[id] == nil })
	for call := range c.graph().Calls {
		c.readDialogs(call)
	}
}

func (c *Conn[E, L, P]) reportDialog(channel, callID string) {
	x := c.graph().Channels[channel]
	if callID == "" || !x.InCall() {
		return
	}
	sum := sha256.Sum256([]byte(callID)) // a Call-ID can contain a number or an address
	dialog := &fsmpb.SipDialog{Call: x.Call.Name, Party: x.Device, Id: binary.BigEndian.Uint64(sum[:]), Outgoing: x.WasDialled()}
	c.Tell(&fsmpb.Fact{Body: &fsmpb.Fact_Dialog{Dialog: dialog}})
}
