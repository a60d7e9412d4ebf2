package links

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"
	"time"
)

// Lead drives one link of each switch, for the leader of a Raft term. Call it
// after gaining leadership and a Barrier; cancel ctx on losing it. Requests stop
// at once then; it returns when its work is done, and leaves connections with
// monitors to be read until another leader claims their links: see WaitHandedOver.
func (m *Manager) Lead(ctx context.Context, term uint64) error {
	select {
	case <-m.looked: // else its switches seem to have no links, and the log would hear that theirs are lost
	case <-ctx.Done():
		return nil
	}
	m.setLeaders(make(map[string]*switchLeader))
	defer m.setLeaders(nil)
	var wg sync.WaitGroup
	defer wg.Wait()
	if (m.o.Survey != nil || m.o.Reach != nil) && m.o.Replica.View().Island() == nil {
		p := newPlacer(m, term)
		m.placer.Store(p)
		defer m.placer.Store(nil)
		wg.Go(func() { p.run(ctx) })
	}
	for {
		changed := m.o.Replica.Changed()
		v := m.o.Replica.View()
		m.mu.Lock()
		for sw := range v.Switches() {
			if m.leaders[sw.Name] == nil && m.drives(sw, v) {
				own, cancel := context.WithCancel(ctx)
				s := &switchLeader{m: m, sw: sw.Name, term: term, began: time.Now(), cancel: cancel, requests: make(map[uint64]*delivery)}
				m.leaders[sw.Name] = s
				if l, ok := v.Link(sw.Link); ok && l.Term == term { // led before in this term, which may have written them
					for i := range v.Intents() {
						if i.Switch == sw.Name && i.Term == term && !i.Waiting {
							d := s.delivery(i.Id)
							d.attempt = new(attempt)
							d.attempt.at.Store(over)
							wg.Go(func() { m.sent(ctx, i.Id, i.Epoch) })
						}
					}
				}
				wg.Go(func() { s.run(own) })
			}
		}
		for name, s := range m.leaders {
			if _, ok := v.Switch(name); !ok {
				s.cancel()
				delete(m.leaders, name)
			}
		}
		m.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

func (m *Manager) setLeaders(leaders map[string]*switchLeader) {
	m.mu.Lock()
	m.leaders = leaders
	m.mu.Unlock()
	m.wake()
}

// switchLeader drives one switch in one term.
type switchLeader struct {
	m      *Manager
	sw     string
	term   uint64
	began  time.Time
	cancel context.CancelFunc

	// requests are the intents of this term: each is written to one link at most, once.
	requests map[uint64]*delivery
	wg       sync.WaitGroup

	left     *link // that was driven last
	complete bool  // all that it brought took effect, and nobody reads it any more

	preferred atomic.Pointer[link] // that is to be driven next, if it works; it isn't opened anew before
	requested atomic.Pointer[link] // by an operator; it is driven until it fails

	// What is kept open; the Manager's lock guards it.
	open map[string]bool // links; nil: all
	cold *link           // the only one of those with cold standby
}

// run drives one link after the other.
func (s *switchLeader) run(ctx context.Context) {
	for ctx.Err() == nil {
		if a := s.choose(ctx); a != nil {
			s.drive(ctx, a)
		}
	}
	s.wg.Wait()
	s.m.wg.Go(func() { s.handOnRequests(s.m.run) })
}

// keepOpen says which links of the switch this node keeps open while it leads; nil: all.
func (s *switchLeader) keepOpen(names map[string]bool) {
	s.m.mu.Lock()
	same := s.open != nil && names != nil && maps.Equal(s.open, names)
	s.open = names
	s.m.mu.Unlock()
	if !same {
		s.m.wake()
	}
}

// next tells whether a link is just about to be driven.
func (m *Manager) next(l *link) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.leaders[l.config.Load().Switch]
	return s != nil && s.preferred.Load() == l
}

// openCold says which one of the switch's links with cold standby this node opens.
func (s *switchLeader) openCold(l *link) {
	s.m.mu.Lock()
	same := s.cold == l
	s.cold = l
	s.m.mu.Unlock()
	if !same {
		l.want(true, false)
		s.m.wake() // the one before is closed
	}
}

// planned tells whether the leader of a link's switch keeps it open, and whether it may
// stand by hot: not while the link to be driven is being chosen, and all are open.
func (m *Manager) planned(l *link, sw string) (open, hot bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.leaders[sw]
	if l.cold() {
		return s != nil && s.cold == l, false
	}
	return s == nil || s.open == nil || s.open[l.name], s != nil && s.open[l.name]
}
