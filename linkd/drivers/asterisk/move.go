package asterisk

import (
	"slices"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// SingleStepTransferCall and DeflectCall move the other party into the dialplan.

func (r *request) blindTransfer() error {
	exten, err := r.destination()
	if err != nil {
		return err
	}
	c, err := r.pin(r.transferer)
	if err != nil {
		return err
	}
	if err := r.awaitBridge(c); err != nil {
		return err
	}
	t, err := r.checkTransfer(c, exten)
	if err != nil {
		return err
	}
	byCode, err := getter(r.get).codeContextOf(c.ID)
	if err != nil {
		return err
	}
	if t, err = r.preferContext(t, byCode.name); err != nil {
		return err
	}
	var transferred []*callgraph.Channel
	r.WithEventLock(func() {
		if c.InCall() {
			transferred = r.Model.peersOf(c)
		}
	})
	for _, peer := range transferred {
		if err := r.keepOwnContext(peer, t.context); err != nil {
			return err
		}
	}
	return r.move("BlindTransfer", c, t)
}

// transferer is the finder of a channel that can transfer its call. A consulting one cannot: Asterisk would hang it
// up, and then drop the party of its other call or leave that on hold for ever.
func (r *request) transferer(g *callgraph.Graph) (*callgraph.Channel, error) {
	c, err := r.Connected(g)
	if err == nil && g.HeldCall(c) != nil {
		return nil, softswitch.ErrIncompatible
	}
	return c, err
}

func (r *request) deflect() error {
	exten, err := r.destination()
	if err != nil {
		return err
	}
	var at *callgraph.Channel
	caller, err := r.pin(func(g *callgraph.Graph) (*callgraph.Channel, error) {
		caller, err := r.Deflected(g)
		if err == nil {
			at = r.Channels(g)[0]
		}
		return caller, err
	})
	if err != nil {
		return err
	}
	t, err := r.checkTransfer(at, exten)
	if err != nil {
		return err
	}
	if err := r.keepOwnContext(caller, t.context); err != nil {
		return err
	}
	return r.move("Redirect", caller, t)
}

// move prepares the call of a channel, and then sends the action that takes it to a check's extension.
func (r *request) move(action string, c *callgraph.Channel, to transferCheck) error {
	var prepare []ami.Action
	r.WithEventLock(func() { prepare = slices.Concat(r.setVariables(c.Call), r.Model.restrictTransfers(c.Call)) })
	for _, a := range prepare {
		if err := r.do(a); err != nil && !channelGone(err) {
			return err
		}
	}
	return r.settleBy(ami.NewAction(action, "Channel", c.ID, "Context", to.context, "Exten", to.exten, "Priority", "1"))
}
