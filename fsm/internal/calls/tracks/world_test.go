package tracks_test

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// The reference switch. It gives each call the lowest free ID, and knows the truth that the judge needs.

type party uint8

const (
	stationA party = iota + 1
	stationB
	queue
	externalX
	externalY
	stationC
	unmonitored // an extension without a monitor
	externalZ
	partyLimit
)

var monitored = []party{stationA, stationB, queue, stationC}

func (p party) String() string {
	return [...]string{"", "100", "200", "300", "+1", "+2", "400", "900", "+3"}[p]
}

func (p party) isDN() bool       { return slices.Contains(monitored, p) }
func (p party) isExternal() bool { return p == externalX || p == externalY || p == externalZ }
func (p party) isPhone() bool    { return p != queue && !p.isExternal() }

type legState = fsmpb.ConnectionState

const (
	null      = fsmpb.ConnectionState_NULL
	initiated = fsmpb.ConnectionState_INITIATED
	alerting  = fsmpb.ConnectionState_ALERTING
	connected = fsmpb.ConnectionState_CONNECTED
	held      = fsmpb.ConnectionState_HOLD
	queued    = fsmpb.ConnectionState_QUEUED_STATE
	failed    = fsmpb.ConnectionState_FAIL
)

// label names one call throughout a history. It is between 1 and maxLabel.
type label uint8

const maxLabel = 63

// labels is a set.
type labels uint64

func (l label) set() labels       { return 1 << l }
func (s labels) has(l label) bool { return s&l.set() != 0 }

type call struct {
	label                 label // 0 for a free ID
	slot                  int   // its ID, counted from 0
	legs                  [partyLimit]legState
	calling, called, last party
	contains              labels // itself, and the calls that were merged into it
	heldBeside            labels // the calls that its caller had on hold when it dialled
	data                  labels // the calls whose attached data it may have
}

func (c call) live() bool { return c.label != 0 }

func (c call) parties() (all []party) {
	for p, s := range c.legs {
		if s != null {
			all = append(all, party(p))
		}
	}
	return all
}

func (c call) isMonitored() bool { return slices.ContainsFunc(c.parties(), party.isDN) }

func (c call) isAnswered() bool {
	return !slices.Contains(c.legs[:], alerting) && !slices.Contains(c.legs[:], queued)
}

const slots = 8

// world is the state of the switch.
type world struct {
	calls    [slots]call
	lastHeld [partyLimit]label
	resting  [slots]bool // a monitor still has events under the ID, so that it is not free
}

func (w *world) find(l label) *call {
	i := slices.IndexFunc(w.calls[:], func(c call) bool { return c.live() && c.label == l })
	if i < 0 {
		return nil
	}
	return &w.calls[i]
}

func (w *world) liveCalls() []call {
	return slices.DeleteFunc(slices.Clone(w.calls[:]), func(c call) bool { return !c.live() })
}

func (w *world) callsAt(p party) []call {
	return slices.DeleteFunc(w.liveCalls(), func(c call) bool { return c.legs[p] == null })
}

func (w *world) has(p party, states ...legState) bool {
	return slices.ContainsFunc(w.calls[:], func(c call) bool { return slices.Contains(states, c.legs[p]) })
}

// freeSlot returns the lowest free ID, or -1.
func (w *world) freeSlot() int {
	for slot, c := range w.calls {
		if !c.live() && !w.resting[slot] {
			return slot
		}
	}
	return -1
}

// event is one monitor's copy.
type event struct {
	typ          fsmpb.EventType
	via, subject party
	other        party // the new destination, or the added party
	cause        string
	call         call   // after the event
	old          []call // of a transfer or conference, the primary call first
}

// move collects the events of one step.
type move struct {
	*world
	events []event
}

// apply makes a move of the switch. It changes nothing and returns false if the move is not possible.
func (w *world) apply(s step) (events []event, ok bool) {
	if !w.allows(s) {
		return nil, false
	}
	m, c := move{world: w}, w.find(s.call)
	switch s.verb {
	case dials, dialsByRequest, dialsBusy, consults:
		m.dial(s)
	case ends:
		m.end(c)
	case leaves:
		m.change(c, null, event{typ: fsmpb.EventType_CONNECTION_CLEARED, subject: s.who})
		if len(c.parties()) < 2 {
			m.end(c)
		}
	case answers:
		m.change(c, connected, event{typ: fsmpb.EventType_ESTABLISHED, subject: s.who})
	case holds:
		w.lastHeld[s.who] = c.label
		m.change(c, held, event{typ: fsmpb.EventType_HELD, subject: s.who})
	case retrieves:
		m.change(c, connected, event{typ: fsmpb.EventType_RETRIEVED, subject: s.who})
	case passes:
		m.pass(c, s.who, s.whom)
	case transfers, conferences:
		m.merge(s)
	}
	return m.events, true
}

func (w *world) allows(s step) bool {
	c := w.find(s.call)
	switch {
	case s.verb.startsCall():
		return c == nil && w.allowsStart(s)
	case c == nil:
		return false
	case s.verb == ends, slices.Contains(c.legs[:], failed):
		return s.verb == ends
	}
	leg := c.legs[s.who]
	talks := leg == connected && c.isAnswered()
	switch s.verb {
	case leaves:
		return leg != null
	case answers:
		return leg == alerting && !w.has(s.who, connected)
	case holds:
		return talks && s.who.isPhone()
	case retrieves:
		return leg == held && !w.has(s.who, connected)
	case passes:
		isTarget := s.whom.isPhone() && c.legs[s.whom] == null && s.whom != c.calling
		return isTarget && !s.who.isExternal() && (talks || leg == alerting || leg == queued)
	}
	primary, consultation := w.mergeable(s.who)
	return primary != nil && (c == primary || c == consultation)
}

func (w *world) allowsStart(s step) bool {
	isEngaged := func(p party) bool { return p.isExternal() && w.has(p, alerting, connected, failed) }
	switch {
	case s.who == s.whom, s.who == queue, s.who.isExternal() && s.whom.isExternal():
		return false
	case w.freeSlot() < 0, w.has(s.who, connected), isEngaged(s.who), isEngaged(s.whom):
		return false
	case s.verb == consults:
		return w.heldBy(s.who) != nil
	}
	return s.verb != dialsByRequest || s.who.isDN()
}

// heldBy returns the call that a party has put on hold last, if it still holds it.
func (w *world) heldBy(p party) *call {
	c := w.find(w.lastHeld[p])
	if c == nil || c.legs[p] != held {
		return nil
	}
	return c
}

// mergeable returns the two calls that a party can transfer or conference, or nil.
func (w *world) mergeable(p party) (primary, consultation *call) {
	primary = w.heldBy(p)
	i := slices.IndexFunc(w.calls[:], func(c call) bool { return c.calling == p && c.legs[p] == connected })
	if primary == nil || i < 0 {
		return nil, nil
	}
	consultation = &w.calls[i]
	isObstacle := func(q party) bool { return q != p && primary.legs[q] != null || consultation.legs[q] == failed }
	if slices.ContainsFunc(consultation.parties(), isObstacle) {
		return nil, nil
	}
	return primary, consultation
}

// change gives an event's subject a state, and sends the event to the monitors of the call.
func (m *move) change(c *call, to legState, e event) {
	c.legs[e.subject] = to
	for _, via := range monitored {
		if via == e.subject || c.legs[via] != null {
			e.via, e.call = via, *c
			m.events = append(m.events, e)
		}
	}
}

func (m *move) dial(s step) {
	slot, cause := m.freeSlot(), "newCall"
	c := &m.calls[slot]
	*c = call{label: s.call, slot: slot, calling: s.who, called: s.whom, contains: s.call.set(), data: s.call.set()}
	for _, other := range m.callsAt(s.who) {
		if other.legs[s.who] == held {
			c.heldBeside |= other.contains
		}
	}
	if s.verb == consults {
		cause = "consultation"
		c.data |= m.heldBy(s.who).data
	}
	m.change(c, initiated, event{typ: fsmpb.EventType_SERVICE_INITIATED, subject: s.who, cause: cause})
	m.change(c, connected, event{typ: fsmpb.EventType_ORIGINATED, subject: s.who, cause: cause})
	switch {
	case s.verb == dialsBusy:
		m.change(c, failed, event{typ: fsmpb.EventType_FAILED, subject: s.whom, cause: "busy"})
	case s.whom == queue:
		m.change(c, queued, event{typ: fsmpb.EventType_QUEUED, subject: s.whom, cause: cause})
	default:
		m.change(c, alerting, event{typ: fsmpb.EventType_DELIVERED, subject: s.whom, cause: cause})
	}
}

func (m *move) end(c *call) {
	for _, p := range c.parties() {
		m.change(c, null, event{typ: fsmpb.EventType_CONNECTION_CLEARED, subject: p})
	}
	*c = call{}
}

// pass diverts a call, or makes a single-step transfer if it is answered.
func (m *move) pass(c *call, from, to party) {
	e := event{typ: fsmpb.EventType_DIVERTED, subject: from, other: to, cause: "redirected"}
	if c.legs[from] == connected {
		e.typ, e.cause, e.old = fsmpb.EventType_TRANSFERRED, "singleStepTransfer", []call{*c}
	}
	m.change(c, null, e)
	c.last = from
	m.change(c, alerting, event{typ: fsmpb.EventType_DELIVERED, subject: to, cause: e.cause})
}

// merge makes a transfer or conference. The step's call keeps its ID, caller, callee and linkage ID.
func (m *move) merge(s step) {
	result, retired := m.mergeable(s.who)
	e := event{subject: s.who, old: []call{*result, *retired}}
	e.other = slices.DeleteFunc(retired.parties(), func(p party) bool { return p == s.who })[0]
	if retired.label == s.call {
		result, retired = retired, result
	}
	for _, p := range retired.parties() {
		result.legs[p] = retired.legs[p]
		if m.lastHeld[p] == retired.label {
			m.lastHeld[p] = result.label
		}
	}
	result.contains |= retired.contains
	result.data |= retired.data
	result.heldBeside |= retired.heldBeside
	*retired = call{}
	if s.verb == conferences {
		e.typ = fsmpb.EventType_CONFERENCED
		m.change(result, connected, e)
		return
	}
	e.typ, result.last = fsmpb.EventType_TRANSFERRED, s.who
	m.change(result, null, e)
}
