package asterisk

import (
	"errors"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	dialling "github.com/holdline/holdline/linkd/internal/phone"
	"github.com/holdline/holdline/transport/ami"
)

const (
	callContext = "holdline-call"
	// withoutRows keeps a channel out of the CDR.
	withoutRows = "CDR_PROP(disable)"
	// answerAtOnce is the Call-Info header with which most desk phones can be set to answer.
	answerAtOnce = "<sip:holdline.invalid>;answer-after=0"
)

// destination is the extension that a request dials.
func (r *request) destination() (string, error) {
	to := r.Params.Destination
	if r.names.DN(to) == "" {
		to = dialling.PlainNumber(to)
	}
	if to == "" || !dialable(to) {
		return "", errDestination
	}
	return to, nil
}

func (r *request) makeCall() error {
	exten, err := r.destination()
	if err != nil || !dialable(r.Params.Device) {
		return errDestination
	}
	r.Result.Connection = &fsmpb.SwitchConn{Call: r.channelID(), Device: r.Params.Device}
	variables, _ := r.assignments()
	header := ""
	if r.Params.Option == "doNotPrompt" {
		header = answerAtOnce
	}
	var endpoint string
	r.WithEventLock(func() { endpoint = r.dialsAs(r.Params.Device, nil) })
	context, err := r.dialContext(r.get, endpoint)
	if err != nil {
		return err
	}
	phones, err := r.contacts(r.Params.Device, context)
	if err != nil {
		return err
	}
	if phones != "" {
		return r.originate("Local/s@"+callContext+"/n", context, exten, append(variables,
			ami.Header{Key: withoutRows, Value: "1"}, // the phone that answers has the call's row
			ami.Header{Key: to, Value: exten}, ami.Header{Key: "HOLDLINE_IN", Value: context},
			ami.Header{Key: "HOLDLINE_PHONES", Value: phones}, ami.Header{Key: "HOLDLINE_ANSWER", Value: header}))
	}
	return r.ring(r.Params.Device, exten, context, exten, append(variables, ami.Header{Key: "PJSIP_HEADER(add,Call-Info)", Value: header}))
}

// omitRingingRows keeps the Local channel that rings a DN's contacts out of the CDR, where its rows would be missed
// calls from the destination. Originate sets variables only on the pair's first half, and an earlier holdline.conf
// does not do this itself. It must be called with the event lock held, on the active link.
func (c *Conn) omitRingingRows(m *ami.Message) {
	if m.Event() != "LocalBridge" || m.Get("Context") != callContext {
		return
	}
	x := c.Model.Channels[m.Get("LocalTwoUniqueid")]
	if x == nil {
		return
	}
	c.enforce(func(err error) {
		c.log.Warn("cannot keep a MakeCall's ringing out of the CDR; load func_cdr", "channel", x.ID, "error", err)
	}, setvar(x.ID, withoutRows, "1"))
}

// contacts lists a DN's PJSIP endpoints for a context, separated by &, if they have several contacts and the
// shipped dialplan can ring them all. Otherwise it is empty.
func (r *request) contacts(dn, context string) (string, error) {
	var endpoints []string
	r.WithEventLock(func() {
		for _, name := range r.Model.Names(r.Model.Resolve(dn)) {
			if r.Model.DialStrings[name] == "PJSIP/"+name && !r.Model.Unregistered[name] && dialable(name) {
				endpoints = append(endpoints, name)
			}
		}
	})
	endpoints, err := r.inContext(endpoints, context)
	if len(endpoints) == 0 {
		return "", err
	}
	all := "&"
	if len(endpoints) == 1 {
		all, err = r.get("", "PJSIP_DIAL_CONTACTS("+endpoints[0]+")")
	}
	shipped := ""
	if err == nil && strings.Contains(all, "&") {
		shipped, err = r.get("", "DIALPLAN_EXISTS("+callContext+",s,1)")
	}
	if shipped == "1" {
		return strings.Join(endpoints, "&"), nil
	}
	if errors.Is(err, ami.ErrRefused) {
		err = nil
	}
	return "", err
}

// ring calls a DN's phone, which shows a number, and sends it to an extension when it answers.
// Originate's own CallerID would replace the phone's caller ID as well.
func (r *request) ring(dn, shows, context, exten string, variables []ami.Header) error {
	var phone string
	r.WithEventLock(func() { phone = r.Model.dialString(dn) })
	return r.originate(phone, context, exten, append(variables,
		ami.Header{Key: "CONNECTEDLINE(num,i)", Value: shows}, ami.Header{Key: "CONNECTEDLINE(name,i)", Value: shows}, ami.Header{Key: to, Value: shows}))
}

// originate settles the request when its first channel exists, or Asterisk reports that it never will.
func (r *request) originate(channel, context, exten string, variables []ami.Header) error {
	id := r.channelID()
	made := make(chan error, 1)
	r.WithEventLock(func() {
		r.making[id] = func(ok bool) {
			if !ok && r.Model.Channels[id] == nil {
				r.Result = refuse("operation", "invalidCallingDeviceID", "Asterisk cannot ring the DN's phone: check that it is registered")
			}
			r.Settle()
			made <- nil
		}
	})
	if err := r.do(originateAction(id, channel, context, exten, variables)); err != nil {
		if _, isRefusal := errors.AsType[*softswitch.Refusal](err); isRefusal || errors.Is(err, ami.ErrRefused) || !r.Written {
			r.WithEventLock(func() { delete(r.making, id) })
		}
		return err
	}
	return r.Receive(made) // a later channel still gives the outcome
}

func originateAction(id, channel, context, exten string, variables []ami.Header) ami.Action {
	a := ami.NewAction("Originate", "Channel", channel, "Context", context, "Exten", exten, "Priority", "1", "Async", "true", "ChannelId", id)
	for _, v := range variables {
		if v.Value != "" {
			a.Headers = append(a.Headers, ami.Header{Key: "Variable", Value: v.Key + "=" + v.Value})
		}
	}
	return a
}
