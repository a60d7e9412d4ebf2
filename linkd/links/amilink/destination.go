package amilink

import (
	"github.com/holdline/holdline/linkd/links/internal/callgraph"
	"github.com/holdline/holdline/linkd/links/internal/graphlink"
)

// A transfer accepts any extension, and Asterisk then hangs up on the caller, so requests check theirs first.
// The phones' context may match every number to play an error, as FreePBX's does. Such a dialplan has a
// stricter context for transfers.

// getter reads a variable or a function of a channel; without a channel, a global one.
type getter func(channel, name string) (string, error)

// lacks reports whether a context is known to lack an extension. That needs func_dialplan.
func (get getter) lacks(channel, context, exten string) (bool, error) {
	exists, err := get.exists(channel, context, exten)
	return exists == "0", err
}

// exists returns "1" if a context has an extension, "0" if it has not, and "" without func_dialplan.
func (get getter) exists(channel, context, exten string) (string, error) {
	return get(channel, "DIALPLAN_EXISTS("+context+","+exten+",1)")
}

// transferCheck is a device's transfer, deflection or consultation to an extension in the phones' context.
type transferCheck struct {
	channel, device string
	context, exten  string
	endpoint        string // the result of dialsAs
	needsProof      bool   // the extension is refused if Asterisk cannot look it up
}

// newTransferCheck returns the check of the request's device with a channel. It must be called in turn.
func (r *request) newTransferCheck(c *callgraph.Channel, exten string) *transferCheck {
	return &transferCheck{
		channel: c.ID, device: r.Picture.Resolve(r.First.Device), exten: exten,
		endpoint: r.dialsAs(r.First.Device, c), needsProof: r.own.PhoneContexts && !r.isNumericDN(exten),
	}
}

// isNumericDN excludes names and aliases, which need not be extensions.
func (r *request) isNumericDN(exten string) bool {
	return callgraph.IsNumber(exten) && graphlink.ProvisionedDN(r.o, exten) == exten
}

// checkTransfer gives the request's check its context, and runs it.
func (r *request) checkTransfer(get getter) (err error) {
	r.check.context, err = r.dialContext(get, r.check.endpoint)
	if err != nil {
		return err
	}
	return r.check.run(get)
}

// run returns errDestination if the phones' context or the transfer context lacks the extension.
func (t transferCheck) run(get getter) error {
	stricter, err := t.transferContext(get)
	if err != nil {
		return err
	}
	for _, context := range []string{t.context, stricter} {
		if context == "" {
			continue
		}
		exists, err := get.exists(t.channel, context, t.exten)
		if err != nil {
			return err
		}
		if exists == "0" || exists == "" && t.needsProof {
			return errDestination
		}
	}
	return nil
}

// transferContext returns the channel's own or inherited TRANSFER_CONTEXT; empty if it adds no restriction.
// Atxfer and restrictTransfers overwrite that variable. The global one then applies, unless it lacks even the
// device, and so belongs to other phones.
func (t transferCheck) transferContext(get getter) (string, error) {
	context, err := get(t.channel, transferVariable)
	if err != nil || context != t.context && context != noTransfer {
		return context, err
	}
	context, err = get("", transferVariable)
	if err != nil || context == "" || !dialable(t.device) {
		return "", err
	}
	foreign, err := get.lacks(t.channel, context, t.device)
	if foreign {
		return "", err
	}
	return context, err
}
