package clients

import (
	"slices"
	"sync"
)

// After a failover, returning clients restart tens of thousands of monitors, and every event that is
// committed behind them waits until they are applied. So MonitorStarts are never rejected for overload,
// which would make their clients start again, but wait outside the Raft log. A node admits only a window
// of them that it has not yet applied itself. Connections get that window in the order of their arrival,
// so that one client finishes instead of all being late.

// Numbers of MonitorStarts that are admitted and not yet applied on this node.
const (
	// ownWindow is for each connection, whatever the others do. It serves a desktop at once, and keeps
	// a waiting client's unclaimed monitors from expiring.
	ownWindow = 4
	// The shared window doubles with each round trip while the node keeps up, and halves while it lags.
	leastWindow, firstWindow, mostWindow = 16, 128, streamLimit
)

// admission shares a node's window among the connections that need more than their own.
type admission struct {
	mu     sync.Mutex
	line   []*applicant // oldest first
	window int
}

// applicant is a connection's place in the line.
type applicant struct{ demand int }

// admit returns a connection's window. demand is the number of its MonitorStarts that wait or are not yet
// applied, and applied the number that have been applied since its last call.
func (a *admission) admit(p *applicant, demand, applied int, lagging bool) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case len(a.line) == 0:
		a.window = firstWindow
	case lagging:
		a.window = max(a.window-(applied+1)/2, leastWindow)
	default:
		a.window = min(a.window+applied, mostWindow)
	}
	if p.demand = demand; demand <= ownWindow {
		a.line = slices.DeleteFunc(a.line, func(o *applicant) bool { return o == p })
		return ownWindow
	}
	left := a.window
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
	left := a.window
	for _, p := range a.line {
		if left -= p.demand; left < 0 {
			n++
		}
	}
	return n
}

// admitsNext updates the session's demand, and reports whether it has a command that may be sent now.
func (s *Session) admitsNext() bool {
	applied, waiting := 0, 0
	if len(s.starting) > 0 {
		if own, _ := s.c.View().Session(s.ID); own.GetAttachment() == s.attachment {
			applied, _ = slices.BinarySearch(s.starting, own.LastOrdinal+1)
			s.starting = s.starting[applied:]
		}
	}
	if s.queued() && s.queue[0].startsMonitor() {
		waiting = len(s.queue)
	}
	window := s.demand(len(s.starting)+waiting, applied)
	return s.queued() && (waiting == 0 || len(s.starting) < window)
}

// demand states how many MonitorStarts the session has, and returns its window. With 0 it leaves the line.
func (s *Session) demand(n, applied int) int {
	if n <= ownWindow && s.applicant.demand <= ownWindow { // the usual case needs no lock
		return ownWindow
	}
	p := s.c.l.d.Pressure
	return p.admission.admit(&s.applicant, n, applied, p.lag() >= imminentAfter)
}
