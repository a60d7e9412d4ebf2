package callgraph

import (
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Graph is one PBX as its events describe it. It is not safe for concurrent use.
type Graph struct {
	Directory
	Emit   func(*fsmpb.Fact) // receives each fact
	WrapUp time.Duration     // of queue members that have none of their own
	// TenantSign describes a sign that the PBX has other tenants; it returns "" if there is none. It may be nil.
	TenantSign func() string
	// Dialogs is nil unless the PBX is one of a switch's separate servers.
	Dialogs Dialogs

	Channels      map[string]*Channel // by ID
	Taps          map[string]*Channel // the channels that overhear another, by ID
	Bridges       map[string][]*Channel
	Calls         map[string]*Call     // by name
	over          map[string]bool      // channels that ended a moment ago
	Agents        map[string]*Agent    // by device
	Members       map[MemberKey]string // the device of each queue member
	queues        map[string]bool      // by the PBX's names
	DialStrings   map[string]string    // the dial string of each endpoint
	Unregistered  map[string]bool      // endpoints that are not registered
	fullEndpoints map[string]bool      // that have reached their call limit
	Now           time.Time            // of the last event
	due           timers
	stale         timers
	endings       []ending
	unsettled     []*Call // between tenants, and changed by the present event
	changed       *changes
	noted         map[string]*noteSource // of each channel's last note, by ID
	indexes
}

// New returns an empty graph that discards its facts.
func New(names Directory) *Graph {
	g := &Graph{
		Directory: names, Emit: func(*fsmpb.Fact) {}, Channels: make(map[string]*Channel), Taps: make(map[string]*Channel),
		Bridges: make(map[string][]*Channel), Calls: make(map[string]*Call), over: make(map[string]bool),
		Agents: make(map[string]*Agent), Members: make(map[MemberKey]string), queues: make(map[string]bool),
		DialStrings: make(map[string]string), Unregistered: make(map[string]bool), fullEndpoints: make(map[string]bool),
	}
	g.reindex()
	return g
}

// Apply runs the operations of one event, after the timers that are due at its time. at may be zero.
func (g *Graph) Apply(at time.Time, operations func()) {
	if !at.IsZero() {
		g.goTo(at)
	}
	g.endings, g.unsettled = nil, nil // of a change outside the events
	g.runTimers(&g.stale)
	g.runTimers(&g.due)
	operations()
	g.settleBoundaries()
	g.reportEndings()
}

// Touch returns a live channel that an operation is about to change; nil if there is none.
func (g *Graph) Touch(id string) *Channel {
	c := g.Channels[id]
	g.changed.channel(c)
	return c
}

// HasEnded reports whether a channel has hung up within the last few seconds.
func (g *Graph) HasEnded(id string) bool { return g.over[id] }

// Silently changes the graph without facts.
func (g *Graph) Silently(change func()) {
	tell := g.Emit
	g.Emit = func(*fsmpb.Fact) {}
	defer func() { g.Emit = tell }()
	change()
}
