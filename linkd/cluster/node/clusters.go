package node

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/transport/raftnet"
)

// After a recovery, two clusters can have the same ID, node IDs and addresses. They never share a data
// directory, so the directories' IDs tell them apart.

// ledCluster is a cluster with a leader, as the standings of its nodes describe it.
type ledCluster struct {
	standing            // that of its node with the longest Raft log
	nodes    []standing // all that responded
}

// ledClusters groups the nodes that are in contact with a leader. The latest generation comes first.
func ledClusters(responses map[string]standing) (all []ledCluster) {
	longestFirst := func(a, b standing) int { return cmp.Or(cmp.Compare(b.Last, a.Last), cmp.Compare(a.ID, b.ID)) }
	for _, s := range slices.SortedFunc(maps.Values(responses), longestFirst) {
		if s.Leader == "" || !s.listsOwnDisk() {
			continue
		}
		i := slices.IndexFunc(all, func(c ledCluster) bool { return c.includesAny(s.Members) })
		if i < 0 {
			i = len(all)
			all = append(all, ledCluster{standing: s})
		}
		all[i].nodes = append(all[i].nodes, s)
	}
	slices.SortStableFunc(all, func(a, b ledCluster) int { return cmp.Compare(b.Generation, a.Generation) })
	return all
}

// listsOwnDisk is false until a node that has joined receives its own admission. Its members are then from
// earlier in the Raft log, perhaps from before a recovery, and do not identify its cluster.
func (s standing) listsOwnDisk() bool {
	return slices.ContainsFunc(s.Members, func(m raft.Server) bool { return diskOf(m) == s.Disk })
}

// includesAny reports whether the data directory of any of some members belongs to the cluster.
func (c ledCluster) includesAny(members []raft.Server) bool {
	return slices.ContainsFunc(members, func(m raft.Server) bool {
		disk, listed := c.diskOf(string(m.ID))
		return listed && disk == diskOf(m) && disk != strandedDisk
	})
}

func (c ledCluster) diskOf(id string) (disk string, listed bool) {
	for _, m := range c.Members {
		if string(m.ID) == id {
			return diskOf(m), true
		}
	}
	return "", false
}

func diskOf(m raft.Server) string {
	_, disk := raftnet.SplitDisk(string(m.Address))
	return disk
}

func (c ledCluster) lineage() store.Lineage {
	return store.Lineage{Cluster: c.Cluster, Generation: c.Generation}
}

// addresses lists the Raft ports at which its nodes have responded.
func (c ledCluster) addresses() (all []string) {
	for _, s := range c.nodes {
		if s.address != "" && !slices.Contains(all, s.address) {
			all = append(all, s.address)
		}
	}
	return all
}

// Origin is the cluster that a node has left in order to set its data aside. The zero value is none.
type Origin struct {
	members   []raft.Server
	requested bool // an operator has requested the rejoin
}

// Origin returns the value of Options.Origin for this node's successor.
func (n *Node) Origin() Origin {
	return Origin{members: n.KnownMembers(), requested: n.o.RejoinRequested()}
}

var errTwoClusters = errors.New("two clusters are running (split brain): end one, as linkctl status on a voter explains")

var errEarlierCluster = errors.New("only the cluster from before the recovery responds (split brain): start or reconnect the other voters")

// awaitsRecovered reports whether an edge in memory comes from a later generation than the latest that it
// has found. That one may still exist, unless this one has all peers.
func (n *Node) awaitsRecovered(latest ledCluster) bool {
	if !n.o.DiskLineage.Succeeds(latest.lineage()) {
		return false
	}
	isMissing := func(p Peer) bool {
		return !slices.ContainsFunc(latest.nodes, func(s standing) bool { return s.ID == p.ID })
	}
	return slices.ContainsFunc(n.o.Peers, isMissing)
}

// destination chooses the cluster that an empty directory joins. Of two, linkd rejoin means the one that
// the node has not come from. In any other case, the node returns to its own.
func (n *Node) destination(clusters []ledCluster) (ledCluster, error) {
	if n.awaitsRecovered(clusters[0]) {
		return ledCluster{}, errEarlierCluster
	}
	if len(clusters) == 1 {
		return clusters[0], nil
	}
	origin := n.o.Origin
	fits := func(c ledCluster) bool { return c.includesAny(origin.members) != origin.requested }
	if len(origin.members) == 0 { // a recovered cluster lists a directory only if the node has moved there
		fits = func(c ledCluster) bool {
			disk, listed := c.diskOf(n.o.ID)
			return listed && disk != strandedDisk
		}
	}
	i := slices.IndexFunc(clusters, fits)
	if i < 0 {
		return ledCluster{}, errTwoClusters
	}
	return clusters[i], nil
}
