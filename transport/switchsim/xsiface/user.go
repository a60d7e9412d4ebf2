package xsiface

import (
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// A user is a device as BroadWorks sees it: a user, or the virtual user that is a queue or a route point.
type user struct {
	host       *user        // at whose phone it is a hoteling guest
	joinsAs    string       // conferenceType of its pending request to supervise
	supervised model.CallID // the last call that it has joined as a supervisor
	code       string       // why its agent is unavailable
	device     *model.Device
	server     int // of the application servers, from 0
	halves     []*half
	conference *conference // that the user controls
	offHook    bool
	notAgent   bool   // it lacks the Call Center service, so only a list of packages may name that (§4.2.4.6)
	agent      string // the state that was told last, "" if the user is no agent
	agentSince time.Time
	groups     map[string]model.AgentState // the queues that the user is an agent of
	entries    []*entry                    // of a queue or route point
	unnoticed  *model.Timer                // after a failover: until BroadWorks notices what it lost
}

// States and personalities are spelt as in Xsi.
const (
	alerting   = "Alerting"
	active     = "Active"
	held       = "Held"
	remoteHeld = "Remote Held"
	detached   = "Detached"
	released   = "Released"

	originator  = "Originator"
	terminator  = "Terminator"
	clickToDial = "Click-to-Dial"
)

// A half is one user's part in a call; BroadWorks knows a call only so. A call between two users is two halves with one
// tracking ID.
type half struct {
	id          string // callhalf-N:0
	tracking    string // extTrackingId
	call        model.CallID
	personality string
	state       string // "" while the user has only taken the phone off the hook: nobody is told of it
	far         string // the device at the other end
	farGone     bool   // and has left
	onPhone     bool   // the user's phone is in the call

	start, answered, held, detached, released time.Time
	totalHeld                                 time.Duration
	appearance                                int

	queue        string // that distributed the call to this user
	waited       time.Duration
	inQueue      int
	releasedBy   string
	releaseCause string
	redirectTo   string
	diversion    *diversion // that has brought the call; nil: none is listed
	redirectWhy  string
	recording    model.Recording
	recorded     bool // now or earlier
	uncontrolled bool // after a failover: it can be seen and not controlled
}

func (h *half) visible() bool { return h.state != "" }

// asks: the half waits until somebody answers whom it called.
func (h *half) asks() bool { return h.state == alerting && h.personality != terminator }

func (h *half) detach(at time.Time, to, why string) {
	h.state, h.detached, h.redirectTo, h.redirectWhy = detached, at, to, why
}

func (h *half) unhold(at time.Time) {
	if !h.held.IsZero() {
		h.totalHeld += at.Sub(h.held)
	}
	h.state, h.held = active, time.Time{}
}

// A conference is told to its controller only.
type conference struct {
	call  model.CallID
	state string
	muted bool
	kind  string // conferenceType of a supervisor's conference
}

// An entry is a call in a queue or at a route point.
type entry struct {
	id, tracking string
	call         model.CallID
	far          string
	added        time.Time
	removed      time.Time
	bounced      bool
	agent        *user // to whom it is offered
	agentCall    string
	answered     bool // by that agent
	released     bool // by a request

	// At a route point.
	playing    *treatment
	treatments int
	inactive   *model.Timer
	idle       func() // starts that timer
	failure    string // why the failure policy takes the call
}

// in returns the user's halves of a call.
func (u *user) in(c model.CallID) []*half { return u.those(func(h *half) bool { return h.call == c }) }

// shown are the user's halves that anybody is told of.
func (u *user) shown() []*half { return u.those((*half).visible) }

func (u *user) those(fits func(*half) bool) []*half {
	return slices.DeleteFunc(slices.Clone(u.halves), func(h *half) bool { return !fits(h) })
}

// toward returns the user's half of a call with a device at the other end, or the only one that there is.
func (u *user) toward(c model.CallID, far string) *half {
	all := u.in(c)
	if i := slices.IndexFunc(all, func(h *half) bool { return h.far == far }); i >= 0 {
		return all[i]
	}
	if len(all) == 1 {
		return all[0]
	}
	return nil
}

// controls reports whether the user controls a conference of the call.
func (u *user) controls(c model.CallID) bool { return u.conference != nil && u.conference.call == c }

func (u *user) entry(c model.CallID) *entry {
	if i := slices.IndexFunc(u.entries, func(e *entry) bool { return e.call == c }); i >= 0 {
		return u.entries[i]
	}
	return nil
}

func (u *user) removeEntry(e *entry, at time.Time) {
	e.removed = at
	u.entries = model.Without(u.entries, e)
}

// busyPhone reports whether the user's phone is off the hook for what they have.
func (u *user) busyPhone() bool {
	return slices.ContainsFunc(u.halves, func(h *half) bool { return h.onPhone || !h.visible() })
}

// takePhone puts a half on the lowest line of the phone that no other uses.
func (u *user) takePhone(h *half) {
	n := 1
	for slices.ContainsFunc(u.halves, func(h *half) bool { return h.appearance == n }) {
		n++
	}
	h.onPhone, h.appearance = true, n
}

func (u *user) hook() string {
	if u.offHook {
		return "Off-Hook"
	}
	return "On-Hook"
}

// notice ends the time in which BroadWorks would notice what the user lost.
func (u *user) notice() {
	u.unnoticed.Stop()
	u.unnoticed = nil
}

// lose drops a call that the switch has lost, without a word to anybody.
func (u *user) lose(c model.CallID) {
	u.halves = u.those(func(h *half) bool { return h.call != c })
	u.entries = slices.DeleteFunc(slices.Clone(u.entries), func(e *entry) bool { return e.call == c })
	if u.controls(c) {
		u.conference = nil
	}
	u.offHook = u.busyPhone()
}

// users are all of them. Each has an extension, a number and a user ID; everybody else is a number in the network.
type users struct {
	prefix string // of user IDs
	domain string
	all    []*user
	queues []*user
	at     map[string]*user // by device
}

func newUsers(m *model.Model, domain string) users {
	x := users{domain: domain, at: map[string]*user{}}
	for i, d := range m.Devices {
		u := &user{device: d, server: i % 2, groups: map[string]model.AgentState{}, agentSince: m.Now}
		x.at[d.ID] = u
		x.all = append(x.all, u)
		switch a := d.Agent(); {
		case d.Kind == model.Queue, d.Kind == model.RoutePoint && m.RouteWait() > 0:
			x.queues = append(x.queues, u)
		case a != nil:
			for _, g := range a.Groups {
				u.groups[g.Group] = g.State
			}
		}
		if d.Kind == model.Station {
			u.agent = agentState(u.groups)
		}
	}
	return x
}

// id is the user that a device is.
func (x *users) id(device string) string { return x.prefix + device + "@" + x.domain }

// named finds a user by ID, or nil.
func (x *users) named(id string) *user {
	id, prefixed := strings.CutPrefix(id, x.prefix)
	if device, domain, _ := strings.Cut(id, "@"); prefixed && domain == x.domain {
		return x.at[device]
	}
	return nil
}

const numberPrefix = "+1555012" // of the users' numbers in the network

// dialled returns the device that an address of a request means: an extension, a number, with or without "tel:".
func (x *users) dialled(address string) string {
	address, _, _ = strings.Cut(strings.TrimPrefix(address, "tel:"), ";")
	if u := x.named(strings.TrimPrefix(address, "sip:")); u != nil {
		return u.device.ID
	}
	if extension, ok := strings.CutPrefix(address, numberPrefix); ok && x.at[extension] != nil {
		return extension
	}
	return address
}

// queueOf returns the queue that has a call, waiting or offered to an agent.
func (x *users) queueOf(c model.CallID) *user {
	if i := slices.IndexFunc(x.queues, func(u *user) bool { return u.entry(c) != nil }); i >= 0 {
		return x.queues[i]
	}
	return nil
}
