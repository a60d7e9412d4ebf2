package links

import (
	"crypto/sha256"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/health/certwatch"
	"github.com/holdline/holdline/linkd/links/placer/budget"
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

// link is one configured link on this node. Its goroutine opens one connection after the other
// (dial.go), and keeps each for as long as it is of use (hold.go).
type link struct {
	m       *Manager
	name    string
	created time.Time
	config  atomic.Pointer[config]
	// wake wakes the goroutine.
	wake    work.Signal
	dialler dialler
	// current is the open connection, or nil. The remaining fields outlive it.
	current atomic.Pointer[connection]

	history health.History
	// refusedEpoch is the switch's last epoch that ended in a refusal of work, and has been acted on.
	refusedEpoch atomic.Uint64
	// denial is the last rejection of the password as wrong; nil: there was none.
	denial atomic.Pointer[denial]
	// mismatches is LinkInfo.Mismatches.
	mismatches atomic.Uint64
	// evidence is LinkInfo's comparison with the active link.
	evidence evidence.Record
	// memory is the driver's.
	memory sync.Map
	// rejection is about logins, and rejections about a trial's associations. Both belong to the goroutine.
	rejection  rejection
	rejections rejections
	// rejectedLogin is nil unless the switch has rejected this node's password: see credentials.go.
	rejectedLogin atomic.Pointer[rejectedLogin]
	// testedPassword is the hash of the password that the link has last presented, or nil.
	testedPassword atomic.Pointer[[sha256.Size]byte]
	certificates   certwatch.Watch
	// isServer is true for a carrier's link to one server, and servers has a carrier's links: see servers.go.
	isServer bool
	servers  atomic.Pointer[map[string]*link]
}

func newLink(m *Manager, name string) *link {
	l := &link{m: m, name: name, created: time.Now(), wake: work.NewSignal()}
	l.dialler.show(Idle)
	return l
}

// want sets the link's use.
func (l *link) want(u use) {
	if changed := l.dialler.want(u); changed {
		l.wake.Raise()
	}
}

// show sets the state that operators see while the link has no connection.
func (l *link) show(s State) {
	l.dialler.show(s)
	l.m.wake()
}

// status is the only answer to whether the link is usable.
func (l *link) status(detail health.Detail) health.Status {
	if c := l.current.Load(); c != nil {
		// A connection that was closed without a fault is about to be opened again.
		if s := c.health.Status(detail); s.Stage != health.Down || c.failure() != nil {
			return s
		}
	}
	s := l.history.Status(health.Connecting)
	s.Eventless = l.config.Load().Eventless != nil
	switch {
	case l.dialler.isFailing():
		s.Stage = health.Down
	case (l.cold() || budget.Applies(l.config.Load().sw)) && l.dialler.wanted() == keepClosed:
		s.Stage = health.Unused
	}
	return s
}

// otherWorks reports whether this node leads, and another link of the same switch works.
func (m *Manager) otherWorks(than *link) bool {
	return m.leads() && slices.ContainsFunc(m.all(), func(l *link) bool {
		return l != than && than.sibling(l.name) && l.status(health.Brief).Stage == health.Working
	})
}
