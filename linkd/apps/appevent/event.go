package appevent

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// The types of events that other packages act on.
const (
	Started  = "call.started"
	Answered = "call.answered"
	Ended    = "call.ended"
	Reset    = "reset"

	AgentChanged = "agent.changed"
)

// The reasons for a reset.
const (
	ReasonStart    = "start"          // the reader has no cursor
	ReasonTooOld   = "cursor_too_old" // the journal has dropped events after it
	ReasonUnknown  = "unknown_cursor" // it is from another cluster, switch or epoch
	ReasonOutage   = "outage"         // events of the switch may be missing
	ReasonOverflow = "overflow"       // a webhook's backlog has dropped events
)

var types = map[fsmpb.JournalEvent_Type]string{
	fsmpb.JournalEvent_GAP: Reset, fsmpb.JournalEvent_STARTED: Started, fsmpb.JournalEvent_QUEUED: "call.queued",
	fsmpb.JournalEvent_RINGING: "call.ringing", fsmpb.JournalEvent_ANSWERED: Answered, fsmpb.JournalEvent_HELD: "call.held",
	fsmpb.JournalEvent_RETRIEVED: "call.retrieved", fsmpb.JournalEvent_TRANSFERRED: "call.transferred",
	fsmpb.JournalEvent_CONFERENCED: "call.conferenced", fsmpb.JournalEvent_DIVERTED: "call.diverted", fsmpb.JournalEvent_FAILED: "call.failed",
	fsmpb.JournalEvent_LEFT: "call.left", fsmpb.JournalEvent_UPDATED: "call.updated", fsmpb.JournalEvent_ENDED: Ended,
	fsmpb.JournalEvent_AGENT: AgentChanged, fsmpb.JournalEvent_SWITCH_DOWN: "switch.down", fsmpb.JournalEvent_SWITCH_UP: "switch.up",
}

// Types lists the types of the journal's events.
func Types() []string { return slices.Sorted(maps.Values(types)) }

// JournalTypes returns the journal's types of the events with some names, in order.
func JournalTypes(names ...string) []fsmpb.JournalEvent_Type {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(types)), func(t fsmpb.JournalEvent_Type) bool { return !slices.Contains(names, types[t]) })
}

// Event is the body of a stream's event or of a webhook.
type Event struct {
	ID       string `json:"id"`
	Type     string `json:"type"`
	Time     string `json:"time"`
	Switch   string `json:"switch"`
	Sequence uint32 `json:"sequence,omitempty"`
	Device   string `json:"device,omitempty"`
	Call     *Call  `json:"call,omitempty"`
	Agent    *Agent `json:"agent,omitempty"`
	Reason   string `json:"reason,omitempty"`
	State    *State `json:"state,omitempty"`
}

// JSON encodes the event on one line.
func (e *Event) JSON() []byte {
	b, _ := json.Marshal(e) // its types cannot fail
	return b
}

// Agent is an agent's state at a DN.
type Agent struct {
	DN          string       `json:"dn"`
	DisplayName string       `json:"display_name,omitempty"`
	Agent       string       `json:"agent,omitempty"`
	Group       string       `json:"group,omitempty"`
	State       string       `json:"state"`
	Pending     string       `json:"pending,omitempty"`
	Reason      string       `json:"reason,omitempty"`
	Unavailable bool         `json:"unavailable,omitempty"`
	Since       string       `json:"since,omitempty"`
	Queues      []Membership `json:"queues"`
	Switch      string       `json:"switch"`
}

// Membership is an agent's place in one queue.
type Membership struct {
	Queue  string `json:"queue"`
	Paused bool   `json:"paused"`
	Reason string `json:"reason,omitempty"`
}

// Events returns a viewer's events for the journal entry at a cursor: none, one, or two if the call
// starts for the viewer with this entry. A reset has no State yet.
func (w Viewer) Events(v *fsm.State, at Cursor, x *fsmpb.JournalEvent) []*Event {
	e := &Event{Type: types[x.Type], Switch: w.Switch}
	first, last := uint32(0), uint32(0)
	switch c := x.Call; {
	case x.Type == fsmpb.JournalEvent_ERASED:
		return nil
	case c != nil:
		if first, last = w.span(v, c); first == 0 || c.Sequence < first || c.Sequence > last && !c.Ended {
			return nil
		}
		e.Sequence, e.Device, e.Call = c.Sequence, w.names(v, c, last)(x.Device), w.Call(v, c)
		if e.Call == nil {
			return nil
		}
	case x.Agent != nil:
		if !w.Has(v, x.Device, x.Agent.AgentId) {
			return nil
		}
		e.Agent = agentOf(v, w.Switch, x.Device, x.Agent)
	case e.Type == Reset:
		e.Reason = ReasonOutage
	}
	e.ID, e.Time = at.String(), Time(x.TimeMs)
	joins := first > 1 && e.Sequence == first
	if missedStart := x.MissedFrom != 0 && first >= x.MissedFrom; !joins && !missedStart {
		return []*Event{e}
	}
	start := *e
	start.ID, start.Type = Cursor{Origin: at.Origin, Number: at.Number - 1, Started: true}.String(), Started
	start.Sequence, start.Device = e.Sequence-1, ""
	return []*Event{&start, e}
}

var agentStates = map[fsmpb.AgentState]string{
	fsmpb.AgentState_AGENT_NULL: "logged_off", fsmpb.AgentState_AGENT_NOT_READY: "not_ready", fsmpb.AgentState_AGENT_READY: "ready",
	fsmpb.AgentState_AGENT_BUSY: "busy", fsmpb.AgentState_AGENT_WORKING_AFTER_CALL: "wrap_up",
}

// displayName is a DN's present name. The journal stores none, so a replayed event has the present one too.
func displayName(v *fsm.State, sw, dn string) string {
	d, _ := v.Device(sw, dn)
	return d.GetDisplayName()
}

// QueueID returns the present ID of a stored queue, whose former one may have become an alias.
func QueueID(v *fsm.State, sw, stored string) string {
	if d, _ := v.Device(sw, stored); d.GetKind() == fsmpb.DeviceKind_ACD {
		return d.Id
	}
	return stored
}

func agentOf(v *fsm.State, sw, device string, a *fsmpb.Agent) *Agent {
	out := &Agent{Switch: sw, DN: device, Agent: a.AgentId, Group: a.Group, State: "logged_off", Unavailable: a.Unavailable, Since: Time(a.SinceMs), Queues: []Membership{}}
	out.DisplayName = displayName(v, sw, device)
	for _, m := range a.Queues {
		out.Queues = append(out.Queues, Membership{Queue: QueueID(v, sw, m.Queue), Paused: m.Paused, Reason: m.Reason})
	}
	if a.LoggedOn {
		out.State, out.Pending, out.Reason = cmp.Or(agentStates[a.State], "logged_on"), agentStates[a.Pending], a.Reason
	}
	return out
}
