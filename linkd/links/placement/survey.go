package placement

import "time"

const (
	// SurveyEvery is the period of the leader's surveys.
	SurveyEvery = 250 * time.Millisecond
	// SurveyLimit is the timeout of one request, and the age at which a report is void.
	SurveyLimit = time.Second
)

// Nodes exchange these types as JSON. All times are ages, so clocks need not agree.

// Survey is the leader's request to a member.
type Survey struct {
	// For names another member, to which the recipient forwards the request.
	For string `json:",omitempty"`
	// Term is that of the leader whose evidence the survey has. It is 0 in a request without evidence.
	Term uint64 `json:",omitempty"`
	// LogMS is the leader's log time, from which the recipient knows how far it lags.
	LogMS int64 `json:",omitempty"`
	// Switches has the latest that any node has received from each switch.
	Switches map[string]Activity `json:",omitempty"`
	// ServersHeard is the least Path.ServersHeard of any node.
	ServersHeard map[string]time.Duration `json:",omitempty"`
	// WithExpected is always true. Release 0.18 reports the entry Expected only if it is.
	WithExpected bool `json:",omitempty"`
	// Probe lists the switches whose links the recipient should probe.
	Probe []string `json:",omitempty"`
	// Needed lists the switches whose active link is lost, in doubt or on a drained node. Only their reports have
	// Uncommitted, Gap, Proven and Overlapped, and every reason for AwaitsCover. Without a Term, it announces a move
	// to the recipient, whose warm standbys then test whether they could have monitors.
	Needed []string `json:",omitempty"`
	// Round is sent by a standby to the node with the active link.
	Round *Round `json:",omitempty"`
	// Finding is sent in the same way.
	Finding *Finding `json:",omitempty"`
	// Release is sent by the leader when the switch refuses a monitor for a limit.
	Release *Release `json:",omitempty"`
	// Yield names a switch whose links the recipient should close, because the leader cannot open one.
	Yield string `json:",omitempty"`
	// Standbys is the leader's plan for each switch that has several links.
	Standbys map[string]Standbys `json:",omitempty"`
}

// Standbys has each follower's part of a plan.
type Standbys map[string]Standby

// Standby is one follower's part.
type Standby struct {
	Links []string
	// Relieved says that another follower has all monitors, so this one may be without for a moment.
	Relieved bool `json:",omitempty"`
}

// Round asks for a probe on a switch's active link, whose response goes into the Raft log.
type Round struct {
	Switch string
	Number uint64
	// Devices are those whose fences a standby on BroadWorks needs. A CSTA probe serves all.
	Devices []string `json:",omitempty"`
}

// Finding is what a standby has found out about a switch, from feature level 19 on.
type Finding struct {
	Switch string
	// Lost is true if the active link has omitted events of Devices, or of any device if that is empty.
	Lost    bool     `json:",omitempty"`
	Devices []string `json:",omitempty"`
	// Lag is how far the switch's monitors have been measured to lag.
	Lag time.Duration `json:",omitempty"`
	// Omits names a link that has omitted events, and has not only delivered them late.
	Omits string `json:",omitempty"`
	// Ahead is true if the standby of a softswitch has events that the Raft log should have by now.
	Ahead bool `json:",omitempty"`
}

// Release asks hot standbys to stop their monitors on some devices of a switch, or on all.
type Release struct {
	Switch  string
	All     bool     `json:",omitempty"`
	Devices []string `json:",omitempty"`
}

// Never is the age of something that has not happened.
const Never = 1000 * time.Hour

// Activity is how long ago a switch last sent something.
type Activity struct {
	Event time.Duration
	Heard time.Duration // an event, or the response to a probe
	// Steady is how long a link has been open without a late probe; 0: unknown.
	Steady time.Duration `json:",omitempty"`
}

// Report is a member's response: its working links, by switch.
type Report map[string]Path

// Expected is the key of an entry in a Report that is no switch. Its Links are silent, but may still resume
// with all events.
const Expected = ""

// Path describes a node's links to one switch.
type Path struct {
	Activity
	Tunnelled bool `json:",omitempty"` // through another node
	// Links names the links that work.
	Links []string `json:",omitempty"`
	// Servers has the links of the separate servers that the node reads, or could read without a gap.
	Servers []string `json:",omitempty"`
	// ServersHeard has how long ago each separate server that is not silent last responded, by link.
	ServersHeard map[string]time.Duration `json:",omitempty"`
	// Starting says that the hot standby is still starting its monitors.
	Starting bool `json:",omitempty"`
	// Standby is how long a hot standby has had its monitors; 0: there is none.
	Standby time.Duration `json:",omitempty"`
	// Limited says that the switch has refused the standby a monitor, or that the standby has released one.
	Limited bool `json:",omitempty"`
	// Uncommitted is the age of the standby's oldest event that the Raft log lacks.
	Uncommitted time.Duration `json:",omitempty"`
	// Gap says that a claim of this standby would be followed by messagesLost.
	Gap bool `json:",omitempty"`
	// AwaitsCover says that an optional move must wait, because it would cause a gap.
	AwaitsCover bool `json:",omitempty"`
	// Proven says that the standby has anchored every device, so that its age does not matter.
	Proven bool `json:",omitempty"`
	// Overlapped says that the connection keeps its events and has overlapped the active link, as a
	// claim without a gap requires.
	Overlapped bool `json:",omitempty"`
	// Busy says that events or returning clients are waiting on the member.
	Busy bool `json:",omitempty"`
	// SlowDisk says that the member's disk is slow, or was a moment ago.
	SlowDisk bool `json:",omitempty"`
	// RTT is the shortest recent round trip; 0: not measured.
	RTT time.Duration `json:",omitempty"`
}
