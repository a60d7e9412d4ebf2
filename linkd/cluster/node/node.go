package node

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/crash"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/cluster/group/consensus"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/raftnet"
	"google.golang.org/protobuf/proto"
)

// Peer is a node of the first configuration.
type Peer struct {
	ID      string
	Address string // Raft port, host:port
}

// Options of a node.
type Options struct {
	ID, Site  string
	Peers     []Peer   // all of the first configuration, this node included
	Known     []string // the other members' addresses before this node set its data aside
	Origin    Origin   // its cluster before that
	Listener  net.Listener
	Advertise string // this node's Raft address, as the others dial it
	Dial      func(ctx context.Context, address string) (net.Conn, error)
	// TLS, Secret and Open are as in raftnet.Config.
	TLS    *raftnet.TLSFiles
	Secret *raftnet.SecretFrom
	Open   bool
	Store  *store.Store
	Clock  clock.Clock
	Timing group.Timing
	Logger hclog.Logger
	// DiskLineage is the lineage on the disk of an edge that runs from memory. It only selects a cluster,
	// and does not describe Store.
	DiskLineage store.Lineage
	// Self is the record that the node registers.
	Self *fsmpb.Node
	// Listeners returns the present value of Self.Listeners. It may be nil.
	Listeners func() []string
	// Seed is proposed to a new cluster, after its Bootstrap, by one leader after the
	// other until all of it is there.
	Seed []*fsmpb.Command
	// Settings of an empty cluster.
	Settings *fsmpb.Settings
	// EntryBytes is the largest log entry; 0: 256 KiB.
	EntryBytes int
	// Handshakes is how many connections may be in their handshake; 0: 64.
	Handshakes int
	// Standing is how well this node could lead: the more, the better. May be nil.
	Standing func() int
	// HotStandby reports whether every switch has hot standby. Only then is a leader whose host is absent
	// replaced before its heartbeat timeout. May be nil: it never is.
	HotStandby func() bool
	// LeaderSuspected is called when the leader has fallen silent, well before any election. May be nil.
	LeaderSuspected func()
	// Failover keeps the trace of a takeover.
	Failover *failover.Recorder
	// Fatal is called when the node can't go on: its process must end.
	Fatal func(error)
	// Unfit returns why the node must not use its data, or an empty string. Renounce calls letGo,
	// which removes the member, and then restarts the node with an empty directory. Both may be nil.
	Unfit    func() string
	Renounce func(why string, letGo func() error) error
	// RejoinRequested reports whether Unfit is only an operator's request, so that the data is intact. It may be nil.
	RejoinRequested func() bool
	// LastServed returns when this process last served a client, or the zero time. It may be nil.
	LastServed func() time.Time
	// WaitHandedOver waits until the next leader has claimed the links that this node led, or this
	// node has stopped reading them. It may be nil.
	WaitHandedOver func(context.Context)
	// SpoilState plants a fault: this node's state differs from the others'. It must
	// not go on leading.
	SpoilState bool
}

// Node is a member of the cluster's Raft group, with its port to the other members.
type Node struct {
	*group.Group

	// New sets these, and they do not change.
	o         Options
	log       hclog.Logger
	started   time.Time
	port      *raftnet.Port
	disk      string        // the data directory's ID; empty if the directory predates IDs
	stored    []raft.Server // the members in the data directory when it was opened
	admitter  *admitter
	formation *formation
	members   *Members
	dismissed *lru.Cache[string, struct{}] // the nonces that Dismiss was given

	// Start sets these.
	transport *crash.Transport
	crash     atomic.Pointer[crash.Watch] // nil until Raft runs
	ended     context.CancelFunc          // cancels the goroutines in running; nil until Raft runs
	unplug    func()                      // stops the transport's delivery to Raft
	running   sync.WaitGroup

	// These are independent of each other, and safe for concurrent use.
	age       atomic.Uint64         // equals the data directory's stored age
	seen      ages                  // the last known ages of all members' directories
	announced sync.Map              // the raft.ServerAddress in each node's last join request, by raft.ServerID
	lost      sync.Map              // the emptyDisk with which a node last requested to join, by its ID
	clocks    sync.Map              // each node's offClock, by its ID
	rejected  rejections            // the nodes whose data this leader has recently rejected
	split     atomic.Pointer[split] // nil without a split brain
	compared  atomic.Uint64         // counts the comparisons of state hashes
}

// New opens the port and the state machine; Start starts Raft.
func New(o Options) (*Node, error) {
	if o.Unfit == nil {
		o.Unfit = func() string { return "" }
	}
	if o.Renounce == nil {
		o.Renounce = func(string, func() error) error { return errors.New("this node cannot set its data aside") }
	}
	if o.RejoinRequested == nil {
		o.RejoinRequested = func() bool { return false }
	}
	if o.LastServed == nil {
		o.LastServed = func() time.Time { return time.Time{} }
	}
	n := &Node{o: o, log: o.Logger, started: o.Clock.Now()}
	n.members = newMembers(n)
	n.formation = &formation{node: n}
	n.dismissed, _ = lru.New[string, struct{}](maxDismissed) // fails only for a size below 1
	var err error
	if n.disk, err = o.Store.Disk(); err != nil {
		return nil, err
	}
	if err := n.raiseAge(0); err != nil {
		return nil, err
	}
	if err := n.seen.load(o.Store); err != nil {
		return nil, err
	}
	if n.admitter, err = newAdmitter(n); err != nil {
		return nil, err
	}
	if n.stored, err = consensus.StoredMembers(o.Store.Logs, o.Store.Snapshots); err != nil {
		n.log.Debug("no members read from the data directory", "error", err) // Start deals with such data
	}
	known := make(map[string]bool)
	for _, p := range o.Peers {
		known[p.ID] = true
	}
	n.Group = group.New(group.Options{
		ID: o.ID, Store: o.Store, Clock: o.Clock, Timing: o.Timing, Logger: o.Logger, Level: o.Self.GetLevel(), Settings: o.Settings, Seed: o.Seed, EntryBytes: o.EntryBytes,
		Forward: func(ctx context.Context, leader string, data []byte) ([]byte, error) {
			return n.port.Call(ctx, leader, "propose", data)
		},
		AgreedTime: n.members.agreedTime, Failover: o.Failover, Fatal: o.Fatal,
	})
	if o.SpoilState {
		n.Replica().Spoil()
	}
	n.port, err = raftnet.New(raftnet.Config{
		NodeID: o.ID, Disk: n.disk, Listener: o.Listener, Advertise: o.Advertise, Dial: o.Dial, TLS: o.TLS, Secret: o.Secret, Open: o.Open,
		IsPeer:  func(id string) bool { return known[id] || n.isMember(id) },
		NodeAt:  n.whoIsAt,
		Detours: detours{n}, DetourAfter: detours{n}.after,
		MaxPending: o.Handshakes, Logger: o.Logger.Named("raftnet"),
	})
	if err != nil {
		return nil, fmt.Errorf("open the Raft port of node %s: %w", o.ID, err)
	}
	return n, nil
}

// Members changes the cluster's membership while this node leads.
func (n *Node) Members() *Members { return n.members }

// Port is the node's port to the others.
func (n *Node) Port() *raftnet.Port { return n.port }

// Start starts Raft once the node may use its data directory. With an empty one, it waits until a
// cluster has admitted the node, or until all peers are present to form one.
func (n *Node) Start(ctx context.Context) error {
	if err := n.fixRole(); err != nil {
		return fmt.Errorf("start node %s: %w", n.o.ID, err)
	}
	n.port.HandleNew(methodStanding, func(context.Context, string, []byte) ([]byte, error) { return json.Marshal(n.standing()) })
	n.port.HandleNew(methodJoin, n.handleJoin)
	n.port.HandleNew(methodJoinEdge, n.handleJoin)
	n.Upkeep(n.members.voters)
	n.Duty(n.tellReached)
	n.Upkeep(n.probeEdges)
	n.transport = crash.NewTransport(raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream:  n.port.Raft(),
		MaxPool: crash.MaxPool,
		Timeout: n.o.Timing.RPC,

		MaxRPCsInFlight:       consensus.Window + 2,
		ServerAddressProvider: n,
		Logger:                group.Terse{Logger: n.log.Named("raft-net")},
	}), func() { n.o.Failover.Sign(failover.Asked, failover.Planned, time.Now()) })
	n.transport.VoteOnlyIf(n.admitter.mayVote)
	if err := n.admitter.awaitStart(ctx); err != nil {
		return errors.Join(err, n.transport.Close())
	}
	n.port.Handle(methodProgress, n.answerProgress) // a new leader asks for the time at once
	if err := n.Group.Start(ctx, n.transport); err != nil {
		return errors.Join(err, n.transport.Close())
	}
	ctx, n.ended = context.WithCancel(context.WithoutCancel(ctx))
	n.Consensus().EstimateRoundTrips(n.port.RoundTrip)
	n.exchangeSlowVotes()
	n.plug()
	watch := crash.New(crash.Options{
		Port: n.port, Raft: contacted{n.Raft(), n.Group}, Configuration: n.Configuration, Elect: n.transport.Elect, Links: n.o.Standing, Patience: n.o.Timing.Heartbeat,
		HandedOver: n.transport.HandedOver, Advice: n.o.Timing.Advice, Postponed: n.Consensus().ElectionPostponed,
		Logger: n.log.Named("crash"), Noticed: n.noticed, Hosts: hosts{n.port, n.o.Timing, n.o.HotStandby},
	})
	n.crash.Store(watch)
	n.transport.BeforePreVote(func() { watch.Hesitate(ctx) })
	n.transport.OnVoteRequest(watch.VoteRequested)
	n.running.Go(func() { watch.Run(ctx) })
	n.running.Go(func() { n.follow(ctx, watch) })
	n.port.Handle("propose", func(ctx context.Context, _ string, data []byte) ([]byte, error) { return n.Log().Hand(ctx, data) })
	n.port.Handle(methodSilent, n.answerSilent)
	n.port.Handle(methodOffline, n.answerOffline)
	n.port.Handle(methodDismissed, n.answerDismissed)
	n.port.Handle(methodHash, n.answerHash)
	n.running.Go(func() { n.admitter.watch(ctx) })
	n.running.Go(func() { n.watchHistory(ctx) })
	n.running.Go(func() { n.trackAges(ctx) })
	n.running.Go(func() { n.formation.startFirstElection(ctx) })
	n.running.Go(func() { n.compare(ctx) })
	return nil
}

func (n *Node) raftRuns() bool { return n.crash.Load() != nil }

// contacted is Raft as crash detection sees it: a follower that waits for its disk still
// receives heartbeats.
type contacted struct {
	*raft.Raft
	group *group.Group
}

func (c contacted) LastContact() time.Time { return c.group.LastContact() }

// Register commits this node's record, once a leader has confirmed its data directory. It returns
// when the node may serve: see group.Group.Register.
func (n *Node) Register(ctx context.Context) error {
	if err := n.admitter.awaitConfirmation(ctx); err != nil {
		return err
	}
	return n.Group.Register(ctx, n.Self())
}

// AwaitsUpgrade reports whether this node has registered, and only outdated members keep it from serving.
func (n *Node) AwaitsUpgrade() bool {
	v := n.Replica().View()
	self, _ := v.Node(n.o.ID)
	return self.GetBootId() == n.port.BootID() && len(group.Outdated(v)) > 0
}

// Self is this node's present record.
func (n *Node) Self() *fsmpb.Node {
	self := proto.CloneOf(n.o.Self)
	self.BootId, self.Disk, self.Age = n.port.BootID(), cmp.Or(n.disk, "-"), n.age.Load()
	if n.o.Listeners != nil {
		self.Listeners = n.o.Listeners()
	}
	return self
}

// Stop ends the node. Call Leave before, where there is time.
func (n *Node) Stop() error {
	if n.ended == nil {
		return n.port.Close()
	}
	n.ended()
	n.running.Wait()
	err := n.Group.Stop(n.port.Close)
	n.unplug()
	return errors.Join(err, n.transport.Close())
}

// follow reports each change of the leader to crash detection.
func (n *Node) follow(ctx context.Context, watch *crash.Watch) {
	for leader := ""; ctx.Err() == nil; {
		changed := n.Role().Changed()
		now := n.Role().Leader()
		switch {
		case now == leader:
		case now != "":
			watch.Follows(now)
		case leader == n.o.ID:
			watch.SteppedDown()
		}
		leader = now
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// noticed puts the steps of the crash detection into the trace of a takeover.
func (n *Node) noticed(s crash.Step, _ crash.Process) {
	switch s {
	case crash.StreamEnded:
		n.o.Failover.Sign(failover.StreamEnded, "", time.Now())
	case crash.FoundDead:
		n.o.Failover.Sign(failover.FoundDead, "", time.Now())
	case crash.Standing:
		n.o.Failover.Sign(failover.Standing, failover.Crash, time.Now())
	case crash.Suspected:
		if n.o.LeaderSuspected != nil {
			n.o.LeaderSuspected()
		}
	case crash.Missed:
		n.o.Failover.Sign(failover.Standing, failover.Silence, time.Now())
	}
}

// plug delivers the peers' requests to Raft, until unplug is called.
func (n *Node) plug() {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		n.transport.Run(ctx)
	}()
	n.unplug = func() { cancel(); <-done }
}

// isMember reports whether a node belongs to the cluster. A node that has just been admitted does
// not know the members yet, and accepts all.
func (n *Node) isMember(id string) bool {
	members := n.KnownMembers()
	return len(members) == 0 && n.o.Store.Blank() || hasMember(members, id)
}
