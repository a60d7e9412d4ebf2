package placer

import (
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/links/placement"
)

// When the line to a switch's site returns, the leader can reach the switch before it reaches the voter at that
// site. That voter has read the switch throughout, so a claim that would leave a gap waits for its report.

// returnWait is how long a voter may need to respond again. It allows for a survey that was sent too early, and
// for a new connection.
const returnWait = 3 * placement.SurveyLimit

// outage is a time in which no surveyed node had a working link to a switch. The zero value is none.
type outage struct {
	// from is when it began, and to when it ended; zero: it lasts.
	from, to time.Time
}

func (o outage) lasts() bool { return !o.from.IsZero() && o.to.IsZero() }

// age returns the time since the start of the outage.
func (o outage) age() time.Duration {
	if o.from.IsZero() {
		return 0
	}
	return time.Since(o.from)
}

// hasJustEnded is true for a tenth of the outage's length, and for returnWait at most. An ordinary failover
// is therefore not delayed.
func (o outage) hasJustEnded() bool {
	return !o.to.IsZero() && time.Since(o.to) < min(o.to.Sub(o.from)/10, returnWait)
}

// noteOutages takes the outcome of a survey.
func (t *term) noteOutages(c *placement.Cluster) {
	members := append([]placement.Member{c.Leader}, c.Others...)
	for _, m := range c.Others {
		if m.Report == nil {
			t.missed[m.ID] = time.Now()
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, sw := range c.Switches {
		reached := slices.ContainsFunc(members, func(m placement.Member) bool {
			_, hasLink := m.Report[sw.Name]
			return hasLink
		})
		switch last := t.outages[sw.Name]; {
		case reached && last.lasts():
			t.outages[sw.Name] = outage{from: last.from, to: time.Now()}
		case !reached && !last.lasts():
			t.outages[sw.Name] = outage{from: time.Now().Add(-sw.Down)}
		}
	}
}

// provenSteady returns for how long a member's link has shown that the others are to blame for their silence. If
// the member was unreachable too, they may only be waiting for a retransmission. That wait is needless if it has
// all events.
func (t *term) provenSteady(node, sw string, path placement.Path) time.Duration {
	missed, ok := t.missed[node]
	if !ok || hasAllEvents(path) || t.readsActiveLink(node, sw, path) {
		return path.Steady
	}
	return min(path.Steady, time.Since(missed))
}

// readsActiveLink reports whether a member is a former leader whose link has not been replaced yet.
func (t *term) readsActiveLink(node, name string, path placement.Path) bool {
	v := t.o.Local.View()
	sw, _ := v.Switch(name)
	claimed, _ := v.Link(sw.GetLink())
	return claimed.GetUp() && claimed.Node == node && slices.Contains(path.Links, claimed.Name)
}

// hasAllEvents needs a path whose switch was placement.Survey.Needed.
func hasAllEvents(path placement.Path) bool { return path.Proven || path.Overlapped }

func (t *term) lastOutage(sw string) outage {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.outages[sw]
}

// missesVoter reports whether a possible leader has not responded to this leader's surveys, although its process
// is not known to have exited.
func (p *Placer) missesVoter() bool {
	t := p.term.Load()
	return t != nil && slices.ContainsFunc(t.possibleLeaders(), func(node string) bool {
		report, _ := p.lastReport(node)
		return report == nil && !p.o.Peers.Ended(node)
	})
}
