package model

import (
	"cmp"
	"fmt"
	"slices"
)

// A Move is one thing that somebody does at a phone. Call and Other are call IDs of the model; where they are left out the
// device's only fitting call is taken.
type Move struct {
	// Action is inbound, offer, accept, offhook, dialdigits, dial, answer, hold, retrieve, consult, alternate,
	// reconnect, transfer, conference, transferto, join, bridge, deflect, clear, clearcall, digits, record, data, private,
	// agent, dnd, forward or service.
	Action string `json:"action"`
	// Device is who does it; for inbound and offer the caller, "" for somebody outside.
	Device string `json:"device"`
	// To is the device that is called, consulted, joined or forwarded to.
	To string `json:"to"`
	// Call is the call; Other the second one of alternate, reconnect, transfer and conference (the active call).
	Call  string `json:"call"`
	Other string `json:"other"`
	// Correlator, User and Account are the call's data, as plain text; for inbound, offer, dial, consult and data. User is
	// also what private tells of a device.
	Correlator string `json:"correlator_data"`
	User       string `json:"user_data"`
	Account    string `json:"account"`
	// Digits are the digits to send, for digits, or to dial one part of, for dialdigits.
	Digits string `json:"digits"`
	// Agent, Group and State: for agent the requestedAgentState, for service inService, outOfService or
	// partiallyInService, for forward the forwardingType, for record Record, PauseRecording, ResumeRecording or
	// StopRecording.
	Agent string `json:"agent"`
	Group string `json:"group"`
	State string `json:"state"`
	// On switches dnd and forward.
	On bool `json:"on"`
}

// data is nil where there is none.
func (v Move) data() Data {
	return Data{append([]byte(nil), v.Correlator...), append([]byte(nil), v.User...), v.Account}
}

// Moved is what came of a move.
type Moved struct {
	Call string `json:"call"` // that the move was about or made; the surviving one of a merger
	Seq  uint64 `json:"seq"`  // of the last change
}

// Do makes one move. The error says why the switch doesn't allow it; then nothing has changed.
func (m *Model) Do(v Move) (Moved, error) {
	move := moves[v.Action]
	if move == nil {
		return Moved{}, fmt.Errorf("unknown action %q; see --help for the list", v.Action)
	}
	c, err := move(m, v)
	if err != nil {
		return Moved{}, fmt.Errorf("perform action %q on device %q: %w", v.Action, v.Device, err)
	}
	done := Moved{Seq: m.Seq}
	if c != nil {
		done.Call = c.ID.String()
	}
	return done, nil
}

// A move returns the call that it was about or made, if any.
type move func(m *Model, v Move) (*Call, error)

var moves = map[string]move{
	"inbound": moveInbound, "offer": moveInbound, "dialdigits": moveDial, "dial": moveDial,
	"offhook": func(m *Model, v Move) (*Call, error) { return m.Phones.OffHook(v.Device, v.data()) },
	"accept": in(func(m *Model, c *Call, v Move) error {
		if !c.At(v.Device).offered {
			return ErrState
		}
		m.Calls.deliver(c, v.Device, "newCall")
		return nil
	}, Alerting),
	"answer":   in(func(m *Model, c *Call, v Move) error { return m.Phones.Answer(c, v.Device, Data{}) }, Alerting),
	"hold":     in(func(m *Model, c *Call, v Move) error { return m.Phones.Hold(c, v.Device) }, Connected),
	"retrieve": in(func(m *Model, c *Call, v Move) error { return m.Phones.Retrieve(c, v.Device) }, Hold),
	"consult": func(m *Model, v Move) (*Call, error) {
		c, err := m.pick(v.Call, v.Device, Connected)
		if err != nil {
			return nil, err
		}
		return m.Phones.Consult(c, v.Device, v.To, v.data())
	},
	"alternate": moveTwo, "reconnect": moveTwo, "transfer": moveTwo, "conference": moveTwo,
	"transferto": in(func(m *Model, c *Call, v Move) error { return m.Phones.TransferTo(c, v.Device, v.To, Data{}) }, Connected),
	"join":       in(func(m *Model, c *Call, v Move) error { return m.Phones.Join(c, v.Device, v.To, Data{}) }, Connected),
	"bridge": in(func(m *Model, c *Call, v Move) error { // an inactive appearance is queued (ECMA-269 17.2.1)
		if m.Own(v.Device, Station) == nil || len(c.Conns) < 3 {
			return ErrState
		}
		m.Calls.become(c, v.Device, Queued, EvBridged, "normal")
		return nil
	}, Alerting, Connected, Hold),
	"deflect": in(func(m *Model, c *Call, v Move) error { return m.Phones.Deflect(c, v.Device, v.To, Data{}) }, Alerting, Queued),
	"clear":   in(func(m *Model, c *Call, v Move) error { m.Calls.Drop(c, v.Device, "normalClearing"); return nil }),
	"clearcall": func(m *Model, v Move) (*Call, error) {
		c := m.Calls.Live(ParseCallID(v.Call))
		if c == nil {
			return nil, ErrCall
		}
		m.Calls.ClearAll(c, "", "normalClearing")
		return c, nil
	},
	"digits": in(func(m *Model, c *Call, v Move) error { m.Phones.SendDigits(c, v.Device, v.Digits); return nil }, Connected),
	"record": in(func(m *Model, c *Call, v Move) error { return m.Calls.Record(c, v.Device, v.State) }, Connected),
	"data":   in(func(m *Model, c *Call, v Move) error { m.Calls.giveData(c, v.Device, v.data()); return nil }),

	"private": of(func(m *Model, d *Device, v Move) error {
		m.tellDevice(d, Event{Kind: EvPrivate, User: []byte(v.User)})
		return nil
	}),
	"service": of(func(m *Model, d *Device, v Move) error {
		s := Service(v.State)
		if !slices.Contains([]Service{InService, OutOfService, PartiallyInService}, s) {
			return Operation("invalidParameterValue")
		}
		m.setService(d, s)
		return nil
	}),
	"agent":   of(moveAgent, Station),
	"dnd":     of(func(m *Model, d *Device, v Move) error { m.SetDND(d, v.On); return nil }, Station),
	"forward": of(moveForward, Station),
}

// in makes a move of what a device does in a call: the one that is named, or its first in one of the states.
func in(do func(m *Model, c *Call, v Move) error, states ...State) move {
	return func(m *Model, v Move) (*Call, error) {
		c, err := m.pick(v.Call, v.Device, states...)
		if err != nil {
			return nil, err
		}
		return c, do(m, c, v)
	}
}

// of makes a move of what is done with a device of a kind.
func of(do func(m *Model, d *Device, v Move) error, kind ...DeviceKind) move {
	return func(m *Model, v Move) (*Call, error) {
		d := m.Own(v.Device, kind...)
		if d == nil {
			return nil, ErrDevice
		}
		return nil, do(m, d, v)
	}
}

// pick finds the call of a move: the named one, or the device's first in one of the states; no states means any.
func (m *Model) pick(name, device string, states ...State) (*Call, error) {
	fits := func(c *Call) bool { return len(states) == 0 || slices.Contains(states, c.State(device)) }
	if name == "" {
		if i := slices.IndexFunc(m.Calls.At(device), fits); i >= 0 {
			return m.Calls.At(device)[i], nil
		}
		return nil, ErrState
	}
	c := m.Calls.Live(ParseCallID(name))
	switch {
	case c == nil:
		return nil, ErrCall
	case c.At(device) == nil:
		return nil, ErrConnection
	case !fits(c):
		return nil, ErrState
	}
	return c, nil
}

// moveInbound brings a call from outside. A station that it is only offered to is asked before it rings.
func moveInbound(m *Model, v Move) (*Call, error) {
	if v.Device == "" {
		v.Device = m.people.outsider()
	}
	if from := m.Device(v.Device); from == nil || from.Kind != external {
		return nil, Operation("invalidCallingDeviceID")
	}
	if to := m.Device(v.To); to == nil || v.Action == "offer" && to.Kind != Station {
		return nil, Operation("invalidCalledDeviceID")
	}
	c := m.Calls.arrive(v.Device, v.To)
	c.Data = v.data()
	if v.Action == "offer" {
		m.Calls.offer(c, v.To, "newCall")
	} else {
		m.ways.place(c, v.To, "newCall")
	}
	return c, nil
}

// moveDial dials a number, or with dialdigits one part of it, from a station that was or now goes off-hook.
func moveDial(m *Model, v Move) (*Call, error) {
	whole := v.Action == "dial"
	if err := m.Phones.mayDial(v.Device, v.To, "invalidCalledDeviceID"); whole && err != nil {
		return nil, err
	}
	c, err := m.pick(v.Call, v.Device, Initiated)
	if err != nil {
		if c, err = m.Phones.OffHook(v.Device, v.data()); err != nil {
			return nil, err
		}
	}
	if whole {
		c.Give(v.data())
		m.Calls.originate(c, v.Device, v.To, "newCall")
	} else {
		m.tell(c, Event{Kind: EvDigitsDialed, Device: v.Device, Digits: v.Digits, Cause: "keyOperation"})
	}
	return c, nil
}

// moveTwo makes the moves that need a held and an active call.
func moveTwo(m *Model, v Move) (*Call, error) {
	held, err := m.pick(v.Call, v.Device, Hold)
	if err != nil {
		return nil, err
	}
	active, err := m.pick(v.Other, v.Device, Connected)
	if err != nil {
		return nil, err
	}
	switch v.Action {
	case "alternate":
		m.Phones.Alternate(held, active, v.Device)
		return held, nil
	case "reconnect":
		m.Phones.Reconnect(held, v.Device, active)
		return held, nil
	}
	c, _, err := m.Phones.Merge(held, active, v.Device, v.Action == "conference")
	return c, err
}

func moveAgent(m *Model, d *Device, v Move) error {
	a := m.Agents.Of(d)
	if v.Agent != "" {
		a = m.Agents.Named(v.Agent)
	}
	if !slices.Contains([]string{"loggedOn", "loggedOff", "ready", "notReady", "workingAfterCall"}, v.State) {
		return Operation("invalidAgentState")
	}
	_, err := m.Agents.Request(a, d, v.Group, v.State)
	return err
}

func moveForward(m *Model, d *Device, v Move) error {
	kind := cmp.Or(v.State, "forwardImmediate")
	if !slices.Contains(ForwardingTypes, kind) {
		return Operation("invalidForwardingType")
	}
	if err := m.Phones.mayDial(v.Device, v.To, "invalidForwardingDestination"); v.On && err != nil {
		return err
	}
	m.SetForwarding(d, kind, v.To, v.On)
	return nil
}
