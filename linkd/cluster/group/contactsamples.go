package group

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// sampleContact reports this node's contact with a leader to the failover's timeline. Raft keeps only the
// last contact, which does not show that a node or its leader has just returned from a freeze. It also has a
// leader check its majority.
func (g *Group) sampleContact(ctx context.Context) {
	var majority majorityWait
	for ; ctx.Err() == nil; clock.Sleep(ctx, failover.ContactInterval) {
		term := g.raft.CurrentTerm()
		g.checkMajority(&majority, term)
		_, leader := g.raft.LeaderWithID()
		switch {
		case g.role.Leading() && g.raft.State() == raft.Leader:
			g.o.Failover.Contact(term, time.Now())
		case leader != "" && string(leader) != g.o.ID:
			g.o.Failover.Contact(term, g.LastContact())
		}
	}
}

// majorityWait is a leader's wait for a majority to confirm one round of heartbeats and appends.
type majorityWait struct {
	term, round uint64
	// waited counts samples rather than the clock's time, so that a paused process does not wake up isolated.
	waited time.Duration
}

// checkMajority isolates a leader whose heartbeats and appends reach no majority, and restores it when they do again.
// Raft would step down much sooner, but cannot while its main goroutine waits for the disk.
func (g *Group) checkMajority(w *majorityWait, term uint64) {
	if g.raft.State() != raft.Leader {
		return
	}
	node, patience := g.Consensus(), g.o.Timing.Isolation()
	confirmed := w.term == term && node.IsConfirmed(w.round)
	if w.waited += failover.ContactInterval; confirmed || w.term != term {
		*w = majorityWait{term: term, round: node.BeginRound()}
	}
	switch s := g.role.get(); {
	case confirmed && s.unconfirmed:
		g.log.Info("contact with a leader restored", "leader", g.o.ID)
		g.setConfirmed(true)
	case w.waited >= patience && s.leader == g.o.ID:
		g.log.Warn("isolated: no contact with a leader", "for", patience.String())
		g.setConfirmed(false)
	}
}

// setConfirmed changes the role of a node that still leads for Raft.
func (g *Group) setConfirmed(confirmed bool) {
	g.role.set(func(s *roleState) {
		if _, leader := g.raft.LeaderWithID(); string(leader) != g.o.ID { // watchLeader has the later news
			return
		}
		s.leader, s.since = "", time.Now()
		if confirmed {
			s.leader = g.o.ID
		}
		s.leading, s.isolated, s.unconfirmed = false, !confirmed, !confirmed
	})
}
