package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/node/admission"
	"github.com/holdline/holdline/linkd/cluster/store/edgedisk"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/raftnet"
)

// formation finds the cluster of an empty data directory, or forms a new one.
type formation struct {
	node *Node
	// initial is the first membership of a cluster that this process forms, and otherwise nil. It is
	// set before it is stored, so that peers learn of it before Raft runs.
	initial atomic.Pointer[[]raft.Server]
	// contacts are the addresses of the running cluster that was last chosen. If there are none, requests go
	// to all nodes. Only the admitter's rounds use them.
	contacts []string
}

func (f *formation) initialMembers() []raft.Server {
	if members := f.initial.Load(); members != nil {
		return *members
	}
	return nil
}

// survey carries out admission.Survey. An error ends the start.
func (f *formation) survey(ctx context.Context) (admission.Observation, error) {
	members, err := f.findCluster(ctx)
	switch {
	case err != nil:
		return admission.Observation{Event: admission.NoCluster, Reason: err.Error()}, nil
	case slices.ContainsFunc(members, f.node.isThisDisk):
		return admission.Observation{Event: admission.Listed}, nil
	case len(members) > 0 && f.node.needsDisk(members):
		return admission.Observation{}, errNeedsDisk
	case len(members) > 0:
		return admission.Observation{Event: admission.Unlisted}, nil
	}
	members, err = f.planCluster(ctx)
	if err != nil {
		return admission.Observation{Event: admission.NoCluster, Reason: err.Error()}, nil
	}
	if first := string(members[0].ID); first != f.node.o.ID {
		return admission.Observation{Event: admission.PeerForms, Reason: fmt.Sprintf("node %s is responsible for forming the cluster", first)}, nil
	}
	f.initial.Store(&members)
	return admission.Observation{Event: admission.SelfForms}, nil
}

// findCluster returns the members of an existing cluster. It returns neither members nor an error
// only if every peer has responded that it is empty.
func (f *formation) findCluster(ctx context.Context) ([]raft.Server, error) {
	all, err := f.node.standings(ctx)
	if clusters := ledClusters(all); len(clusters) > 0 {
		chosen, err := f.node.destination(clusters)
		if err != nil {
			return nil, err
		}
		return chosen.Members, f.choose(chosen)
	}
	if edgedisk.IsMemory(f.node.disk) { // a request to all peers could reach either cluster of a split brain
		return nil, errors.Join(errors.New("no peer is in contact with a leader"), err)
	}
	f.contacts = nil
	for id, s := range all {
		switch {
		case s.Blank:
		case len(s.Members) > 0:
			return s.Members, nil
		case err == nil:
			err = fmt.Errorf("node %s belongs to a cluster and is still starting", id)
		}
	}
	return nil, err
}

// choose directs the join requests to a cluster. An empty store in memory takes that cluster's lineage at once,
// so that an earlier generation never rejects its entries: the edge could not set them aside.
func (f *formation) choose(c ledCluster) error {
	f.contacts = c.addresses()
	if s := f.node.o.Store; edgedisk.IsMemory(f.node.disk) && s.Blank() {
		return s.SetLineage(c.lineage())
	}
	return nil
}

// join carries out admission.Join. Only the chosen cluster receives the request, because two would both
// admit the node.
func (f *formation) join(ctx context.Context) admission.Observation {
	n := f.node
	if len(f.contacts) > 0 && n.Late().State() != raft.Leader {
		return joinResult(n.sendJoinAmong(ctx, f.contacts, n.application()))
	}
	return joinResult(n.sendJoin(ctx, n.application()))
}

// confirm carries out admission.Confirm for a directory that has just joined. Another cluster would admit it
// too while it is empty, and afterwards have it discarded.
func (f *formation) confirm(ctx context.Context) admission.Observation {
	limited, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	o := f.join(limited)
	if o.Event == admission.NoLeader && len(f.contacts) > 0 {
		_, _ = f.findCluster(ctx) // it replaces the contacts, which may have stopped
	}
	return o
}

// planCluster returns the members of a new cluster, sorted by ID: the peers with their present data
// directories. It fails unless all of them are new and have the same peers.
func (f *formation) planCluster(ctx context.Context) (members []raft.Server, err error) {
	n := f.node
	all, err := n.standings(ctx)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(n.o.Peers, func(p Peer) bool { return p.ID == n.o.ID }) {
		return nil, errors.New("this node has no peer block: it joins once the peers have formed the cluster")
	}
	if len(n.o.Peers)%2 == 0 {
		return nil, fmt.Errorf("%d peers tolerate no more failures than %d: a new cluster needs 1, 3, 5 or 7", len(n.o.Peers), len(n.o.Peers)-1)
	}
	own := n.configuredPeers()
	for _, p := range n.o.Peers {
		s := all[p.ID]
		switch {
		case !s.Blank:
			return nil, fmt.Errorf("node %s is forming the cluster", p.ID)
		case s.Joins:
			return nil, fmt.Errorf("node %s has set its data aside: it can join an existing cluster, but not form a new one", p.ID)
		case !slices.Equal(s.Peers, own):
			return nil, fmt.Errorf("node %s has different peers in its configuration file (%s) from this node (%s): make them identical", p.ID, strings.Join(s.Peers, ", "), strings.Join(own, ", "))
		}
		members = append(members, raft.Server{ID: raft.ServerID(p.ID), Address: raft.ServerAddress(raftnet.JoinDisk(p.Address, s.Disk)), Suffrage: raft.Voter})
	}
	slices.SortFunc(members, func(a, b raft.Server) int { return cmp.Compare(a.ID, b.ID) })
	return members, nil
}

// bootstrap carries out admission.Bootstrap.
func (f *formation) bootstrap() error { return f.node.Bootstrap(f.node.transport, f.initialMembers()) }

// startFirstElection saves a new cluster one election timeout: the node that has formed it stands as
// soon as a quorum runs. On any other node it does nothing.
func (f *formation) startFirstElection(ctx context.Context) {
	n, members := f.node, f.initialMembers()
	if len(members) == 0 {
		return
	}
	for ctx.Err() == nil && !n.Role().LeaderKnown() {
		voters, responding := n.members.answering(ctx, members, "")
		if 2*responding > voters {
			if err := n.transport.Elect(ctx); err != nil && ctx.Err() == nil {
				n.log.Warn("cannot start the first election", "error", err)
			}
			return // if the election is lost, Raft's timeouts apply
		}
		clock.Sleep(ctx, 20*time.Millisecond)
	}
}
