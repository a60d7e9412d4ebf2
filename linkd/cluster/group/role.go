package group

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/failover"
)

// Role tells who leads, as far as this node knows.
type Role interface {
	// Leading: this node leads and has taken over.
	Leading() bool
	// Leader is the ID of the leading node, empty if none is known.
	Leader() string
	// LeaderKnown: this node leads or hears from a leader.
	LeaderKnown() bool
	// Live: this node may serve. It has applied what was committed before it started, the feature level
	// is at least fsm.OldestLevel, and the node is not isolated.
	Live() bool
	// Isolated: it has been without a leader for long, or leads without reaching a majority.
	Isolated() bool
	// Changed is closed at the next change.
	Changed() <-chan struct{}
}

type roleState struct {
	leader   string
	address  string
	since    time.Time // when leader last changed
	elected  bool      // it leads, and has applied the entries of earlier terms
	leading  bool      // it is elected, and the feature level lets it run all its duties
	isolated bool      // without a leader for long
	current  bool      // it has applied what was committed before it started
	// unconfirmed is true from the isolation of a leader that could not step down, until a leader is known again.
	unconfirmed bool
}

type role struct {
	mu      sync.Mutex
	state   roleState
	changed chan struct{}
}

func newRole() *role { return &role{changed: make(chan struct{})} }

func (r *role) Leading() bool     { return r.get().leading }
func (r *role) Leader() string    { return r.get().leader }
func (r *role) LeaderKnown() bool { return r.get().leader != "" }
func (r *role) Live() bool        { s := r.get(); return s.current && !s.isolated }

func (r *role) Isolated() bool { return r.get().isolated }

func (r *role) get() roleState {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.state
}

func (r *role) Changed() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed
}

func (r *role) set(f func(*roleState)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.state
	f(&r.state)
	if r.state != before {
		close(r.changed)
		r.changed = make(chan struct{})
	}
}

func (r *role) wait(ctx context.Context, ok func(roleState) bool) error {
	for {
		changed := r.Changed()
		if ok(r.get()) {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Elected reports whether this member leads and has applied the entries of earlier terms. Unlike
// Role.Leading, it is also true while the cluster is below fsm.OldestLevel.
func (g *Group) Elected() bool { return g.role.get().elected }

// Lag is how long the oldest pending command has waited while the current leader was in contact.
// The wait for a silent leader, or for an earlier one, is a failover and not an overload.
func (g *Group) Lag() time.Duration {
	s := g.role.get()
	if s.leader == "" {
		return 0
	}
	waited := min(g.proposer.Oldest(), time.Since(s.since))
	if s.leader != g.o.ID {
		waited -= time.Since(g.LastContact())
	}
	return max(0, waited)
}

// watchLeader keeps role in step with what Raft observes. The observer never
// blocks Raft: it looks again, so a dropped observation loses nothing.
func (g *Group) watchLeader(ctx context.Context) {
	seen := make(chan raft.Observation, 16)
	o := raft.NewObserver(seen, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	})
	g.raft.RegisterObserver(o)
	defer g.raft.DeregisterObserver(o)
	patience := g.o.Timing.Isolation()
	alone := time.NewTimer(patience)
	defer alone.Stop()
	for {
		address, id := g.raft.LeaderWithID()
		if heard := g.LastContact(); id == "" && g.role.get().leader != "" && !heard.IsZero() {
			g.o.Failover.Sign(failover.LastHeard, "", heard)
		}
		if id != "" && string(id) != g.o.ID && string(id) != g.role.get().leader {
			g.o.Failover.Follows(string(id))
		}
		if id != "" && g.role.get().isolated {
			g.log.Info("contact with a leader restored", "leader", id)
		}
		g.role.set(func(s *roleState) {
			if s.leader != string(id) {
				s.since = time.Now()
			}
			s.leader, s.address = string(id), string(address)
			if id != "" {
				s.isolated, s.unconfirmed = false, false
			}
		})
		if id != "" {
			alone.Stop()
		} else {
			alone.Reset(patience)
		}
		g.proposer.LeaderChanged()
		select {
		case <-seen:
		case <-alone.C:
			g.log.Warn("isolated: no contact with a leader", "for", patience.String())
			g.role.set(func(s *roleState) { s.isolated = true })
			select {
			case <-seen:
			case <-ctx.Done():
				return
			}
		case <-ctx.Done():
			return
		}
	}
}
