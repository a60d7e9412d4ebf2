package crash

import (
	"context"
	"errors"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/holdline/holdline/linkd/internal/clock"
)

// The kernel of a stalled process still accepts connections, and a dead host does not. So a follower
// that misses its leader knocks at the leader's port. If nothing responds, the host is absent, and the
// leader gets less time than the heartbeat timeout. A majority must still agree (silence.go).

// Hosts is the means to tell an absent host from a stalled process.
type Hosts interface {
	// AbsenceLimit is how long a leader may be silent if its host is silent too. From
	// Options.Patience on, the host is not examined.
	AbsenceLimit() time.Duration
	// Knock returns nil as soon as the host at a Raft address accepts a connection.
	Knock(ctx context.Context, address string) error
	// RoundTrip is the usual time of a Knock, or 0 if it is unknown.
	RoundTrip(address string) time.Duration
	// Silence is the time since a node last sent anything.
	Silence(node string) time.Duration
	// Preconnect opens the connections that a leader needs to a member, without waiting.
	Preconnect(address string)
}

// suspicion is one examination of a silent leader's host.
type suspicion struct {
	leader, address string
	// contact is the leader's last message, and began the first knock.
	contact, began time.Time
	// deadline is when the host counts as absent, unless it has responded.
	deadline time.Time
	// refuted is true once a knock has had any result but silence.
	refuted atomic.Bool
}

// suspectAfter is the silence at which the knocks begin. It is longer than the time between two heartbeats.
func (w *Watch) suspectAfter() time.Duration { return w.o.Patience / 4 }

// knockEvery is the time between two knocks. TCP would repeat a lost one only after a second.
func (w *Watch) knockEvery() time.Duration { return w.o.Patience / 40 }

// suspectHost begins to examine the leader's host, once for each silence.
func (w *Watch) suspectHost() {
	contact := w.o.Raft.LastContact()
	if w.o.Hosts == nil || time.Since(contact) < w.suspectAfter() || w.suspicionFor(contact) != nil {
		return
	}
	address, leader := w.o.Raft.LeaderWithID()
	if leader == "" || string(leader) == w.o.Port.NodeID() || !w.votes() {
		return
	}
	limit := w.o.Hosts.AbsenceLimit()
	if limit >= w.o.Patience {
		return
	}
	s := &suspicion{leader: string(leader), address: string(address), contact: contact, began: time.Now()}
	// The time counts from the first knock, so a follower that notices late gives the host no less.
	s.deadline = s.began.Add(limit - w.suspectAfter() + w.o.Hosts.RoundTrip(s.address))
	w.suspicion.Store(s)
	w.spawn(func(ctx context.Context) { w.knock(ctx, s) })
	w.spawn(func(context.Context) { w.o.Noticed(Suspected, Process{Node: s.leader}) })
}

// suspicionFor returns the suspicion about the silence that began with a contact, or nil.
func (w *Watch) suspicionFor(contact time.Time) *suspicion {
	if s := w.suspicion.Load(); s != nil && s.contact.Equal(contact) {
		return s
	}
	return nil
}

// knock knocks until the host responds, or the heartbeat timeout makes the result needless.
func (w *Watch) knock(ctx context.Context, s *suspicion) {
	ctx, cancel := context.WithTimeout(ctx, w.o.Patience-w.suspectAfter())
	defer cancel()
	for ctx.Err() == nil && w.unanswered(s) {
		w.spawn(func(context.Context) {
			err := w.o.Hosts.Knock(ctx, s.address)
			if err == nil || ctx.Err() == nil && !isSilence(err) {
				s.refuted.Store(true)
			}
		})
		clock.Sleep(ctx, w.knockEvery())
		if time.Since(s.began) > w.o.Hosts.RoundTrip(s.address)+w.knockEvery() && w.unanswered(s) {
			w.preconnect(s.leader)
		}
	}
}

// preconnect uses the rest of the leader's time to prepare for leading.
func (w *Watch) preconnect(leader string) {
	for _, member := range w.o.Configuration().Servers {
		if id := string(member.ID); id != leader && id != w.o.Port.NodeID() {
			w.o.Hosts.Preconnect(string(member.Address))
		}
	}
}

// isSilence reports whether a failed knock is evidence of an absent host. A refusal and "no route to
// host" are not, because a living host's firewall sends them. Neither is a local error.
func isSilence(err error) bool {
	return errors.Is(err, syscall.ENETUNREACH) || errors.Is(err, context.DeadlineExceeded)
}

// unanswered reports whether nothing has come from the host since the first knock.
func (w *Watch) unanswered(s *suspicion) bool {
	waited := time.Since(s.began)
	return !s.refuted.Load() && w.o.Hosts.Silence(s.leader) >= waited
}

// Absent reports whether this node has found the host of a leader absent, and has received nothing from
// it since. That outlasts the election of the next leader.
func (w *Watch) Absent(node string) bool {
	s := w.suspicion.Load()
	return s != nil && s.leader == node && w.unanswered(s) && !time.Now().Before(s.deadline)
}

// timeLeft is how much longer the leader may be silent. It is negative once that time is over.
func (w *Watch) timeLeft() time.Duration {
	if r := w.resigned(); r != nil {
		return time.Until(r.learned)
	}
	contact := w.o.Raft.LastContact()
	left := w.o.Patience - time.Since(contact)
	if s := w.suspicionFor(contact); s != nil && w.unanswered(s) {
		left = min(left, time.Until(s.deadline))
	}
	return left + w.extension()
}
