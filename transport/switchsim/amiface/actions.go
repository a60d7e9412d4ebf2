package amiface

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/switchsim/model"
)

var (
	errChannel = fault("No such channel")
	// errReported is the failure of an action whose response is a success, and whose event reports it.
	errReported = fault("reported by an event")
)

// actions are what clients can ask for.
var actions = map[string]func(b *book, q map[string]string) error{
	"Originate": func(b *book, q map[string]string) error {
		for _, c := range b.calls {
			for _, x := range c.channels {
				if x.id == q["ChannelId"] {
					b.f.tell("OriginateResponse", "ActionID", q["ActionID"], "Response", "Failure", "Reason", 0, "Uniqueid", x.id)
					return errReported
				}
			}
		}
		var err error = errChannel
		switch d := b.station(q["Channel"]); {
		case q["Context"] == "holdline-record":
			err = b.record(q)
		case d != nil && q["Context"] == "holdline-listen":
			err = b.listen(q, d.ID)
		case d != nil:
			b.ids = append(b.ids, q["ChannelId"])
			_, err = b.m.Phones.MakeCall(d.ID, q["Exten"], false, model.Data{})
		}
		if err != nil {
			b.ids = nil
			b.f.tell("OriginateResponse", "ActionID", q["ActionID"], "Response", "Failure", "Reason", 0, "Uniqueid", q["ChannelId"])
			return errReported
		}
		return nil
	},
	"Atxfer":       (*book).atxfer,
	"CancelAtxfer": (*book).cancelAtxfer,
	"MixMonitorMute": func(b *book, q map[string]string) error {
		if b.recorded(q["Channel"]) == nil {
			return errChannel
		}
		return nil
	},
	"Hangup": func(b *book, q map[string]string) error {
		if x := b.recorded(q["Channel"]); x != nil {
			b.stopRecorder(x)
			return nil
		}
		return b.on(q, func(c *model.Call, x *channel) error {
			if x.consults != nil {
				held, active := b.sides(x)
				_, _, err := b.m.Phones.Merge(held, active, x.device, false)
				return err
			}
			b.m.Calls.Drop(c, x.device, "normalClearing")
			return nil
		})
	},
	"BlindTransfer": func(b *book, q map[string]string) error {
		return b.on(q, func(c *model.Call, x *channel) error {
			return b.m.Phones.TransferTo(c, x.device, q["Exten"], model.Data{})
		})
	},
	"Redirect": func(b *book, q map[string]string) error { // of who called, while it rings or waits
		return b.on(q, func(c *model.Call, x *channel) error {
			if q["Context"] == routeContext {
				return b.command(x)
			}
			if !b.exists(q["Exten"]) { // Asterisk does not check: the caller's dialplan ends
				b.m.Calls.Drop(c, x.device, "normalClearing")
				return nil
			}
			for _, k := range c.Conns {
				if k.State == model.Alerting || k.State == model.Queued {
					return b.m.Phones.Deflect(c, k.Device, q["Exten"], model.Data{})
				}
			}
			return errChannel
		})
	},
	"PlayDTMF": func(b *book, q map[string]string) error {
		return b.on(q, func(c *model.Call, x *channel) error {
			sender := x
			if q["Receive"] != "true" { // the channel's own party hears the digit, as if its peer had sent it
				sender = b.calls[c.ID].other(x)
			} else if x.consults != nil {
				return b.press(x, q["Digit"])
			}
			if sender != nil {
				b.m.Phones.SendDigits(c, sender.device, q["Digit"])
			}
			return nil
		})
	},
	"QueueAdd": func(b *book, q map[string]string) error {
		b.addsReady = q["Paused"] != "true"
		if err := b.agent(q, "loggedOn"); err != nil || q["Paused"] == "true" {
			b.addsReady = false
			return err
		}
		return b.agent(q, "ready")
	},
	"QueueRemove": func(b *book, q map[string]string) error { return b.agent(q, "loggedOff") },
	"QueuePause": func(b *book, q map[string]string) error {
		if q["Paused"] == "true" {
			return b.agent(q, "notReady")
		}
		return b.agent(q, "ready")
	},
}

// on does something at a channel's phone.
func (b *book) on(q map[string]string, do func(c *model.Call, x *channel) error) error {
	for id, c := range b.calls {
		for _, x := range c.channels {
			if live := b.m.Calls.Live(id); live != nil && (x.id == q["Channel"] || x.name == q["Channel"]) {
				return do(live, x)
			}
		}
	}
	return errChannel
}

func (b *book) agent(q map[string]string, state string) error {
	d := b.station(q["Interface"])
	if d == nil {
		return fault("Interface not found")
	}
	queue := q["Queue"]
	if dn := strings.TrimPrefix(queue, "queue-"); queue != "" && b.queueName(dn) != queue {
		return fault("No such queue")
	}
	_, err := b.m.Agents.Request(b.m.Agents.Of(d), d, strings.TrimPrefix(queue, "queue-"), state)
	return err
}

// exists reports whether the dialplan has an extension.
func (b *book) exists(exten string) bool {
	return model.IsOutside(exten) || slices.ContainsFunc(b.m.Devices, func(d *model.Device) bool { return d.ID == exten })
}

// setVariable is Setvar on a channel.
func (b *book) setVariable(q map[string]string) error {
	if x := b.recorded(q["Channel"]); x != nil {
		b.set(x.recorder, q["Variable"], q["Value"])
		return nil
	}
	return b.on(q, func(_ *model.Call, x *channel) error {
		b.set(x, q["Variable"], q["Value"])
		return nil
	})
}

// functions are those whose value is the same on every channel.
var functions = map[string]string{"CHANNEL(dtmf_features)": "T", "FEATURE(atxferthreeway)": "*3", "FEATURE(atxferswap)": "*4"}

// variable is the value that Getvar returns.
func (b *book) variable(q map[string]string) string {
	name := q["Variable"]
	value := functions[name]
	_ = b.on(q, func(_ *model.Call, x *channel) error { // a global variable has no channel
		if value = cmp.Or(value, x.variables[name]); name == "CONTEXT" {
			value = x.context()
		}
		return nil
	})
	if endpoint, ok := strings.CutPrefix(name, "PJSIP_ENDPOINT("); ok {
		return b.endpointSetting(strings.TrimSuffix(endpoint, ")"))
	}
	arguments, ok := strings.CutPrefix(name, "DIALPLAN_EXISTS(")
	switch list := strings.Split(arguments, ","); {
	case !ok || len(list) < 2:
		return value
	case strings.HasPrefix(list[0], "holdline-"), b.exists(strings.TrimSuffix(list[1], ")")):
		return "1"
	}
	return "0"
}

// endpointSetting is the function PJSIP_ENDPOINT. A phone has no setting but its context.
func (b *book) endpointSetting(arguments string) string {
	endpoint, setting, _ := strings.Cut(arguments, ",")
	if setting != "context" || b.station("PJSIP/"+endpoint) == nil {
		return ""
	}
	return "from-internal"
}
