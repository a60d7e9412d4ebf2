package links

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/links/health"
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
	Via                   string        // the node that tunnels it; empty: none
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
	// Matched, Differed and Missing classify the active link's events by their copies on this link's
	// standbys, since the node's start. Difference describes the last that did not match.
	Matched, Differed, Missing uint64
	Difference                 string
	DifferenceAt               time.Time
}

// Status tells of every link on this node, by switch, priority and name.
func (m *Manager) Status() (all []LinkInfo) {
	leading := m.leads()
	for _, l := range m.all() {
		l = l.shown()
		n := l.info()
		l.describeEvidence(&n)
		if n.State == StandingBy {
			l.describeCover(&n)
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

func (l *link) describeEvidence(n *LinkInfo) {
	if c := l.current.Load(); c != nil {
		c.byID.Expire()
	}
	t := l.evidence.Tally()
	n.Matched, n.Differed, n.Missing = t.Matched, t.Differed, t.Missing
	n.Difference, n.DifferenceAt = t.Example, t.ExampleAt
}

// describeCover adds what a standby covers.
func (l *link) describeCover(n *LinkInfo) {
	s := l.status(health.WithCover | health.WithDevices)
	n.Covered, n.CoversAll = s.Covered, s.Covers
	switch {
	case !s.ReceivesEvents:
		n.Standby = Warm
	case s.Role == health.HotStandby: // also until a change of the setting has reopened it
		n.Standby = Hot
	default:
		n.Standby = l.config.Load().settings.Standby
	}
}

// info returns what operators see of the link, except for its cover.
func (l *link) info() LinkInfo {
	cfg, n := l.config.Load(), l.dialler.info()
	n.Name, n.Switch, n.Address, n.Priority, n.Site = l.name, cfg.Switch, cfg.Address, cfg.Priority, cfg.settings.Site
	n.Mismatches = l.mismatches.Load()
	c := l.current.Load()
	if c == nil {
		return n
	}
	duty, s := c.duty.Load(), c.health.Status(health.Brief)
	n.State, n.Since, n.Epoch, n.Via = duty.state, duty.since, duty.epoch, c.via
	switch {
	case n.State == StandingBy && s.RefusedWork: // until it has passed its exam
		n.State = Down
	case n.State == StandingBy && s.Stage == health.UnderExam:
		n.State, n.LastError = Connecting, ""
	default:
		n.Outdated = !s.Role.StandsBy() && !cfg.sameConnection(c.config)
		d := c.conn.Info()
		n.LastError = d.Warning // the errors of earlier connections no longer apply
		n.SystemStatus, n.InFlight, n.Waiting, n.Facts = d.Status, d.Outstanding, d.Waiting, d.Facts
		n.Requests, n.RoundTrip, n.Monitors, n.Silent = d.Requests, d.RTT, d.Monitors, d.Silent
	}
	return n
}
