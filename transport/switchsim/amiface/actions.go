package amiface

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/switchsim/model"
)

var errChannel = fault("No such channel")

// actions are what clients can ask for.
var actions = map[string]func(b *book, q map[string]string) error{
	"Originate": func(b *book, q map[string]string) error {
		for _, c := range b.calls {
			for _, x := range c.channels {
				if x.id == q["ChannelId"] {
					b.f.tell("OriginateResponse", "ActionID", q["ActionID"], "Response", "Failure", "Reason", 0, "Uniqueid", x.id)
					return nil
				}
			}
		}
		b.ids = append(b.ids, q["ChannelId"])
		var err error = errChannel
		if d := b.station(q["Channel"]); d != nil {
			_, err = b.m.Phones.MakeCall(d.ID, q["Exten"], false, model.Data{})
		}
		if err != nil {
			b.ids = nil
			b.f.tell("OriginateResponse", "ActionID", q["ActionID"], "Response", "Failure", "Reason", 0, "Uniqueid", q["ChannelId"])
		}
		return nil
	},
	"Hangup": func(b *book, q map[string]string) error {
		return b.on(q, func(c *model.Call, x *channel) error {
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
			b.m.Phones.SendDigits(c, x.device, q["Digit"])
			return nil
		})
	},
	"QueueAdd":    func(b *book, q map[string]string) error { return b.agent(q, "loggedOn") },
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

// variable is the value that Getvar returns. DIALPLAN_EXISTS is the only function.
func (b *book) variable(name string) string {
	arguments, ok := strings.CutPrefix(name, "DIALPLAN_EXISTS(")
	switch list := strings.Split(arguments, ","); {
	case !ok || len(list) < 2:
		return ""
	case b.exists(strings.TrimSuffix(list[1], ")")):
		return "1"
	}
	return "0"
}
