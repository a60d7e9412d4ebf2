package links

import (
	"cmp"
	"slices"
	"time"
)

// LinkInfo is what operators see of a link on this node.
type LinkInfo struct {
	Name, Switch, Address string
	Priority              int32
	State                 State
	Epoch                 uint64 // driven in it; 0: not driven
	Since                 time.Time
	LastError             string
	SystemStatus          string // as the switch last told on this connection
	InFlight              int    // requests without an answer
	Waiting               int    // requests that wait for their turn
	Facts                 uint64
	Requests              uint64
	RoundTrip             time.Duration
	Monitors              int
	Failed                time.Time // when it was last lost, or could not be opened; zero: never
	Losses                uint64
	Via                   string        // the node that relays it; empty: none
	Silent                time.Duration // the switch was asked, and has said nothing for so long; 0: it answers
	Outdated              bool          // it is active, and keeps the settings that it was opened with
	Mismatches            uint64        // events in which a hot standby and the active link differed
	// Standby is the mode in effect on a connection that stands by; a hot one without monitors is warm.
	Standby Standby
	// Covered counts the active link's monitors that this connection would continue without a gap.
	Covered int
	// CoversAll is true if those include every device that a client monitors.
	CoversAll bool
	Site      string // empty: unknown
}

// Standing is how well this node could lead: each link that it could drive at once counts,
// once more if its monitors are old enough, and once more if it has proved that nothing would be lost.
// A large or busy system needs much longer for that proof. A proved standby on the link in use counts
// once more, because it spares the cluster a change of link. A link that does not respond counts only for its
// proof, which decides if the switch is slow on all links.
func (m *Manager) Standing() (n int) {
	for _, l := range m.all() {
		if l.unresponsive() {
			if l.wasEstablished() {
				n++
			}
			continue
		}
		if s := l.status().State; s == StandingBy || s == Active || s == Draining {
			n++
		}
		switch {
		case !l.aligned():
		case !l.wasEstablished():
			n++
		case l.name != l.config.Load().sw.Link:
			n += 2
		default:
			n += 3
		}
	}
	return n
}

// Status tells of every link on this node, by switch, priority and name.
func (m *Manager) Status() (all []LinkInfo) {
	leading := m.leads()
	for _, l := range m.all() {
		l = l.shown()
		n := l.status()
		if n.State == StandingBy {
			n.Standby, n.Covered = l.cover()
			n.CoversAll = l.continuesWithoutGap()
		}
		if n.State == StandingBy && leading {
			n.State = Spare
		}
		all = append(all, n)
	}
	slices.SortFunc(all, func(a, b LinkInfo) int {
		return cmp.Or(cmp.Compare(a.Switch, b.Switch), cmp.Compare(b.Priority, a.Priority), cmp.Compare(a.Name, b.Name))
	})
	return all
}

// cover returns the mode and the covered devices of a standby.
func (l *link) cover() (mode Standby, covered int) {
	mode = l.config.Load().settings.Standby
	l.mu.Lock()
	v, open := l.vitals, l.conn != nil
	if l.standby != nil { // also until a change of the setting has reopened it
		mode = Hot
	}
	l.mu.Unlock()
	if !open {
		return Warm, 0
	}
	covered, receives := v.proof.Covered(l.m.o.Replica.View())
	if !receives {
		return Warm, 0
	}
	if _, works := l.path(false); !works {
		return mode, 0
	}
	return mode, covered
}

func (l *link) status() LinkInfo {
	c := l.config.Load()
	l.mu.Lock()
	defer l.mu.Unlock()
	n := l.info
	n.Name, n.Switch, n.Address, n.Priority = l.name, c.Switch, c.Address, c.Priority
	n.Site = c.settings.Site
	switch {
	case l.conn == nil:
	case n.State == StandingBy && l.refusals.failed: // until it has passed its trial
		n.State = Down
	case n.State == StandingBy && !l.exam.condition().Usable():
		n.State, n.LastError = Connecting, ""
	default:
		n.Outdated = l.selected() && !c.sameConnection(l.opened)
		c := l.conn.Info()
		n.LastError = c.Lacks // what was before is over
		n.SystemStatus, n.InFlight, n.Waiting, n.Facts = c.Status, c.Outstanding, c.Waiting, c.Facts
		n.Requests, n.RoundTrip, n.Monitors, n.Silent = c.Requests, c.RTT, c.Monitors, c.Silent
	}
	return n
}
