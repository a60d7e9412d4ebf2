package node

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/transport/raftnet"
)

// place is this node's in its cluster: how it finds one, is let in, and stays.
type place struct{ *Node }

const methodStanding = "standing"

// standing is what a node says of itself and its cluster to one that starts.
type standing struct {
	ID      string // empty before release 0.13, which also added Edge and Out
	Edge    bool
	Out     bool // a leader has rejected its data
	Disk    string
	Blank   bool          // it has no part in any cluster
	Joins   bool          // it had data: it forms no cluster
	Leader  string        // whom it hears
	Last    uint64        // entry of its log
	Peers   []string      // in its file: ID and address
	Members []raft.Server // of its cluster, as far as it knows
}

// founded is the first configuration, from when this node wrote it until Raft runs.
type founded struct {
	mu      sync.Mutex
	members []raft.Server
}

func (n *place) standing() standing {
	s := standing{Disk: n.disk, Blank: n.o.Store.Blank(), Joins: n.o.Store.Joins, Peers: n.peers(), Members: n.KnownMembers()}
	s.ID, s.Edge, s.Out, s.Leader = n.o.ID, n.o.Self.GetEdge(), n.DataRejected(), n.Role().Leader()
	s.Last, _ = n.o.Store.Logs.LastIndex()
	if len(s.Members) == 0 {
		n.founded.mu.Lock()
		s.Members = n.founded.members
		n.founded.mu.Unlock()
	}
	return s
}

func (n *place) peers() (all []string) {
	for _, p := range n.o.Peers {
		all = append(all, p.ID+" "+p.Address)
	}
	slices.Sort(all)
	return all
}

var errOthersTurn = errors.New("is responsible for forming the cluster")

// form finds the cluster of a node whose disk is empty. If there is one, the node asks to be
// let in; if all peers are as empty, the first of them forms one. Until then Raft doesn't run
// here: a Raft that knows nobody votes for anybody.
func (n *place) form(ctx context.Context) error {
	if !n.o.Store.Blank() {
		return nil
	}
	n.log.Info("data directory is empty: looking for the cluster", "peers", len(n.o.Peers))
	defer n.waits.Store(nil)
	said := ""
	for {
		members, err := n.survey(ctx)
		switch {
		case err != nil:
		case len(members) == 0:
			if members, err = n.founders(ctx); err == nil && string(members[0].ID) == n.o.ID {
				n.founded.mu.Lock()
				n.founded.members = members
				n.founded.mu.Unlock()
				return n.Bootstrap(n.transport, members)
			} else if err == nil {
				err = fmt.Errorf("node %s %w", members[0].ID, errOthersTurn)
			}
		case slices.ContainsFunc(members, n.isThisDisk):
			return nil // they count on it, and bring it all that it lacks
		default:
			n.found.Store(true)
			if err = n.sendJoin(ctx, n.application()); err == nil {
				return nil
			} else if r := refusal(err); r != nil {
				err = r // the same whichever node passed it on
			}
		}
		if why := strings.ReplaceAll(err.Error(), "\n", "; "); why != said { // each reason once
			if said = why; !errors.Is(err, errOthersTurn) {
				n.waits.Store(&why)
			}
			n.log.Info("node has not joined a cluster yet", "reason", err)
		}
		clock.Sleep(ctx, 100*time.Millisecond)
		if ctx.Err() != nil {
			return fmt.Errorf("wait for the cluster: %w", context.Cause(ctx))
		}
	}
}

// Forming is why a node with an empty disk has no cluster yet; empty: it has one.
func (n *Node) Forming() string {
	if why := n.waits.Load(); why != nil {
		return *why
	}
	return ""
}

// isThisDisk tells whether a member is this node, with this disk.
func (n *place) isThisDisk(m raft.Server) bool {
	_, disk := raftnet.SplitDisk(string(m.Address))
	return string(m.ID) == n.o.ID && disk == n.disk
}

// ask has every peer say how it stands.
func (n *place) ask(ctx context.Context) (all map[string]standing, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	all = map[string]standing{n.o.ID: n.standing()}
	failures := make([]error, len(n.o.Peers))
	var mu sync.Mutex
	var asked sync.WaitGroup
	for i, p := range n.o.Peers {
		if p.ID == n.o.ID {
			continue
		}
		asked.Go(func() {
			s, failed := n.standingAt(ctx, n.whereIs(p))
			if failed != nil {
				failures[i] = fmt.Errorf("query node %s at %s: %w", p.ID, n.whereIs(p), failed)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			all[p.ID] = s
		})
	}
	for _, at := range n.o.Known {
		asked.Go(func() {
			if s, err := n.standingAt(ctx, at); err == nil {
				mu.Lock()
				defer mu.Unlock()
				all[at] = s // whose ID the cluster knows
			}
		})
	}
	asked.Wait()
	return all, errors.Join(failures...)
}

func (n *Node) standingAt(ctx context.Context, address string) (s standing, err error) {
	data, err := n.port.Call(ctx, address, methodStanding, nil)
	if err == nil {
		err = json.Unmarshal(data, &s)
	}
	return s, err
}

// survey finds the members of the cluster; none if every peer is without one.
func (n *place) survey(ctx context.Context) ([]raft.Server, error) {
	all, err := n.ask(ctx)
	starting := ""
	for id, s := range all {
		switch {
		case s.Blank:
		case len(s.Members) > 0:
			return s.Members, nil
		default:
			starting = id
		}
	}
	if err == nil && starting != "" {
		err = fmt.Errorf("node %s belongs to a cluster and is still starting", starting)
	}
	return nil, err
}

// founders are the members of a new cluster: the peers, with the disks that they have now.
func (n *place) founders(ctx context.Context) (members []raft.Server, err error) {
	all, err := n.ask(ctx)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(n.o.Peers, func(p Peer) bool { return p.ID == n.o.ID }) {
		return nil, errors.New("this node has no peer block: it joins once the peers have formed the cluster")
	}
	if len(n.o.Peers)%2 == 0 {
		return nil, fmt.Errorf("%d peers tolerate no more failures than %d: a new cluster needs 1, 3, 5 or 7", len(n.o.Peers), len(n.o.Peers)-1)
	}
	for _, p := range n.o.Peers {
		s := all[p.ID]
		if !s.Blank {
			return nil, fmt.Errorf("node %s is forming the cluster", p.ID)
		}
		if s.Joins {
			return nil, fmt.Errorf("node %s has set its data aside: it can join an existing cluster, but not form a new one", p.ID)
		}
		if !slices.Equal(s.Peers, n.peers()) {
			return nil, fmt.Errorf("node %s has different peers in its configuration file (%s) from this node (%s): make them identical", p.ID, strings.Join(s.Peers, ", "), strings.Join(n.peers(), ", "))
		}
		members = append(members, raft.Server{ID: raft.ServerID(p.ID), Address: raft.ServerAddress(raftnet.JoinDisk(p.Address, s.Disk)), Suffrage: raft.Voter})
	}
	slices.SortFunc(members, func(a, b raft.Server) int { return cmp.Compare(a.ID, b.ID) })
	return members, nil
}

// inaugurate has the node that formed the cluster lead it as soon as a majority is there to
// vote, in place of waiting until a leader is missed that never was.
func (n *place) inaugurate(ctx context.Context) {
	members := n.founded.members
	for ; ctx.Err() == nil && !n.Role().LeaderKnown(); clock.Sleep(ctx, 20*time.Millisecond) {
		there := 0
		for _, m := range members {
			if _, err := n.members.progress(ctx, m); err == nil {
				there++
			}
		}
		if 2*there > len(members) {
			if err := n.transport.Elect(ctx); err != nil && ctx.Err() == nil {
				n.log.Warn("cannot start the first election", "error", err)
			}
			return // if it is lost, heartbeats decide
		}
	}
}
