package consensus

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// With one append in flight, an entry first waits for the previous response, and a follower learns
// of a commit only with the next append. Across sites that doubles the latency. Distant followers
// therefore get a pipeline, and a notice of each commit.
//
// Raft's own use of the transport's pipeline has two faults. After a rejected append it stops
// reading responses, so a sender that waits for room blocks for good. And it takes a failed append
// for a response, which extends the lease. This wrapper always reads the responses, hides failures,
// and fails every later append, which returns Raft to one append at a time.

const (
	// Window is the most appends that are in flight to a follower, including commit notices. The
	// transport's MaxRPCsInFlight must be larger.
	Window = 32
	// maxQueue is the most work that may wait for a follower's disk in appends that were already sent.
	maxQueue = time.Second
)

var errPipelineEnded = errors.New("the replication pipeline is closed")

// NotifyOfCommits selects members that get a pipeline and commit notices however near they are,
// because clients wait for them to apply each entry.
func (n *Node) NotifyOfCommits(selected func(raft.ServerID) bool) { n.notified.Store(&selected) }

func (n *Node) needsPipeline(id raft.ServerID) bool {
	notified := n.notified.Load()
	return n.paces.of(id).distant || notified != nil && (*notified)(id)
}

func (t transport) AppendEntriesPipeline(id raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	if !t.n.needsPipeline(id) {
		return nil, raft.ErrPipelineReplicationNotSupported
	}
	wire, err := t.Transport.AppendEntriesPipeline(id, to)
	if err != nil {
		return nil, raft.ErrPipelineReplicationNotSupported // the next append finds out why
	}
	return t.n.newPipeline(id, wire), nil
}

// pipeline is a raft.AppendPipeline to one follower.
type pipeline struct {
	n         *Node
	id        raft.ServerID
	wire      raft.AppendPipeline
	room      chan uint64            // for each append in flight, in order, the round of confirmations before it was sent
	responses chan raft.AppendFuture // for Raft
	committed chan struct{}          // one slot: the commit index may have risen
	ended     chan struct{}
	end       func()
	running   sync.WaitGroup

	storing atomic.Int32  // appends in flight that have entries
	stored  chan struct{} // one slot: storing has fallen

	sending chan struct{}              // one slot: a lock that is held while waiting for room
	tail    *raft.AppendEntriesRequest // an empty append after all that were sent; nil before the first
	notices sync.Map                   // requests that Raft did not send
}

func (n *Node) newPipeline(id raft.ServerID, wire raft.AppendPipeline) *pipeline {
	p := &pipeline{
		n: n, id: id, wire: wire, room: make(chan uint64, Window), responses: make(chan raft.AppendFuture, Window),
		sending: make(chan struct{}, 1), committed: make(chan struct{}, 1), stored: make(chan struct{}, 1), ended: make(chan struct{}),
	}
	p.end = sync.OnceFunc(func() { close(p.ended); _ = wire.Close() })
	n.pipelines.Store(p, nil)
	p.running.Go(p.receive)
	p.running.Go(p.announce)
	return p
}

func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.responses }

func (p *pipeline) Close() error {
	p.n.pipelines.Delete(p)
	p.end()
	p.running.Wait()
	return nil
}

func (p *pipeline) AppendEntries(q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if !p.n.needsPipeline(p.id) { // the follower was only busy; Raft would keep the pipeline until it fails
		p.end()
		return nil, errPipelineEnded
	}
	p.n.measureLag(q.Term, p.id)
	waited, err := p.awaitWindow()
	if err != nil {
		return nil, err
	}
	if waited || p.n.isFull(q) {
		p.n.refill(q)
	}
	p.sending <- struct{}{}
	defer func() { <-p.sending }()
	return p.send(q, a)
}

// awaitWindow waits until the follower's disk can take another append. It holds no lock, so commit
// notices pass meanwhile.
func (p *pipeline) awaitWindow() (waited bool, err error) {
	for int(p.storing.Load()) >= p.n.paces.of(p.id).window() {
		waited = true
		select {
		case <-p.stored:
		case <-p.ended:
			return waited, errPipelineEnded
		}
	}
	return waited, nil
}

// congested reports whether the follower's disk has become slow under a wide window. Closing the
// connection then discards the queued appends, and Raft sends their entries again in one.
func (p *pipeline) congested() bool {
	pace := p.n.paces.of(p.id)
	excess := int(p.storing.Load()) - pace.window()
	return time.Duration(excess)*pace.sync > maxQueue
}

// send needs the sending lock.
func (p *pipeline) send(q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	select {
	case p.room <- p.n.confirmed.advance(0):
	case <-p.ended:
		return nil, errPipelineEnded
	}
	tail := *q
	if n := len(q.Entries); n > 0 {
		tail.PrevLogEntry, tail.PrevLogTerm, tail.Entries = q.Entries[n-1].Index, q.Entries[n-1].Term, nil
		p.storing.Add(1)
	}
	p.tail = &tail
	f, err := p.wire.AppendEntries(q, a)
	if err != nil {
		p.end()
	}
	return f, err
}

// receive passes responses to Raft until an append fails or is rejected, or the pipeline is congested.
func (p *pipeline) receive() {
	defer p.end()
	for {
		var f raft.AppendFuture
		select {
		case f = <-p.wire.Consumer():
		case <-p.ended:
			return
		}
		if f.Error() != nil {
			return
		}
		q, accepted := f.Request(), f.Response().Success
		if accepted {
			p.n.accepted(p.id, q, f.Start())
		}
		if _, ours := p.notices.LoadAndDelete(q); !ours {
			select {
			case p.responses <- f:
			case <-p.ended:
				return
			}
		}
		round := <-p.room
		if !accepted {
			return
		}
		p.n.confirmed.accepted(p.id, round)
		if p.congested() {
			return
		}
		if len(q.Entries) > 0 {
			p.storing.Add(-1)
			signal(p.stored)
		}
	}
}

// signal fills a channel's one slot, unless it is full.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// announce sends commit notices. A notice is an ordinary empty append: it names the previous entry
// and its term, so the follower commits only a log that matches the leader's.
func (p *pipeline) announce() {
	for {
		select {
		case <-p.committed:
		case <-p.ended:
			return
		}
		p.sending <- struct{}{}
		// The term is checked after the index is read: a later leader's commit index says nothing
		// about the entries that were sent in this term.
		commit := p.n.Raft().CommitIndex()
		if t := p.tail; t != nil && min(commit, t.PrevLogEntry) > t.LeaderCommitIndex && p.n.leads(t.Term) {
			notice := *t
			notice.LeaderCommitIndex = min(commit, t.PrevLogEntry)
			p.notices.Store(&notice, nil)
			_, _ = p.send(&notice, new(raft.AppendEntriesResponse)) // a failure ends the pipeline
		}
		<-p.sending
	}
}

// Committed has the commit index sent to each follower with a pipeline. It runs before entries are
// applied. Call it afterwards too, for a follower whose append had not been sent by then.
func (n *Node) Committed() {
	for p := range n.pipelines.Range {
		signal(p.(*pipeline).committed)
	}
}

// Distant reports whether a commit needs a distant follower, so that entries should not wait for
// each other.
func (n *Node) Distant() bool {
	if !n.hasDistantPipeline() {
		return false
	}
	voters, near := 0, 0
	for _, s := range n.Membership().Servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if n.isNear(s.ID) {
			near++
		}
	}
	return near <= voters/2
}

func (n *Node) hasDistantPipeline() bool {
	for p := range n.pipelines.Range {
		if n.paces.of(p.(*pipeline).id).distant {
			return true
		}
	}
	return false
}

// isNear reports whether a member stores entries without a round trip to another site. A lost one does not.
func (n *Node) isNear(id raft.ServerID) bool {
	if id == n.config.LocalID {
		return true
	}
	f, _ := n.followers.get(n.Raft().CurrentTerm(), id)
	return f.match > 0 && !n.paces.of(id).distant
}
