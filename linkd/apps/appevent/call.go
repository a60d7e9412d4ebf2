package appevent

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/auth"
)

// Call is a call's record. openapi.json describes its fields.
type Call struct {
	ID              string            `json:"id"`
	Sequence        uint32            `json:"sequence"`
	State           string            `json:"state"`
	Direction       string            `json:"direction"`
	Calling         string            `json:"calling,omitempty"`
	CallingName     string            `json:"calling_name,omitempty"`
	CallingWithheld bool              `json:"calling_withheld,omitempty"`
	Called          string            `json:"called,omitempty"`
	Queue           string            `json:"queue,omitempty"`
	Parties         []Party           `json:"parties"`
	AnsweredBy      string            `json:"answered_by,omitempty"`
	Agent           string            `json:"agent,omitempty"`
	Outcome         string            `json:"outcome,omitempty"`
	HungUpBy        string            `json:"hung_up_by,omitempty"`
	Cause           string            `json:"cause,omitempty"`
	Into            string            `json:"into,omitempty"`
	Continues       string            `json:"continues,omitempty"`
	ConsultedFrom   string            `json:"consulted_from,omitempty"`
	Began           string            `json:"began"`
	Answered        string            `json:"answered,omitempty"`
	Ended           string            `json:"ended,omitempty"`
	WaitMS          int64             `json:"wait_ms"`
	TalkMS          int64             `json:"talk_ms"`
	HoldMS          int64             `json:"hold_ms"`
	Gap             bool              `json:"gap"`
	Visits          []Visit           `json:"visits,omitempty"`
	SwitchCallIDs   []string          `json:"switch_call_ids,omitempty"`
	LinkageIDs      []string          `json:"linkage_ids,omitempty"`
	Data            map[string]string `json:"data,omitempty"`
	UserData        []byte            `json:"user_data,omitempty"`
	Switch          string            `json:"switch"`
}

// Party is a device that is or was in a call.
type Party struct {
	Device      string `json:"device"`
	State       string `json:"state"`
	DN          bool   `json:"dn"`
	Agent       string `json:"agent,omitempty"`
	DisplayName string `json:"display_name,omitempty"`
}

// Visit is one stay of a call in a queue.
type Visit struct {
	Queue      string `json:"queue"`
	Entered    string `json:"entered"`
	Result     string `json:"result"`
	WaitMS     int64  `json:"wait_ms"`
	TalkMS     int64  `json:"talk_ms"`
	AnsweredBy string `json:"answered_by,omitempty"`
	Agent      string `json:"agent,omitempty"`
}

// Viewer is a reader of one switch's journal.
type Viewer struct {
	Switch string
	Rights []string // the DNs that it may see, as a client block writes them; empty: all
	// Devices and Agents narrow its view to calls that have one of them. Both empty: no filter.
	Devices, Agents []string
	// HistoryFromMS hides the calls that the DNs in Rights had left before this wall time. 0: none.
	HistoryFromMS int64
}

// Unrestricted reports whether the viewer sees everything of the switch.
func (w Viewer) Unrestricted() bool { return len(w.Rights)+len(w.Devices)+len(w.Agents) == 0 }

// Has reports whether a DN, with the agent at it, is in the viewer's scope.
func (w Viewer) Has(v *fsm.State, device, agent string) bool {
	wanted := len(w.Devices)+len(w.Agents) == 0 || slices.Contains(w.Devices, device) || slices.Contains(w.Agents, agent)
	return wanted && (len(w.Rights) == 0 || auth.Covers(v, w.Switch, w.Rights, device))
}

// owns reports whether a DN is the viewer's by an operator's decision. A filter or a monitor alone
// must not reveal a withheld number.
func (w Viewer) owns(v *fsm.State, p *fsmpb.CallParty) bool {
	d, _ := v.Device(w.Switch, p.Device)
	return w.Has(v, p.Device, p.Agent) && (d.GetProvisioned() || len(w.Rights) > 0)
}

// span returns the sequence numbers of the first and the last event of a call in which the viewer
// has a DN. A queue stays in its calls to their end. first is 0 if it has none.
func (w Viewer) span(v *fsm.State, c *fsmpb.CallRecord) (first, last uint32) {
	if w.Unrestricted() {
		return 1, math.MaxUint32
	}
	for _, p := range c.Parties {
		if !p.Dn || !w.Has(v, p.Device, p.Agent) {
			continue
		}
		first, last = min(cmp.Or(first, p.Joined), p.Joined), max(last, p.Left)
		if p.Left == 0 || p.Queue {
			last = math.MaxUint32
		}
	}
	return first, last
}

// Call returns a record as the viewer may see it, or nil if none of its DNs has been in the call.
func (w Viewer) Call(v *fsm.State, c *fsmpb.CallRecord) *Call {
	first, last := w.span(v, c)
	if first == 0 || first > c.Sequence || w.leftBeforeHistory(v, c, last) {
		return nil
	}
	name := w.names(v, c, last)
	out := &Call{
		ID: CallID(v.PublicCallID(c.Id)), Sequence: c.Sequence, State: stateOf(c), Direction: strings.ToLower(c.Direction.String()),
		CallingWithheld: c.CallingWithheld || slices.Contains(c.Withheld, c.Calling), Called: name(c.Called), Queue: QueueID(v, w.Switch, name(c.Queue)),
		Parties: []Party{}, AnsweredBy: name(c.AnsweredBy), Began: Time(c.BeganMs), Answered: Time(c.AnsweredMs),
		WaitMS: c.WaitMs, TalkMS: c.TalkMs, HoldMS: c.HoldMs, Gap: c.Gap, Switch: c.Switch,
		Continues:     CallID(v.PublicCallID(c.Continues)),
		ConsultedFrom: CallID(v.PublicCallID(c.ConsultedFrom)), SwitchCallIDs: c.SwitchCallIds, LinkageIDs: c.LinkageIds,
	}
	for _, x := range c.Visits {
		if x.Joined <= last {
			visit := visitOf(x, name)
			visit.Queue = QueueID(v, w.Switch, visit.Queue)
			out.Visits = append(out.Visits, visit)
		}
	}
	if !out.CallingWithheld && name(c.Calling) == c.Calling { // a transfer can bring a later party in as the caller
		out.Calling, out.CallingName = c.Calling, c.CallingName
	}
	for _, p := range c.Parties {
		party := Party{Device: name(p.Device), State: partyStates[p.State], DN: p.Dn}
		if party.Device == p.Device {
			party.Agent = p.Agent
		}
		if p.Dn && party.Device == p.Device { // a pseudonym has no name
			party.DisplayName = displayName(v, w.Switch, p.Device)
		}
		if party.Agent == c.Agent {
			out.Agent = c.Agent
		}
		if party.Device != "" {
			out.Parties = append(out.Parties, party)
		}
	}
	if c.Ended {
		out.Outcome, out.HungUpBy, out.Cause = strings.ToLower(c.Outcome.String()), name(c.HungUpBy), c.Cause
		out.Into, out.Ended = CallID(v.PublicCallID(c.Into)), Time(c.ChangedMs)
	}
	if c.DataSequence <= last {
		out.Data, out.UserData = dataOf(c.Data), c.Data.GetUserData()
	}
	return out
}

func visitOf(x *fsmpb.Visit, name func(string) string) Visit {
	out := Visit{
		Queue: name(x.Queue), Entered: Time(x.EnteredMs), Result: strings.ToLower(x.Result.String()),
		WaitMS: x.WaitMs, TalkMS: x.TalkMs, AnsweredBy: name(x.AnsweredBy),
	}
	if out.AnsweredBy == x.AnsweredBy {
		out.Agent = x.Agent
	}
	return out
}

// Live returns a live call's record if one of the viewer's DNs is still in it, or else nil.
func (w Viewer) Live(v *fsm.State, c *fsmpb.CallRecord) *Call {
	if c.Switch != w.Switch {
		return nil
	}
	if _, last := w.span(v, c); last != math.MaxUint32 {
		return nil
	}
	return w.Call(v, c)
}

// names returns the function that gives a party's name for the viewer: a pseudonym if it withholds
// its number, and "" if it joined after the viewer's DNs had left.
func (w Viewer) names(v *fsm.State, c *fsmpb.CallRecord, last uint32) func(string) string {
	withheld := c.Withheld
	if c.CallingWithheld {
		caller := c.Calling
		if i := slices.IndexFunc(c.Parties, func(p *fsmpb.CallParty) bool { return !p.Dn }); caller == "" && i >= 0 {
			caller = c.Parties[i].Device // the switch may have named its connection by its number
		}
		withheld = append(slices.Clip(withheld), caller)
	}
	return func(device string) string {
		var p *fsmpb.CallParty
		if i := slices.IndexFunc(c.Parties, func(p *fsmpb.CallParty) bool { return p.Device == device }); i >= 0 {
			p = c.Parties[i]
		}
		switch i := slices.Index(withheld, device); {
		case device == "" || p.GetJoined() > last:
			return ""
		case i < 0 || p.GetDn() && w.owns(v, p):
			return device
		default:
			return clients.Pseudonym(i)
		}
	}
}

var partyStates = map[fsmpb.ConnectionState]string{
	fsmpb.ConnectionState_NULL: "left", fsmpb.ConnectionState_INITIATED: "initiated", fsmpb.ConnectionState_ALERTING: "ringing",
	fsmpb.ConnectionState_CONNECTED: "connected", fsmpb.ConnectionState_HOLD: "held", fsmpb.ConnectionState_QUEUED_STATE: "queued",
	fsmpb.ConnectionState_FAIL: "failed", fsmpb.ConnectionState_STATE_UNKNOWN: "unknown",
}

// stateOf sums up the states of a call's parties.
func stateOf(c *fsmpb.CallRecord) string {
	count := func(state fsmpb.ConnectionState) (n int) {
		for _, p := range c.Parties {
			if p.State == state {
				n++
			}
		}
		return n
	}
	switch {
	case c.Ended:
		return "ended"
	case count(fsmpb.ConnectionState_HOLD) > 0:
		return "held"
	case count(fsmpb.ConnectionState_CONNECTED) > 1:
		return "connected"
	case count(fsmpb.ConnectionState_ALERTING) > 0:
		return "ringing"
	case c.Outcome == fsmpb.CallRecord_ANSWERED, c.Outcome == fsmpb.CallRecord_VOICEMAIL:
		return "connected"
	case count(fsmpb.ConnectionState_QUEUED_STATE) > 0:
		return "queued"
	}
	return "connecting"
}

// dataOf returns a call's named variables. An array's element is written as name[index].
func dataOf(d *fsmpb.CallData) map[string]string {
	if d.GetNamed() == nil {
		return nil
	}
	out := make(map[string]string)
	for _, x := range d.Named.Variables {
		name := x.Name
		if x.Element > 0 {
			name += "[" + strconv.Itoa(int(x.Element-1)) + "]"
		}
		out[name] = string(x.Value)
	}
	return out
}

// CallID writes a call's public ID as a string. 0 is "".
func CallID(id uint64) string {
	if id == 0 {
		return ""
	}
	return strconv.FormatUint(id, 10)
}

// Time writes a log time as RFC 3339 in UTC. 0 is "".
func Time(ms int64) string {
	if ms == 0 {
		return ""
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z")
}
