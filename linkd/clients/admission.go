package clients

import (
	"slices"
	"sync"
	"time"
)

// After a failover, returning clients restart tens of thousands of monitors, and every event that is
// committed behind them waits until they are applied. So MonitorStarts are never rejected for overload,
// which would make their clients start again, but wait outside the Raft log. A node admits only a window
// of them that it has not yet applied itself. Connections get that window in the order of their arrival,
// so that one client finishes instead of all being late.

const (
	// admittedWork is how long the MonitorStarts of the shared window may take to apply, and so delay events.
	admittedWork = 125 * time.Millisecond
	// ownWindow is for each connection, whatever the others do. It serves a desktop at once, and keeps
	// a waiting client's unclaimed monitors from expiring.
	ownWindow = 4
	// turnLength is how many MonitorStarts a connection sends before it goes to the end of the line.
	turnLength = 8 * streamLimit
)

// admission shares a node's window among the connections that need more than their own.
type admission struct {
	mu   sync.Mutex
	line []*applicant  // oldest first
	cost time.Duration // of applying one command; 0: unknown
}

func (a *admission) setCost(cost time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.cost = cost
}

// window is the number of MonitorStarts that connections share. The caller holds mu.
func (a *admission) window() int { return int(min(admittedWork/max(a.cost, 1), streamLimit)) }

// applicant is a connection's place in the line.
type applicant struct {
	demand int
	sent   int // MonitorStarts; only its connection uses it
}

// admit returns a connection's window. demand is the number of its MonitorStarts that wait or are not yet
// applied.
func (a *admission) admit(p *applicant, demand int) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	if p.demand = demand; demand <= ownWindow {
		a.line = slices.DeleteFunc(a.line, func(o *applicant) bool { return o == p })
		return ownWindow
	}
	left := a.window()
	for _, o := range a.line {
		if o == p {
			return max(left, ownWindow)
		}
		left -= o.demand
	}
	a.line = append(a.line, p)
	return max(left, ownWindow)
}

// waiting counts the connections whose demand exceeds their window.
func (a *admission) waiting() (n int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	left := a.window()
	for _, p := range a.line {
		if left -= p.demand; left < 0 {
			n++
		}
	}
	return n
}

// admitsNext updates the session's demand, and reports whether it has a command that may be sent now.
func (s *Session) admitsNext() bool {
	waiting := 0
	if len(s.starting) > 0 {
		if own, _ := s.c.View().Session(s.ID); own.GetAttachment() == s.attachment.Number {
			applied, _ := slices.BinarySearch(s.starting, own.LastOrdinal+1)
			s.starting = s.starting[applied:]
		}
	}
	if s.queued() && s.requests.queue[0].startsMonitor() {
		waiting = len(s.requests.queue)
	}
	window := s.applyFor(len(s.starting) + waiting)
	return s.queued() && (waiting == 0 || len(s.starting) < window)
}

// monitorSent notes the ordinal of an admitted MonitorStart.
func (s *Session) monitorSent(ordinal uint64) {
	s.starting = append(s.starting, ordinal)
	if s.applicant.sent++; s.applicant.sent%turnLength == 0 {
		s.applyFor(0)
	}
}

// applyFor states how many MonitorStarts the session has, and returns its window. With 0 it leaves the line.
func (s *Session) applyFor(n int) int {
	if n <= ownWindow && s.applicant.demand <= ownWindow { // the usual case needs no lock
		return ownWindow
	}
	return s.c.l.d.Pressure.admission.admit(&s.applicant, n)
}
