package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/node/admission"
	"github.com/holdline/holdline/linkd/cluster/store/edgedisk"
	"github.com/holdline/holdline/transport/raftnet"
)

const (
	// settle is the time that a membership change may take.
	settle = 10 * time.Second
	// silence is how long a member must be unreachable before another data directory replaces it.
	// Its host may only be partitioned.
	silence = 30 * time.Second
)

// Members is the leader's side of membership. It admits, promotes and removes nodes, one at a time.
type Members struct {
	*Node
	changing chan struct{}        // one slot, held from begin to its end; it also guards silent
	silent   map[string]time.Time // since when a member whose ID an applicant claims has been unreachable
}

func newMembers(n *Node) *Members {
	return &Members{Node: n, changing: make(chan struct{}, 1), silent: make(map[string]time.Time)}
}

// begin waits for any other change to end, and returns the membership with its index, which the next
// change must name. The caller calls end afterwards.
func (n *Members) begin(ctx context.Context) (now []raft.Server, index uint64, end func(), err error) {
	select {
	case n.changing <- struct{}{}:
		end = func() { <-n.changing }
	case <-ctx.Done():
		return nil, 0, nil, context.Cause(ctx)
	}
	latest := n.Membership()
	return latest.Servers, latest.Index, end, nil
}

// admit decides a join request. It adds an empty directory as a non-voter, in place of any earlier
// directory of that node, and updates the address of a member that has moved.
func (n *Members) admit(ctx context.Context, a applicant) error {
	if err := n.checkRole(a); err != nil || n.unchanged(a) {
		return err
	}
	members, index, end, err := n.begin(ctx)
	if err != nil {
		return err
	}
	defer end()
	id, address := raft.ServerID(a.ID), raft.ServerAddress(raftnet.JoinDisk(a.Address, a.Disk))
	i := slices.IndexFunc(members, func(m raft.Server) bool { return m.ID == id })
	if a.Leaves {
		return n.release(ctx, members, i, index, a)
	}
	if i >= 0 {
		if _, disk := raftnet.SplitDisk(string(members[i].Address)); disk == a.Disk {
			if n.isCopy(a) {
				return fmt.Errorf("node %s: %w", a.ID, errCopy)
			}
			if members[i].Address == address {
				return nil
			}
			if err := n.checkDuplicate(ctx, members[i], a); err != nil && !errors.Is(err, errUnanswered) {
				return err
			}
			n.log.Info("member address changed", "member", a.ID, "from", members[i].Address, "to", address)
			if members[i].Suffrage == raft.Voter {
				return n.Raft().AddVoter(id, address, index, settle).Error()
			}
			return n.Raft().AddNonvoter(id, address, index, settle).Error()
		}
	}
	if !a.Blank {
		// This leader's membership may be uncommitted, and a rejection is stored.
		if err := n.Raft().Barrier(settle).Error(); err != nil {
			return fmt.Errorf("check whether node %s is a member: %w", a.ID, err)
		}
		if a.Edge && i >= 0 && edgedisk.IsMemory(diskOf(members[i])) { // it has run without this data since
			return fmt.Errorf("node %s: %w", a.ID, errCopy)
		}
		n.rejected.note(a)
		return fmt.Errorf("node %s: %w; %s", a.ID, errOut, admission.RejoinRemedy)
	}
	if a.Edge {
		if err := n.checkEdge(a, members); err != nil {
			return err
		}
	} else if (i < 0 || n.isEdge(id)) && n.o.TLS != nil && !slices.ContainsFunc(n.o.Peers, func(p Peer) bool { return p.ID == a.ID }) {
		return fmt.Errorf("node %s has no peer block in the configuration file of the leader, %s, and a certificate alone does not admit a node: add the block and restart linkd there", a.ID, n.o.ID)
	}
	if i >= 0 {
		if err := n.replaceable(ctx, members[i], a); err != nil {
			return err
		}
		n.log.Warn("member restarted with an empty data directory: it rejoins", "member", a.ID)
		removed := n.Raft().RemoveServer(id, index, settle)
		if err := removed.Error(); err != nil {
			return fmt.Errorf("remove the previous membership of node %s: %w", a.ID, err)
		}
		index = removed.Index()
	}
	if a.Edge {
		if err := n.commitEdge(ctx, a); err != nil {
			return err
		}
	}
	if err := n.Raft().AddNonvoter(id, address, index, settle).Error(); err != nil {
		return fmt.Errorf("add node %s: %w", a.ID, err)
	}
	if a.Edge {
		n.log.Info("edge added", "member", a.ID, "address", address)
		return nil
	}
	n.log.Info("member added as a non-voter; it is promoted once it has caught up and a voter is needed", "member", a.ID, "address", address)
	return nil
}

// unchanged reports whether the applicant is a member with this address and directory. That is the
// usual case, and need not wait for another member's change.
func (n *Members) unchanged(a applicant) bool {
	return !a.Leaves && !n.isCopy(a) && slices.ContainsFunc(n.Configuration().Servers, func(m raft.Server) bool {
		return string(m.ID) == a.ID && string(m.Address) == raftnet.JoinDisk(a.Address, a.Disk)
	})
}

var errUnanswered = errors.New("no node responds")

// checkDuplicate fails if another process runs with the applicant's ID. It returns errUnanswered if
// the member's address does not respond.
func (n *Members) checkDuplicate(ctx context.Context, m raft.Server, a applicant) error {
	at, _ := raftnet.SplitDisk(string(m.Address))
	limit, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	id, boot, err := n.port.Probe(limit, at)
	switch {
	case ctx.Err() != nil: // a cancelled probe proves nothing
		return context.Cause(ctx)
	case a.ID == n.o.ID && a.Boot != n.port.BootID(), err == nil && id == a.ID && boot != a.Boot:
		return fmt.Errorf("a node %s is already running at %s: give this node a different ID", a.ID, at)
	case err == nil:
		return nil
	}
	return fmt.Errorf("node %s was at %s, where %w", a.ID, at, errUnanswered)
}

// replaceable fails while the member's previous process runs, or may only be partitioned.
func (n *Members) replaceable(ctx context.Context, m raft.Server, a applicant) error {
	err := n.checkDuplicate(ctx, m, a)
	if ctx.Err() != nil {
		return err
	}
	if !errors.Is(err, errUnanswered) {
		delete(n.silent, a.ID)
		return err
	}
	since, ok := n.silent[a.ID]
	if !ok {
		since = time.Now()
		n.silent[a.ID] = since
	}
	if time.Since(since) < silence {
		return fmt.Errorf("%w: if that lasts for %s, this node replaces it", err, silence)
	}
	delete(n.silent, a.ID)
	return nil
}

// Remove removes a member, on the leader. Unless forced, it fails if the other voters that respond
// are not a quorum.
func (n *Members) Remove(ctx context.Context, id string, force bool) error {
	members, index, end, err := n.begin(ctx)
	if err != nil {
		return err
	}
	defer end()
	if id == n.o.ID {
		return fmt.Errorf("%s is the leader: run linkctl leader transfer first", id)
	}
	if votes, answer := n.answering(ctx, members, id); 2*answer <= votes && !force {
		return fmt.Errorf("without %s, only %d of %d voters respond, which is not a quorum: start the others first", id, answer, votes)
	}
	if err := n.Raft().RemoveServer(raft.ServerID(id), index, settle).Error(); err != nil {
		return fmt.Errorf("remove node %s: %w", id, err)
	}
	n.log.Warn("member removed", "member", id)
	return nil
}

// answering counts the voters except one, and those of them that respond.
func (n *Members) answering(ctx context.Context, members []raft.Server, but string) (votes, answer int) {
	for _, m := range members {
		if m.Suffrage != raft.Voter || string(m.ID) == but {
			continue
		}
		votes++
		if _, err := n.progress(ctx, m); err == nil {
			answer++
		}
	}
	return votes, answer
}

// release removes a member that is about to set its data aside, if a quorum responds without it.
// Removing it first ensures that two such members never count on each other.
func (n *Members) release(ctx context.Context, members []raft.Server, i int, index uint64, a applicant) error {
	if n.Rival() != "" && n.o.RejoinRequested() { // otherwise two clusters could each leave for the other
		return fmt.Errorf("linkd rejoin is also pending on the leader %s", n.o.ID)
	}
	votes, answer := n.answering(ctx, members, a.ID)
	if i >= 0 && members[i].Suffrage == raft.Voter {
		votes++ // it counts until it is out
	}
	if 2*answer <= votes {
		return fmt.Errorf("without %s, only %d of %d voters respond, which is not a quorum", a.ID, answer, votes)
	}
	if i < 0 {
		return nil
	}
	if err := n.replaceable(ctx, members[i], a); err != nil {
		return err
	}
	if err := n.Raft().RemoveServer(members[i].ID, index, settle).Error(); err != nil {
		return fmt.Errorf("remove node %s for its rejoin: %w", a.ID, err)
	}
	n.log.Warn("member is setting its data aside to rejoin", "member", a.ID)
	return nil
}

func votersOf(members []raft.Server) []raft.Server {
	return slices.DeleteFunc(slices.Clone(members), func(m raft.Server) bool { return m.Suffrage != raft.Voter })
}

func hasMember(members []raft.Server, id string) bool {
	return slices.ContainsFunc(members, func(m raft.Server) bool { return string(m.ID) == id })
}

// KnownMembers are the cluster's members as far as this node knows them: Raft's, or before Raft
// runs, those in its data. It has none if its data directory is empty.
func (n *Node) KnownMembers() []raft.Server {
	if members := n.Configuration().Servers; len(members) > 0 {
		return members
	}
	return n.stored
}

// Formed reports whether this node knows that its cluster exists, from its data or from a peer.
func (n *Node) Formed() bool { return n.admitter.state().FoundCluster || len(n.KnownMembers()) > 0 }

// known is what the state has of a member.
func known(v *fsm.State, m raft.Server) *fsm.Node {
	node, _ := v.Node(string(m.ID))
	return node
}
