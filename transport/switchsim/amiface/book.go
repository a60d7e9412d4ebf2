package amiface

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// A book keeps the channels that the calls of the model are. It goes by the events alone: the model may be further on already.
type book struct {
	f         *Face
	m         *model.Model
	calls     map[model.CallID]*call
	last      int               // channel
	bridges   int               // made so far
	tracking  map[string]string // Uniqueid → the call that it was in
	versions  map[string]uint64 // of agents' states, by device
	ids       []string          // that clients gave for calls that are about to be made
	late      []func()          // Hangup events that wait for the end of the batch
	visits    int               // to route points so far
	spy       string            // the channel ID of the supervisor who is about to listen
	addsReady bool              // the next member is added by a QueueAdd without Paused
}

// call is a call with its channels.
type call struct {
	id       model.CallID
	bridge   string
	queue    string // it waits there
	channels []*channel
	ids      []string        // of all channels that were in it
	failed   map[string]bool // who couldn't be reached, as long as the caller hears it
}

// channel is a device's part in a call.
type channel struct {
	id, name, device string
	number           string   // its caller ID
	early            bool     // it has early media, and is still Down
	twin             *channel // the second endpoint that rings with it
	state            string   // as ChannelStateDesc
	exten            string
	linked           string
	bridge           string
	app              string
	held             bool
	dialler          *channel
	agent            string // the queue from which it has the call
	variables        map[string]string
	visit            *visit
	consults         *consultation
	recorder         *channel
}

var stateNumbers = map[string]int{"Down": 0, "Ring": 4, "Ringing": 5, "Up": 6, "Busy": 7, "Pre-ring": 9}

func (c *channel) lines(prefix string) string {
	return fmt.Sprintf("%[1]sChannel: %[2]s\r\n%[1]sChannelState: %[3]d\r\n%[1]sChannelStateDesc: %[4]s\r\n%[1]sCallerIDNum: %[5]s\r\n%[1]sExten: %[6]s\r\n%[1]sUniqueid: %[7]s\r\n%[1]sLinkedid: %[8]s\r\n",
		prefix, c.name, stateNumbers[c.state], c.state, c.number, c.exten, c.id, c.linked)
}

func (c *channel) variableLines() (headers []any) {
	for _, name := range slices.Sorted(maps.Keys(c.variables)) {
		headers = append(headers, "Variable", name+"="+c.variables[name])
	}
	return headers
}

func (b *book) call(id model.CallID) *call {
	c := b.calls[id]
	if c == nil {
		c = &call{id: id, failed: make(map[string]bool)}
		b.calls[id] = c
	}
	return c
}

func (c *call) at(device string) *channel {
	for _, x := range c.channels {
		if x.device == device {
			return x
		}
	}
	return nil
}

// other is a channel beside one: the caller's, if it is there.
func (c *call) other(but *channel) *channel {
	for _, x := range c.channels {
		if x != but {
			return x
		}
	}
	return nil
}

func (b *book) begin(c *call, device, state, exten string) *channel {
	x := &channel{id: fmt.Sprintf("%d.%d", b.m.Now.Unix(), b.last), name: fmt.Sprintf("%s-%08x", b.endpoint(device), b.last), device: device, number: device, state: state, exten: exten}
	b.last++
	if len(b.ids) > 0 && state == "Down" && len(c.channels) == 0 {
		x.id, b.ids = b.ids[0], b.ids[1:]
	}
	x.linked = x.id
	if first := c.other(nil); first != nil {
		x.linked = first.linked
	}
	c.channels = append(c.channels, x)
	c.ids = append(c.ids, x.id)
	b.tracking[x.id] = c.id.String()
	switch outside := model.IsOutside(device); {
	case outside && state == "Ring" && b.has(DAHDI):
		x.state, x.number, x.exten = "Pre-ring", "<unknown>", "s"
	case outside && state == "Ring" && b.has(ChanSIP):
		x.state = "Down"
	case outside && state == "Down" && b.has(Subroutine):
		x.number = "s"
	}
	b.f.tell("Newchannel", "", x)
	if state == "Ring" {
		x.number, x.exten = device, exten
		b.become(x, state)
	}
	return x
}

// caller is who is in the call before somebody is called: from outside they come only with that.
func (b *book) caller(c *call, ev *model.Event) *channel {
	if x := c.other(c.at(ev.Device)); x != nil {
		return x
	}
	if ev.Calling == "" || ev.Calling == ev.Device {
		return nil
	}
	return b.begin(c, ev.Calling, "Ring", ev.Called)
}

// dial begins to call a device.
func (b *book) dial(c *call, ev *model.Event) *channel {
	if x := c.at(ev.Device); x != nil {
		return x
	}
	from := b.caller(c, ev)
	clear(c.failed)
	x := b.begin(c, ev.Device, "Down", "s")
	if x.app = "AppDial"; from != nil {
		x.dialler, from.app = from, "Dial" // also if it was called itself, and transferred
		b.f.tell("DialBegin", "", from, "Dest", x, "DialString", b.dialString(ev.Device))
	} else {
		b.f.tell("DialBegin", "Dest", x, "DialString", b.dialString(ev.Device))
	}
	return x
}

func (b *book) dialEnds(x *channel, status string) {
	if x.dialler != nil {
		b.f.tell("DialEnd", "", x.dialler, "Dest", x, "DialStatus", status)
	} else {
		b.f.tell("DialEnd", "Dest", x, "DialStatus", status)
	}
	x.dialler = nil
}

func (b *book) become(x *channel, state string) {
	if x.state != state {
		x.state = state
		b.f.tell("Newstate", "", x)
	}
}

// enter takes channels into a bridge. Those that were called have the Linkedid of who called them from then on.
func (b *book) enter(bridge string, swap *channel, all ...*channel) {
	for _, x := range all {
		if x.bridge = bridge; x.dialler != nil {
			x.linked = x.dialler.linked
		}
		headers := []any{"BridgeUniqueid", bridge, "", x}
		if swap != nil {
			headers = append(headers, "SwapUniqueid", swap.id)
		}
		b.f.tell("BridgeEnter", headers...)
	}
}

func (b *book) leave(all ...*channel) {
	for _, x := range all {
		if x.bridge != "" {
			b.f.tell("BridgeLeave", "BridgeUniqueid", x.bridge, "", x)
			x.bridge = ""
		}
	}
}

func (b *book) newBridge(c *call) string {
	b.bridges++
	c.bridge = fmt.Sprintf("00000000-0000-4000-8000-%012d", b.bridges)
	b.f.tell("BridgeCreate", "BridgeUniqueid", c.bridge, "BridgeNumChannels", 0)
	return c.bridge
}

// hangUp ends channels of a call; asked says that their users did it.
func (b *book) hangUp(c *call, cause int, asked bool, all ...*channel) {
	for _, x := range all {
		if asked {
			b.f.tell("HangupRequest", "", x, "Cause", cause)
		}
		for _, y := range c.channels {
			if y.dialler == x && y.state != "Up" {
				b.dialEnds(y, "CANCEL")
			}
		}
		b.leave(x)
		if x.state == "Ringing" && x.dialler != nil {
			b.dialEnds(x, "CANCEL")
		}
		b.agentLeaves(x)
		b.stopRecorder(x)
		c.channels = slices.DeleteFunc(c.channels, func(y *channel) bool { return y == x })
		b.cancelApp(x, cause)
		if hangup := func() { b.f.tell("Hangup", "", x, "Cause", cause) }; asked && x.state == "Up" && b.has(LateHangup) {
			b.late = append(b.late, hangup)
		} else {
			hangup()
		}
	}
	if len(c.channels) == 0 {
		delete(b.calls, c.id)
	}
}

// either tells two things in one order or the other: Asterisk does both.
func (b *book) either(one, two func()) {
	if b.f.rng.IntN(2) == 0 {
		one, two = two, one
	}
	one()
	two()
}

// member is an agent's membership in a queue, as its events have it.
func (b *book) member(a *model.Agent, device string, g model.Group) []any {
	paused := 0
	if g.State == model.AgentNotReady || g.Pending == model.AgentNotReady {
		paused = 1
	}
	member, state := b.interfaces(device)
	return []any{"Queue", b.queueName(g.Group), "MemberName", a.ID, "Interface", member, "StateInterface", state, "Membership", "dynamic",
		"Paused", paused, "Wrapuptime", 0}
}

func (b *book) agentLeaves(x *channel) {
	if queue := x.agent; queue != "" {
		x.agent = ""
		b.versions[x.device] = b.m.Seq
		member, _ := b.interfaces(x.device)
		b.f.tell("AgentComplete", "Queue", b.queueName(queue), "Interface", member, "Dest", x, "Reason", "agent")
	}
}

// Lists.

var lists = map[string]func(b *book, row func(event string, headers ...any)){
	"Status": func(b *book, row func(string, ...any)) {
		for _, id := range slices.Sorted(maps.Keys(b.calls)) {
			c := b.calls[id]
			for _, x := range c.channels {
				if x.consults != nil && x.consults.bridges[c] != x.bridge {
					continue // it is listed with the call that it talks in
				}
				held := 0
				for _, y := range c.channels {
					if y != x && (y.held && y.bridge == x.bridge || y.consults != nil && y.consults.bridges[c] != y.bridge) {
						held = 1
					}
				}
				app := x.app
				if c.queue != "" && x == c.channels[0] {
					app = "Queue"
				}
				if x.visit != nil {
					app = "Wait"
				}
				other := ""
				if y := cmp.Or(x.dialler, c.other(x)); y != nil {
					other = y.number
				}
				var targets []string
				for _, y := range c.channels {
					if tech, _, _ := strings.Cut(y.name, "/"); y != x && app == "Dial" {
						targets = append(targets, tech+"/"+b.dialString(y.device))
					}
				}
				row("Status", append([]any{"", x, "ConnectedLineNum", other, "BridgeID", x.bridge, "Application", app, "Data", strings.Join(targets, "&"), "DNID", x.exten,
					"Context", x.context(), "Variable", fmt.Sprintf("CHANNEL(onhold)=%d", held)}, x.variableLines()...)...)
				if x.recorder != nil {
					row("Status", append([]any{"", x.recorder, "Application", x.recorder.app}, x.recorder.variableLines()...)...)
				}
				if x.twin != nil {
					row("Status", "", x.twin, "ConnectedLineNum", other, "Application", app)
				}
			}
		}
	},
	"BridgeList": func(b *book, row func(string, ...any)) {
		for _, id := range slices.Sorted(maps.Keys(b.calls)) {
			if bridge := b.calls[id].bridge; bridge != "" {
				row("BridgeListItem", "BridgeUniqueid", bridge, "BridgeTechnology", "simple_bridge")
			}
		}
	},
	"DeviceStateList": func(b *book, row func(string, ...any)) {
		for _, d := range b.m.Devices {
			if d.Kind == model.Station {
				row("DeviceStateChange", "Device", b.endpoint(d.ID), "State", "NOT_INUSE")
			}
		}
	},
	"QueueStatus": func(b *book, row func(string, ...any)) {
		for _, d := range b.m.Devices {
			if d.Kind == model.Queue {
				row("QueueParams", "Queue", b.queueName(d.ID))
			}
		}
		for _, a := range b.m.Agents.All {
			for _, g := range a.Groups {
				busy := 0
				for _, c := range b.calls {
					if x := c.at(a.Device); x != nil && x.agent == g.Group {
						busy = 1
					}
				}
				m := b.member(a, a.Device, g)
				row("QueueMember", append(append([]any{}, m...), "Location", m[5], "InCall", busy)...)
			}
		}
		for _, id := range slices.Sorted(maps.Keys(b.calls)) {
			if c := b.calls[id]; c.queue != "" && len(c.channels) > 0 {
				row("QueueEntry", "Queue", b.queueName(c.queue), "Position", 1, "Uniqueid", c.channels[0].id)
			}
		}
	},
}

// Truth.

// Truth is what is so at the switch as its channels have it.
type Truth struct {
	Calls    []CallTruth       `json:"calls"`
	Agents   []AgentTruth      `json:"agents"`
	Tracking map[string]string `json:"tracking"` // Uniqueid of each channel that ever was → its call
	// VerboseLines counts the lines that clients caused in the verbose log, one for each global variable set.
	VerboseLines int `json:"verbose_lines"`
}

// CallTruth is a call's parts.
type CallTruth struct {
	ID    string        `json:"id"`
	Parts []model.Party `json:"parts"`
}

// AgentTruth is an agent over all queues.
type AgentTruth struct {
	Device  string `json:"device"`
	State   string `json:"state"`
	Version uint64 `json:"version"`
}

// Truth returns it.
func (f *Face) Truth() Truth {
	t := Truth{Tracking: make(map[string]string)}
	f.s.Locked(func() {
		t.VerboseLines = f.verbose
		maps.Copy(t.Tracking, f.book.tracking)
		for _, id := range slices.Sorted(maps.Keys(f.book.calls)) {
			t.Calls = append(t.Calls, f.book.calls[id].truth())
		}
		for _, a := range f.s.Model.Agents.All {
			if len(a.Groups) > 0 {
				t.Agents = append(t.Agents, AgentTruth{a.Device, f.book.agentState(a), max(a.Version, f.book.versions[a.Device])})
			}
		}
	})
	return t
}

func (c *call) truth() CallTruth {
	t := CallTruth{ID: c.id.String()}
	for _, x := range c.channels {
		state := model.Connected
		switch {
		case x.state == "Ringing" && x.dialler == nil && len(c.channels) == 1:
			state = model.Initiated
		case x.state == "Ringing", x.state == "Down" && x.early:
			state = model.Alerting
		case x.state == "Down":
			continue
		case x.held:
			state = model.Hold
		}
		if x.consults != nil && x.consults.bridges[c] != x.bridge {
			state = model.Hold
		}
		t.Parts = append(t.Parts, model.Party{Device: x.device, State: state})
		if x.visit != nil {
			t.Parts = append(t.Parts, model.Party{Device: x.visit.point, State: model.Queued})
		}
	}
	if c.queue != "" {
		t.Parts = append(t.Parts, model.Party{Device: c.queue, State: model.Queued})
	}
	for d := range c.failed {
		t.Parts = append(t.Parts, model.Party{Device: d, State: model.Fail})
	}
	slices.SortFunc(t.Parts, func(a, b model.Party) int { return strings.Compare(a.Device, b.Device) })
	return t
}

// agentState is an agent's as ECMA-269 has it, if he has one for all queues.
func (b *book) agentState(a *model.Agent) string {
	for _, c := range b.calls {
		if x := c.at(a.Device); x != nil && x.agent != "" {
			return "agentBusy"
		}
	}
	if slices.ContainsFunc(a.Groups, func(g model.Group) bool { return g.State != model.AgentNotReady && g.Pending != model.AgentNotReady }) {
		return "agentReady"
	}
	return "agentNotReady"
}
