package ciscoapp

import (
	"fmt"
	"maps"
	"slices"
)

// Tags of floating fields.
const (
	tagClientID, tagPassword, tagText                    = 1, 2, 7
	tagAgent, tagInstrument                              = 5, 6
	tagFirstData, tagLastData                            = 8, 22 // ANI, UUI, DNIS, dialed number, CED, call variables
	tagConnection, tagNewConnection                      = 25, 47
	tagPrimary, tagSecondary                             = 35, 36
	tagPartyCall, tagPartyDevice                         = 39, 41
	tagSnapshotType, tagSnapshotDevice, tagSnapshotState = 59, 60, 61
	tagNamedVariable, tagNamedArray                      = 82, 83
)

// State is a device's part in a call: the guide's LocalConnectionState.
type State uint32

const (
	null State = iota
	initiated
	alerting
	connected
	held
	queued
	failed
)

// unknown is a state that the server doesn't know itself.
const unknown = 0xffff

// String gives the state as ECMA-269 calls it.
func (s State) String() string {
	if words := [...]string{"null", "initiated", "alerting", "connected", "hold", "queued", "fail"}; int(s) < len(words) {
		return words[s]
	}
	return fmt.Sprintf("state %d", uint32(s))
}

// EventCauses of events that tell how a call is, and not that something happened.
const (
	partyUpdate = 50
	snapshot    = 61
)

// step is what an event says of the device that it is about.
type step struct {
	tag  uint16 // the device
	to   State
	from []State // what its part may have been
}

var steps = map[string]step{
	"CALL_SERVICE_INITIATED_EVENT":  {27, initiated, []State{null}},
	"CALL_ORIGINATED_EVENT":         {27, connected, []State{null, initiated}},
	"CALL_DELIVERED_EVENT":          {26, alerting, []State{null, queued}},
	"CALL_ESTABLISHED_EVENT":        {30, connected, []State{null, initiated, alerting, queued}},
	"CALL_HELD_EVENT":               {31, held, []State{connected}},
	"CALL_RETRIEVED_EVENT":          {32, connected, []State{held}},
	"CALL_QUEUED_EVENT":             {45, queued, []State{null, alerting}},
	"CALL_FAILED_EVENT":             {34, failed, []State{null, initiated, alerting, connected, queued}},
	"CALL_DIVERTED_EVENT":           {44, null, []State{alerting, queued, connected, failed}}, // forwarded on busy
	"CALL_CONNECTION_CLEARED_EVENT": {33, null, []State{initiated, alerting, connected, held, queued, failed}},
}

// identity is what tells calls apart: several may share a call ID.
type identity struct {
	call, kind uint32
	device     string
}

func (i identity) String() string { return fmt.Sprint(i.call) }

func (a *Application) identity(m Message, prefix string, tag uint16) identity {
	if a.o.PerParty {
		return identity{call: m.Numbers[prefix+"CallID"]}
	}
	return identity{m.Numbers[prefix+"CallID"], m.Numbers[prefix+"DevIDType"], m.text(tag)}
}

// call is what the application was told of a call since it opened.
type call struct {
	peripheral uint32
	parts      map[string]State // by device; null: it was told that it is out
	whole      bool             // a snapshot told all parts
	again      bool             // it was refused a snapshot
	data       map[uint16]string
	named      []string
	// controller made the conference that was the call's last step. That event has no states, so it may still be on hold.
	controller string
	// assumed are the parties that only a merger's list has shown. They count as connected, but may still ring.
	assumed []string
}

// over has everybody out.
func (c *call) over() {
	for device := range c.parts {
		c.parts[device] = null
	}
	c.whole = true
}

// tell takes what comes with a call. Named variables are always complete.
func (c *call) tell(m Message) {
	c.named = nil
	for _, f := range m.Floating {
		switch {
		case f.Tag >= tagFirstData && f.Tag <= tagLastData:
			c.data[f.Tag] = f.text()
		case f.Tag == tagNamedVariable || f.Tag == tagNamedArray:
			c.named = append(c.named, string(f.Data))
		}
	}
}

// callEvent takes an event of a call, and gives the device that it is about.
func (a *Application) callEvent(m Message) (subject string) {
	switch m.Name {
	case "CALL_CONFERENCED_EVENT", "CALL_TRANSFERRED_EVENT":
		return a.merged(m)
	case "BEGIN_CALL_EVENT":
		id := a.identity(m, "Conn", tagConnection)
		if a.calls[id] != nil {
			a.fault("call %s begins twice", id)
		}
		c := &call{peripheral: m.Numbers["PeripheralID"], parts: map[string]State{}, data: map[uint16]string{}}
		c.tell(m)
		a.calls[id] = c
		a.look(id, c.peripheral)
		return ""
	}
	id := a.identity(m, "Conn", tagConnection)
	c := a.calls[id]
	if c == nil {
		a.fault("%s of call %s, which has not begun or has ended", m.Name, id)
		return ""
	}
	switch m.Name {
	case "END_CALL_EVENT":
		if there := a.own(c); len(there) > 0 {
			a.fault("call %s ends while %v are still connected", id, there)
		}
		delete(a.calls, id)
	case "CALL_CLEARED_EVENT":
		c.over()
	case "CALL_DEQUEUED_EVENT":
		for device, s := range c.parts {
			if s == queued {
				c.parts[device] = null
			}
		}
	case "CALL_DATA_UPDATE_EVENT":
		c.tell(m)
		if now := a.identity(m, "NewConn", tagNewConnection); now != id {
			delete(a.calls, id)
			a.calls[now] = c
		}
	}
	s, ok := steps[m.Name]
	if !ok {
		return ""
	}
	if subject = m.text(s.tag); a.o.PerParty && m.Name == "CALL_CONNECTION_CLEARED_EVENT" {
		subject = m.text(tagConnection) // the releasing device may be another party
	}
	a.step(id, c, m, s, subject)
	return subject
}

// step takes what an event says of one device, whose part must have been such that this can follow.
func (a *Application) step(id identity, c *call, m Message, s step, device string) {
	had, known := c.parts[device]
	// A device may divert a call without having been in it: it forwards at once, or the call
	// reached it before its monitor was up.
	known = known || c.whole && m.Name != "CALL_DIVERTED_EVENT"
	late := a.o.PerDevice && m.Name == "CALL_ORIGINATED_EVENT" && had == connected
	if m.Name == "CALL_RETRIEVED_EVENT" && device == c.controller {
		had = held
	}
	if m.Name == "CALL_ESTABLISHED_EVENT" && slices.Contains(c.assumed, device) {
		had = alerting
	}
	c.controller = ""
	c.assumed = slices.DeleteFunc(c.assumed, func(d string) bool { return d == device })
	switch {
	case device == "":
		a.fault("%s of call %s names no device", m.Name, id)
		return
	case !a.devices[device]: // the switch tells of it when it likes
	case known && !slices.Contains(s.from, had) && !late && !(m.tells() && had == s.to):
		a.fault("%s of call %s, while %s was %s in it", m.Name, id, device, had)
	}
	c.parts[device] = s.to
}

// tells tells whether an event says how things are, and not that something happened.
func (m Message) tells() bool {
	cause := m.Numbers["EventCause"]
	return cause == partyUpdate || cause == snapshot
}

// merged takes a conference or a transfer: of two calls one goes on, with the parties that are listed.
func (a *Application) merged(m Message) string {
	ids := []identity{a.identity(m, "Primary", tagPrimary)}
	if m.Numbers["SecondaryCallID"] != nobody { // in a single step there is none
		ids = append(ids, a.identity(m, "Secondary", tagSecondary))
	}
	controller := m.text(37)
	if m.Name == "CALL_TRANSFERRED_EVENT" {
		controller = m.text(42)
	}
	parts, whole := map[string]State{}, true
	for _, id := range ids {
		c := a.calls[id]
		if c == nil {
			a.fault("%s of call %s, which has not begun or has ended", m.Name, id)
			continue
		}
		for device, s := range c.parts {
			parts[device] = max(parts[device], s)
		}
		whole = whole && c.whole
		c.over()
	}
	parts[controller] = connected // it was in both calls, and had one on hold
	var into uint32
	var assumed []string
	now, stateless := map[string]State{}, false // stateless: only a snapshot has the state of a listed party
	for _, f := range m.Floating {
		switch f.Tag {
		case tagPartyCall:
			into = f.number()
		case tagPartyDevice:
			s, known := parts[f.text()]
			if s == null && a.o.PerDevice && a.devices[f.text()] { // its own events are yet to come
				whole = false
				continue
			}
			if s == null {
				s = connected // outside or in a gap, where nobody tells how it is
				assumed = append(assumed, f.text())
			}
			if known || whole {
				now[f.text()] = s
			} else {
				stateless = true
			}
		}
	}
	if into == 0 { // the other parties' events have overtaken it, and none is left
		return controller
	}
	// The result can also be a new call, or a consultation that began in a gap.
	for _, id := range slices.AppendSeq(slices.Clip(ids), maps.Keys(a.calls)) {
		if c := a.calls[id]; c != nil && id.call == into {
			if m.Name == "CALL_CONFERENCED_EVENT" {
				c.controller = controller
			}
			if c.parts, c.whole, c.assumed = now, whole, assumed; stateless {
				a.look(id, c.peripheral)
			}
			return controller
		}
	}
	a.fault("%s of calls %v results in call %d, which has not begun", m.Name, ids, into)
	return controller
}

// look asks how a call is. Most calls are up for long when the application opens.
func (a *Application) look(id identity, peripheral uint32) {
	a.send(Message{
		Name:     "SNAPSHOT_CALL_REQ",
		Numbers:  map[string]uint32{"PeripheralID": peripheral, "ConnCallID": id.call, "ConnDevIDType": id.kind},
		Floating: []Field{Text(tagConnection, id.device)},
	}, func(m Message) { a.seen(id, m) })
}

// seen takes a snapshot: it comes in order with the events, so it must say what they said.
func (a *Application) seen(id identity, m Message) {
	c := a.calls[id]
	if c == nil {
		return
	}
	if m.Name != "SNAPSHOT_CALL_CONF" {
		c.again = true
		return
	}
	device, whole := "", true
	parts := map[string]State{}
	for _, f := range m.Floating {
		switch {
		case f.Tag == tagSnapshotDevice:
			device = f.text()
		case f.Tag == tagSnapshotState && f.number() == unknown:
			whole = false
		case f.Tag == tagSnapshotState:
			parts[device] = State(f.number())
		}
	}
	for _, device := range slices.Sorted(maps.Keys(a.devices)) {
		now, told := parts[device]
		if had, known := c.parts[device]; now != had && (told || whole) && (c.whole || known) {
			a.fault("snapshot of call %s: %s is %s, but events reported %s", id, device, now, had)
		}
	}
	c.parts, c.whole = parts, whole
}

// own are the devices in a call whose parts the switch tells.
func (a *Application) own(c *call) (there []string) {
	for _, device := range slices.Sorted(maps.Keys(c.parts)) {
		if a.devices[device] && c.parts[device] != null {
			there = append(there, device+" "+c.parts[device].String())
		}
	}
	return there
}
