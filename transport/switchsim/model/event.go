package model

import (
	"slices"
	"time"
)

// EventKind is what happened.
type EventKind string

// The events, by the names of their filter bits (ECMA-323, MonitorFilter).
const (
	EvServiceInitiated   EventKind = "serviceInitiated"
	EvOriginated         EventKind = "originated"
	EvDelivered          EventKind = "delivered"
	EvEstablished        EventKind = "established"
	EvHeld               EventKind = "held"
	EvRetrieved          EventKind = "retrieved"
	EvTransferred        EventKind = "transferred"
	EvConferenced        EventKind = "conferenced"
	EvConnectionCleared  EventKind = "connectionCleared"
	EvCallCleared        EventKind = "callCleared"
	EvDiverted           EventKind = "diverted"
	EvQueued             EventKind = "queued"
	EvFailed             EventKind = "failed"
	EvNetworkReached     EventKind = "networkReached"
	EvDigitsGenerated    EventKind = "digitsGenerated"
	EvOffered            EventKind = "offered"
	EvBridged            EventKind = "bridged"
	EvRecord             EventKind = "record"
	EvSuspendRecord      EventKind = "suspendRecord"
	EvStop               EventKind = "stop"
	EvDigitsDialed       EventKind = "digitsDialed"
	EvCallInformation    EventKind = "callInformation"
	EvAgentLoggedOn      EventKind = "agentLoggedOn"
	EvAgentLoggedOff     EventKind = "agentLoggedOff"
	EvAgentReady         EventKind = "agentReady"
	EvAgentNotReady      EventKind = "agentNotReady"
	EvAgentBusy          EventKind = "agentBusy"
	EvAgentWrapUp        EventKind = "agentWorkingAfterCall"
	EvBackInService      EventKind = "backInService"
	EvOutOfService       EventKind = "outOfService"
	EvPartiallyInService EventKind = "partiallyInService"
	EvDoNotDisturb       EventKind = "doNotDisturb"
	EvForwarding         EventKind = "forwarding"
	EvPrivate            EventKind = "private" // of a group whose bits no monitor filters
)

// A Ref names a connection, or with Device "" a call.
type Ref struct {
	Call   CallID
	Device string
}

// An Event is one change of the model, with everything that its copies on the wire say. It is never changed again.
type Event struct {
	Seq    uint64
	At     time.Time
	Kind   EventKind
	Cause  string
	Conn   Ref     // Call is 0 for an event of a device or agent
	Device string  // the subject: alerting, answering, holding, releasing … device
	State  State   // of Conn, after
	Heard  []Party // the devices that hear it, with their state after

	// Of the call.
	Parties
	Data
	Linkage string
	ACD     bool // a queue distributed it

	// Of particular events.
	NewDestination string
	NumberQueued   int
	Secondary      Ref      // transfer, conference: the call that came second
	To             string   // who is transferred to, added, or forwarded to
	List           []Merged // transfer, conference: who is in the call now
	OldLinkage     string
	Retired        CallID // the call whose ID ends with this event, 0 = none
	Digits         string // dialled or generated
	Message        string // recorded
	AgentID, Group string
	Pending        AgentState
	On             bool
	Forwarding     string

	// Then is no event at all, but what a face does in its place among the events.
	Then func()
}

// Merged is one connection of a merged call.
type Merged struct {
	New, Old Ref // Old.Device is "" for a connection that is new or keeps its name
	State    State
}

// Before is the call that the connection was in before.
func (x Merged) Before() CallID {
	if x.Old.Device != "" {
		return x.Old.Call
	}
	return x.New.Call
}

func (m *Model) emit(ev Event) *Event {
	m.Seq++
	ev.Seq, ev.At = m.Seq, m.Now
	m.out = append(m.out, &ev)
	m.history.Add(&ev)
	m.Counts.Events++
	return &ev
}

// Behind does something once the events so far are told.
func (m *Model) Behind(then func()) { m.out = append(m.out, &Event{Then: then}) }

// tell emits an event of a call. The event is heard at all devices in the call and at those that just left it.
func (m *Model) tell(c *Call, ev Event, left ...string) *Event {
	ev.Parties, ev.Data, ev.Linkage, ev.ACD = c.Parties, c.Data, c.Linkage, c.ACDQueue != ""
	if ev.Conn.Call == 0 {
		ev.Conn = Ref{c.ID, ev.Device}
	}
	ev.State = c.State(ev.Conn.Device)
	for _, k := range c.Conns {
		ev.Heard = append(ev.Heard, k.Party)
	}
	for _, id := range left {
		if !slices.ContainsFunc(ev.Heard, func(p Party) bool { return p.Device == id }) {
			ev.Heard = append(ev.Heard, Party{id, Null})
		}
	}
	told := m.emit(ev)
	c.version, c.lastEvent = m.Seq, m.Now
	return told
}

func (m *Model) tellDevice(d *Device, ev Event) {
	ev.Device, ev.Heard = d.ID, []Party{{d.ID, Null}}
	m.emit(ev)
	d.Version = m.Seq
}

// tellAgent emits an event of an agent, heard at the agent's station.
func (m *Model) tellAgent(a *Agent, group string, ev Event) {
	ev.Device, ev.AgentID, ev.Group, ev.Heard = a.Device, a.ID, group, []Party{{a.Device, Null}}
	m.emit(ev)
	a.Version = m.Seq
	if g := a.In(group); g != nil {
		g.since = m.Seq
	}
}
