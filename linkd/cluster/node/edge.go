package node

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/cluster/store/edgedisk"
)

// An edge is a Raft non-voter that is never promoted. Its role is committed before it is added, so
// every leader that knows the member knows the role.

// methodJoinEdge replaces methodJoin for edges. Nodes of 0.18 send it.
const methodJoinEdge = "join-edge"

func (a applicant) method() string {
	if a.Edge {
		return methodJoinEdge
	}
	return methodJoin
}

// isEdge reports whether a member is an edge.
func (n *Node) isEdge(id raft.ServerID) bool { return n.Replica().View().IsEdge(string(id)) }

// errNeedsDisk ends the process, because only a start tests the disk.
var errNeedsDisk = errors.New("the data directory is unusable, and only a member may run from memory: free or repair the disk, and restart linkd")

// needsDisk reports whether this node runs from memory, and is new or has been removed. A removed edge's data
// would have kept it out.
func (n *Node) needsDisk(members []raft.Server) bool {
	rejoining := n.admitter.state().FoundCluster || len(n.o.Origin.members) > 0
	return edgedisk.IsMemory(n.disk) && !rejoining && !hasMember(members, n.o.ID)
}

// fixRole stores the role on an empty disk, and fails if a used one has another role. Data that are
// to be set aside never reach Raft, so their role does not matter.
func (n *Node) fixRole() error {
	if n.o.Store.Blank() {
		return n.o.Store.SetEdge(n.o.Self.GetEdge())
	}
	joinedAsEdge, err := n.o.Store.Edge()
	if err != nil || n.admitter.discardReason() != "" {
		return err
	}
	return store.CheckRole(joinedAsEdge, n.o.Self.GetEdge())
}

// checkRole fails if the cluster knows the applicant's disk in another role.
func (n *Members) checkRole(a applicant) error {
	if known, ok := n.Replica().View().Node(a.ID); ok && !a.Leaves && known.Disk == a.Disk {
		return store.CheckRole(known.Edge, a.Edge)
	}
	return nil
}

// checkEdge fails if a new edge cannot be admitted now.
func (n *Members) checkEdge(a applicant, members []raft.Server) error {
	v := n.Replica().View()
	if !n.Elected() || v.Seeding() {
		return errors.New("the leader is still starting")
	}
	if v.Level() < fsm.OldestLevel && !v.IsEdge(a.ID) { // a known edge raises the level by returning
		return fmt.Errorf("the cluster is at feature level %d: finish the upgrade before you add edge %s", v.Level(), a.ID)
	}
	if a.Level < v.Level() {
		return fmt.Errorf("edge %s supports feature level %d, and the cluster is at %d: upgrade it first", a.ID, a.Level, v.Level())
	}
	if slices.ContainsFunc(members, func(m raft.Server) bool { return string(m.ID) == a.ID && m.Suffrage == raft.Voter }) {
		return fmt.Errorf("node %s is a voter: give the edge another ID, or run linkctl members remove %[1]s first", a.ID)
	}
	for sw := range v.AloneOn(a.ID) {
		return fmt.Errorf("switch %s names node %s as its island, and an edge holds no links: change island with linkctl apply first", sw.Name, a.ID)
	}
	return nil
}

// commitEdge registers an edge that is about to be added.
func (n *Members) commitEdge(ctx context.Context, a applicant) error {
	edge := &fsmpb.Node{Id: a.ID, Edge: true, Disk: a.Disk, Site: a.Site, Level: a.Level, RaftAddress: a.Address}
	if _, err := n.Log().Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: edge}}}); err != nil {
		return fmt.Errorf("register edge %s: %w", a.ID, err)
	}
	return nil
}

// wantedVoters is the number of peers in the file that are not edges.
func (n *Node) wantedVoters() (count int) {
	for _, p := range n.o.Peers {
		if !n.isEdge(raft.ServerID(p.ID)) {
			count++
		}
	}
	return count
}
