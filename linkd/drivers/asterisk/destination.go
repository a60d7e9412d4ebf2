package asterisk

import (
	"errors"
	"slices"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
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

// isNumericDN excludes names and aliases, which need not be extensions.
func (r *request) isNumericDN(exten string) bool {
	return callgraph.IsNumber(exten) && softswitch.ProvisionedDN(r.o, exten) == exten
}

// checkTransfer returns the check of the request's device with a channel, once it has passed.
func (r *request) checkTransfer(c *callgraph.Channel, exten string) (t transferCheck, err error) {
	r.WithEventLock(func() {
		t = transferCheck{
			channel: c.ID, device: r.Model.Resolve(r.First.Device), exten: exten,
			endpoint: r.dialsAs(r.First.Device, c), needsProof: r.own.PhoneContexts && !r.isNumericDN(exten),
		}
	})
	t.context, err = r.dialContext(r.get, t.endpoint)
	if err != nil {
		return t, err
	}
	return t, t.run(r.get)
}

// run returns a refusal if the phones' context or the transfer context lacks the extension.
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
		if exists == "0" {
			return softswitch.ErrUnrouted
		}
		if exists == "" && t.needsProof {
			return errDestination.Because("Asterisk cannot check the destination: load func_dialplan")
		}
	}
	return nil
}

// transferContext returns the channel's own or inherited TRANSFER_CONTEXT; empty if it adds no restriction.
// A route point and restrictTransfers overwrite that variable. The global one then applies, unless it lacks even the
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

// extension is the first priority of an extension, as ShowDialPlan lists it.
type extension struct {
	context, text string
	step          string // as Application(arguments)
}

// matching lists the extensions of a context and its includes that match the request's number, in the order of
// Asterisk's search. The list is empty if the user lacks write = reporting, and omits extensions in a database.
func (r *request) matching(context, exten string) ([]extension, error) {
	if list, ok := r.listed[context]; ok {
		return list, nil
	}
	answer, err := r.query(ami.NewAction("ShowDialPlan", "Context", context, "Extension", exten))
	if err != nil && !errors.Is(err, ami.ErrRefused) {
		return nil, err
	}
	var list []extension
	for _, m := range answer.Rows {
		if m.Get("Priority") == "1" {
			list = append(list, extension{m.Get("Context"), m.Get("Extension"), m.Get("Application") + "(" + m.Get("AppData") + ")"})
		}
	}
	r.listed[context] = list
	return list, nil
}

// codeContext is the context in which a channel's own feature codes transfer.
type codeContext struct {
	name     string
	variable string // its TRANSFER_CONTEXT, which is empty or the name
}

// codeContextOf reads a channel's codeContext.
func (get getter) codeContextOf(channel string) (codeContext, error) {
	variable, err := get(channel, transferVariable)
	if err != nil || variable != "" {
		return codeContext{name: variable, variable: variable}, err
	}
	name, err := get(channel, "CONTEXT")
	return codeContext{name: name}, err
}

// preferContext moves a check into another context if the number takes the same route there. Otherwise it stays in
// the phone's own, which may bar the number with an announcement.
func (r *request) preferContext(t transferCheck, context string) (transferCheck, error) {
	if context == "" || context == t.context || context == noTransfer {
		return t, nil
	}
	alike, err := r.routesAlike(t, context)
	if err != nil || !alike {
		return t, err
	}
	isForOthers, err := getter(r.get).lacks(t.channel, context, t.exten) // the lists ignore the caller ID
	if !isForOthers {
		t.context = context
	}
	return t, err
}

// routesAlike reports whether a context is known to share its extensions for a number with the phone's own context,
// or to pass the number on to that.
func (r *request) routesAlike(t transferCheck, context string) (bool, error) {
	there, err := r.matching(context, t.exten)
	if err != nil || len(there) == 0 {
		return false, err
	}
	passesOn := "Goto(" + t.context + ",${EXTEN},1)"
	if !slices.ContainsFunc(there, func(e extension) bool { return e.step != passesOn }) {
		return true, nil
	}
	own, err := r.matching(t.context, t.exten)
	return len(own) >= len(there) && slices.Equal(own[:len(there)], there), err
}
