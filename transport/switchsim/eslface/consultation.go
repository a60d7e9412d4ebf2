package eslface

import (
	"strings"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// consultation is a dial of a loopback channel, by att_xfer or by a batch. The consulting channel is in both
// calls. The loopback's b leg runs the dialplan, so it is the second call's first channel, without a device.
type consultation struct {
	first, second *call
	data          string // of the application
	wire          *channel
	// With a batch: the phone's first peer, and the channel that hears music. Both are nil with att_xfer.
	caller, waiting *channel
}

func (k *consultation) isSteered() bool { return k.caller != nil }

func (k *consultation) held() *call {
	if k.waiting == k.caller {
		return k.first
	}
	return k.second
}

func (k *consultation) active() *call {
	if k.waiting == k.caller {
		return k.second
	}
	return k.first
}

// consult starts a consultation with a dial string.
func (t *tenant) consult(c *call, x *channel, data string) error {
	_, target := splitDialString(data)
	parts := strings.Split(target, "/")
	if len(parts) < 2 || parts[0] != "loopback" || x.consults != nil {
		return model.ErrDestination
	}
	second, err := t.m.Phones.Consult(t.m.Calls.Live(c.id), x.device, parts[1], model.Data{})
	if err == nil {
		x.consults = &consultation{first: c, second: &call{id: second.ID}, data: data}
	}
	return err
}

// answered reports whether the consulted party has answered.
func (k *consultation) answered() bool { return k.wire.answer == "answered" }

// mergeConsultation ends a consultation as the digit 0 does, or as the consulting channel's hang-up does. With
// att_xfer, that ends both calls while the consulted party rings.
func (t *tenant) mergeConsultation(x *channel, stays bool) (err error) {
	held, active := t.m.Calls.Live(x.consults.held().id), t.m.Calls.Live(x.consults.active().id)
	if held != nil && (x.consults.isSteered() || x.consults.answered()) {
		_, _, err = t.m.Phones.Merge(held, active, x.device, stays)
		return err
	}
	for _, c := range []*model.Call{held, active} {
		if c != nil && !stays {
			t.m.Calls.Drop(c, x.device, "normalClearing")
		}
	}
	return nil
}

// hearConsultation translates an event of a consulting channel, and reports whether it has done so.
func (t *tenant) hearConsultation(c *call, ev *model.Event) bool {
	var x *channel
	for _, other := range t.calls {
		if y := other.at(ev.Conn.Device); y != nil && y.consults != nil && (y.consults.first == c || y.consults.second.id == c.id) {
			x = y
		}
	}
	if x == nil {
		return false
	}
	if x.consults.isSteered() {
		return t.hearSteered(c, x, ev)
	}
	switch k := x.consults; ev.Kind {
	case model.EvHeld, model.EvRetrieved, model.EvServiceInitiated:
	case model.EvOriginated:
		t.execute(x, "att_xfer", k.data)
		x.set("variable_soft_holding_uuid", x.headers["Other-Leg-Unique-ID"], "variable_originate_disposition", "failure")
		k.second, k.wire = c, t.loopback(x, ev.Called)
		c.channels = []*channel{k.wire, x}
	case model.EvConnectionCleared:
		if c.channels = model.Without(c.channels, x); c == k.second {
			t.reconnect(x)
		}
	case model.EvTransferred, model.EvConferenced:
		far, a := k.first.other(x), k.wire.loop
		if k.second.channels = model.Without(k.second.channels, x); ev.Kind == model.EvTransferred {
			t.hangUp(k.first, x, "NORMAL_CLEARING")
			t.endConsultation(x, a, far)
		} else {
			t.execute(a, "three_way", x.id)
			t.endConsultation(x, x, far)
		}
		t.merge(k.first, k.second, ev)
	default:
		return false
	}
	return true
}

// loopback creates both legs of a loopback channel, and returns the b leg.
func (t *tenant) loopback(from *channel, number string) *channel {
	calling := from.headers["Caller-Caller-ID-Number"]
	a, b := t.newChannel("", "outbound", calling, number), t.newChannel("", "inbound", calling, number)
	a.loop, b.loop = b, a
	variables, _ := splitDialString(from.consults.data)
	for leg, x := range map[string]*channel{"a": a, "b": b} {
		x.set(variables...)
		x.set("Channel-Name", "loopback/"+number+"-"+leg, "variable_loopback_leg", strings.ToUpper(leg), "variable_other_loopback_leg_uuid", x.loop.id)
	}
	b.set("variable_other_loopback_from_uuid", from.id)
	t.f.either(func() { t.createFor(from, a) }, func() { t.create(b) })
	return b
}

// reconnect follows the end of the second call. FreeSWITCH returns to the first by itself.
func (t *tenant) reconnect(x *channel) {
	k := x.consults
	answered := k.wire.loop.state == "ACTIVE"
	t.cutWire(k.second)
	switch far := k.first.other(x); {
	case k.first.at(x.device) == nil:
		t.hangUp(k.second, x, "NORMAL_CLEARING")
		t.endConsultation(x, nil, nil)
		return
	case answered:
		t.endConsultation(x, x, far)
	default:
		t.endConsultation(x, nil, nil)
	}
	t.retrieveSoon(k.first, x)
}

// retrieveSoon has the model follow a channel back into its held call.
func (t *tenant) retrieveSoon(c *call, x *channel) {
	t.m.After(0, func() {
		if held := t.m.Calls.Live(c.id); held != nil && held.State(x.device) == model.Hold {
			_ = t.m.Phones.Retrieve(held, x.device) // the model's station may have another call by now
		}
	})
}

// endConsultation completes att_xfer, and bridges two channels unless they are nil.
func (t *tenant) endConsultation(x, a, b *channel) {
	wire := x.consults.wire.loop
	if wire.bridgeA == x {
		t.f.fire("CHANNEL_UNBRIDGE", x, "Bridge-A-Unique-ID", x.id, "Bridge-B-Unique-ID", wire.id)
		wire.peer, wire.bridgeA = nil, nil
	}
	x.consults = nil
	x.set("variable_soft_holding_uuid", "")
	if t.complete(x); b != nil {
		t.detach(b)
		t.complete(b)
		t.bridge(a, b)
	}
}

// answerWire passes an answer on to a loopback's a leg. With att_xfer, the phone's first bridge remains.
func (t *tenant) answerWire(a *channel) {
	x := a.dialler
	t.pickUp(a)
	x.set("variable_originate_disposition", "SUCCESS")
	peer, bridgeA := x.peer, x.bridgeA
	t.bridge(x, a)
	if x.consults != nil && !x.consults.isSteered() {
		x.peer, x.bridgeA = peer, bridgeA
	}
}

// cutWire ends a call's loopback channel, if it has one.
func (t *tenant) cutWire(c *call) {
	if b := c.at(""); b != nil {
		if a := b.loop; a.peer != nil && a.peer.peer != a {
			a.peer, a.bridgeA = nil, nil
		}
		t.hangUp(c, b, "NORMAL_CLEARING")
		t.hangUp(c, b.loop, "NORMAL_CLEARING")
	}
}

// afterHangUp ends the loopback channel that a party has left, or bridges it to the last party of a three-way call.
func (t *tenant) afterHangUp(c *call, near *channel) {
	b := c.at("")
	switch {
	case b == nil:
	case len(c.channels) == 1, near != nil && near.loop != nil:
		t.cutWire(c)
	case b.loop.app == "three_way" && near != nil:
		t.detach(near)
		t.complete(b.loop)
		t.bridge(b.loop, near)
	}
}
