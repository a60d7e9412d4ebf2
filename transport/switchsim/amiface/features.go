package amiface

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// Attended transfer by feature code, where one channel is in two calls, and the contexts
// holdline-record and holdline-listen of Holdline's dialplan.

// consultation is a channel's attended transfer.
type consultation struct {
	first, second *call
	bridges       map[*call]string
	keys          string // entered since the last feature code
}

func (b *book) atxfer(q map[string]string) error {
	return b.on(q, func(c *model.Call, x *channel) error {
		x.consults = &consultation{first: b.calls[c.ID], bridges: map[*call]string{b.calls[c.ID]: x.bridge}}
		_, err := b.m.Phones.Consult(c, x.device, x.collect(q["Exten"]), model.Data{})
		if err != nil {
			x.consults = nil
		}
		return err
	})
}

// transferPrompt is the channel's function for the sound that precedes a transfer's digits.
const transferPrompt = "FEATURE(transferannouncesound)"

// collect returns the number that Asterisk makes of a transfer's keys. Its prompt discards a +, and a # ends it.
func (c *channel) collect(keys string) string {
	if prompt, isSet := c.variables[transferPrompt]; !isSet || prompt != "" {
		keys = strings.TrimLeft(keys, "+")
	}
	number, _, _ := strings.Cut(keys, "#")
	return number
}

// consulter finds a device's channel that is in an attended transfer; nil if it has none.
func (b *book) consulter(device string) *channel {
	for _, c := range b.calls {
		if x := c.at(device); x != nil && x.consults != nil {
			return x
		}
	}
	return nil
}

// sides are the call that a consulting channel holds, and the one that it talks in.
func (b *book) sides(x *channel) (held, active *model.Call) {
	held, active = b.m.Calls.Live(x.consults.first.id), b.m.Calls.Live(x.consults.second.id)
	if held.State(x.device) != model.Hold {
		return active, held
	}
	return held, active
}

// press takes a digit that a consulting channel's user seems to enter.
func (b *book) press(x *channel, digit string) (err error) {
	held, active := b.sides(x)
	switch x.consults.keys += digit; x.consults.keys {
	case "*3":
		_, _, err = b.m.Phones.Merge(held, active, x.device, true)
	case "*4":
		b.m.Phones.Alternate(held, active, x.device)
	case "*":
		return nil
	}
	x.consults.keys = ""
	return err
}

func (b *book) cancelAtxfer(q map[string]string) error {
	return b.on(q, func(_ *model.Call, x *channel) error {
		if x.consults != nil {
			b.m.Phones.Reconnect(b.m.Calls.Live(x.consults.first.id), x.device, b.m.Calls.Live(x.consults.second.id))
		}
		return nil
	})
}

// hearConsultation reports an event of a consulting channel, and whether it has done so.
func (b *book) hearConsultation(c *call, ev *model.Event) bool {
	x := b.consulter(ev.Conn.Device)
	if x == nil {
		return false
	}
	k := x.consults
	move := func(to *call) {
		b.leave(x)
		b.enter(k.bridges[to], nil, x)
		x.held = false
		b.f.tell("Unhold", "", x)
	}
	switch ev.Kind {
	case model.EvOriginated:
		k.second, k.bridges[c], c.channels = c, b.newBridge(c), append(c.channels, x)
		b.tracking[k.bridges[c]], c.ids = c.id.String(), append(c.ids, k.bridges[c]) // the call has no channel of its own to be named after
		move(c)
	case model.EvRetrieved:
		move(c)
	case model.EvConnectionCleared: // it stays in the other call
		c.channels, x.consults = model.Without(c.channels, x), nil
		other := k.first
		if c == other {
			other = k.second
		}
		if x.bridge != k.bridges[other] {
			move(other)
		}
	case model.EvTransferred, model.EvConferenced:
		kind := "Bridge"
		if ev.Kind == model.EvConferenced {
			kind = "Threeway"
		}
		x.consults, k.second.channels = nil, model.Without(k.second.channels, x)
		b.f.tell("BridgeMerge", "ToBridgeUniqueid", k.bridges[k.first], "FromBridgeUniqueid", k.bridges[k.second])
		for _, y := range slices.Concat(k.first.channels, k.second.channels) {
			if y.bridge == k.bridges[k.second] {
				b.leave(y)
				b.enter(k.bridges[k.first], nil, y)
			}
		}
		b.f.tell("AttendedTransfer", "Result", "Success", "OrigTransferer", x, "SecondTransferer", x, "DestType", kind)
		if ev.Kind == model.EvTransferred {
			b.hangUp(k.first, 16, false, x)
		}
		b.merge(k.first, k.second, ev)
	default:
		return false
	}
	return true
}

// record is an Originate to holdline-record.
func (b *book) record(q map[string]string) error {
	return b.on(map[string]string{"Channel": q["Variable HOLDLINE_TARGET_ID"]}, func(_ *model.Call, x *channel) error {
		x.recorder = &channel{id: q["ChannelId"], name: fmt.Sprintf("Local/s@holdline-record-%08x;2", b.last), state: "Up", linked: q["ChannelId"], app: "ChanSpy"}
		b.last++
		b.f.tell("Newchannel", "", x.recorder)
		b.set(x.recorder, "HOLDLINE_RECORDING", "on,"+x.id+","+q["Variable HOLDLINE_NAME"])
		return nil
	})
}

// recorded finds the channel that a recorder records; nil if the ID is no recorder's.
func (b *book) recorded(recorder string) *channel {
	for _, c := range b.calls {
		for _, x := range c.channels {
			if x.recorder != nil && x.recorder.id == recorder {
				return x
			}
		}
	}
	return nil
}

func (b *book) stopRecorder(x *channel) {
	if x.recorder != nil {
		b.f.tell("Hangup", "", x.recorder, "Cause", 16)
		x.recorder = nil
	}
}

// listen is an Originate to holdline-listen. The supervisor answers at once.
func (b *book) listen(q map[string]string, supervisor string) error {
	return b.on(map[string]string{"Channel": q["Variable HOLDLINE_TARGET_ID"]}, func(c *model.Call, x *channel) error {
		err := b.m.Phones.Join(c, x.device, supervisor, model.Data{})
		if err == nil {
			b.spy = q["ChannelId"]
		}
		return err
	})
}

// spies reports that supervisor's channel.
func (b *book) spies(c *call, ev *model.Event) {
	own := &call{id: c.id}
	b.ids, b.spy = append(b.ids, b.spy), ""
	x := b.begin(own, ev.To, "Down", "s")
	b.f.tell("DialBegin", "Dest", x, "DialString", b.dialString(ev.To))
	b.become(x, "Up")
	b.dialEnds(x, "ANSWER")
	x.app, c.channels, c.ids = "ChanSpy", append(c.channels, x), append(c.ids, x.id)
	b.set(x, "HOLDLINE_LISTENING", c.at(ev.Device).id)
}
