package island

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
	"golang.org/x/sync/errgroup"
)

// Options of an island. All must be set.
type Options struct {
	Self *fsmpb.Node // what the node says of itself
	// State is what it begins with. Behind says that the node can't know whether the calls in it were the last
	// ones: then they are forgotten.
	State  *fsm.State
	Behind bool
	NowMS  int64       // log time
	Clock  clock.Clock // nil: clock.System()
	Logger hclog.Logger
	Fatal  func(error) // the group can't go on
}

// Island is the group of a node that is alone.
type Island struct {
	*group.Group
	Failover *failover.Recorder // of its own switches

	self      *fsmpb.Node
	store     *store.Store
	transport *raft.InmemTransport
}

// New prepares an island. Its duties are to be added before Begin.
func New(o Options) (*Island, error) {
	index := fsm.IslandIndex(o.State, o.Self.Id, o.NowMS)
	if index == 0 {
		return nil, fmt.Errorf("start an island: no switch has node %s as its island", o.Self.Id)
	}
	if level := o.State.Level(); level < fsm.OldestLevel {
		return nil, fmt.Errorf("start an island: the stored state is at feature level %d, and this version serves from %d: restore contact with the cluster, and finish the upgrade", level, fsm.OldestLevel)
	}
	if o.Clock == nil {
		o.Clock = clock.System()
	}
	trace, err := failover.New(nil)
	if err != nil {
		return nil, err
	}
	address, transport := raft.NewInmemTransport("")
	i := &Island{Failover: trace, self: o.Self, store: store.Memory(store.Options{Clock: o.Clock, Logger: o.Logger}), transport: transport}
	if err := i.write(o, index, address); err != nil {
		return nil, errors.Join(fmt.Errorf("start an island: %w", err), i.store.Close())
	}
	timing, _ := group.TimingProfile("lan") // nobody else votes
	i.Group = group.New(group.Options{
		ID: o.Self.Id, Store: i.store, Clock: o.Clock, Timing: timing, Logger: o.Logger, Level: fsm.MaxLevel, Failover: trace, Fatal: o.Fatal,
	})
	return i, nil
}

// write puts the state into the store, and behind it the entry that makes it an island's.
func (i *Island) write(o Options, index uint64, address raft.ServerAddress) error {
	alone := raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(o.Self.Id), Address: address}}}
	sink, err := i.store.Snapshots.Create(raft.SnapshotVersionMax, index-1, o.State.Term(), alone, index-1, i.transport)
	if err != nil {
		return err
	}
	if err := o.State.WriteSnapshot(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	entry := &fsmpb.Entry{TimeMs: o.NowMS, Level: fsm.OldestLevel, Commands: []*fsmpb.Command{
		{Kind: &fsmpb.Command_BeginIsland{BeginIsland: &fsmpb.BeginIsland{Node: o.Self.Id, Behind: o.Behind}}},
	}}
	data, err := entry.MarshalVT()
	if err != nil {
		return err
	}
	if err := i.store.Stable.SetUint64([]byte("CurrentTerm"), o.State.Term()); err != nil { // links were claimed in terms
		return err
	}
	return i.store.Logs.StoreLogs([]*raft.Log{{Index: index, Term: o.State.Term(), Type: raft.LogCommand, Data: data}})
}

// Begin starts the group, and returns once it leads itself.
func (i *Island) Begin(ctx context.Context) error {
	if err := i.Start(ctx, i.transport); err != nil {
		return err
	}
	return i.Register(ctx, i.self)
}

// End stops the group and forgets it.
func (i *Island) End() error { return errors.Join(i.Stop(i.transport.Close), i.store.Close()) }

// Log is the way into the cluster's log.
type Log interface {
	Propose(ctx context.Context, c *fsmpb.Command) (fsm.Result, error)
}

// Replica is this node's copy of the cluster's state.
type Replica interface {
	View() *fsm.State
	WaitFor(ctx context.Context, ok func(*fsm.State) bool) (*fsm.State, error)
}

const (
	retry = 200 * time.Millisecond
	tries = 25
)

// Return has the cluster take in the island's calls. Nothing may change them any more. If it fails because ctx ended,
// the island can go on: either the cluster has all of what it had then, or nothing.
func (i *Island) Return(ctx context.Context, log Log, cluster Replica) error {
	var err error
	for range tries {
		if err = i.handOver(ctx, log, cluster); err == nil || ctx.Err() != nil {
			return err
		}
		select {
		case <-time.After(retry):
		case <-ctx.Done():
		}
	}
	return err
}

func (i *Island) handOver(ctx context.Context, log Log, cluster Replica) error {
	if err := i.detachFormerClients(ctx, log, cluster.View()); err != nil {
		return fmt.Errorf("detach the sessions from before the partition: %w", err)
	}
	last := i.Replica().View()
	for _, c := range last.Homeward(cluster.View()) {
		if _, err := log.Propose(ctx, c); err != nil {
			return fmt.Errorf("merge the island's calls into the cluster: %w", err)
		}
	}
	_, err := cluster.WaitFor(ctx, func(v *fsm.State) bool { return v.Home(i.self.Id, last.Index()) })
	return err
}

// detachBatch bounds the detachments that are proposed at once.
const detachBatch = 256

// detachFormerClients frees the cluster's sessions of other switches on this node. Their connections were
// closed when the island formed, which could not be committed. A returning client would otherwise wait for
// its former connection to respond to a challenge. The merge ends the sessions of the island's own switches.
func (i *Island) detachFormerClients(ctx context.Context, log Log, cluster *fsm.State) error {
	var proposals errgroup.Group
	proposals.SetLimit(detachBatch)
	for s := range cluster.Sessions() {
		sw, _ := cluster.Switch(s.Switch)
		if s.Node != i.self.Id || s.Attachment == 0 || sw.GetIsland() == i.self.Id {
			continue
		}
		detach := &fsmpb.DetachSession{Session: s.Id, Attachment: s.Attachment, Reason: "its node became an island"}
		proposals.Go(func() error {
			_, err := log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_DetachSession{DetachSession: detach}})
			return err
		})
	}
	return proposals.Wait()
}
