package amilink

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// Asterisk looks a transfer's destination up in the channel's TRANSFER_CONTEXT, or else in its
// current context. An external party that is moved into the phones' context, where Dial gives it
// the option T, could therefore dial out by feature code. It gets a context without extensions.
const (
	transferVariable = "TRANSFER_CONTEXT"
	noTransfer       = "holdline-no-transfer"
	// formerTransferVariable is set by a route point after it has restricted a caller, to the
	// transfer context that the caller had. The dialplan cannot tell a phone from a trunk.
	formerTransferVariable = "HOLDLINE_TRANSFER_CONTEXT"
)

// trusted reports whether a channel is one of the PBX's own phones. Its caller ID does not count,
// because an external caller chooses that.
func (p *picture) trusted(c *channel) bool {
	if dn := p.dn(c.endpoint); dn != "" {
		return p.kind(dn) == fsmpb.DeviceKind_STATION
	}
	return !c.wire() && c.home == p.context && (c.phone || !c.dialled)
}

// restrictTransfers returns the actions that bar transfers by a call's external parties, and by the
// Local channels that relay their digits.
func (p *picture) restrictTransfers(c *call) (list []ami.Action) {
	if c == nil || c.find(func(x *channel) bool { return x.talks() && !p.trusted(x) }) == nil {
		return nil
	}
	for _, x := range c.channels {
		if !x.hanging && !x.restricted && !p.trusted(x) && (x.talks() || x.bridge != "" || x.isSecondHalf() && !x.pair.abandoned) {
			list = append(list, setvar(x.id, transferVariable, noTransfer))
		}
	}
	return list
}

// isSecondHalf reports whether a channel is the half of a Local pair that runs the dialplan. It
// reads the digits of the party that called the pair.
func (c *channel) isSecondHalf() bool { return c.pair != nil && strings.HasSuffix(c.name, ";2") }

// guardTransfers gives a phone its transfer context back at a route point, and extends an external
// party's restriction to the Local channels that its call passes through later. It must be called
// in turn, on the active link.
func (c *Conn) guardTransfers(m *ami.Message) {
	x := c.picture.channels[m.Get("Uniqueid")]
	switch {
	case x == nil:
	case m.Event() == "VarSet" && m.Get("Variable") == formerTransferVariable && c.picture.trusted(x):
		c.setTransferContext(x, cmp.Or(strings.Clone(m.Get("Value")), x.home))
	case m.Event() == "BridgeEnter":
		joined := c.picture.connected(x)
		if !slices.ContainsFunc(joined, func(y *channel) bool { return y.restricted && !y.wire() && !c.picture.trusted(y) }) {
			return
		}
		for _, y := range joined {
			if y.isSecondHalf() && !y.restricted {
				c.setTransferContext(y, noTransfer)
			}
		}
	}
}

func (c *Conn) setTransferContext(x *channel, context string) {
	c.enforce(func(err error) {
		c.log.Warn("cannot set the channel's transfer context", "channel", x.id, "error", err)
	}, setvar(x.id, transferVariable, context))
}
