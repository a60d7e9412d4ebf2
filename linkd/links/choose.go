package links

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/failover"
	"github.com/holdline/holdline/linkd/links/internal/phase"
	"github.com/holdline/holdline/linkd/links/internal/selection"
)

// logSelected is the number of T-Server's log record for the selection of a link.
const logSelected = 35115

// choose opens all links of the switch, and starts a tenure on the one that selection.Choose names. It
// returns nil if ctx ends first.
func (s *switchLeader) choose(ctx context.Context) *tenure {
	began := time.Now()
	s.keepOpen(nil)
	for _, l := range s.candidates() {
		if l != s.last {
			l.retryNow()
		}
	}
	for {
		changed, applied := s.m.change(), s.m.o.Replica.Changed()
		links := s.candidates()
		wait := connectTimeout(links) - time.Since(began)
		t := s.trySelect(links, wait <= 0)
		if t != nil {
			return t
		}
		if wait <= 0 {
			s.reportNoLink(ctx)
			wait = verifyWait / 4
		}
		select {
		case <-changed:
		case <-applied:
		case <-time.After(wait):
		case <-ctx.Done():
			return nil
		}
	}
}

func connectTimeout(links []*link) (longest time.Duration) {
	for _, l := range links {
		longest = max(longest, l.config.Load().settings.ConnectTimeout)
	}
	return longest
}

// trySelect returns nil if no link can be selected yet.
func (s *switchLeader) trySelect(links []*link, timedOut bool) *tenure {
	var candidates []selection.Candidate
	for _, l := range links {
		candidates = append(candidates, selection.Candidate{Link: l.describe(), Continues: l.continuesWithoutGap(), Unresponsive: l.unresponsive()})
	}
	l := s.m.link(selection.Choose(candidates, nameOf(s.target.Load()), timedOut))
	if l == nil {
		return nil
	}
	t := l.startTenure(s)
	if t == nil {
		return nil
	}
	s.m.log.Info(fmt.Sprintf("STANDARD CTI link %s with priority %d is selected", l.name, l.priority()),
		"number", logSelected, "switch", s.sw, "link", l.name, "priority", l.priority(), "via", cmp.Or(l.status().Via, "direct"))
	s.m.o.Mark(failover.Chosen, s.sw)
	target := s.target.Swap(nil)
	if target != nil {
		target.poke()
	}
	return t
}

func nameOf(l *link) string {
	if l == nil {
		return ""
	}
	return l.name
}

// reportNoLink commits the end of the previous link unless it is draining, and rejects the requests that
// have waited long enough.
func (s *switchLeader) reportNoLink(ctx context.Context) {
	v := s.m.o.Replica.View()
	if old := lastActive(v, s.sw); old != nil {
		draining := old.Reason == HandingOver && !s.m.o.Ended(old.Node) && time.Since(s.began) <= phase.DrainLimit
		if !draining {
			s.m.report(ctx, &fsmpb.LinkReport{Link: old.Name, Epoch: old.Epoch, Reason: "no link of the switch can be used"})
		}
	}
	for i := range v.Intents() {
		if !s.isToSend(i) {
			continue
		}
		d := s.delivery(i.Id)
		if d.attempt == nil && time.Since(d.seen) >= verifyWait {
			s.refuse(ctx, i.Id, d, errNoLink)
		}
	}
}

// candidates returns ranked. Among links with cold standby, it opens the next once the last has failed.
func (s *switchLeader) candidates() []*link {
	all := s.ranked()
	cold := slices.DeleteFunc(slices.Clone(all), func(l *link) bool { return !l.cold() })
	if len(cold) == 0 {
		return all
	}
	if i := slices.Index(cold, s.cold); i < 0 || cold[i].failedNow() {
		s.openCold(cold[(i+1)%len(cold)])
	}
	return all
}

// ranked returns the links that can be claimed, by descending priority and then by name.
func (s *switchLeader) ranked() []*link {
	all := slices.DeleteFunc(s.m.linksTo(s.sw), func(l *link) bool { return l.config.Load().isUnused() })
	slices.SortFunc(all, func(a, b *link) int {
		return cmp.Or(cmp.Compare(b.priority(), a.priority()), cmp.Compare(a.name, b.name))
	})
	return all
}

// describe returns the link as package selection sees it.
func (l *link) describe() selection.Link {
	c := l.config.Load()
	l.mu.Lock()
	defer l.mu.Unlock()
	d := selection.Link{Name: l.name, Priority: c.Priority, Since: l.normal}
	switch {
	case l.conn != nil && l.refusals.failed:
		d.Availability = selection.Unavailable
	case l.conn != nil && l.normal.IsZero():
		d.Availability = selection.Pending
	case l.selectable():
		d.Availability = selection.Operational
	case l.conn != nil || l.dial.failure != noFailure:
		d.Availability = selection.Unavailable
	case c.settings.Standby != Cold || l.use != keepClosed:
		d.Availability = selection.Pending
	}
	return d
}

// continuesWithoutGap reports whether the link is proved to continue the active one, or is draining.
func (l *link) continuesWithoutGap() bool {
	if _, works := l.path(false); !works {
		return false
	}
	l.mu.Lock()
	proof, draining := l.vitals.proof, l.phase == phase.Draining
	l.mu.Unlock()
	return draining || proof.Continues(l.m.o.Replica.View())
}
