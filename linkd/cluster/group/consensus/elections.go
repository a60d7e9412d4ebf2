package consensus

import (
	"bytes"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// A vote counts only once it is on the voter's disk, which takes two syncs. If that is longer than the
// election timeout, Raft abandons each election before its deciding vote arrives, and never elects a
// leader. So a node announces a vote that it is still writing, and the other voters' election timers
// stand still meanwhile. Timers never affect Raft's safety.

const (
	// voteKey is the key that Raft writes last for a vote.
	voteKey      = "LastVoteCand"
	syncsPerVote = 2
	// maxVoteTime is two syncs of a disk that has not quite stalled. A longer write is no longer announced.
	maxVoteTime = 6 * time.Second
)

// elections is a node's part in waiting for slow votes.
type elections struct {
	announce atomic.Pointer[func(context.Context)] // see AnnounceSlowVotes
	// writing is true while this node writes a vote.
	writing atomic.Bool
	// votedAt is when its last vote was written; nil: it has not voted.
	votedAt atomic.Pointer[time.Time]
	// ownVote is how long this node would take to write a vote, going by its last sync. It is 0 if that is
	// too short to be announced.
	ownVote atomic.Int64

	mu sync.Mutex // also held while Raft's timeouts are changed
	// postponedUntil is when the last announcement of another node expires.
	postponedUntil time.Time
}

// AnnounceSlowVotes sets the function that is called repeatedly while this node writes a vote slowly. It
// must have PostponeElection called on the other voters, and return when its context ends.
func (n *Node) AnnounceSlowVotes(announce func(context.Context)) {
	n.elections.announce.Store(&announce)
}

// announceEvery is the time between two announcements. Each is valid for three such periods, which lets
// the winner of the election reach the other voters.
func (n *Node) announceEvery() time.Duration { return n.config.HeartbeatTimeout / 4 }

// PostponeElection takes another voter's announcement of a slow vote. This node starts no election for a
// moment. If it is a candidate, its election timeout begins again.
func (n *Node) PostponeElection() {
	n.elections.mu.Lock()
	defer n.elections.mu.Unlock()
	n.elections.postponedUntil = time.Now().Add(3 * n.announceEvery())
	if n.Raft().State() == raft.Candidate {
		n.restartElectionTimer()
	}
}

// ElectionPostponed reports whether this node or another voter is known to be writing a vote.
func (n *Node) ElectionPostponed() bool {
	n.elections.mu.Lock()
	defer n.elections.mu.Unlock()
	return n.elections.writing.Load() || time.Now().Before(n.elections.postponedUntil)
}

// restartElectionTimer needs the lock. Raft has no call for it, but a candidate restarts its timer
// if the election timeout has changed when the heartbeat timeout falls.
func (n *Node) restartElectionTimer() {
	c := n.Raft().ReloadableConfig()
	c.ElectionTimeout++
	c.HeartbeatTimeout++
	n.reload(c)
	c.HeartbeatTimeout--
	n.reload(c)
}

// noteSync takes the time of this node's last sync. While that is long, its election timeout includes the
// time of a vote: Raft starts that timer before it writes its own vote, and cannot restart it meanwhile.
func (n *Node) noteSync(took time.Duration) {
	vote := min(syncsPerVote*took, maxVoteTime)
	if vote < n.announceEvery() {
		vote = 0
	}
	r := n.Raft()
	if r == nil || n.elections.ownVote.Swap(int64(vote)) == int64(vote) {
		return
	}
	n.elections.mu.Lock()
	defer n.elections.mu.Unlock()
	c := r.ReloadableConfig()
	c.ElectionTimeout = n.config.ElectionTimeout + vote
	n.reload(c)
}

// announceLimit is how long a vote for a candidate is announced. The others may be a quorum without this
// node, so they wait for its vote for itself only about as long as its disk is known to need.
func (n *Node) announceLimit(candidate []byte) time.Duration {
	if !bytes.Equal(candidate, n.header().Addr) {
		return maxVoteTime
	}
	return min(time.Duration(n.elections.ownVote.Load())*3/2, maxVoteTime)
}

func (n *Node) reload(c raft.ReloadableConfig) {
	if err := n.Raft().ReloadConfig(c); err != nil {
		n.config.Logger.Error("cannot change the election timeout", "error", err)
	}
}

// announceVote announces a vote until ctx ends, unless it is written within the first period.
func (n *Node) announceVote(ctx context.Context) {
	var calls sync.WaitGroup
	defer calls.Wait()
	for {
		clock.Sleep(ctx, n.announceEvery())
		announce := n.elections.announce.Load()
		if ctx.Err() != nil || announce == nil {
			return
		}
		calls.Go(func() { (*announce)(ctx) })
	}
}

// ballots is the raft.StableStore that the library sees.
type ballots struct {
	raft.StableStore
	n *Node
}

func (b ballots) Set(key, value []byte) error {
	if string(key) != voteKey {
		return b.StableStore.Set(key, value)
	}
	began := time.Now()
	b.n.elections.writing.Store(true)
	defer b.n.elections.writing.Store(false)
	writing, written := context.WithTimeout(b.n.ctx, b.n.announceLimit(value))
	defer written()
	b.n.running.Go(func() { b.n.announceVote(writing) })
	err := b.StableStore.Set(key, value)
	b.n.elections.votedAt.Store(new(time.Now()))
	b.n.noteSync(time.Since(began) / syncsPerVote)
	return err
}

// RequestVote repeats a request that has failed while a vote is being written, because the write can
// outlast the transport's timeout. A voter that has stored its vote grants it again at once.
func (t transport) RequestVote(id raft.ServerID, to raft.ServerAddress, q *raft.RequestVoteRequest, a *raft.RequestVoteResponse) error {
	for {
		err := t.Transport.RequestVote(id, to, q, a)
		if err == nil || !t.n.ElectionPostponed() || !t.n.standsIn(q.Term) {
			return err
		}
		clock.Sleep(t.n.ctx, t.n.config.HeartbeatTimeout/10)
	}
}

// standsIn reports whether this node is a candidate in the given term.
func (n *Node) standsIn(term uint64) bool {
	r := n.Raft()
	return r != nil && n.ctx.Err() == nil && r.State() == raft.Candidate && r.CurrentTerm() == term
}

// awaitSlowVotes delays a pre-vote request until no vote is being written.
func (n *Node) awaitSlowVotes() {
	for n.ctx.Err() == nil && n.ElectionPostponed() {
		clock.Sleep(n.ctx, n.config.HeartbeatTimeout/10)
	}
}
