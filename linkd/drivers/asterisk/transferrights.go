package asterisk

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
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
	// savedTransferVariable is savedMark and a channel's transfer context, while an Atxfer's Context replaces
	// that. It is empty otherwise. A new leader finds there what its predecessor has not restored.
	savedTransferVariable = "HOLDLINE_SAVED"
	savedMark             = "="
	// atxferTakes is how long Asterisk may need to begin an Atxfer, and so to read its context.
	atxferTakes = 2 * time.Second
)

// trusted reports whether a channel is one of the PBX's own phones. Its caller ID does not count,
// because an external caller chooses that.
func (p *pbxModel) trusted(c *callgraph.Channel) bool {
	if dn := p.DN(c.Endpoint); dn != "" {
		return p.Kind(dn) == fsmpb.DeviceKind_STATION
	}
	return !c.IsWire() && c.Context == p.Context && (c.IsPhone() || !c.WasDialled())
}

// restrictTransfers returns the actions that bar transfers by a call's external parties, and by the
// Local channels that relay their digits.
func (p *pbxModel) restrictTransfers(c *callgraph.Call) (list []ami.Action) {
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

// keepOwnContext precedes the move of a phone into a context. Without a transfer context, its feature codes would
// then dial there, and no longer in its own.
func (r *request) keepOwnContext(c *callgraph.Channel, movesTo string) error {
	var endpoint string
	r.WithEventLock(func() {
		if r.Model.trusted(c) {
			dialString, _ := split(c.Name)
			endpoint = pjsipEndpoint(dialString)
		}
	})
	if endpoint == "" {
		return nil
	}
	own, err := getter(r.get).endpointContext(endpoint)
	if err != nil || own == "" || own == movesTo {
		return err
	}
	variable, err := r.get(c.ID, transferVariable)
	if err != nil || variable != "" {
		return err
	}
	return r.do(setvar(c.ID, transferVariable, own))
}

// guardTransfers gives a phone its transfer context back at a route point, and extends an external
// party's restriction to the Local channels that its call passes through later. It must be called
// with the event lock held, on the active link.
func (c *Conn) guardTransfers(m *ami.Message) {
	if m.Event() != "VarSet" && m.Event() != "BridgeEnter" {
		return
	}
	x := c.Model.Channels[m.Get("Uniqueid")]
	switch {
	case x == nil:
	case m.Event() == "VarSet" && m.Get("Variable") == formerTransferVariable && c.Model.trusted(x):
		c.setTransferContext(x.ID, cmp.Or(strings.Clone(m.Get("Value")), x.Context))
	case m.Event() == "BridgeEnter":
		joined := c.Model.Connected(x)
		if !slices.ContainsFunc(joined, func(y *callgraph.Channel) bool { return y.IsRestricted() && !y.IsWire() && !c.Model.trusted(y) }) {
			return
		}
		for _, y := range joined {
			if y.IsSecondHalf() && !y.IsRestricted() {
				c.setTransferContext(y.ID, noTransfer)
			}
		}
	}
}

// setTransferContext enforces a channel's transfer context, and then further actions.
func (c *Conn) setTransferContext(channel, context string, then ...ami.Action) {
	c.enforce(func(err error) {
		c.log.Warn("cannot set the channel's transfer context", "channel", channel, "error", err)
	}, slices.Insert(then, 0, setvar(channel, transferVariable, context))...)
}

// saveTransferContext returns the action that must precede an Atxfer with a Context, which stays on the channel.
func saveTransferContext(channel, context string) ami.Action {
	return setvar(channel, savedTransferVariable, savedMark+context)
}

// restoreTransferContext undoes an Atxfer's Context, unless the channel has been restricted since. It must be
// called with the event lock held.
func (c *Conn) restoreTransferContext(channel, context string) {
	x := c.Model.Channels[channel]
	if x == nil {
		return
	}
	if x.IsRestricted() {
		context = noTransfer
	}
	c.setTransferContext(channel, context, setvar(channel, savedTransferVariable, ""))
}

// noteSavedContext takes a channel's value of savedTransferVariable.
func (p *pbxModel) noteSavedContext(c *callgraph.Channel, value string) {
	context, isSaved := strings.CutPrefix(value, savedMark)
	if !isSaved {
		delete(p.savedContexts, c.ID)
		return
	}
	maps.DeleteFunc(p.savedContexts, func(id, _ string) bool { return p.Channels[id] == nil })
	p.savedContexts[c.ID] = strings.Clone(context)
}

// restoreInheritedContexts completes the consultations that an earlier active link has begun. It must be called
// with the event lock held, when the link becomes active.
func (c *Conn) restoreInheritedContexts() {
	for channel := range c.Model.savedContexts {
		c.After(atxferTakes, func() {
			c.WithEventLock(func() {
				if context, isSaved := c.Model.savedContexts[channel]; isSaved && c.Sink != nil {
					c.restoreTransferContext(channel, context)
				}
			})
		})
	}
}
