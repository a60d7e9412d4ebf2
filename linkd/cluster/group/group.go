package group

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/group/consensus"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// Options of a group. All but those that say otherwise must be set.
type Options struct {
	ID     string // this member's
	Store  *store.Store
	Clock  clock.Clock
	Timing Timing
	Logger hclog.Logger
	// Level is the feature level that this member offers, at which a new group begins.
	Level uint32
	// Settings of a new group, and the commands that it begins with: one leader after the
	// other proposes them until all are there.
	Settings *fsmpb.Settings
	Seed     []*fsmpb.Command
	// EntryBytes is the largest log entry; 0: 256 KiB.
	EntryBytes int
	// Forward hands a proposal to the leader at an address, whose Log takes it by Hand. May
	// be nil where this member is the only one.
	Forward func(ctx context.Context, leader string, proposal []byte) ([]byte, error)
	// Failover keeps the trace of a takeover.
	Failover *failover.Recorder
	// AgreedTime returns the wall time on which a majority of the voters agrees, if there is
	// one. If nil, log time starts from this member's clock and never catches up.
	AgreedTime func(ctx context.Context) (time.Time, bool)
	// Fatal is called when this member can't go on: its process must end.
	Fatal func(error)
}

// Duty is work that the leader does for as long as it leads: it returns when
// ctx ends, with everything that it started ended.
type Duty func(ctx context.Context, term uint64) error

// Group is this process's member of a replicated group.
type Group struct {
	// attached has the nodes with a CSTA or Cisco client, as the leader last counted them. May be nil.
	attached atomic.Pointer[map[string]bool]

	o        Options
	log      hclog.Logger
	raft     *raft.Raft
	late     LateRaft
	logClock *clock.LogClock
	agreed   atomic.Int64 // the voters' last agreed wall time minus boottime, in ms; 0: none
	// datedTerm is the last term in which this member has led and has settled on a wall time, or on having none.
	datedTerm atomic.Uint64
	replica   *replica.Replica
	proposer  *proposer.Proposer
	role      *role
	silence   silence
	duties    []Duty
	upkeep    []Duty
	ended     context.CancelFunc
	closeLog  context.CancelFunc // ends the proposer
	running   sync.WaitGroup
}

// New makes the state and the way into the log; Start starts Raft.
func New(o Options) *Group {
	if o.AgreedTime == nil {
		o.AgreedTime = func(context.Context) (time.Time, bool) { return time.Time{}, false }
	}
	g := &Group{o: o, log: o.Logger, role: newRole(), logClock: clock.NewLogClock(o.Clock)}
	g.replica, g.late.group = replica.New(g.logClock, o.Fatal), g
	g.proposer = proposer.New(proposer.Options{
		Raft: timed{&g.late, g}, NowMS: g.replica.StampMS, WallMS: g.wallMS, Logger: o.Logger.Named("proposer"), EntryBytes: o.EntryBytes, Forward: o.Forward,
		View:    g.replica.View,
		Distant: func() bool { n := g.late.node.Load(); return n != nil && n.Distant() },
	})
	return g
}

// Duty adds work of the leader, which starts once the cluster is at fsm.OldestLevel. Add all before Start.
func (g *Group) Duty(d Duty) { g.duties = append(g.duties, d) }

// Upkeep adds a duty that also runs below fsm.OldestLevel, because the level may not rise without it.
func (g *Group) Upkeep(d Duty) { g.upkeep = append(g.upkeep, d) }

// Replica is this member's copy of the state.
func (g *Group) Replica() *replica.Replica { return g.replica }

// Log is the way into the replicated log; what is proposed before Start waits.
func (g *Group) Log() *proposer.Proposer { return g.proposer }

// Role tells who leads.
func (g *Group) Role() Role { return g.role }

// Late is Raft, also before Start.
func (g *Group) Late() *LateRaft { return &g.late }

// Raft is there after Start. Use Transfer instead of its LeadershipTransfer.
func (g *Group) Raft() *raft.Raft { return g.raft }

// Consensus is Raft with its workarounds. It is nil before Start.
func (g *Group) Consensus() *consensus.Node { return g.late.node.Load() }

// Bootstrap writes the first members to the empty store. All of them do so, with the same
// list, before they start.
func (g *Group) Bootstrap(t raft.Transport, members []raft.Server) error {
	if err := raft.BootstrapCluster(g.config(), g.o.Store.Logs, g.o.Store.Stable, g.o.Store.Snapshots, t, raft.Configuration{Servers: members}); err != nil {
		return fmt.Errorf("bootstrap the cluster: %w", err)
	}
	g.log.Info("cluster bootstrapped", "peers", len(members))
	return nil
}

func (g *Group) config() *raft.Config {
	c := raftConfig(g.o.ID, g.o.Timing)
	c.Logger = Terse{g.log.Named("raft")}
	return c
}

// Start starts Raft on the transport, and the leader's duties whenever this member leads.
func (g *Group) Start(ctx context.Context, t raft.Transport) error {
	node, err := consensus.Start(g.config(), g.replica, g.o.Store.Logs, g.o.Store.Stable, g.o.Store.Snapshots, t)
	if err != nil {
		return fmt.Errorf("start Raft on node %s: %w", g.o.ID, err)
	}
	ctx, g.ended = context.WithCancel(context.WithoutCancel(ctx))
	proposing, closeLog := context.WithCancel(ctx)
	g.closeLog = closeLog
	node.NotifyOfCommits(g.servesClients)
	node.PaceSnapshots(g.replica.Late)
	g.raft = node.Raft()
	g.late.node.Store(node)
	g.late.raft.Store(g.raft)
	g.raft.RegisterObserver(g.contact())
	g.running.Go(func() { g.proposer.Run(proposing) })
	g.running.Go(func() { g.watchLeader(ctx) })
	g.running.Go(func() { g.lead(ctx) })
	g.running.Go(func() { g.sampleContact(ctx) })
	snapshot := func() { g.snapshot(ctx) }
	g.running.Go(func() { takeSnapshots(ctx, g.replica, snapshot) })
	return nil
}

// Stop ends the leader's duties, then Raft. Call Leave before, where there is time. In
// between hangUp closes the streams of the transport, which reads them without a deadline.
func (g *Group) Stop(hangUp func() error) error {
	if g.ended == nil {
		return hangUp()
	}
	g.ended()
	g.running.Wait()
	return errors.Join(hangUp(), g.late.node.Load().Shutdown())
}

// CloseLog fails all pending and later proposals. Call it after Start.
func (g *Group) CloseLog() { g.closeLog() }

// LastContact is when this member last heard from a leader. Call it after Start.
func (g *Group) LastContact() time.Time { return g.late.node.Load().LastContact() }

// Configuration is the newest membership that this member knows: Raft's own, for the
// state machine hears nothing of one that comes with a snapshot. Empty before Start.
func (g *Group) Configuration() raft.Configuration {
	r := g.late.raft.Load()
	if r == nil {
		return raft.Configuration{}
	}
	return r.GetConfiguration().Configuration()
}

// Membership is the latest configuration with its index, for a change of it. Call it after Start.
func (g *Group) Membership() consensus.Membership { return g.late.node.Load().Membership() }

// settle is the time that the cluster may take to agree on something at start.
const settle = 10 * time.Second
