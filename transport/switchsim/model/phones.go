package model

// Phones are what somebody can do at a phone, or a client in their place. An error says why it isn't possible; then
// nothing has changed. Whether the call is in the right state at the device is checked by whoever chose it.
type Phones struct{ m *Model }

const maxConference = 8

// mayTalk reports whether another call at a station is in the way.
func (x Phones) mayTalk(c *Call, device string) error {
	if x.m.Own(device, Station) != nil && x.m.Calls.talksBeside(c, device) {
		return WrongState("connectedCallExists")
	}
	return nil
}

// mayHold reports why a device can't hold a call: only stations hold, and only calls that somebody else is in.
func (x Phones) mayHold(c *Call, device string) error {
	if x.m.Own(device, Station) == nil {
		return Operation("requestIncompatibleWithObject")
	}
	if len(c.Conns) < 2 {
		return ErrState
	}
	return nil
}

// mayGo reports why a call can't go to a destination.
func (x Phones) mayGo(c *Call, to string) error {
	if x.m.Device(to) == nil || c.At(to) != nil {
		return ErrDestination
	}
	return nil
}

// mayDial reports why a device can't dial a number, by the value of the refusal.
func (x Phones) mayDial(device, to, refusal string) error {
	if x.m.Device(to) == nil || to == device {
		return Operation(refusal)
	}
	return nil
}

// OffHook takes a station off the hook.
func (x Phones) OffHook(device string, d Data) (*Call, error) {
	s := x.m.Own(device, Station)
	if s == nil {
		return nil, Operation("invalidCallingDeviceID")
	}
	if x.m.Calls.Active(device) != nil && !s.Manual {
		return nil, WrongState("invalidCallingDeviceState")
	}
	if err := x.mayTalk(nil, device); err != nil {
		return nil, err
	}
	c := x.m.Calls.initiate(device, "normal", Data{})
	c.Give(d)
	return c, nil
}

// MakeCall dials for a station; with prompt once its person has picked up.
func (x Phones) MakeCall(device, to string, prompt bool, d Data) (*Call, error) {
	from := x.m.Own(device, Station)
	if from == nil {
		return nil, Operation("invalidCallingDeviceID")
	}
	if err := x.mayDial(device, to, "invalidCalledDeviceID"); err != nil {
		return nil, err
	}
	if from.Service != InService {
		return nil, NoResource("callingDeviceOutOfService")
	}
	if x.m.Calls.Active(device) != nil {
		return nil, WrongState("invalidCallingDeviceState")
	}
	c := x.m.Calls.initiate(device, "makeCall", Data{})
	c.Data = d
	if !prompt {
		x.m.Calls.originate(c, device, to, "makeCall")
		return c, nil
	}
	c.Called = to
	if !from.Manual {
		x.m.people.laterIn(c, ringTime, func() { x.goOut(c, device) })
	}
	return c, nil
}

// RingBack rings a station's own phone for a call that then goes out by itself. It checks nothing.
func (x Phones) RingBack(device, to string) *Call {
	c := x.m.Calls.begin(device, Initiated)
	c.Called = to
	x.m.tell(c, Event{Kind: EvServiceInitiated, Device: device, Cause: "makeCall"})
	x.m.people.laterIn(c, distributionTime, func() { x.goOut(c, device) })
	return c
}

func (x Phones) goOut(c *Call, device string) {
	if c.State(device) == Initiated {
		x.m.Calls.originate(c, device, c.Called, "makeCall")
	}
}

// Answer answers a call that rings.
func (x Phones) Answer(c *Call, device string, d Data) error {
	if c.State(device) != Alerting {
		return WrongState("noCallToAnswer")
	}
	if err := x.mayTalk(c, device); err != nil {
		return err
	}
	c.Give(d)
	x.m.Calls.answer(c, device)
	return nil
}

// Decline takes a call that a queue distributed back there, and the agent out of it.
func (x Phones) Decline(c *Call, device string) { x.m.people.miss(c, device) }

// Hold puts a call on hold.
func (x Phones) Hold(c *Call, device string) error {
	if err := x.mayHold(c, device); err != nil {
		return err
	}
	x.m.Calls.hold(c, device, "normal")
	return nil
}

// Retrieve takes a held call back.
func (x Phones) Retrieve(c *Call, device string) error {
	if err := x.mayTalk(c, device); err != nil {
		return err
	}
	x.m.Calls.retrieve(c, device, "normal")
	return nil
}

// Consult holds a call and dials another party. It returns the second call, which has the first one's data and more.
func (x Phones) Consult(c *Call, device, to string, more Data) (*Call, error) {
	if err := x.mayHold(c, device); err != nil {
		return nil, err
	}
	if err := x.mayDial(device, to, "invalidDestination"); err != nil {
		return nil, err
	}
	second := x.m.Calls.consult(c, device)
	second.Give(more)
	x.m.Calls.originate(second, device, to, "consultation")
	return second, nil
}

// Alternate changes over between a held and an active call.
func (x Phones) Alternate(held, active *Call, device string) {
	x.m.Calls.hold(active, device, "alternate")
	x.m.Calls.retrieve(held, device, "alternate")
}

// Reconnect leaves other calls and takes a held one back.
func (x Phones) Reconnect(held *Call, device string, others ...*Call) {
	for _, c := range others {
		x.m.Calls.Drop(c, device, "normalClearing")
	}
	x.m.Calls.retrieve(held, device, "normal")
}

// MayMerge reports why a held and an active call that meet at a device can't become one.
func (x Phones) MayMerge(held, active *Call, device string) error {
	switch {
	case held == active || held.shares(active, device):
		return Operation("invalidActiveCallID")
	case !held.reachable(device):
		return WrongState("invalidHeldConnectionState")
	case !active.reachable(device):
		return WrongState("invalidActiveConnectionState")
	}
	return nil
}

// Merge transfers two calls to each other, or makes a conference of them in which the device stays. It returns the call
// that lives on, and the event that says so.
func (x Phones) Merge(held, active *Call, device string, stays bool) (*Call, *Event, error) {
	if err := x.MayMerge(held, active, device); err != nil {
		return nil, nil, err
	}
	keep, told := x.m.Calls.merge(held, active, device, stays)
	return keep, told, nil
}

// TransferTo transfers a call without a consultation.
func (x Phones) TransferTo(c *Call, device, to string, d Data) error {
	if err := x.mayGo(c, to); err != nil {
		return err
	}
	if !c.reachable(device) {
		return WrongState("invalidActiveConnectionState")
	}
	c.Give(d)
	x.m.Calls.transferTo(c, device, to)
	return nil
}

// Join takes a station into a call without a consultation.
func (x Phones) Join(c *Call, device, joining string, d Data) error {
	s := x.m.Own(joining, Station)
	switch {
	case s == nil || c.At(joining) != nil:
		return ErrDestination
	case s.Service == OutOfService:
		return NoResource("destinationDeviceOutOfService")
	case x.m.Calls.Active(joining) != nil:
		return WrongState("invalidDestinationDeviceState")
	case len(c.Conns) >= maxConference:
		return NoResource("conferenceMemberLimitExceeded")
	}
	c.Give(d)
	x.m.Calls.joinTo(c, device, joining)
	return nil
}

// Deflect sends a call on that waits at a device.
func (x Phones) Deflect(c *Call, device, to string, d Data) error {
	if err := x.mayGo(c, to); err != nil {
		return err
	}
	c.Give(d)
	x.m.Calls.redirect(c, device, to, "redirected")
	return nil
}

// Forward switches one type of forwarding, if that changes anything.
func (x Phones) Forward(d *Device, kind, to string, on bool) error {
	if err := x.mayDial(d.ID, to, "invalidForwardingDestination"); on && err != nil {
		return err
	}
	if before, was := d.Forward(kind); on != was || on && to != before {
		x.m.SetForwarding(d, kind, to, on)
	}
	return nil
}

// SendDigits sends digits into a call.
func (x Phones) SendDigits(c *Call, device, digits string) {
	x.m.tell(c, Event{Kind: EvDigitsGenerated, Device: device, Digits: digits})
}
