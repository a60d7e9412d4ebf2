package links

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/links/active"
	"github.com/holdline/holdline/linkd/links/phase"
	"github.com/holdline/holdline/linkd/links/placer/budget"
	"github.com/holdline/holdline/linkd/links/selection"
)

// Lead keeps one link of each switch active, for the leader of a Raft term. Call it after gaining
// leadership and a Barrier, and cancel ctx on losing it. Requests then stop at once, but the active
// links are read until the next leader's claim: see WaitHandedOver.
func (m *Manager) Lead(ctx context.Context, term uint64) error {
	select {
	case <-m.looked: // before that, every switch would seem to have lost its links
	case <-ctx.Done():
		return nil
	}
	m.setLeaders(make(map[string]*switchLeader))
	defer m.setLeaders(nil)
	var wg sync.WaitGroup
	defer wg.Wait()
	awaitPlacer := m.placer.Lead(ctx, term)
	defer awaitPlacer()
	for {
		changed := m.o.Group.Changed()
		m.updateLeaders(ctx, term, &wg)
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

// updateLeaders starts a switchLeader for each new switch, and stops those of removed ones.
func (m *Manager) updateLeaders(ctx context.Context, term uint64, wg *sync.WaitGroup) {
	v := m.o.Group.View()
	m.mu.Lock()
	defer m.mu.Unlock()
	for sw := range v.Switches() {
		if m.leaders[sw.Name] != nil || !m.drives(sw) {
			continue
		}
		own, cancel := context.WithCancel(ctx)
		s := &switchLeader{m: m, sw: sw.Name, term: term, began: time.Now(), cancel: cancel, requests: active.NewTerm(ctx, m.active, v, sw, term)}
		m.leaders[sw.Name] = s
		wg.Go(func() { s.run(own) })
		wg.Go(func() { s.reportLinkedSites(own) })
	}
	for name, s := range m.leaders {
		if _, ok := v.Switch(name); !ok {
			s.cancel()
			delete(m.leaders, name)
		}
	}
}

func (m *Manager) setLeaders(leaders map[string]*switchLeader) {
	m.mu.Lock()
	m.leaders = leaders
	m.mu.Unlock()
	m.wake()
}

// switchLeader keeps one link of one switch active, during one term.
type switchLeader struct {
	m      *Manager
	sw     string
	term   uint64
	began  time.Time
	cancel context.CancelFunc

	// The goroutine of run owns the next three fields.

	requests *active.Term
	// last is the link of the last tenure; nil: there was none.
	last *link
	// lastEnd is phase.Complete from the complete release of an active link until the next claim.
	lastEnd phase.Handover

	// paths belongs to the goroutine of keepBudgets.
	paths budget.Paths

	// target is the link to which a changeover is under way. It is not reopened meanwhile.
	target atomic.Pointer[link]
	// requested is the link that an operator has asked for, until its tenure ends.
	requested atomic.Pointer[link]
	// spares is the input of the last review, for operators; nil: no link is active.
	spares atomic.Pointer[[]selection.Spare]

	// The Manager's lock guards the rest.

	// open names the links to keep open. It is nil during a selection, when all are.
	open []string
	// cold is the only link with cold standby that may be open.
	cold *link
}

// run selects one link after the other.
func (s *switchLeader) run(ctx context.Context) {
	var expiring sync.WaitGroup
	expiring.Go(func() { s.requests.RefuseExpiring(ctx) })
	for ctx.Err() == nil {
		t := s.choose(ctx)
		if t != nil {
			t.run(ctx)
		}
	}
	expiring.Wait()
	s.requests.End(s.m.run)
}

// keepOpen sets open.
func (s *switchLeader) keepOpen(names []string) {
	s.m.mu.Lock()
	same := names != nil && slices.Equal(s.open, names)
	s.open = names
	s.m.mu.Unlock()
	if !same {
		s.m.wake()
	}
}

// openCold sets cold.
func (s *switchLeader) openCold(l *link) {
	s.m.mu.Lock()
	same := s.cold == l
	s.cold = l
	s.m.mu.Unlock()
	if !same {
		l.want(keepOpen)
		s.m.wake() // Run closes the one before
	}
}

// isTarget reports whether a changeover to a link is under way.
func (m *Manager) isTarget(l *link) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.leaders[l.config.Load().Switch]
	return s != nil && s.target.Load() == l
}

// leaderUse returns what the leader wants of a link. No standby starts monitors during a selection.
func (l *link) leaderUse() use {
	l.m.mu.Lock()
	defer l.m.mu.Unlock()
	s := l.m.leaders[l.config.Load().Switch]
	switch {
	case l.cold() && (s == nil || s.cold != l):
		return keepClosed
	case l.cold() || s == nil || s.open == nil:
		return keepOpen
	case slices.Contains(s.open, l.name):
		return standBy
	case l.vouchesForSite():
		return keepOpen
	}
	return keepClosed
}
