package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/node/admission"
)

// methodStanding requests a node's standing. A node responds even before its Raft runs.
const methodStanding = "standing"

// standing describes a node's data directory and cluster. Other releases read its field names.
type standing struct {
	ID      string
	Edge    bool
	Out     bool          // a leader has rejected its data
	Disk    string        // the ID of its data directory
	Blank   bool          // that directory is empty
	Joins   bool          // it has set data aside, so it must not form a new cluster
	Leader  string        // the leader that it is in contact with, or empty
	Last    uint64        // the last index of its Raft log
	Peers   []string      // see configuredPeers
	Members []raft.Server // its cluster's members, as far as it knows them

	Voting     bool   // its Raft runs
	Cluster    string // its cluster's ID
	Generation uint64 // how often its cluster was recovered
	StartedMS  int64  // when the node started, in ms since the Unix epoch
	ServedMS   int64  // when it last served a client; 0: never

	// Outdated means that its data is a rejected copy, or has another history.
	Outdated bool
	// Copy means that its data is a rejected copy.
	Copy bool

	address string // where it has responded; empty for this node's own
}

func (n *Node) standing() standing {
	s := standing{
		ID: n.o.ID, Edge: n.o.Self.GetEdge(), Out: n.DataRejected(), Disk: n.disk, Blank: n.o.Store.Blank(), Joins: n.o.Store.Joins,
		Leader: n.Role().Leader(), Peers: n.configuredPeers(), Members: n.KnownMembers(),
		Voting: n.raftRuns(), Cluster: n.Replica().View().ClusterID(), Generation: n.Replica().View().Generation(),
		StartedMS: n.started.UnixMilli(), ServedMS: max(n.o.LastServed().UnixMilli(), 0),
		Outdated: n.admitter.state().Verdict.IsOutdated(), Copy: n.admitter.state().Verdict == admission.VerdictCopy,
	}
	s.Last, _ = n.o.Store.Logs.LastIndex()
	if len(s.Members) == 0 {
		s.Members = n.formation.initialMembers()
	}
	return s
}

// configuredPeers lists the ID and address of each peer in the configuration file, sorted.
func (n *Node) configuredPeers() (all []string) {
	for _, p := range n.o.Peers {
		all = append(all, p.ID+" "+p.Address)
	}
	slices.Sort(all)
	return all
}

func (n *Node) standingAt(ctx context.Context, address string) (s standing, err error) {
	data, err := n.port.Call(ctx, address, methodStanding, nil)
	if err == nil {
		err = json.Unmarshal(data, &s)
	}
	s.address = address
	return s, err
}

// standings returns the standings of this node and its configured peers by ID, and those of
// Options.Known by address. The error names the configured peers that did not respond.
func (n *Node) standings(ctx context.Context) (map[string]standing, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	all := map[string]standing{n.o.ID: n.standing()}
	var mu sync.Mutex
	query := func(key, address string) error {
		s, err := n.standingAt(ctx, address)
		if err != nil {
			return fmt.Errorf("query node %s at %s: %w", key, address, err)
		}
		mu.Lock()
		defer mu.Unlock()
		all[key] = s
		return nil
	}
	failures := make([]error, len(n.o.Peers))
	var queries sync.WaitGroup
	for i, p := range n.o.Peers {
		if p.ID != n.o.ID {
			queries.Go(func() { failures[i] = query(p.ID, n.whereIs(p)) })
		}
	}
	for _, address := range n.o.Known {
		queries.Go(func() { _ = query(address, address) })
	}
	queries.Wait()
	return all, errors.Join(failures...)
}

// isThisDisk reports whether a member is this node with its present data directory.
func (n *Node) isThisDisk(m raft.Server) bool {
	return string(m.ID) == n.o.ID && diskOf(m) == n.disk
}
