package anchor

import (
	"math/rand/v2"
	"time"

	"github.com/holdline/holdline/fsm"
)

// Round is one sequence of the probes A, L and B.
type Round struct {
	// Number identifies the round among those of all standbys. Probe L carries it.
	Number uint64
	// Logged is closed when probe L has been committed.
	Logged chan struct{}
	logged bool
	began  time.Time // at probe A
}

// Searching counts the devices that need another round, and those among them that are not covered.
func (b *Buffer) Searching() (provisional, uncovered int) {
	for _, s := range b.searching {
		if s.overdue {
			continue
		}
		provisional++
		if !s.covered(b.lag) {
			uncovered++
		}
	}
	return provisional, uncovered
}

// Unsettled reports whether a planned claim should wait for further rounds.
func (b *Buffer) Unsettled() bool {
	for _, s := range b.searching {
		if !s.covered(b.lag) {
			return true
		}
	}
	return false
}

func (b *Buffer) uncovered() (n int) {
	for _, s := range b.searching {
		if !s.covered(b.lag) {
			n++
		}
	}
	return n
}

// Begin starts a round in the place of the response to probe A, and abandons any earlier one.
func (b *Buffer) Begin() *Round {
	b.round = &Round{Number: rand.Uint64(), Logged: make(chan struct{}), began: time.Now()}
	for _, s := range b.searching {
		if !s.overdue {
			s.search.current = &lengths{own: len(s.own)}
		}
	}
	return b.round
}

func (b *Buffer) probed(number uint64) {
	if !b.round.noteLogged(number) {
		return
	}
	for _, s := range b.searching {
		if at := s.search.current; at != nil {
			at.logged = len(s.logged)
		}
	}
}

// noteLogged takes a committed probe, and reports whether it is the awaited probe L of r, which may be nil.
func (r *Round) noteLogged(number uint64) bool {
	if r == nil || r.Number != number || r.logged {
		return false
	}
	r.logged = true
	close(r.Logged)
	return true
}

// Finish ends a round in the place of the response to probe B. v is the state after probe L.
func (b *Buffer) Finish(r *Round, v *fsm.State) {
	if r != b.round || !r.logged {
		return
	}
	b.round = nil
	behind := b.activeLinkIsBehind()
	if behind {
		b.noteLackedEvents(v, r)
	}
	sw, _ := v.Switch(b.sw)
	if sw.GetEpoch() == b.stamps.epoch {
		b.follow(sw) // the buffer may have missed the epoch's inheritance
	}
	now, hasStopped := time.Now(), b.assumesStopped || b.activeLacked >= b.patience()
	active := v.MonitorsIn(b.sw, fsm.MonitorEpoch(sw))
	for device, s := range b.searching {
		// Probe L proves nothing about a device that the active link does not monitor.
		if s.search.current == nil || !b.isReported(v, active, device, s.search) {
			continue
		}
		b.witness(s, now)
		if hasStopped && b.restoreWitnessed(device, s) {
			continue
		}
		b.narrowBounds(s, r.began, now)
		s.finishRound(b.callIDs(), r.began, now)
		// Only one of two offsets can be right, and a device that lags often may never get a final one.
		b.noteWrongOffset(device, s.search.rival)
		switch q := s.search; {
		case q.agreed < MaxLag, behind && q.disputed:
		case q.found:
			b.noteIfDelayed(device, s, q.offset)
			b.settle(device, s, q.offset)
		case q.bounds.found: // a copy was on its way in every round
			b.settle(device, s, q.bounds.offset)
		default: // the sequences differ somewhere, which refutes every offset
			b.noteReordered(device)
			b.recordUnpaired(s.own, s.logged)
			b.restart(device)
		}
	}
}

// isReported reports whether a device is among the active link's monitors. Apply waits for a round's
// evaluation, so the device is looked up again only if those monitors have changed.
func (b *Buffer) isReported(v *fsm.State, active fsm.Tally, device string, q *search) bool {
	if active.Count > 0 && q.reportedAmong == active {
		return true
	}
	d, _ := v.Device(b.sw, device)
	if !v.Reported(d) {
		return false
	}
	q.reportedAmong = active
	return true
}
