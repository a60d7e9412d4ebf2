package amilink

// A transfer accepts any extension, and Asterisk then hangs up on the caller, so requests check theirs first.
// The phones' context may match every number to play an error, as FreePBX's does. Such a dialplan has a
// stricter context for transfers.

// getter reads a variable or a function of a channel; without a channel, a global one.
type getter func(channel, name string) (string, error)

// lacks reports whether a context is known to lack an extension. That needs func_dialplan.
func (get getter) lacks(channel, context, exten string) (bool, error) {
	exists, err := get(channel, "DIALPLAN_EXISTS("+context+","+exten+",1)")
	return exists == "0", err
}

// transferCheck is a device's transfer, deflection or consultation to an extension in the phones' context.
type transferCheck struct {
	channel, device string
	context, exten  string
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
		unknown, err := get.lacks(t.channel, context, t.exten)
		if err != nil {
			return err
		}
		if unknown {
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
