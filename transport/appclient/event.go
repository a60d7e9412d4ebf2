package appclient

import "time"

// EventType is the kind of an [Event]. A later release may add types, which an application should ignore.
type EventType string

// The types of events. Those of a call have the whole Call, as it is after the event.
const (
	EventCallStarted     EventType = "call.started"     // a call's first event
	EventCallQueued      EventType = "call.queued"      // at Device
	EventCallRinging     EventType = "call.ringing"     // at Device
	EventCallAnswered    EventType = "call.answered"    // at Device
	EventCallHeld        EventType = "call.held"        // by Device
	EventCallRetrieved   EventType = "call.retrieved"   // by Device
	EventCallTransferred EventType = "call.transferred" // by Device
	EventCallConferenced EventType = "call.conferenced" // by Device
	EventCallDiverted    EventType = "call.diverted"    // the call goes on without Device
	EventCallFailed      EventType = "call.failed"      // the call goes on without Device
	EventCallLeft        EventType = "call.left"        // the call goes on without Device
	EventCallUpdated     EventType = "call.updated"     // attached data has changed
	EventCallEnded       EventType = "call.ended"       // a call's last event
	EventAgentChanged    EventType = "agent.changed"    // Agent has logged on or off, or changed state or queues
	EventSwitchDown      EventType = "switch.down"      // the switch has lost its active link
	EventSwitchUp        EventType = "switch.up"        // the switch has an active link again
	EventReset           EventType = "reset"            // replace the calls and agents of Switch by those in State
	EventCursor          EventType = "cursor"           // only advances the Cursor of an idle stream
)

// Event is an event of a stream. A webhook's body decodes into it too.
type Event struct {
	// Cursor resumes a stream after this event, as Subscription.After. Unlike ID, it covers all switches.
	Cursor string `json:"-"`

	ID       string    `json:"id"`
	Type     EventType `json:"type"`
	Time     time.Time `json:"time"` // when the cluster committed it
	Switch   string    `json:"switch"`
	Sequence int       `json:"sequence,omitempty"` // rises with each event of a call, not always by one
	Device   string    `json:"device,omitempty"`   // the party that it is about
	Call     *Call     `json:"call,omitempty"`
	Agent    *Agent    `json:"agent,omitempty"`
	Reason   string    `json:"reason,omitempty"` // of a reset: start, cursor_too_old, unknown_cursor, outage or overflow
	State    *State    `json:"state,omitempty"`  // of a stream's reset
}

// State is all that a subscription sees of one switch.
type State struct {
	SwitchUp bool    `json:"switch_up"` // the switch has an active link
	Calls    []Call  `json:"calls"`     // live ones
	Agents   []Agent `json:"agents"`    // that are logged on
}

// Call is a call's record. Its enumerated values may grow in a later release.
type Call struct {
	ID        string `json:"id"`
	Switch    string `json:"switch"`
	Sequence  int    `json:"sequence"`  // of its last event
	State     string `json:"state"`     // connecting, queued, ringing, connected, held or ended
	Direction string `json:"direction"` // inbound, outbound or internal

	Calling         string  `json:"calling,omitempty"` // empty if unknown or withheld
	CallingName     string  `json:"calling_name,omitempty"`
	CallingWithheld bool    `json:"calling_withheld,omitempty"`
	Called          string  `json:"called,omitempty"`
	Parties         []Party `json:"parties"`         // present and former ones, in order of joining
	Queue           string  `json:"queue,omitempty"` // the last one in which it waited
	Visits          []Visit `json:"visits,omitempty"`
	AnsweredBy      string  `json:"answered_by,omitempty"` // the device of the first person who answered
	Agent           string  `json:"agent,omitempty"`       // the first agent who answered

	// Outcome is empty until the call ends: answered, abandoned, busy, no_answer, voicemail, transferred,
	// failed or unknown.
	Outcome  string `json:"outcome,omitempty"`
	HungUpBy string `json:"hung_up_by,omitempty"`
	Cause    string `json:"cause,omitempty"` // of ECMA-269

	Into          string `json:"into,omitempty"`           // the ID of the call in which it continues
	Continues     string `json:"continues,omitempty"`      // the ID of an earlier record of the same call
	ConsultedFrom string `json:"consulted_from,omitempty"` // the ID of the call that its caller had on hold

	Began    time.Time `json:"began"`
	Answered time.Time `json:"answered,omitzero"`
	Ended    time.Time `json:"ended,omitzero"`
	WaitMS   int64     `json:"wait_ms"`
	TalkMS   int64     `json:"talk_ms"` // includes HoldMS
	HoldMS   int64     `json:"hold_ms"`
	Gap      bool      `json:"gap"` // events may be missing, so the times are approximate

	SwitchCallIDs []string          `json:"switch_call_ids,omitempty"` // its IDs in the switch's own records
	LinkageIDs    []string          `json:"linkage_ids,omitempty"`     // CSTA's global call linkage IDs
	Data          map[string]string `json:"data,omitempty"`            // attached data
	UserData      []byte            `json:"user_data,omitempty"`       // UUI
}

// Party is a device that is or was in a call.
type Party struct {
	Device      string `json:"device"` // a DN, an external number, or a pseudonym such as withheld
	State       string `json:"state"`  // initiated, ringing, connected, held, queued, failed, left or unknown
	DN          bool   `json:"dn"`     // Device is one of the switch's DNs
	Agent       string `json:"agent,omitempty"`
	DisplayName string `json:"display_name,omitempty"`
}

// Visit is one stay of a call in a queue.
type Visit struct {
	Queue      string    `json:"queue"`
	Entered    time.Time `json:"entered"`
	Result     string    `json:"result"` // waiting, answered, abandoned, timed_out, exited, diverted or unknown
	WaitMS     int64     `json:"wait_ms"`
	TalkMS     int64     `json:"talk_ms"`
	AnsweredBy string    `json:"answered_by,omitempty"`
	Agent      string    `json:"agent,omitempty"`
}

// Agent is an agent's state at a DN. Some CSTA switches have one for each ACD group.
type Agent struct {
	Switch      string       `json:"switch"`
	DN          string       `json:"dn"`
	DisplayName string       `json:"display_name,omitempty"`
	ID          string       `json:"agent,omitempty"`
	Group       string       `json:"group,omitempty"`
	State       string       `json:"state"`                 // logged_on, logged_off, ready, not_ready, busy or wrap_up
	Pending     string       `json:"pending,omitempty"`     // the state that follows the present call
	Reason      string       `json:"reason,omitempty"`      // the reason code
	Unavailable bool         `json:"unavailable,omitempty"` // the phone is unregistered or out of service
	Since       time.Time    `json:"since,omitzero"`        // the last change of State, Reason or Unavailable
	Queues      []Membership `json:"queues"`
}

// Membership is an agent's place in one queue.
type Membership struct {
	Queue  string `json:"queue"`
	Paused bool   `json:"paused"`
	Reason string `json:"reason,omitempty"` // of the pause
}
