package links

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/links/active"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/phase"
	"github.com/holdline/holdline/linkd/links/selection"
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
			l.hurry(soon)
		}
	}
	for {
		changed, applied := s.m.change(), s.m.o.Group.Changed()
		links := s.candidates()
		wait := connectTimeout(links) - time.Since(began)
		t := s.trySelect(links, wait <= 0)
		if t != nil {
			return t
		}
		if wait <= 0 {
			s.reportNoLink(ctx)
			wait = active.RequestWait / 4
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
		candidates = append(candidates, l.candidate())
	}
	l := s.m.link(selection.Choose(candidates, nameOf(s.target.Load()), timedOut))
	if l == nil {
		return nil
	}
	c := l.current.Load()
	if c == nil {
		return nil
	}
	t := c.startTenure(s)
	if t == nil {
		return nil
	}
	s.m.log.Info(fmt.Sprintf("STANDARD CTI link %s with priority %d is selected", l.name, l.priority()),
		"number", logSelected, "switch", s.sw, "link", l.name, "priority", l.priority(), "via", cmp.Or(c.via, "direct"))
	s.m.o.Timeline.Mark(failover.Chosen, s.sw)
	target := s.target.Swap(nil)
	if target != nil {
		target.wake.Raise()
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
	v := s.m.o.Group.View()
	if old := lastActive(v, s.sw); old != nil && !s.isDraining(old) {
		s.m.report(ctx, &fsmpb.LinkReport{Link: old.Name, Epoch: old.Epoch, Reason: "no link of the switch can be used"})
	}
	s.requests.RefuseWaiting(ctx, v)
}

// isDraining reports whether a former leader still reads its link. A link that was silent has made no offer, but
// it may have the only copy of the events, which its end would discard.
func (s *switchLeader) isDraining(old *fsm.Link) bool {
	if s.m.o.Peers.Ended(old.Node) || time.Since(s.began) > phase.DrainLimit {
		return false
	}
	return old.Reason == HandingOver || s.m.placer.Keeps(old)
}

// candidates returns ranked. Among links with cold standby, it opens the next that is due once the last has
// failed.
func (s *switchLeader) candidates() []*link {
	all := s.ranked()
	cold := slices.DeleteFunc(slices.Clone(all), func(l *link) bool { return !l.cold() })
	if len(cold) == 0 {
		return all
	}
	switch i := slices.Index(cold, s.cold); {
	case i < 0:
		s.openCold(cold[0])
	case cold[i].dialler.yieldsTurn():
		for _, l := range slices.Concat(cold[i+1:], cold[:i]) {
			if !l.dialler.isPausing() {
				s.openCold(l)
				break
			}
		}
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
func (l *link) describe(s health.Status) selection.Link {
	return selection.Link{Name: l.name, Priority: l.priority(), Availability: s.Availability(), Since: s.WorkingSince, Eventless: s.Eventless}
}

// candidate describes the link for a selection. Partial cover counts only if the link can get its other monitors.
func (l *link) candidate() selection.Candidate {
	s := l.status(health.WithCover)
	c := selection.Candidate{Link: l.describe(s), Continues: s.Covers || s.CoversIfResumed, Unresponsive: s.IsUnresponsive()}
	if !c.Continues && s.NeedsMonitors && !s.Path.Limited {
		c.Covered = l.status(health.WithDevices).Covered
	}
	return c
}
