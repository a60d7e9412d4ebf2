package links

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/phase"
	"github.com/holdline/holdline/linkd/trace"
)

// State is a link's state on one node, as operators see it.
type State string

// The states of a link on a node.
const (
	Disabled   State = "disabled"   // in the configuration
	Idle       State = "idle"       // not needed on this node
	Connecting State = "connecting" // connecting or associating
	Down       State = "down"       // waiting for the next attempt
	StandingBy State = "standby"    // open on a follower, with or without monitors
	Spare      State = "spare"      // open on the leader, beside the active link
	Active     State = "active"     // claimed by this node
	Draining   State = "draining"   // formerly active, and read until the next claim
)

// use is what the node wants of a link.
type use int

const (
	// keepClosed closes the connection, unless a tenure has it.
	keepClosed use = iota
	// keepOpen starts no hot standby, but keeps one that runs.
	keepOpen
	// standBy also starts a hot standby, if the link's settings ask for one.
	standBy
	// removed is final: the link is no longer configured.
	removed
)

// link is one link on this node. Its goroutine opens one connection after the other (dial.go), and
// keeps each for as long as it is of use (connection.go).
type link struct {
	m       *Manager
	name    string
	created time.Time
	config  atomic.Pointer[config]
	// turn wakes the goroutine. It has one slot.
	turn chan struct{}
	// memory is the driver's, and outlives a connection.
	memory sync.Map
	// active is true while info.State is Active. Drivers read it without the lock.
	active atomic.Bool
	// rejection belongs to the goroutine.
	rejection rejection
	// rejectedLogin is nil unless the switch has rejected this node's password: see credentials.go.
	rejectedLogin atomic.Pointer[rejectedLogin]
	// isServer is true for a carrier's link to one server, and servers has a carrier's links: see servers.go.
	isServer bool
	servers  atomic.Pointer[map[string]*link]

	mu    sync.Mutex
	use   use
	dial  dialling
	info  LinkInfo      // the fields that the connection and the configuration do not supply
	trace *trace.Source // of the latest attempt
	// vitals is that of the latest connection, also after its end. It is nil before the first.
	vitals *vitals
	// exam is that of the latest connection, like vitals.
	exam     *examiner
	refusals refusals

	// The remaining fields describe the open connection. All are zero while there is none.

	conn driver.Conn
	// opened is the configuration with which conn was opened.
	opened *config
	// normal is since when the switch has reported that conn works; zero: it does not.
	normal time.Time
	// fault is why this node has closed conn, if that counts as a failure of the link.
	fault error
	// phase is phase.Standby exactly if tenure is nil. Otherwise it is that tenure's.
	phase  phase.Phase
	tenure *tenure
	// standby is the running hot standby, if any. It is nil during a tenure.
	standby *hotStandby
}

func newLink(m *Manager, name string) *link {
	return &link{m: m, name: name, created: time.Now(), info: LinkInfo{State: Idle, Since: time.Now()}, turn: make(chan struct{}, 1)}
}

// want sets the link's use.
func (l *link) want(u use) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.use == u || l.use == removed {
		return
	}
	if l.use == keepClosed {
		l.dial.failure = noFailure
	}
	l.use = u
	l.poke()
}

// poke wakes the link's goroutine.
func (l *link) poke() {
	select {
	case l.turn <- struct{}{}:
	default:
	}
}

// set sets the state that operators see.
func (l *link) set(s State, epoch uint64) {
	l.mu.Lock()
	l.setLocked(s, epoch)
	l.mu.Unlock()
	l.m.wake()
}

func (l *link) setLocked(s State, epoch uint64) {
	if l.info.State != s {
		l.info.State, l.info.Since = s, time.Now()
	}
	l.info.Epoch = epoch
	l.active.Store(s == Active)
	l.trace.Drive(s == Active || s == Draining)
}

// works reports whether the switch reports a working connection, in any phase.
func (l *link) works() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.normal.IsZero()
}

// otherWorks reports whether this node leads, and another link of the same switch works.
func (m *Manager) otherWorks(than *link) bool {
	return m.leads() && slices.ContainsFunc(m.all(), func(l *link) bool { return l != than && than.sibling(l.name) && l.works() })
}
