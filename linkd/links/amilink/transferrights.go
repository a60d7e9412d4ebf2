package amilink

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/internal/callgraph"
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
func (p *picture) trusted(c *callgraph.Channel) bool {
	if dn := p.DN(c.Endpoint); dn != "" {
		return p.Kind(dn) == fsmpb.DeviceKind_STATION
	}
	return !c.IsWire() && c.Context == p.Context && (c.IsPhone() || !c.WasDialled())
}

// restrictTransfers returns the actions that bar transfers by a call's external parties, and by the
// Local channels that relay their digits.
func (p *picture) restrictTransfers(c *callgraph.Call) (list []ami.Action) {
	if c == nil || c.Find(func(x *callgraph.Channel) bool { return x.Talks() && !p.trusted(x) }) == nil {
		return nil
	}
	for _, x := range c.Channels {
		if !x.IsHangingUp() && !x.IsRestricted() && !p.trusted(x) && (x.Talks() || x.Bridge != "" || x.IsSecondHalf() && !x.Pair.IsAbandoned()) {
			list = append(list, setvar(x.ID, transferVariable, noTransfer))
		}
	}
	return list
}

// guardTransfers gives a phone its transfer context back at a route point, and extends an external
// party's restriction to the Local channels that its call passes through later. It must be called
// in turn, on the active link.
func (c *Conn) guardTransfers(m *ami.Message) {
	if m.Event() != "VarSet" && m.Event() != "BridgeEnter" {
		return
	}
	x := c.Picture.Channels[m.Get("Uniqueid")]
	switch {
	case x == nil:
	case m.Event() == "VarSet" && m.Get("Variable") == formerTransferVariable && c.Picture.trusted(x):
		c.setTransferContext(x, cmp.Or(strings.Clone(m.Get("Value")), x.Context))
	case m.Event() == "BridgeEnter":
		joined := c.Picture.Connected(x)
		if !slices.ContainsFunc(joined, func(y *callgraph.Channel) bool { return y.IsRestricted() && !y.IsWire() && !c.Picture.trusted(y) }) {
			return
		}
		for _, y := range joined {
			if y.IsSecondHalf() && !y.IsRestricted() {
				c.setTransferContext(y, noTransfer)
			}
		}
	}
}

func (c *Conn) setTransferContext(x *callgraph.Channel, context string) {
	c.enforce(func(err error) {
		c.log.Warn("cannot set the channel's transfer context", "channel", x.ID, "error", err)
	}, setvar(x.ID, transferVariable, context))
}
