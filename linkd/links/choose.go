package links

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/failover"
	"github.com/holdline/holdline/linkd/links/driver"
)

// logSelected is the number by which operators of T-Servers know the choice of
// a link.
const logSelected = 35115

// choose picks the link of a switch that is to be driven; nil if leadership ends first.
// All of its links are opened at once. The operational one of the highest priority is
// it, the first to report normal among equals, as soon as none of a higher priority is
// still on its way or the connect timeout is over. A link that an operator asked for
// comes first.
func (s *switchLeader) choose(ctx context.Context) *activeLink {
	began := time.Now()
	s.keepOpen(nil)
	for _, l := range s.candidates() {
		if l != s.left {
			l.retryNow()
		}
	}
	late := false // the connect timeout is over
	for {
		changed, applied := s.m.change(), s.m.o.Replica.Changed()
		all := s.candidates()
		var patience time.Duration // with a link of a higher priority
		for _, l := range all {
			patience = max(patience, l.config.Load().settings.ConnectTimeout)
		}
		late = late || len(all) > 0 && time.Since(began) >= patience
		if l := s.pick(all, late); l != nil {
			if a := l.acquire(s); a != nil {
				s.m.log.Info(fmt.Sprintf("STANDARD CTI link %s with priority %d is selected", l.name, l.priority()),
					"number", logSelected, "switch", s.sw, "link", l.name, "priority", l.priority(), "via", cmp.Or(l.status().Via, "direct"))
				s.m.o.Mark(failover.Chosen, s.sw)
				s.left = nil
				if next := s.preferred.Swap(nil); next != nil {
					next.poke()
				}
				return a
			}
		}
		var wait <-chan time.Time
		switch {
		case len(all) == 0: // its links are new, or disabled
			s.withoutLink(ctx)
		case !late:
			wait = time.After(patience - time.Since(began))
		default:
			s.withoutLink(ctx)
			wait = time.After(verifyWait / 4)
		}
		select {
		case <-changed:
		case <-applied:
		case <-wait:
		case <-ctx.Done():
			return nil
		}
	}
}

// pick is the choice at this moment; nil if there is none yet.
func (s *switchLeader) pick(all []*link, late bool) *link {
	var best *link
	var working []*link
	var first time.Time
	awaited := int32(math.MinInt32) // the highest priority that may still come to work
	for _, l := range all {         // highest priority first
		since, up, pending := l.availability()
		if up {
			working = append(working, l)
		}
		switch {
		case up && l == s.preferred.Load():
			return l
		case up && (best == nil || l.priority() == best.priority() && since.Before(first)):
			best, first = l, since
		case pending:
			awaited = max(awaited, l.priority())
		}
	}
	if best == nil {
		return nil
	}
	waits := !late && awaited > best.priority()
	if waits || len(working) > 1 && !best.continuesWithoutGap() { // a failback can follow without loss
		if i := slices.IndexFunc(working, (*link).continuesWithoutGap); i >= 0 {
			return working[i]
		}
	}
	if waits {
		return nil
	}
	return best
}

// continuesWithoutGap reports whether the link is proven to continue the active one, or is still being read.
func (l *link) continuesWithoutGap() bool {
	if _, works := l.path(false); !works {
		return false
	}
	l.mu.Lock()
	proof, read := l.vitals.proof, l.draining != nil
	l.mu.Unlock()
	return read || proof.Continues(l.m.o.Replica.View())
}

// withoutLink is what there is to do for a switch that no link leads to: the log must
// know that the link of an earlier leader is gone, and clients that nobody will
// send what they asked for.
func (s *switchLeader) withoutLink(ctx context.Context) {
	v := s.m.o.Replica.View()
	sw, ok := v.Switch(s.sw)
	if !ok {
		return
	}
	if old, ok := v.Link(sw.Link); ok && sw.LinkUp && old.Epoch == sw.Epoch && (old.Reason != HandingOver || s.m.o.Ended(old.Node) || time.Since(s.began) > drainTimeout) {
		s.m.report(ctx, &fsmpb.LinkReport{Link: old.Name, Epoch: old.Epoch, Reason: "no link of the switch can be used"})
	}
	for i := range v.Intents() {
		if i.Switch != s.sw || i.Term != s.term || i.Waiting {
			continue
		}
		if d := s.delivery(i.Id); d.attempt == nil && time.Since(d.seen) >= verifyWait {
			s.refuse(ctx, i.Id, d, errNoLink)
		}
	}
}

// candidates are the switch's enabled links in the order of preference. Of those with
// cold standby one at a time is opened: the next once the one before failed.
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

// ranked are the switch's enabled links, those of the highest priority first, then by
// name.
func (s *switchLeader) ranked() []*link {
	all := slices.DeleteFunc(s.m.all(), func(l *link) bool { c := l.config.Load(); return c.Switch != s.sw || c.Disabled })
	slices.SortFunc(all, func(a, b *link) int {
		return cmp.Or(cmp.Compare(b.priority(), a.priority()), cmp.Compare(a.name, b.name))
	})
	return all
}

// operational tells whether a switch says on a connection that it works: normal, if
// perhaps under load.
func operational(c driver.Conn) bool {
	switch c.Status() {
	case fsm.StatusNormal, fsm.StatusMessagesLost, fsm.StatusOverloadImminent, fsm.StatusOverloadReached, fsm.StatusOverloadRelieved:
		return c.Usable()
	}
	return false
}

// availability tells whether the link can be driven, and since when the switch says so;
// else whether it may still come to work: the first attempt since it was wanted is under
// way, or the switch has not yet said that it works.
func (l *link) availability() (since time.Time, ok, pending bool) {
	c := l.config.Load()
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.conn != nil:
		ok = operational(l.conn) && !l.normal.IsZero() && (!l.driven || l.draining != nil)
		pending = l.normal.IsZero()
	case !c.Disabled && (c.settings.Standby != Cold || l.wanted):
		pending = !l.tried
	}
	return l.normal, ok, pending
}

// works tells whether the switch says that it works on the link, driven or not.
func (l *link) works() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.conn != nil && !l.normal.IsZero()
}

// failedNow tells whether the last attempt failed and no connection is there.
func (l *link) failedNow() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.tried && l.conn == nil
}

// otherWorks tells whether this node leads and another link of the same switch works.
func (m *Manager) otherWorks(than *link) bool {
	return m.leads() && slices.ContainsFunc(m.all(), func(l *link) bool { return l != than && than.sibling(l.name) && l.works() })
}

// acquire gives a leader the connection, if there is one that can be used.
func (l *link) acquire(s *switchLeader) *activeLink {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.conn == nil || !operational(l.conn) || l.driven && l.draining == nil {
		return nil
	}
	a := newActiveLink(s, l, l.conn, l.vitals.proof, l.config.Load().settings)
	if l.draining != nil {
		a.before = l.draining.sink
		close(l.draining.resumed)
		l.draining = nil
	}
	if h := l.standby; h != nil {
		a.sink, a.standby, a.reading = h.sink, h, true
		h.cancel() // its responses wait in the mailbox, in case it resumes
		l.standby = nil
	} else {
		a.sink = newFactSink(s.m, l.name, a.proof, a.settings)
	}
	l.driven, l.vitals.sink = true, a.sink
	return a
}
