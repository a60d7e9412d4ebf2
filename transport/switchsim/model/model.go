package model

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// Options say how big the switch is and how its people behave. The zero value of each field means its default.
type Options struct {
	// RouteWait is how long a call waits for a router at a route point of Asterisk or BroadWorks.
	// 0: it takes the default route at once.
	RouteWait time.Duration
	// Seed decides everything that the simulated people do.
	Seed uint64
	// Agents is the number of stations with an agent, 1000, 1001, … Default 20, at most 800 below the manual range and
	// more from 10000 on.
	Agents int
	// Queues is the number of ACD devices, 7000, 7001, … Default 3.
	Queues int
	// RoutePoints is the number of routeing devices, 6000, 6001, … Default 2.
	RoutePoints int
	// Manual is the number of stations that never act on their own, 1900, 1901, … Default 20, at most 100.
	Manual int
	// IVRPort is the number of one more such station, outside the other ranges. Default 0: none.
	IVRPort int
	// Rate is the traffic in calls per second; 0 means no traffic. SetRate changes it.
	Rate float64
	// Speed divides the length of everything that people do (ringing, talking, wrapping up). Default: 1, or more if the
	// agents could not carry the traffic otherwise.
	Speed float64
	// Pace is the least time between a call's last event and the traffic's next action on it. Requests and
	// moves do not wait for it. Default 0: none.
	Pace time.Duration
	// MergeID says which call ID a transfer or conference keeps. Default MergeAlternate.
	MergeID MergeID
	// Habits are what this switch does otherwise than most.
	Habits Habits
	// BroadWorks makes the switch keep BroadWorks' rules: nobody is joined to a call without a consultation, and a conference
	// ends with its controller.
	BroadWorks bool
}

// Habits are what some switches do, and what clients easily get wrong.
type Habits struct {
	// KeepCaller goes on naming a device that transferred the call as its caller. Otherwise whoever is left takes its
	// place.
	KeepCaller bool
	// CalleeFirst tells the monitor of the device that a call reaches before that of its caller: Delivered comes before
	// Originated.
	CalleeFirst bool
	// CallersConnection names the caller's connection in Delivered and Established, not that of the device that alerts
	// or answers.
	CallersConnection bool
	// TrunkConnections names the connection of a party outside by its trunk. Its number stands beside it.
	TrunkConnections bool
	// HideCallers doesn't identify callers from outside.
	HideCallers bool
	// ReuseIDs gives a call the ID of one that has just ended.
	ReuseIDs bool
}

// MergeID says which of the two call IDs lives on when two calls become one.
type MergeID string

const (
	// MergeAlternate keeps the primary call's ID if that is even, else the secondary call's.
	MergeAlternate MergeID = "alternate"
	// MergePrimary keeps the ID of the held call.
	MergePrimary MergeID = "primary"
	// MergeSecondary keeps the ID of the active call.
	MergeSecondary MergeID = "secondary"
)

// SetDefaults fills in what was left out. The error says everything that is wrong with the rest, a line each.
func (o *Options) SetDefaults() error {
	o.Agents, o.Queues, o.RoutePoints = cmp.Or(o.Agents, 20), cmp.Or(o.Queues, 3), cmp.Or(o.RoutePoints, 2)
	o.Manual, o.MergeID = cmp.Or(o.Manual, 20), cmp.Or(o.MergeID, MergeAlternate)
	count := func(what string, n, most int) error {
		return BadIf(n < 0 || n > most, "%s is %d, want 0 to %d", what, n, most)
	}
	return errors.Join(
		count("agents", o.Agents, maxStations), count("queues", o.Queues, maxSmallDevices),
		count("route points", o.RoutePoints, maxSmallDevices), count("manual", o.Manual, maxSmallDevices),
		BadIf(o.Rate < 0, "rate is %g, want 0 or more calls per second", o.Rate),
		BadIf(o.Speed < 0, "speed is %g, want more than 0", o.Speed),
		BadIf(o.Pace < 0, "pace is %v, want 0 or more", o.Pace),
		BadIf(!slices.Contains([]MergeID{MergeAlternate, MergePrimary, MergeSecondary}, o.MergeID),
			"merge ID is %q, want alternate, primary or secondary", o.MergeID),
	)
}

// BadIf is the error of the text if an option is bad, else nil.
func BadIf(bad bool, format string, args ...any) error {
	if !bad {
		return nil
	}
	return fmt.Errorf(format, args...)
}

// Model is the switch without its CTI ports.
type Model struct {
	Plan
	Habits  Habits
	Seq     uint64 // of the last change
	Counts  Counters
	Calls   Calls
	Phones  Phones
	Agents  Agents
	Devices []*Device // all but parties outside, in the order in which they were made

	// Router hands a call at a route point to whoever routes it, and reports whether there is somebody.
	Router func(c *Call, point string) bool
	// Unrouted is told that a call left a route point, chosen by its router or not.
	Unrouted func(c *Call)
	// Forgetting receives a call that is about to vanish, while it has its connections. It may be nil.
	Forgetting func(c *Call)
	// Forgotten is told that a call vanished without an event.
	Forgotten func(id CallID)

	opt     Options
	devices map[string]*Device
	ways    ways
	people  people
	out     []*Event // not yet taken
	history Ring[*Event]
	ended   Ring[EndedCall]
}

const (
	historyLimit = 100000
	// EndedLimit is how many calls that are over are remembered.
	EndedLimit = 5000
)

// New makes the switch of the options, which have their defaults, as it is at a time.
func New(opt Options, now time.Time) *Model {
	m := &Model{
		Now: now, Habits: opt.Habits, opt: opt, devices: map[string]*Device{},
		history: NewRing[*Event](historyLimit), ended: NewRing[EndedCall](EndedLimit),
		Router: func(*Call, string) bool { return false }, Unrouted: func(*Call) {}, Forgotten: func(CallID) {},
	}
	m.Calls = Calls{m: m, last: firstCallID, live: map[CallID]*Call{}, at: map[string][]*Call{}}
	m.ways = ways{m: m, kicked: map[string]bool{}}
	m.people = people{m: m, rng: rand.New(rand.NewPCG(opt.Seed, 0x5357495443480000))}
	m.Phones, m.Agents = Phones{m}, Agents{m: m, byID: map[string]*Agent{}}
	m.makeDevices()
	m.Agents.begin()
	m.people.setRate(opt.Rate)
	m.people.startWork()
	return m
}

// SetRate changes the traffic, in calls per second; 0 stops it. Calls in progress go on.
func (m *Model) SetRate(rate float64) { m.people.setRate(rate) }

// Events takes the events since the last time.
func (m *Model) Events() []*Event {
	out := m.out
	m.out = nil
	return out
}
