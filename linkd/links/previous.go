package links

import (
	"context"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/crash"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/phase"
)

// HandingOver is the reason of the LinkReport by which a former leader offers to read its link until the
// next claim. Other releases compare it, so it never changes.
const HandingOver = "handing over: read until another leader claims it"

// vitalEvery is the pause between two probes of the previous link's node.
const vitalEvery = 50 * time.Millisecond

// previousLink observes the link that a claim is about to replace.
type previousLink struct {
	m    *Manager
	term uint64 // of the claim
	// claimed is that link as of the selection; nil: none was up.
	claimed *fsm.Link
	// vital is the result of the last probe of its node, which began at probedAt. It is Alive before the first.
	vital    crash.Vital
	probedAt time.Time

	stop    context.CancelFunc // nil: its node is not being probed
	probing sync.WaitGroup
}

// lastActive returns a switch's active link, or nil if it is down.
func lastActive(v *fsm.State, name string) *fsm.Link {
	sw, _ := v.Switch(name)
	l, _ := v.Link(sw.GetLink())
	if !l.GetUp() || l.Epoch != sw.Epoch {
		return nil
	}
	return l
}

func (p *previousLink) observe(v *fsm.State) phase.Previous {
	if p.claimed == nil {
		return phase.Previous{}
	}
	o := phase.Previous{
		Reading:     p.reading(v),
		Pending:     p.hasPendingRequest(v),
		Unheard:     p.m.o.Peers.Unheard(p.claimed.Node),
		Interrupted: p.term > p.claimed.Term && p.m.o.Peers.Unplanned(p.term),
		Silent:      p.vital == crash.Silent,
		ProbedAt:    p.probedAt,
		Outdated:    p.term > p.claimed.Term+1,
	}
	if p.local() {
		o.ProbedAt = time.Now()
	}
	return o
}

func (p *previousLink) reading(v *fsm.State) phase.Reading {
	l, _ := v.Link(p.claimed.Name)
	switch {
	case !l.GetUp() || l.Epoch != p.claimed.Epoch:
		return phase.NotRead
	case p.vital == crash.Ended || !p.m.mayRead(l):
		return phase.NotRead
	case l.Reason == HandingOver:
		return phase.Offered
	}
	return phase.MayBeRead
}

// hasPendingRequest is phase.Previous.Pending. A leader that changes its link has already awaited the responses.
func (p *previousLink) hasPendingRequest(v *fsm.State) bool {
	if p.claimed.Term == p.term {
		return false
	}
	for i := range v.Intents() {
		if i.Switch == p.claimed.Switch && i.Term == p.claimed.Term && !(i.Waiting || i.Sent || i.Overdue) {
			return true
		}
	}
	return false
}

// local reports whether the link is on this node, which needs no probe.
func (p *previousLink) local() bool { return p.claimed.Node == p.m.o.NodeID }

// watch probes the link's node until stopWatching, and posts each result.
func (p *previousLink) watch(ctx context.Context, results *work.Mailbox) {
	if p.local() {
		return
	}
	ctx, p.stop = context.WithCancel(ctx)
	p.probing.Go(func() {
		for ctx.Err() == nil {
			began := time.Now()
			vital := p.m.o.Peers.Vital(ctx, p.claimed.Node)
			results.Post(func() { p.vital, p.probedAt = vital, began })
			clock.Sleep(ctx, vitalEvery)
		}
	})
}

func (p *previousLink) stopWatching() {
	if p.stop != nil {
		p.stop()
		p.probing.Wait()
	}
}

// mayRead reports whether the node that claimed a link may still read it. Another node may until its
// process is known to have exited.
func (m *Manager) mayRead(claimed *fsm.Link) bool {
	if claimed.Node != m.o.NodeID {
		return !m.o.Peers.Ended(claimed.Node)
	}
	c := m.connection(claimed.Name)
	return c != nil && c.duty.Load().epoch == claimed.Epoch
}
