package consensus

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Node is a running Raft instance with the workarounds in place. Use its Apply, Verify and
// Transfer instead of Raft's Apply, VerifyLeader and LeadershipTransfer.
type Node struct {
	config raft.Config
	logs   raft.LogStore
	wire   raft.Transport
	raft   atomic.Pointer[raft.Raft] // nil while raft.NewRaft runs

	rpcs      chan raft.RPC // to Raft's main loop
	beats     chan raft.RPC // one slot: a heartbeat that is answered, and that Raft has yet to see
	installs  chan raft.RPC // snapshots that have arrived whole
	heard     atomic.Pointer[time.Time]
	followers followers
	paces     paces
	pipelines sync.Map                                   // *pipeline keys
	notified  atomic.Pointer[func(raft.ServerID) bool]   // see NotifyOfCommits
	estimate  atomic.Pointer[func(string) time.Duration] // see EstimateRoundTrips
	lag       atomic.Pointer[func() time.Duration]       // see PaceSnapshots
	elections elections
	gate      gate
	confirmed confirmations
	members   memberships
	history   history

	completing chan struct{} // one slot: the snapshot that is being completed or installed
	installed  atomic.Uint64 // installations that have ended

	ctx     context.Context
	stop    context.CancelFunc
	running sync.WaitGroup
}

// Start is raft.NewRaft with the workarounds. The log store must be a
// raft.MonotonicLogStore, so that Raft empties it when it installs a snapshot.
func Start(c *raft.Config, fsm raft.FSM, logs raft.LogStore, stable raft.StableStore, snaps raft.SnapshotStore, wire raft.Transport) (*Node, error) {
	n := &Node{
		config: *c, logs: logs, wire: wire,
		rpcs: make(chan raft.RPC), beats: make(chan raft.RPC, 1), installs: make(chan raft.RPC),
		gate: gate{turn: make(chan struct{}, 1)}, completing: make(chan struct{}, 1),
	}
	if err := n.members.load(logs, snaps); err != nil {
		return nil, err
	}
	if err := n.history.load(snaps); err != nil {
		return nil, err
	}
	n.ctx, n.stop = context.WithCancel(context.Background())
	r, err := raft.NewRaft(c, n.orderSnapshots(fsm), membershipLog{compaction{logs, n}}, ballots{stable, n}, snaps, transport{wire, n})
	if err != nil {
		n.stop()
		return nil, err
	}
	n.raft.Store(r)
	wire.SetHeartbeatHandler(n.heartbeat)
	n.running.Go(n.receive)
	return n, nil
}

// Raft returns the library's instance.
func (n *Node) Raft() *raft.Raft { return n.raft.Load() }

// Shutdown stops Raft and closes the transport. Close the transport's streams first: Raft
// waits for calls in progress.
func (n *Node) Shutdown() error {
	n.stop()
	err := n.Raft().Shutdown().Error()
	n.running.Wait()
	return err
}

// leads reports whether this node is the leader of term.
func (n *Node) leads(term uint64) bool {
	r := n.Raft()
	return r != nil && n.ctx.Err() == nil && r.State() == raft.Leader && r.CurrentTerm() == term
}

// header identifies this node in a message that Raft did not create.
func (n *Node) header() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: n.config.ProtocolVersion, ID: []byte(n.config.LocalID), Addr: []byte(n.wire.LocalAddr())}
}

// transport is the raft.Transport that the library sees.
type transport struct {
	raft.Transport
	n *Node
}

func (t transport) Consumer() <-chan raft.RPC { return t.n.rpcs }

// SetHeartbeatHandler discards Raft's handler: see Node.heartbeat.
func (transport) SetHeartbeatHandler(func(raft.RPC)) {}

func (t transport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, q *raft.RequestPreVoteRequest, a *raft.RequestPreVoteResponse) error {
	t.n.awaitSlowVotes()
	if wire, ok := t.Transport.(raft.WithPreVote); ok {
		return wire.RequestPreVote(id, to, q, a)
	}
	return errors.New("unexpected command") // Raft takes this text as a granted pre-vote
}

func (t transport) Close() error {
	if wire, ok := t.Transport.(raft.WithClose); ok {
		return wire.Close()
	}
	return nil
}
